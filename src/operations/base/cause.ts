import type { KubeObject } from '../../schema/object.ts';
import type { Fix, Rule, Severity } from './finding.ts';
import type { Kinds } from './observed.ts';
import type { Reason } from './reason.ts';
import { type Subject, type SubjectKind, subjectOf } from './subject.ts';
import type { World } from './world.ts';

/** What a cause found. `explain` turns it into a Finding by following `next`. */
export interface Found {
  /** `follows`: the worst severity found under `next`, or `blocks` if nothing is found there. */
  readonly severity: Severity | 'follows';
  readonly says: Reason;
  /** The command that overrides a hold once. */
  readonly override?: string;
  readonly rule?: Rule;
  readonly ways?: readonly Fix[];
  /** These fixes replace those of deeper findings, except read-only fixes. */
  readonly instead?: boolean;
  /** The objects that explain this finding further. */
  readonly next?: readonly Subject[];
  /** Drop this finding if nothing is found under `next`. */
  readonly onlyIfExplained?: boolean;
  /** Include the warnings about the objects in `next`, not only what blocks or delays them. */
  readonly withWarnings?: boolean;
}

/** One explanation for the state of an object. Pure: the result depends only on the world and its time. */
export interface Cause {
  readonly id: string;
  readonly kind: SubjectKind;
  /** Evaluated only when no other cause explains why the object is stuck. */
  readonly fallback: boolean;
  /** Plausible but unproven: evaluated only when the object is stuck anyway, and reported with that severity. */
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
    // The engine looks causes up by kind and takes objects of that kind from the world.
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
