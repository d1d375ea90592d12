import { isReady } from '../../api/shared/pod-state.ts';
import { standbyOf } from '../../operations/base/standby-set.ts';
import { explainWithChecks } from '../../operations/check/findings.ts';
import type { Chain, Subject } from '../../operations/why/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { present } from '../operations/lookup.ts';
import type { World } from '../world/world.ts';
import { observedIn } from './observed.ts';
import { REVISION } from './pod-behavior.ts';
import { WhatIfError } from './what-if-error.ts';

export const setKey = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;

export const setsOf = (world: World): readonly KubeObject[] => present(world, 'apps/statefulsets');

/** Key prefix of DataPolicies. */
export const POLICIES = 'perdure.dev/datapolicies/';
export const hasPolicy = (world: World, set: KubeObject): boolean => world.history.now(POLICIES + setKey(set)) !== null;

/** `shop/db-2` → `shop/db`. */
export const setOfMember = (pod: string): string => pod.replace(/-\d+$/, '');

/** Resolves a step's pod, given as `name` or `namespace/name`. */
export function resolvePod(world: World, named: string, step: string): KubeObject {
  const [name = '', namespace] = named.split('/').reverse();
  const [pod, other] = present(world, 'core/pods').filter(
    ({ metadata }) => metadata.name === name && (namespace === undefined || metadata.namespace === namespace),
  );
  if (pod === undefined) throw new WhatIfError(`${step}: pod "${named}" does not exist at this point.`);
  if (other !== undefined)
    throw new WhatIfError(`${step}: several namespaces have a pod with this name. Use NAMESPACE/${name}.`);
  return pod;
}

/** Finds a step's StatefulSet by `name` or `namespace/name`. The name is optional if there is only one set. */
export function resolveSet(world: World, named: string | undefined): KubeObject {
  const sets = setsOf(world);
  const names = sets.map(setKey).join(', ');
  if (sets.length === 0) throw new WhatIfError('this step needs a StatefulSet, and there is none.');
  const own = sets.filter((set) => standbyOf(set) === undefined);
  const found = named === undefined ? own : sets.filter((set) => setKey(set) === named || set.metadata.name === named);
  if (found.length === 1) return found[0]!;
  if (named === undefined || found.length > 1)
    throw new WhatIfError(`several StatefulSets match. Select one with set=NAMESPACE/NAME: ${names}.`);
  throw new WhatIfError(`StatefulSet "${named}" not found. Available: ${names}.`);
}

/** Pods whose controller is the set. */
export function podsOf(world: World, set: KubeObject): readonly KubeObject[] {
  return present(world, 'core/pods').filter(({ metadata }) =>
    metadata.ownerReferences?.some(({ controller, uid }) => controller === true && uid === set.metadata.uid),
  );
}

/** Whether all pods are ready, none is surplus, and the rollout has gone as far as its strategy and partition allow. */
function isAsWanted(world: World, set: KubeObject): boolean {
  const replicas: number = set.spec?.replicas ?? 1;
  const pods = podsOf(world, set);
  const { status, spec } = set;
  if (pods.length !== replicas || !pods.every((pod) => isReady(pod) && !pod.metadata.deletionTimestamp)) return false;
  if (status?.observedGeneration !== set.metadata.generation) return false;
  if (spec?.updateStrategy?.type === 'OnDelete') return true;
  // Ignore the partition of a set that has a DataPolicy. The policy uses the partition to pace the rollout, and the
  // user still wants all pods to be updated.
  const partition: number = hasPolicy(world, set) ? 0 : (spec?.updateStrategy?.rollingUpdate?.partition ?? 0);
  const outdated = pods.filter(({ metadata }) => metadata.labels?.[REVISION] !== status?.updateRevision);
  return outdated.length <= partition;
}

/** An object that is not in its desired state, with the explanation. */
export interface Stuck {
  /**
   * The `namespace/name` of the stuck object. It is usually a StatefulSet. It can also be a deleted set's pod or a
   * budget that blocks a drain.
   */
  readonly subject: string;
  readonly chain: Chain;
}

/**
 * Explains, as `perdure why` does, each set that is not in its desired state, each remaining pod of a deleted set, and
 * each object in `more`.
 */
export function stuckIn(world: World, more: readonly Subject[] = []): readonly Stuck[] {
  const sets = setsOf(world);
  const wrong = sets.filter((set) => !isAsWanted(world, set)).map((set) => subjectFor('StatefulSet', set));
  const uids = new Set(sets.map(({ metadata }) => metadata.uid));
  const left = present(world, 'core/pods')
    .filter(({ metadata }) =>
      metadata.ownerReferences?.some(({ kind, uid }) => kind === 'StatefulSet' && !uids.has(uid)),
    )
    .map((pod) => subjectFor('Pod', pod));
  const observed = observedIn(world);
  return [...more, ...wrong, ...left].map((subject) => ({
    subject: `${subject.namespace}/${subject.name}`,
    chain: explainWithChecks(subject, observed, world.clock.now()),
  }));
}

const subjectFor = (kind: 'StatefulSet' | 'Pod', { metadata }: KubeObject): Subject => ({
  kind,
  namespace: metadata.namespace ?? '',
  name: metadata.name ?? '',
});
