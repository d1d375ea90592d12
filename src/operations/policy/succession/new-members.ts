// Refuses an update of a StatefulSet that would put an empty server behind the database's Services.

import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { Reason } from '../../base/reason.ts';
import { isDeclaredIndependent } from '../../members/independent.ts';
import type { Reads } from '../cached-reads.ts';
import { claimsOfMember } from '../reader.ts';
import { gate } from '../reasons.ts';
import type { ObjectSnapshot } from '../snapshot.ts';
import { mayFollow } from './following.ts';
import { servesClientsOf, servicesIn } from './reach.ts';
import { startsAsLeader } from './traits.ts';

/** The first member that an update would start on a new claim, through `replicas` or `ordinals.start`. */
async function firstWithoutClaim(client: Reads, next: KubeObject, { facts }: ObjectSnapshot) {
  const { replicas = 1, ordinals: { start = 0 } = {} } = next.spec;
  const present = [...facts.members.map(({ name }) => name), ...facts.condemned.map(({ metadata }) => metadata.name)];
  for (let ordinal = start; ordinal < start + replicas; ordinal++) {
    const member = `${facts.name}-${ordinal}`;
    if (!present.includes(member) && (await claimsOfMember(client, facts, member)).length === 0) return member;
  }
  return undefined;
}

export async function whyAddsEmptyServer(
  client: Reads,
  next: KubeObject,
  snapshot: ObjectSnapshot,
): Promise<Reason | null> {
  const { facts, status, profile, partners = [] } = snapshot;
  const set = next as unknown as StatefulSet;
  const hasData = status.locations?.some(({ statefulSet }) => statefulSet === facts.name);
  // If this StatefulSet has had replicas, its image may set them up.
  const hasReplicasElsewhere = facts.members.length === 1 && partners.length > 0;
  const hasReplicas = !hasReplicasElsewhere && status.history?.some(({ replicated }) => replicated);
  const hasOwnVolumes = set.spec.volumeClaimTemplates?.length;
  if (!hasData || !hasOwnVolumes || hasReplicas || !startsAsLeader(profile) || isDeclaredIndependent(set)) return null;
  const member = await firstWithoutClaim(client, next, snapshot);
  if (member === undefined || (await mayFollow(client, next))) return null;
  const service = (await servicesIn(client, facts.namespace)).find((each) => servesClientsOf(each, set));
  return service === undefined ? null : gate.AddsEmptyServer({ member, name: service.metadata.name ?? '' });
}
