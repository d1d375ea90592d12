// The StatefulSets and members of a database that its DataPolicy fails over.
import { type DataPolicy, setsOf as namesIn } from '../../../operations/base/data-policy.ts';
import { claimNames } from '../../../operations/base/facts/pod-facts.ts';
import type { Node, PersistentVolumeClaim, Pod, StatefulSet } from '../../../operations/base/observed.ts';
import type { PlacedMember } from '../../../operations/failover/database.ts';
import { containerFor, type DataProfile, discoverPartners } from '../../../operations/members/index.ts';
import type { World } from '../../world/world.ts';
import { setsOf } from '../sets.ts';

/** The leader's StatefulSet comes first. */
export function setsOfDatabase(world: World, policy: DataPolicy, profiles: readonly DataProfile[]): StatefulSet[] {
  const { namespace = 'default' } = policy.metadata;
  const here = (setsOf(world) as unknown as readonly StatefulSet[]).filter(
    (set) => set.metadata.namespace === namespace,
  );
  const named = namesIn(policy).flatMap((name) => here.find((set) => set.metadata.name === name) ?? []);
  return [...new Set([...named, ...named.flatMap((set) => discoverPartners(set, here, profiles))])];
}

export function placedMembers({ history }: World, set: StatefulSet, profile: DataProfile | undefined): PlacedMember[] {
  const { namespace } = set.metadata;
  return Array.from({ length: set.spec.replicas ?? 1 }, (_, index) => {
    const name = `${set.metadata.name}-${(set.spec.ordinals?.start ?? 0) + index}`;
    const pod = history.now(`core/pods/${namespace}/${name}`) as Pod | null;
    const [claimName, secondClaim] = pod === null ? [] : claimNames(pod);
    const claim =
      secondClaim === undefined ? history.now(`core/persistentvolumeclaims/${namespace}/${claimName}`) : null;
    return {
      ...{ name, set, pod },
      isFirst: index === 0,
      container: containerFor(set, profile, pod?.spec.containers),
      claim: claim as PersistentVolumeClaim | null,
      node: history.now(`core/nodes/${pod?.spec.nodeName}`) as Node | null,
    };
  });
}
