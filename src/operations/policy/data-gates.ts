// Safety checks (gates) that decide whether a member may be restarted or removed, based on what the members report
// about their data and its replication.
import { isReady } from '../base/facts/pod-facts.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { PROFILE_ANNOTATION } from '../databases/profile.ts';
import { NOT_RUNNING } from '../members/facts.ts';
import {
  isPartlyReadOnly,
  whyMayBeUnique,
  whyNotFollowing,
  whyNotWritable,
  whySplit,
  whyUnique,
} from '../members/health.ts';
import { whyDataLost } from '../members/history.ts';
import { isEmpty, newestTerm, whyDiverged } from '../members/lineage.ts';
import { whyCommitsNeed, whyRestartDiscards, whyStateIsKept } from '../members/may-stop.ts';
import { trouble } from '../members/reasons.ts';
import { containerFor } from '../members/select.ts';
import { errorOf, responds, verdicts } from '../members/verdicts.ts';
import { beforeDeletingData, gate, overrideDeletesData, unlessDowntimeAllowed } from './reasons.ts';
import { allMembers } from './sets.ts';
import { getsNewTemplate, type ObjectSnapshot, type PolicySnapshot, reportOf } from './snapshot.ts';

export function withoutProfile({ facts }: ObjectSnapshot): Reason {
  const profile = facts.set.metadata.annotations?.[PROFILE_ANNOTATION];
  return profile === undefined ? gate.NoProfile({}) : gate.ProfileNotFound({ profile: shortened(profile) });
}

/**
 * Whether the database's container is running. On a lost node, the container statuses are stale: the pod is marked not
 * Ready, but every container still shows as ready. A pod in that state does not count as running.
 */
export function isRunning(pod: Pod, { facts, profile }: ObjectSnapshot): boolean {
  const { containerStatuses = [] } = pod.status;
  const name = containerFor(facts.set, profile, pod.spec.containers)?.name;
  const runs = containerStatuses.some((each) => each.name === name && each.state?.running !== undefined);
  return isReady(pod) || (runs && containerStatuses.some(({ ready }) => !ready));
}

/** The conditions that block all members: lost data, or several leaders. */
export const databaseGate = ({ data }: PolicySnapshot): Reason | null => data && (whyDataLost(data) ?? whySplit(data));

function commitGate(name: string, { data, spec }: PolicySnapshot, purpose: 'restart' | 'removal'): Reason | null {
  const why = data === null || spec.allowDowntime ? null : whyCommitsNeed(name, data, purpose);
  return why && unlessDowntimeAllowed(why);
}

/**
 * Whether a member's state is known. Normally it must report its role, or else it could be a second leader. Profiles
 * with `verdicts` judge safety without roles, so their members only need to respond.
 */
const isStateKnown = (report: MemberFacts, data: SetDataFacts): boolean =>
  data.verdicts === true ? responds(report) : report.role !== null || report.learner === true;

/**
 * Refuses if a member's log position is unknown, because the member could be ahead of the leader. A member whose report
 * has a `healthy` verdict is exempt, because the database's driver has already checked whether it is ahead.
 */
const whyPositionUnknown = ({ name: member, received, healthy }: MemberFacts, data: SetDataFacts): Reason | null =>
  received === null &&
  healthy === undefined &&
  !data.votes &&
  data.verdicts !== true &&
  !data.independent &&
  data.members.length > 1
    ? trouble.MemberPositionUnknown({ member })
    : null;

/**
 * Blocks a restart while the state of any Ready member is unknown, because that member could be the leader. Such a
 * leader might lack data that the restarting member has, or need the restarting member to acknowledge commits.
 */
function whyLeaderUnknown(data: SetDataFacts, snapshot: PolicySnapshot): Reason | null {
  for (const { name: member, pod } of allMembers(snapshot)) {
    const other = reportOf(member, snapshot);
    const mayLead = other?.identity?.known === false || (data.verdicts !== true && other?.role === null);
    if (mayLead && pod !== null && isReady(pod) && other?.learner !== true)
      return trouble.MemberStateUnknown({ member, ...errorOf(other) });
  }
  return null;
}

/**
 * Returns a reason if an unresponsive server may still be running. A server counts as down only if its container is not
 * running or its port is closed.
 */
export function whyNotProvenDown(pod: Pod, report: MemberFacts | undefined, snapshot: PolicySnapshot): Reason | null {
  if (isReady(pod)) return gate.ReadyButStateUnknown(errorOf(report));
  return isRunning(pod, snapshot) && report?.listening !== false ? gate.RunningButStateUnknown(errorOf(report)) : null;
}

/**
 * Describes what a member would lose in a restart. The new pod is assumed to use the pod template of `set`, or the
 * current pod's spec if `set` is omitted.
 */
export function sideEffectOf(pod: Pod, snapshot: PolicySnapshot, set?: StatefulSet): Reason | null {
  const { facts, profile } = snapshot;
  const report = reportOf(pod.metadata.name ?? '', snapshot);
  const next = set === undefined ? containerFor(facts.set, profile, pod.spec.containers) : containerFor(set, profile);
  return report === undefined
    ? null
    : (whyStateIsKept(report) ?? (next && profile?.whyDiscarded?.(report, next)) ?? null);
}

function sideEffectGate(pod: Pod, snapshot: PolicySnapshot, isUpdate: boolean): Reason | null {
  const { facts, spec, acceptsSideEffects } = snapshot;
  const index = facts.members.findIndex(({ name }) => name === pod.metadata.name);
  const set = isUpdate || getsNewTemplate(index, facts) ? facts.set : undefined;
  return spec.allowDataLoss || acceptsSideEffects ? null : sideEffectOf(pod, snapshot, set);
}

/** Checks whether the members' reports and this pod's claims allow its restart. */
export function restartGate(pod: Pod, snapshot: PolicySnapshot, isUpdate = false): Reason | null {
  const { data, claimsAtRisk } = snapshot;
  const atRisk = claimsAtRisk?.[pod.metadata.name ?? ''];
  if (atRisk !== undefined) return atRisk;
  const report = reportOf(pod.metadata.name ?? '', snapshot);
  if (data === null || report === undefined || !isStateKnown(report, data))
    return whyNotProvenDown(pod, report, snapshot);
  if (!isReady(pod) && data.verdicts === true && report.healthy === undefined)
    return whyNotProvenDown(pod, report, snapshot);
  if (!isReady(pod) && report.role === null) return null;
  return (
    whyDiverged(report, data) ??
    whyPositionUnknown(report, data) ??
    whyLeaderUnknown(data, snapshot) ??
    (snapshot.spec.allowDataLoss ? null : whyRestartDiscards(report, data)) ??
    commitGate(report.name, snapshot, 'restart') ??
    sideEffectGate(pod, snapshot, isUpdate)
  );
}

/**
 * Whether a scale-down deletes a member's claims. A member without claims loses its data too, so that also counts,
 * unless the policy sets `allowDataLoss`.
 */
const deletesData = ({ facts: { set }, spec }: ObjectSnapshot): boolean =>
  (set.spec.volumeClaimTemplates ?? []).length === 0
    ? !spec.allowDataLoss
    : set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';

/** Adds a warning to any hold reason if overriding the hold would destroy the member's data. */
export function withOverrideWarning(member: string, why: Reason, snapshot: ObjectSnapshot): Reason {
  const isLeaving = snapshot.facts.condemned.some(({ metadata }) => metadata.name === member);
  const destroys =
    (isLeaving && deletesData(snapshot)) || snapshot.claimsAtRisk?.[member]?.reason === 'ClaimTerminating';
  return destroys ? overrideDeletesData(member, why) : why;
}

/**
 * Returns a reason unless the remaining members are proven to have all of this member's data. The proof is a live
 * replication link, because a database accepts only followers that share its history. Comparing log positions is not
 * enough: after a leader loses data, new writes soon give it the highest position again.
 */
function whyUnproven(report: MemberFacts, data: SetDataFacts, snapshot: PolicySnapshot): Reason | null {
  if (isEmpty(report)) return null;
  if (data.independent) return gate.NotReplicated({});
  if (data.history?.some(({ survivors }) => survivors?.includes(report.name))) return gate.MayHoldLostData({});
  const remaining = allMembers(snapshot).flatMap(({ name }) => reportOf(name, snapshot) ?? []);
  const [unwritable] = remaining.flatMap((each) => (isPartlyReadOnly(each) ? null : whyNotWritable(each)) ?? []);
  if (unwritable !== undefined) return unwritable;
  // If the database gives its own verdicts, its `mayLeave` verdict replaces the checks below (see verdict-gates.ts).
  // The driver moves unreplicated data off the member before it leaves. Refuse only if that data could not be listed.
  if (data.verdicts === true) return report.soleCopies?.known === false ? whyUnique(report) : null;
  const { name: member, term, persistent } = report;
  const latestTerm = newestTerm(data.members);
  if (!data.votes && term !== null && term < latestTerm)
    return trouble.MemberTermOutdated({ member, term, latestTerm });
  const mayPersist = persistent !== undefined && persistent !== false && !snapshot.spec.allowDataLoss;
  if (mayPersist && !remaining.some((each) => each.persistent === true)) return gate.LastPersistentCopy({});
  return whyNotFollowing(report, data) ?? whyMayBeUnique(report);
}

/**
 * Whether a member's drain or its removal from the membership has begun. Such a member may no longer report itself as
 * part of the database.
 */
const hasBegunToLeave = (name: string, { status: { action, permit } }: ObjectSnapshot): boolean =>
  (action?.name === 'drain' && action.member === name) || (permit?.member === name && permit.voters !== undefined);

function whyContentsNeeded(pod: Pod, data: SetDataFacts, snapshot: PolicySnapshot): Reason | null {
  const report = reportOf(pod.metadata.name ?? '', snapshot);
  const runs = isRunning(pod, snapshot);
  const deletes = deletesData(snapshot) || snapshot.claimsAtRisk?.[pod.metadata.name ?? ''] !== undefined;
  if (report === undefined || !isStateKnown(report, data)) {
    // If the members report no data identity, the database's `mayLeave` verdict is the only evidence.
    if (data.verdicts === true && data.members.every(({ identity }) => identity === undefined)) return null;
    const why = verdicts.LeaveUnknown(report === undefined ? { error: NOT_RUNNING } : errorOf(report));
    const hasClaims = (snapshot.facts.set.spec.volumeClaimTemplates ?? []).length > 0;
    return runs ? why : deletes && (hasClaims || report !== undefined) ? beforeDeletingData(why) : null;
  }
  const unproven = deletes ? whyUnproven(report, data, snapshot) : null;
  return whyDiverged(report, data) ?? whyPositionUnknown(report, data) ?? (unproven && beforeDeletingData(unproven));
}

/**
 * Blocks a scale-down if another departing member is unresponsive, diverged or disconnected. Checking each member only
 * when its turn comes would be too late, because the healthy replicas might be gone by then.
 */
function otherLeaversGate(pod: Pod, data: SetDataFacts, snapshot: PolicySnapshot): Reason | null {
  for (const other of snapshot.facts.condemned.filter((each) => each !== pod && isReady(each))) {
    const { name: member = '' } = other.metadata;
    const report = reportOf(member, snapshot);
    if (report?.silent !== undefined && !responds(report))
      return trouble.MemberStateUnknown({ member, ...errorOf(report) });
    if (report?.role !== 'follower' || data.votes || data.verdicts === true) continue;
    const needsLink = deletesData(snapshot) && !isEmpty(report);
    const why = whyDiverged(report, data) ?? (needsLink ? whyNotFollowing(report, data) : null);
    if (why !== null) return why;
  }
  return null;
}

/** Checks whether the members' reports allow this pod's permanent removal. */
export function departureGate(pod: Pod, data: SetDataFacts, snapshot: PolicySnapshot): Reason | null {
  const name = pod.metadata.name ?? '';
  if (hasBegunToLeave(name, snapshot) && (data.votes || data.verdicts === true)) return null;
  const members = allMembers(snapshot)
    .map((each) => each.name)
    .filter((each) => {
      const link = reportOf(each, snapshot)?.link;
      return link?.known && link.value.upstream === name;
    });
  if (members.length > 0) return gate.FeedsReplicas({ members });
  return (
    whyContentsNeeded(pod, data, snapshot) ??
    otherLeaversGate(pod, data, snapshot) ??
    commitGate(name, snapshot, 'removal')
  );
}
