// Remembers the members that have left a database for good, so that a scale-up does not start one on its old claims.

import { parseTime, rfc3339 } from '../../base/time.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { FormerMember } from '../base/data-policy.ts';
import { ordinalIn } from '../base/facts/owner.ts';
import type { Reason } from '../base/reason.ts';
import { PROFILES } from '../databases/index.ts';
import type { Decision } from './decision.ts';
import { claimsOfMember } from './reader.ts';
import { gate } from './reasons.ts';
import { isCondemned, memberNamed, scaleUpDriverOf } from './scale-up/roster.ts';
import { type ObjectSnapshot, type PolicySnapshot, whyUnhealthy } from './snapshot.ts';

/** Computes `status.formerMembers`. A member that was removed by override is still in the membership. */
export function formerMembersAfter(snapshot: PolicySnapshot, { events }: Decision): readonly FormerMember[] {
  const { profile, status, now } = snapshot;
  // By name, because a simulation replaces each profile with a DataProfile of that name.
  const isFinal = PROFILES.some(({ name, leavesForGood }) => name === profile?.name && leavesForGood);
  const leaving = isFinal && events.find(({ reason }) => reason === 'RemovingMember')?.subject;
  const isBack = (name: string): boolean => {
    const member = memberNamed(name, snapshot);
    return member !== undefined && whyUnhealthy(member, snapshot) === null;
  };
  const others = (status.formerMembers ?? []).filter(({ name }) => name !== leaving && !isBack(name));
  return leaving ? [...others, { name: leaving, leftAt: rfc3339(now) }] : others;
}

function hasDataFrom(leftAt: string, { metadata, status }: KubeObject): boolean {
  const isDoomed = metadata.deletionTimestamp || metadata.ownerReferences?.some(({ kind }) => kind === 'Pod');
  return !isDoomed && status?.phase === 'Bound' && parseTime(metadata.creationTimestamp) <= parseTime(leftAt);
}

/** Why an update to `next` must not bring a former member back. With `scaleUp`, the policy sets its claims aside. */
export async function whyCannotRejoin(
  client: Client,
  next: KubeObject,
  snapshot: ObjectSnapshot,
): Promise<Reason | null> {
  const { facts, spec, status } = snapshot;
  if (spec.scaleUp !== undefined && scaleUpDriverOf(snapshot) !== undefined) return null;
  const { replicas = 1, ordinals: { start = 0 } = {} } = next.spec;
  for (const { name: member, leftAt } of status.formerMembers ?? []) {
    const ordinal = ordinalIn(facts.set, member);
    const hasPlace = memberNamed(member, snapshot) !== undefined || isCondemned(member, snapshot);
    if (hasPlace || ordinal < start || ordinal >= start + replicas) continue;
    const stale = (await claimsOfMember(client, facts, member)).find((claim) => hasDataFrom(leftAt, claim));
    if (stale !== undefined) return gate.ClaimOfFormerMember({ member, claim: stale.metadata.name ?? '' });
  }
  return null;
}
