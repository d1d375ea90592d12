// The StatefulSets and members of a database that its DataPolicy fails over.

import { targetOf } from '../../../client/target-of.ts';
import { type DataPolicy, setsOf as namesIn } from '../../../operations/base/data-policy.ts';
import { claimNames } from '../../../operations/base/facts/pod-facts.ts';
import type { Node, PersistentVolumeClaim, Pod, StatefulSet } from '../../../operations/base/observed.ts';
import { standbySetName } from '../../../operations/base/standby-set.ts';
import { restartOf } from '../../../operations/databases/day-two.ts';
import type { PlacedMember } from '../../../operations/failover/database.ts';
import { standbySetFor } from '../../../operations/failover/standby-set/stateful-set.ts';
import { containerFor, type DataProfile, discoverPartners } from '../../../operations/members/index.ts';
import type { World } from '../../world/world.ts';
import { apply } from '../manifests.ts';
import { setsOf } from '../sets.ts';
import { standInsFor } from '../stand-ins.ts';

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
      name,
      set,
      pod,
      isFirst: index === 0,
      container: containerFor(set, profile, pod?.spec.containers),
      claim: claim as PersistentVolumeClaim | null,
      node: history.now(`core/nodes/${pod?.spec.nodeName}`) as Node | null,
    };
  });
}

/** Creates the standbys that the operator would run beside a single server. */
export async function addStandbys(world: World, leader: PlacedMember, profile: DataProfile, replicas: number) {
  const { set, name: member, pod, container, claim } = leader;
  const { namespace = '' } = set.metadata;
  const volume = pod?.spec.volumes?.find(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined)?.name;
  const driver = restartOf(profile.name).standbySet;
  if (container === undefined || claim === null || volume === undefined || driver === undefined) return;
  const original = { set, member, container: container.name, volume, claim, selecting: [] };
  const password = { name: standbySetName(set.metadata.name ?? ''), key: 'password' };
  // Simulated containers run no command, so nothing connects to this address.
  const place = { host: member, port: 1, directory: '/', password };
  const built = standbySetFor(original, driver, { replicas, address: '192.0.2.1', place });
  const object = { ...built, metadata: { ...built.metadata, namespace } };
  const secrets = standInsFor([object]).objects.filter(({ metadata }) => metadata.name === password.name);
  for (const each of [...secrets, object])
    await apply(world, targetOf(each)!, { source: 'the standbys', object: each });
}
