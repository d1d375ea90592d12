import { controllerReference } from '../framework/owners.ts';
import { sameTemplate, TEMPLATE_HASH_LABEL, templateHash } from '../framework/template-hash.ts';
import { limitsOf } from './limits.ts';
import { byAge, byRevision, newestAnnotations, sizeAnnotations } from './revisions.ts';
import { isActive, isScaled, resized, type Sets, scaled, totalOf } from './scale.ts';
import { isComplete } from './status.ts';
import { DEPLOYMENT, type Deployment, historyLimit, isRolling, type OwnedReplicaSet, replicasOf } from './types.ts';

export interface Observed {
  readonly deployment: Deployment;
  /** The Deployment's ReplicaSets. */
  readonly sets: readonly OwnedReplicaSet[];
  /** Whether a ReplicaSet has pods that may still be running, including terminating ones. */
  readonly hasPods: (set: OwnedReplicaSet) => boolean;
}

export interface Plan {
  /** The desired ReplicaSets. A ReplicaSet without a UID has to be created. */
  readonly sets: Sets;
  readonly superfluous: readonly OwnedReplicaSet[];
  /** False while the Deployment is scaling, paused or terminating: no progress is expected then. */
  readonly rollsOut: boolean;
}

const NAME_LIMIT = 253;

/** Decides the next step for a Deployment (upstream: pkg/controller/deployment, syncDeployment). */
export function decide(observed: Observed): Plan {
  const { deployment } = observed;
  const sets = current(observed);
  const plan = { sets, superfluous: [], rollsOut: false };
  if (deployment.metadata.deletionTimestamp !== undefined) return plan;
  if (deployment.spec.paused === true)
    return { ...plan, sets: scaled(deployment, sets), superfluous: superfluous(deployment, sets.old) };
  if (isScaled(deployment, sets)) return { ...plan, sets: scaled(deployment, sets) };
  const next = isRolling(deployment) ? rolled(deployment, sets) : recreated(observed, sets);
  const settled = next === sets && isComplete(deployment, deployment.status ?? {});
  return { sets: next, superfluous: settled ? superfluous(deployment, sets.old) : [], rollsOut: true };
}

/** Finds the ReplicaSet with the Deployment's template and updates its annotations and minReadySeconds. */
function current({ deployment, sets }: Observed): Sets {
  const sorted = [...sets].sort(byAge);
  // After a cluster upgrade, two ReplicaSets may have the same template. Use the older one.
  const found = sorted.find(({ spec }) => sameTemplate(spec.template, deployment.spec.template));
  const old = sorted.filter((set) => set !== found);
  if (found === undefined) return { newest: null, old };
  const before = found.metadata.annotations;
  const annotations = newestAnnotations(deployment, before, old);
  const { minReadySeconds = 0 } = deployment.spec;
  const isCurrent =
    (found.spec.minReadySeconds ?? 0) === minReadySeconds &&
    Object.keys(annotations).every((key) => annotations[key] === before?.[key]);
  if (isCurrent) return { newest: found, old };
  return {
    newest: { ...found, metadata: { ...found.metadata, annotations }, spec: { ...found.spec, minReadySeconds } },
    old,
  };
}

/** Builds a ReplicaSet for the Deployment's template, named after the template hash. */
function newSet(deployment: Deployment, old: readonly OwnedReplicaSet[]): OwnedReplicaSet {
  const { selector, template, minReadySeconds } = deployment.spec;
  const hash = templateHash(template, deployment.status?.collisionCount);
  const labels = { ...template.metadata?.labels, [TEMPLATE_HASH_LABEL]: hash };
  const { name = '', namespace = '' } = deployment.metadata;
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `${name.slice(0, NAME_LIMIT - 1 - hash.length)}-${hash}`,
      namespace,
      labels,
      annotations: { ...newestAnnotations(deployment, undefined, old), ...sizeAnnotations(deployment) },
      ownerReferences: [controllerReference(deployment, DEPLOYMENT)],
    },
    spec: {
      replicas: 0,
      ...(minReadySeconds === undefined ? {} : { minReadySeconds }),
      selector: { ...selector, matchLabels: { ...selector.matchLabels, [TEMPLATE_HASH_LABEL]: hash } },
      template: { ...template, metadata: { ...template.metadata, labels } },
    },
  };
}

/** One step of a rolling update: scales up the new ReplicaSet or, if that is not possible, scales down the old ones. */
function rolled(deployment: Deployment, sets: Sets): Sets {
  const newest = sets.newest ?? newSet(deployment, sets.old);
  const wanted = replicasOf(deployment);
  const room = wanted + limitsOf(deployment).maxSurge - totalOf([...sets.old, newest]);
  const size = replicasOf(newest);
  const next = size > wanted ? wanted : size + Math.max(0, Math.min(room, wanted - size));
  const grown = next === size ? newest : resized(deployment, newest, next);
  if (grown !== newest && sets.newest !== null) return { ...sets, newest: grown };
  const old = shrunk(deployment, { ...sets, newest: grown });
  return grown === sets.newest && old === sets.old ? sets : { newest: grown, old };
}

/** Scales down the old ReplicaSets as far as allowed: unavailable pods first, oldest ReplicaSet first. */
function shrunk(deployment: Deployment, { newest, old }: Sets): readonly OwnedReplicaSet[] {
  const least = replicasOf(deployment) - limitsOf(deployment).maxUnavailable;
  // Just after a ReplicaSet is scaled down, its status still counts the excess pods, so cap the count at spec.replicas.
  const available = (set: OwnedReplicaSet): number => Math.min(set.status?.availableReplicas ?? 0, replicasOf(set));
  // Subtract the new pods that are not yet available, because they cannot replace old pods yet.
  const room = totalOf([...old, newest!]) - least - (replicasOf(newest!) - available(newest!));
  if (room <= 0 || !old.some(isActive)) return old;
  const sizes = new Map(old.map((set) => [set, replicasOf(set)]));
  const take = (most: number, from: (set: OwnedReplicaSet) => number): void => {
    let left = most;
    for (const set of old) {
      const count = Math.max(0, Math.min(left, sizes.get(set)!, from(set)));
      sizes.set(set, sizes.get(set)! - count);
      left -= count;
    }
  };
  take(room, (set) => replicasOf(set) - available(set));
  const active = [...old.filter(isActive), newest!];
  take(active.reduce((sum, set) => sum + available(set), 0) - least, (set) => sizes.get(set)!);
  if (old.every((set) => sizes.get(set) === replicasOf(set))) return old;
  return old.map((set) => (sizes.get(set) === replicasOf(set) ? set : resized(deployment, set, sizes.get(set)!)));
}

/** One step of the Recreate strategy: all old pods must be gone before new ones are created. */
function recreated({ deployment, hasPods }: Observed, sets: Sets): Sets {
  const { old } = sets;
  if (old.some(isActive))
    return { ...sets, old: old.map((set) => (isActive(set) ? resized(deployment, set, 0) : set)) };
  if (old.some((set) => (set.status?.replicas ?? 0) > 0 || hasPods(set))) return sets;
  const newest = sets.newest ?? newSet(deployment, old);
  const wanted = replicasOf(deployment);
  const grown = replicasOf(newest) === wanted ? newest : resized(deployment, newest, wanted);
  return grown === sets.newest ? sets : { ...sets, newest: grown };
}

/** Old ReplicaSets that are beyond the history limit and empty. */
function superfluous(deployment: Deployment, old: readonly OwnedReplicaSet[]): readonly OwnedReplicaSet[] {
  const limit = historyLimit(deployment);
  if (limit === null) return [];
  const live = old.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  return live
    .sort(byRevision)
    .slice(0, Math.max(0, live.length - limit))
    .filter(
      (set) =>
        !isActive(set) &&
        (set.status?.replicas ?? 0) === 0 &&
        (set.metadata.generation ?? 0) <= (set.status?.observedGeneration ?? 0),
    );
}

/**
 * The plan's changed or new ReplicaSets. The newest ReplicaSet comes first, because it must be written before any old
 * pod is deleted.
 */
export const changesIn = ({ sets: { newest, old } }: Plan, observed: readonly OwnedReplicaSet[]) =>
  (newest === null ? old : [newest, ...old]).filter((set) => !observed.includes(set));
