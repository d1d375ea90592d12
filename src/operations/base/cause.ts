import type { KubeObject } from '../../schema/object.ts';
import type { Fix, Rule, Severity } from './finding.ts';
import type { Kinds } from './observed.ts';
import type { Reason } from './reason.ts';
import { type Subject, type SubjectKind, subjectOf } from './subject.ts';
import type { World } from './world.ts';

/**
 * The result of evaluating a `Cause`. `explain` turns it into a `Finding`, and adds the findings about the objects in
 * `next`.
 */
export interface Found {
  /**
   * `follows` means that the severity is inherited. `explain` examines the objects in `next`, and uses the worst
   * severity that it finds there. If it finds nothing, it uses `blocks`.
   */
  readonly severity: Severity | 'follows';
  readonly says: Reason;
  /** If a DataPolicy is holding an operation back, the command that lets the operation proceed once. */
  readonly override?: string;
  readonly rule?: Rule;
  readonly ways?: readonly Fix[];
  /**
   * If true, the user should apply this finding's fixes (`ways`) instead of fixing the objects in `next`. The findings
   * about those objects then show only their read-only suggestions.
   */
  readonly instead?: boolean;
  /** The objects that explain this finding further. */
  readonly next?: readonly Subject[];
  /** Drop this finding if nothing is found under `next`. */
  readonly onlyIfExplained?: boolean;
  /** Include the warnings about the objects in `next`, not only what blocks or delays them. */
  readonly withWarnings?: boolean;
}

/**
 * One possible explanation for the state of an object. `applies` is a pure function: its result depends only on the
 * observed objects and the time, which are both in `world`.
 */
export interface Cause {
  readonly id: string;
  readonly kind: SubjectKind;
  /** Evaluated only when no other cause explains why the object is stuck. */
  readonly fallback: boolean;
  /**
   * True if the cause is plausible but unproven. It is evaluated only if other causes have found the object to be
   * blocked or waiting. It takes the worst severity of their findings.
   */
  readonly suspect: boolean;
  applies(object: KubeObject, world: World): Found | readonly Found[] | null;
}

/** Declares a cause; `applies` gets the object typed by `kind`. */
export function cause<K extends SubjectKind>(declared: {
  readonly id: string;
  readonly kind: K;
  readonly fallback?: boolean;
  readonly suspect?: boolean;
  applies(object: Kinds[K], world: World): Found | readonly Found[] | null;
}): Cause {
  const { id, kind } = declared;
  return {
    id,
    kind,
    fallback: declared.fallback === true,
    suspect: declared.suspect === true,
    // The cast is safe, because `explain` calls a cause only with objects of the cause's kind.
    applies: (object, world) => declared.applies(object as unknown as Kinds[K], world),
  };
}

/** Declares the same cause for several kinds. */
export function causeForKinds<K extends SubjectKind>(
  kinds: readonly K[],
  declared: {
    readonly id: string;
    readonly fallback?: boolean;
    applies(object: Kinds[K], world: World, subject: Subject): Found | null;
  },
): readonly Cause[] {
  return kinds.map((kind) =>
    cause({ ...declared, kind, applies: (object, world) => declared.applies(object, world, subjectOf(kind, object)) }),
  );
}
