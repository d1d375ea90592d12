// The usual gates wait for health, which a full volume prevents. These judge the restarts that give a member more room.
import type { Member } from '../../base/facts/set-facts.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import type { Reason } from '../../base/reason.ts';
import { isDisconnected } from '../../members/health.ts';
import { whyDiverged } from '../../members/lineage.ts';
import { whyRestartDiscards } from '../../members/may-stop.ts';
import { databaseGate, restartGate, whyNotProvenDown } from '../../policy/data-gates.ts';
import { canSwitchOver } from '../../policy/gates.ts';
import { isChoked } from '../../policy/restart-effects.ts';
import { allMembers } from '../../policy/sets.ts';
import { leadersOf, type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import { type Judge, judgeRestart, verdictFrom, whyBusy } from './judge.ts';

/** How a restart cures a full volume. */
export interface Cure {
  /** Whether the member's memory can be saved to its new volume. */
  readonly canRescue?: (member: Member, snapshot: PolicySnapshot) => boolean;
  /** This change has just rescued the leader, at a time when no follower had data of its own. */
  readonly followsRescue?: boolean;
}

/** Whether the member is a leader that cannot save, that this cure saves, and that no other member would replace. */
export const isRescued = (member: Member, snapshot: PolicySnapshot, { canRescue }: Cure): boolean =>
  leadersOf(snapshot).join() === member.name &&
  reportOf(member.name, snapshot)?.cannotSave === true &&
  !canSwitchOver(member.name, snapshot) &&
  canRescue?.(member, snapshot) === true;

const judgeAlone: Judge = ({ name }, snapshot) =>
  verdictFrom(whyBusy(snapshot) ?? databaseGate(snapshot) ?? snapshot.claimsAtRisk?.[name]);

const itemsOf = ({ identity }: MemberFacts): number | undefined => (identity?.known ? identity.value.items : undefined);

function hasNoMoreItems(follower: MemberFacts, leader: MemberFacts): boolean {
  const [own, leaders] = [itemsOf(follower), itemsOf(leader)];
  return own !== undefined && leaders !== undefined && own <= leaders;
}

/**
 * Why a follower may lose data of its own once the leader has room. One that is down, or has restarted and cannot
 * reconnect, has an identity that says nothing. It copies the leader's data as soon as it can, however that comes about.
 */
function whyAtRisk(follower: MemberFacts, leader: MemberFacts, snapshot: PolicySnapshot): Reason | null {
  if (follower.role === null) {
    const pod = allMembers(snapshot).find(({ name }) => name === follower.name)?.pod;
    return pod ? whyNotProvenDown(pod, follower, snapshot) : null;
  }
  return isDisconnected(follower) && hasNoMoreItems(follower, leader) ? null : whyDiverged(follower, snapshot.data!);
}

/** Its followers may be down or disconnected until it is cured, so they only must not have data of their own. */
const judgeRescued: Judge = (member, snapshot) => {
  const { facts, status } = snapshot;
  const data = snapshot.data!;
  const leader = reportOf(member.name, snapshot)!;
  const [diverged] = data.members.flatMap((each) => whyAtRisk(each, leader, snapshot) ?? []);
  const closed =
    databaseGate(snapshot) ?? diverged ?? restartGate(member.pod!, { ...snapshot, acceptsSideEffects: true });
  if (closed !== null) return verdictFrom(closed);
  const { permit: _, ...withoutPermit } = status;
  return judgeRestart(member, {
    ...snapshot,
    facts: { ...facts, members: [member] },
    partners: [],
    status: withoutPermit,
    data: { ...data, absent: [], members: [{ ...leader, persistent: true }] },
  });
};

/** It has no room for a copy of the restarted leader's data, so it seems to have other data. */
const judgeLeftBehind: Judge = (member, snapshot) => {
  const own = whyRestartDiscards(reportOf(member.name, snapshot)!, snapshot.data!);
  return own === null ? judgeAlone(member, snapshot) : verdictFrom(own);
};

/** The judge for a member that a full volume keeps from passing the usual gates. Undefined for any other member. */
export function judgeOfCure(member: Member, snapshot: PolicySnapshot, cure: Cure | undefined): Judge | undefined {
  if (cure === undefined || member.pod === null || member.pod.metadata.deletionTimestamp) return undefined;
  if (isChoked(member.name, snapshot)) return judgeAlone;
  if (isRescued(member, snapshot, cure)) return judgeRescued;
  const isLeftBehind = cure.followsRescue && isDisconnected(reportOf(member.name, snapshot));
  return isLeftBehind && leadersOf(snapshot).length === 1 ? judgeLeftBehind : undefined;
}
