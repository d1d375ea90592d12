import { limitsOf } from './limits.ts';
import { byAge, DESIRED, MOST, sizeAnnotations } from './revisions.ts';
import { type Deployment, isRolling, type OwnedReplicaSet, replicasOf } from './types.ts';

/** A Deployment's ReplicaSets, either observed or desired. */
export interface Sets {
  /** The ReplicaSet with the Deployment's template. */
  readonly newest: OwnedReplicaSet | null;
  readonly old: readonly OwnedReplicaSet[];
}

export const isActive = (set: OwnedReplicaSet): boolean => replicasOf(set) > 0;
export const allOf = ({ newest, old }: Sets): readonly OwnedReplicaSet[] => (newest === null ? old : [...old, newest]);
export const totalOf = (sets: readonly OwnedReplicaSet[]): number =>
  sets.reduce((sum, set) => sum + replicasOf(set), 0);

/** Returns the ReplicaSet with a new replica count and updated desired-replicas and max-replicas annotations. */
export function resized(deployment: Deployment, set: OwnedReplicaSet, replicas: number): OwnedReplicaSet {
  const before = set.metadata.annotations;
  const sizes = sizeAnnotations(deployment);
  if (replicasOf(set) === replicas && Object.keys(sizes).every((key) => sizes[key] === before?.[key])) return set;
  const annotations = { ...before, ...sizes };
  return { ...set, metadata: { ...set.metadata, annotations }, spec: { ...set.spec, replicas } };
}

const countIn = (set: OwnedReplicaSet, annotation: string): number | null => {
  const text = set.metadata.annotations?.[annotation] ?? '';
  return /^\d+$/.test(text) && Number(text) < 2 ** 31 ? Number(text) : null;
};

/** Whether the Deployment's replicas changed since its ReplicaSets were last resized. */
export const isScaled = (deployment: Deployment, sets: Sets): boolean =>
  allOf(sets).some((set) => {
    const desired = isActive(set) ? countIn(set, DESIRED) : null;
    return desired !== null && desired !== replicasOf(deployment);
  });

function withSizes(deployment: Deployment, sets: Sets, sizeOf: (set: OwnedReplicaSet) => number | undefined): Sets {
  const sized = (set: OwnedReplicaSet): OwnedReplicaSet => {
    const size = sizeOf(set);
    return size === undefined ? set : resized(deployment, set, size);
  };
  return { newest: sets.newest && sized(sets.newest), old: sets.old.map(sized) };
}

/**
 * Scales the ReplicaSets without advancing the rollout. If only one ReplicaSet is active, it gets all replicas. Several
 * active ReplicaSets are scaled proportionally (upstream: pkg/controller/deployment/sync.go, scale).
 */
export function scaled(deployment: Deployment, sets: Sets): Sets {
  const wanted = replicasOf(deployment);
  const active = allOf(sets).filter(isActive);
  const only = active.length === 0 ? (sets.newest ?? [...sets.old].sort(byAge).at(-1)) : active[0];
  if (active.length <= 1) {
    const settled = only === undefined || (replicasOf(only) === wanted && !isScaled(deployment, sets));
    return settled ? sets : withSizes(deployment, sets, (set) => (set === only ? wanted : undefined));
  }
  if (isSaturated(deployment, sets.newest))
    return withSizes(deployment, sets, (set) => (set !== sets.newest && isActive(set) ? 0 : undefined));
  if (!isRolling(deployment)) return sets;
  const sizes = proportions(deployment, active);
  return withSizes(deployment, sets, (set) => sizes.get(set));
}

function isSaturated(deployment: Deployment, set: OwnedReplicaSet | null): boolean {
  if (set === null) return false;
  const wanted = replicasOf(deployment);
  return replicasOf(set) === wanted && countIn(set, DESIRED) === wanted && set.status?.availableReplicas === wanted;
}

/** Proportional sizes for several active ReplicaSets. The rounding remainder goes to the largest. */
function proportions(deployment: Deployment, active: readonly OwnedReplicaSet[]): ReadonlyMap<OwnedReplicaSet, number> {
  const wanted = replicasOf(deployment);
  const allowed = wanted === 0 ? 0 : wanted + limitsOf(deployment).maxSurge;
  const toAdd = allowed - totalOf(active);
  // Among ReplicaSets of equal size, the newer scales up first and the older scales down first.
  const sorted = [...active].sort((a, b) => replicasOf(b) - replicasOf(a) || (toAdd > 0 ? byAge(b, a) : byAge(a, b)));
  const sizes = new Map<OwnedReplicaSet, number>();
  let added = 0;
  for (const set of sorted) {
    const room = toAdd - added;
    const fraction = room === 0 ? 0 : fractionOf(deployment, set);
    const part = toAdd > 0 ? Math.min(fraction, room) : Math.max(fraction, room);
    sizes.set(set, replicasOf(set) + part);
    added += part;
  }
  const largest = sorted[0]!;
  sizes.set(largest, Math.max(0, sizes.get(largest)! + toAdd - added));
  return sizes;
}

/** The change in replicas that keeps a ReplicaSet's proportion of the total. */
function fractionOf(deployment: Deployment, set: OwnedReplicaSet): number {
  const [wanted, size] = [replicasOf(deployment), replicasOf(set)];
  if (wanted === 0) return -size;
  const before = countIn(set, MOST) || (deployment.status?.replicas ?? 0);
  return before === 0 ? 0 : Math.round((size * (wanted + limitsOf(deployment).maxSurge)) / before) - size;
}
