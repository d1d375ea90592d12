// Whether a change may stop a member, by the rules of a DataPolicy.

import { revisionLabel } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { YES } from '../../base/member-facts.ts';
import { type Reason, reasons } from '../../base/reason.ts';
import { neededMembers } from '../../members/may-stop.ts';
import { backupGate } from '../../policy/backup-gate.ts';
import { databaseGate, withoutProfile } from '../../policy/data-gates.ts';
import { outdatedOf } from '../../policy/fence.ts';
import { canSwitchOver } from '../../policy/gates.ts';
import { health, oneAtATime, progress } from '../../policy/reasons.ts';
import { allMembers, governedSets } from '../../policy/sets.ts';
import {
  isObserved,
  leadersOf,
  type PolicySnapshot,
  reportOf,
  whyUnavailable,
  whyUnhealthy,
} from '../../policy/snapshot.ts';
import { judgeStop, type Verdict } from '../../policy/stop.ts';
import { lossByTemplate } from '../../policy/template-loss.ts';
import type { ChangePlan } from '../change.ts';

const busy = reasons({
  RolloutUnfinished: (p: { name: string }) => `a rollout of sts/${p.name} is unfinished`,
  ScaleDownUnfinished: (p: { name: string }) => `sts/${p.name} is being scaled down`,
});

export type Judge = (member: Member, snapshot: PolicySnapshot) => Verdict;

export const verdictFrom = (why: Reason | null | undefined): Verdict =>
  why ? { kind: 'refused', why } : { kind: 'allowed' };

/**
 * Returns a reason if the StatefulSet controller could delete a member's pod at any moment: a rollout or scale-down is
 * unfinished, or the controller has not seen the latest spec yet. Otherwise returns null.
 */
export function whyBusy(snapshot: PolicySnapshot): Reason | null {
  for (const facts of governedSets(snapshot)) {
    const { name, condemned, onDelete } = facts;
    if (!isObserved(facts)) return progress.StatefulSetNotObserved({});
    if (condemned.length > 0) return busy.ScaleDownUnfinished({ name });
    if (!onDelete && outdatedOf(facts).length > 0) return busy.RolloutUnfinished({ name });
  }
  return null;
}

/** Returns the reason why a member is unavailable, or unhealthy according to its profile. Null if it is fine. */
export const whyNotBack = (member: Member, snapshot: PolicySnapshot): Reason | null =>
  snapshot.profile === undefined
    ? whyUnavailable(member, snapshot)
    : (databaseGate(snapshot) ?? whyUnhealthy(member, snapshot));

function withDowntimeAccepted(snapshot: PolicySnapshot): PolicySnapshot {
  const { data, spec } = snapshot;
  if (data === null || !spec.allowDowntime) return snapshot;
  const members = data.members.map((each) => (each.mayStop?.downtimeOnly ? { ...each, mayStop: YES } : each));
  return { ...snapshot, data: { ...data, members } };
}

function byReadiness({ name }: Member, snapshot: PolicySnapshot): Reason | undefined {
  const missing = withoutProfile(snapshot);
  if (missing.reason === 'ProfileNotFound') return missing;
  const others = snapshot.spec.allowDowntime ? [] : allMembers(snapshot).filter((each) => each.name !== name);
  const [down] = others.flatMap((each) => whyUnavailable(each, snapshot) ?? []);
  return snapshot.claimsAtRisk?.[name] ?? (down && oneAtATime(down));
}

export const judgeRestart: Judge = (member, snapshot) => {
  const { pod, name } = member;
  if (pod === null) return verdictFrom(health.PodMissing({ member: name }));
  if (pod.metadata.deletionTimestamp) return verdictFrom(health.MemberTerminating({ member: name }));
  const isUpdate = revisionLabel(pod) !== snapshot.facts.updateRevision;
  const closed = whyBusy(snapshot) ?? (isUpdate ? (lossByTemplate(pod, snapshot) ?? backupGate(snapshot)) : null);
  if (closed !== null || snapshot.profile === undefined) return verdictFrom(closed ?? byReadiness(member, snapshot));
  const accepted = { ...withDowntimeAccepted(snapshot), acceptsSideEffects: true };
  return judgeStop(pod, accepted, { byController: false, force: false });
};

/**
 * Orders the restarts:
 * 1. A leader that cannot save, because it accepts no follower that has restarted.
 * 2. Members that are down, because they block the others. Lower ordinals go first: they are more likely to lead, and
 *    the StatefulSet may create no other pod until they are Ready.
 * 3. Followers.
 * 4. Leaders, so that leadership moves only once.
 */
export function restartOrder(members: readonly Member[], snapshot: PolicySnapshot): readonly Member[] {
  const DOWN = 2;
  const rank = (member: Member): number => {
    const leads = leadersOf(snapshot).includes(member.name);
    const report = reportOf(member.name, snapshot);
    if (leads && report?.cannotSave) return 1;
    const isDown = whyUnavailable(member, snapshot) || (report?.cannotSave && report.role === null);
    return isDown ? DOWN : leads ? 4 : 3;
  };
  return members.toSorted((a, b) => rank(a) - rank(b) || (rank(a) === DOWN ? 1 : -1) * (a.ordinal - b.ordinal));
}

export function downtimeOf(members: readonly Member[], snapshot: PolicySnapshot): ChangePlan['downtime'] {
  const { data, spec } = snapshot;
  const isStopped = (name: string): boolean => members.some((each) => each.name === name);
  const isNeeded =
    spec.allowDowntime && data !== null && neededMembers(data, spec.maxLag).some(({ name }) => isStopped(name));
  if (isNeeded || allMembers(snapshot).length === 1) return 'writes';
  const leader = leadersOf(snapshot).find(isStopped);
  if (leader === undefined) return 'member';
  return data?.votes || data?.verdicts || canSwitchOver(leader, snapshot) ? 'switchover' : 'writes';
}
