import { parseTime } from '../../base/time.ts';
import { limitsOf } from './limits.ts';
import { type Deployment, type OwnedReplicaSet, replicasOf } from './types.ts';

type Annotations = Readonly<Record<string, string>>;

export const REVISION = 'deployment.kubernetes.io/revision';
const HISTORY = 'deployment.kubernetes.io/revision-history';
/**
 * An annotation that records the Deployment's replica count at the ReplicaSet's last resize. If that count has changed
 * since, the Deployment is being scaled rather than rolled out.
 */
export const DESIRED = 'deployment.kubernetes.io/desired-replicas';
export const MOST = 'deployment.kubernetes.io/max-replicas';
const HISTORY_CHARACTERS = 2000;
/** Annotations that are not copied from the Deployment to its ReplicaSets. */
const OWN: ReadonlySet<string> = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  'deprecated.deployment.rollback.to',
  REVISION,
  HISTORY,
  DESIRED,
  MOST,
]);

/**
 * Parses the revision annotation. Returns 0 if the annotation is absent, and null if it is not an integer. The result
 * is a bigint because a JavaScript number cannot hold every int64.
 */
function revisionOf(annotations: Annotations | undefined): bigint | null {
  const text = annotations?.[REVISION] ?? '0';
  return /^[-+]?\d+$/.test(text) ? BigInt(text.replace('+', '')) : null;
}

export function byAge(a: OwnedReplicaSet, b: OwnedReplicaSet): number {
  const createdAt = ({ metadata }: OwnedReplicaSet): number => parseTime(metadata.creationTimestamp) || 0;
  return createdAt(a) - createdAt(b) || ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1);
}

export function byRevision(a: OwnedReplicaSet, b: OwnedReplicaSet): number {
  const [x, y] = [revisionOf(a.metadata.annotations), revisionOf(b.metadata.annotations)];
  if (x === null || y === null || x === y) return byAge(a, b);
  return x < y ? -1 : 1;
}

export function sizeAnnotations(deployment: Deployment): Annotations {
  const replicas = replicasOf(deployment);
  return { [DESIRED]: String(replicas), [MOST]: String(replicas + limitsOf(deployment).maxSurge) };
}

/**
 * Appends a revision to a ReplicaSet's revision history, when the Deployment rolls back to that ReplicaSet. Drops the
 * oldest entries if the history gets too long.
 */
function extendedHistory(history: string, revision: string): string {
  const numbers = history === '' ? [] : history.split(',');
  let length = history.length + revision.length + 1;
  while (length > HISTORY_CHARACTERS && numbers.length > 0) length -= numbers.shift()!.length + 1;
  return length <= HISTORY_CHARACTERS ? [...numbers, revision].join(',') : history;
}

/** Annotations for the newest ReplicaSet: the Deployment's annotations and the highest revision. */
export function newestAnnotations(
  deployment: Deployment,
  before: Annotations | undefined,
  old: readonly OwnedReplicaSet[],
): Annotations {
  const handedOn = Object.entries(deployment.metadata.annotations ?? {}).filter(([key]) => !OWN.has(key));
  const annotations = { ...before, ...Object.fromEntries(handedOn) };
  let revision = 1n;
  for (const set of old) {
    const known = revisionOf(set.metadata.annotations) ?? 0n;
    if (known >= revision) revision = known + 1n;
  }
  const previous = before?.[REVISION];
  if (previous !== undefined && previous !== '') {
    const known = revisionOf(before);
    if (known === null || known >= revision) return annotations;
  }
  if (previous !== undefined) annotations[HISTORY] = extendedHistory(before?.[HISTORY] ?? '', previous);
  annotations[REVISION] = String(revision);
  return annotations;
}
