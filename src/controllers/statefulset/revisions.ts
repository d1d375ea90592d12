import { fnv32, safeDigits } from '../../base/hash.ts';
import { parseTime } from '../../base/time.ts';
import { controllerReference } from '../framework/owners.ts';
import { type ControllerRevision, storedBytes, templateBytes } from '../framework/revision-data.ts';
import { HASH_LABEL, type PodTemplate, STATEFUL_SET, type StatefulSet } from './types.ts';

/** Maximum length of the set name prefix in a revision's name (upstream controller/history). */
const NAME_PREFIX_LIMIT = 223;

/**
 * Computes the hash for a revision's name and label. The revision data and the decimal collision count are concatenated
 * and hashed with 32-bit FNV-1 (not FNV-1a). Each digit of the hash is then mapped to a name-safe character.
 */
export function revisionHash(bytes: string, collisionCount: number): string {
  return safeDigits(fnv32(bytes + String(collisionCount)));
}

export function revisionName(setName: string, hash: string): string {
  return `${setName.slice(0, NAME_PREFIX_LIMIT)}-${hash}`;
}

/** Sorts by revision number, then age, then name. */
export function sortRevisions(revisions: readonly ControllerRevision[]): ControllerRevision[] {
  return [...revisions].sort(
    (a, b) =>
      a.revision - b.revision ||
      parseTime(a.metadata.creationTimestamp ?? '1970-01-01T00:00:00Z') -
        parseTime(b.metadata.creationTimestamp ?? '1970-01-01T00:00:00Z') ||
      ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1),
  );
}

type RevisionDecision =
  | { readonly kind: 'use'; readonly revision: ControllerRevision }
  | { readonly kind: 'renumber'; readonly revision: ControllerRevision; readonly number: number }
  | { readonly kind: 'create'; readonly number: number };

/**
 * Decides which revision represents the set's template, in upstream's order (stateful_set_control.go, getStatefulSetRevisions).
 * `sorted` must come from `sortRevisions`.
 */
export function decideRevision(set: StatefulSet, sorted: readonly ControllerRevision[]): RevisionDecision {
  const bytes = templateBytes(set.spec.template);
  const last = sorted.at(-1);
  const number = (last?.revision ?? 0) + 1;
  if (last === undefined) return { kind: 'create', number };
  if (storedBytes(last) === bytes) return { kind: 'use', revision: last };
  const older = sorted.findLast((revision) => storedBytes(revision) === bytes);
  if (older !== undefined) return { kind: 'renumber', revision: older, number };
  return { kind: 'create', number };
}

/** Whether the revision contains the set's current template. */
export function holdsTemplate(revision: ControllerRevision, set: StatefulSet): boolean {
  return storedBytes(revision) === templateBytes(set.spec.template);
}

/**
 * Builds a ControllerRevision. If its name is taken, the caller retries with a higher collision count (`count`), which
 * changes the hash in the name. The hash in the label does not change, because it uses `firstCount`.
 */
export function newRevision(set: StatefulSet, number: number, firstCount: number, count: number): ControllerRevision {
  const bytes = templateBytes(set.spec.template);
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: revisionName(set.metadata.name ?? '', revisionHash(bytes, count)),
      ...(set.metadata.namespace === undefined ? {} : { namespace: set.metadata.namespace }),
      labels: { ...set.spec.template.metadata?.labels, [HASH_LABEL]: revisionHash(bytes, firstCount) },
      ...(set.metadata.annotations === undefined ? {} : { annotations: set.metadata.annotations }),
      ownerReferences: [controllerReference(set, STATEFUL_SET)],
    },
    data: JSON.parse(bytes),
    revision: number,
  };
}

/** The pod template stored in a revision. */
export function templateOf(revision: ControllerRevision, set: StatefulSet): PodTemplate {
  const stored = revision.data.spec?.template;
  if (stored === undefined) return set.spec.template;
  const { $patch: _, ...template } = stored;
  return template;
}

/**
 * Returns the revisions to delete at the end of a pass, oldest first. The current revision, the update revision and
 * revisions that pods use are always kept. Of the rest, the newest `revisionHistoryLimit` are kept, or all if the limit
 * is negative.
 */
export function superfluousRevisions(
  set: StatefulSet,
  sorted: readonly ControllerRevision[],
  live: ReadonlySet<string>,
): readonly ControllerRevision[] {
  const limit = set.spec.revisionHistoryLimit ?? 10;
  if (limit < 0) return [];
  const history = sorted.filter((revision) => !live.has(revision.metadata.name ?? ''));
  return history.slice(0, Math.max(0, history.length - limit));
}
