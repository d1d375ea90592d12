import type { Observed } from '../../base/observed.ts';
import { parseSubject, type Subject } from '../../base/subject.ts';

/** A test case for `why`: a few observed objects, and the explanation that is expected for `subject`. */
export interface Case {
  readonly name: string;
  readonly subject: Subject;
  readonly world: Observed;
  /**
   * The expected chain of cause IDs, ending with the deepest cause. An explanation can have several branches. The test
   * checks the first branch that contains all these IDs.
   */
  readonly path: readonly string[];
  readonly state: 'blocked' | 'waiting' | 'warned' | 'fine';
  /** `reason` and `says` are the expected reason code and message of the last cause in `path`. */
  readonly reason?: string;
  readonly says: string;
  /** Text that must not appear anywhere in the explanation. */
  readonly never?: string;
  /** Fixes that the causes on the path must offer: part of the command, and part of its effect on data. */
  readonly ways?: readonly (readonly [command: string, data: string])[];
}

/** Parses a subject such as `sts/web`, and places it in the namespace that the tests use. */
export const at = (text: string): Subject => parseSubject(text, 'shop');
