import type { Observed } from '../../base/observed.ts';
import { parseSubject, type Subject } from '../../base/subject.ts';

/** A small world, and the expected explanation. */
export interface Case {
  readonly name: string;
  readonly subject: Subject;
  readonly world: Observed;
  /**
   * The expected cause IDs, from the subject down to the deepest cause. The first branch with all of them is checked.
   */
  readonly path: readonly string[];
  readonly state: 'blocked' | 'waiting' | 'warned' | 'fine';
  /** The reason and the message of the last cause on the path. */
  readonly reason?: string;
  readonly says: string;
  /** Text that must not appear anywhere in the explanation. */
  readonly never?: string;
  /** Fixes that the causes on the path must offer: part of the command, and part of its effect on data. */
  readonly ways?: readonly (readonly [command: string, data: string])[];
}

/** `sts/web` in the namespace of the tests. */
export const at = (text: string): Subject => parseSubject(text, 'shop');
