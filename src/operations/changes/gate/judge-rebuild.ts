import type { Member } from '../../base/facts/set-facts.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import { type Reason, reasons } from '../../base/reason.ts';
import { detail } from '../../base/text.ts';
import { flagFor } from '../../custody/risks.ts';
import { restartOf } from '../../databases/day-two.ts';
import { whyUnique } from '../../members/health.ts';
import { isEmpty, leaderOf, newestTerm, whyDiverged } from '../../members/lineage.ts';
import { whyCommitsNeed } from '../../members/may-stop.ts';
import { trouble } from '../../members/reasons.ts';
import { errorOf, responds } from '../../members/verdicts.ts';
import { databaseGate, withoutProfile } from '../../policy/data-gates.ts';
import { gate, health, oneAtATime, unlessDowntimeAllowed } from '../../policy/reasons.ts';
import { whyRolesMayRevert } from '../../policy/role-reset.ts';
import { allMembers } from '../../policy/sets.ts';
import { leadersOf, type PolicySnapshot, reportOf, whyUnhealthy } from '../../policy/snapshot.ts';
import { hasMore } from '../../workload/choose-source.ts';
import { type Judge, judgeRestart, verdictFrom, whyBusy } from './judge.ts';

const FORCE = `To rebuild it anyway, pass ${flagFor('replica-data')}; its old volume is kept`;

const rebuilding = reasons({
  RebuildUnsupported: (p: { profile: string }) =>
    `an empty ${p.profile} member does not rejoin by itself. Replace it with the database's own tools`,
  RebuildOfLeader: (_: Record<string, never>) => 'it is the leader. Switch over first',
  RebuildOfSecondLeader: (_: Record<string, never>) =>
    `it is one of several leaders. Save the writes that only it has, make it a replica again (in PostgreSQL, create standby.signal and restart it), and then pass ${flagFor('replica-data')}`,
  RebuildFromEmpty: (p: { leader: string }) => `the leader ${p.leader} is empty, so this member may have the only copy`,
  RebuildDiscards: (p: { cause: string }) => `it may have data that the leader lacks: ${p.cause}. ${FORCE}`,
  RebuildUnproven: (p: { leader: string }) =>
    `it does not replicate, and neither another replica nor a DataPolicy confirms that ${p.leader} has all the data. ${FORCE}`,
  RebuildOfFirst: (_: Record<string, never>) =>
    'nothing elects the leader of this set, so its first member would start a new, empty database. Copy the data to it by hand',
  RebuildOutOfOrder: (p: { member: string }) =>
    `with OrderedReady, its pod is not created again while ${p.member} is not Ready. Repair that member first`,
});

/**
 * Whether a member can rejoin with an empty volume. A member that votes or owns shards cannot, because its identity in
 * the cluster is stored on the volume, unless its database says otherwise.
 */
const rejoinsEmpty = ({ profile, votes, verdicts }: SetDataFacts): boolean =>
  restartOf(profile).rejoinsEmpty || !(votes || verdicts);

const isFollowing = ({ link }: MemberFacts): boolean =>
  link?.known === true && link.value.receiving && link.value.upstream !== null;

function whyUnproven(
  member: Member,
  report: MemberFacts,
  leader: MemberFacts,
  snapshot: PolicySnapshot,
  isRemembered: boolean,
): Reason | null {
  const data = snapshot.data!;
  const { name } = report;
  if (data.history?.some(({ survivors }) => survivors?.includes(name)))
    return rebuilding.RebuildDiscards({ cause: gate.MayHoldLostData({}).message });
  // A member that does not respond may hold the only copy of some data, even if all other members look healthy. That
  // can happen in two ways:
  // - The leader lost the data, and the other followers then resynced from the leader.
  // - The unresponsive member accepted writes as a second leader.
  if (!responds(report))
    return rebuilding.RebuildDiscards({
      cause: `it does not answer, so its data was not examined${detail(errorOf(report).error)}`,
    });
  const latestTerm = newestTerm(data.members);
  const [outdated = null] = [report, leader].flatMap(({ name: each, term }) =>
    term !== null && term < latestTerm ? [trouble.MemberTermOutdated({ member: each, term, latestTerm })] : [],
  );
  const errant = hasMore(report) ? report.healthy?.why : undefined;
  const cause = whyDiverged(report, data) ?? whyUnique(report) ?? errant ?? outdated;
  if (cause?.reason === 'IdentityDiffers')
    return rebuilding.RebuildDiscards({
      cause: `${cause.message}. If ${leader.name} has started on an empty volume, this is the only copy, so check its data first`,
    });
  if (cause !== null) return rebuilding.RebuildDiscards({ cause: cause.message });
  const link = report.link?.known ? report.link.value : undefined;
  if (link?.delayed || (link?.receiving && !link.applying))
    return rebuilding.RebuildDiscards({ cause: 'its replay is paused or delayed, which preserves deleted rows' });
  if (isFollowing(report) || whyUnhealthy(member, snapshot) === null) return null;
  // This member is not replicating, and may hold writes that the leader has lost. Log positions cannot rule that out,
  // because new writes would soon put the leader ahead again. So require other evidence that the leader lost nothing: a
  // healthy third member, or a DataPolicy that has been watching the leader.
  const isConfirmed = allMembers(snapshot).some(
    (each) => ![name, leader.name].includes(each.name) && whyUnhealthy(each, snapshot) === null,
  );
  return isConfirmed || isRemembered ? null : rebuilding.RebuildUnproven({ leader: leader.name });
}

function whyNeededNow({ name, ordinal }: Member, snapshot: PolicySnapshot, data: SetDataFacts): Reason | null {
  const {
    facts: { blocker },
    spec,
  } = snapshot;
  if (blocker !== null && blocker.ordinal < ordinal) return rebuilding.RebuildOutOfOrder({ member: blocker.name });
  const commits = spec.allowDowntime ? null : whyCommitsNeed(name, data, 'restart');
  if (commits !== null) return unlessDowntimeAllowed(commits);
  // The rebuilt member has no data at first, so its vote could elect a member that is behind. All other voters must
  // therefore be healthy.
  const [other] = allMembers(snapshot).flatMap(
    (each) => (data.votes && each.name !== name && whyUnhealthy(each, snapshot)) || [],
  );
  return other === undefined ? null : oneAtATime(other);
}

interface RebuildEvidence {
  /** The user accepts that the member may have data that the leader lacks. */
  readonly discard: boolean;
  /** A DataPolicy has been watching the leader's identity and position. */
  readonly isRemembered: boolean;
}

function whyNotRebuild(
  member: Member,
  snapshot: PolicySnapshot,
  { discard, isRemembered }: RebuildEvidence,
): Reason | null {
  const { data, profile } = snapshot;
  const { name, pod } = member;
  const report = reportOf(name, snapshot);
  if (profile === undefined) return withoutProfile(snapshot);
  if (pod === null) return health.PodMissing({ member: name });
  if (pod.metadata.deletionTimestamp) return health.MemberTerminating({ member: name });
  if (data === null || report === undefined) return trouble.NoLeader({});
  if (!rejoinsEmpty(data)) return rebuilding.RebuildUnsupported({ profile: data.profile });
  if (report.role === 'leader' && leadersOf(snapshot).length > 1) return rebuilding.RebuildOfSecondLeader({});
  const leader = leaderOf(report, data);
  const closed = databaseGate(snapshot) ?? snapshot.claimsAtRisk?.[name];
  if (closed || leader === undefined) return closed ?? trouble.NoLeader({});
  if (leader === report) return rebuilding.RebuildOfLeader({});
  if (member === snapshot.facts.members[0] && whyRolesMayRevert(snapshot)) return rebuilding.RebuildOfFirst({});
  const source = allMembers(snapshot).find((each) => each.name === leader.name);
  // A member that was promoted by mistake is in a newer term than the leader. `whyUnproven` judges that.
  const members = data.members.map((each) => (each === report && !data.votes ? { ...each, term: null } : each));
  const unfit =
    source === undefined ? whyBusy(snapshot) : whyUnhealthy(source, { ...snapshot, data: { ...data, members } });
  if (unfit !== null) return unfit;
  if (!isEmpty(report)) {
    if (isEmpty(leader)) return rebuilding.RebuildFromEmpty({ leader: leader.name });
    const doubt = discard ? null : whyUnproven(member, report, leader, snapshot, isRemembered);
    if (doubt !== null) return doubt;
  }
  return whyNeededNow(member, snapshot, data);
}

/**
 * Decides whether a member may be stopped for a rebuild. A healthy member must also pass the normal restart gate. A
 * broken member skips that gate, so that it does not have to wait for other broken members.
 */
export const judgeRebuild =
  (evidence: RebuildEvidence): Judge =>
  (member, snapshot) => {
    const why = whyNotRebuild(member, snapshot, evidence);
    if (why !== null || whyUnhealthy(member, snapshot) !== null) return verdictFrom(why);
    const verdict = judgeRestart(member, snapshot);
    return verdict.kind === 'refused' && verdict.why.reason === 'SoleCopies' ? verdictFrom(null) : verdict;
  };
