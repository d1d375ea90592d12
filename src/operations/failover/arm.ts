// Decides which standbys a leader's commits wait for. The record is always written before the leader is told, and it
// lists a standby from before it may acknowledge a commit until the others are proved to have all that it acknowledged.
import { deepEqual } from '../../base/json.ts';
import type { FailoverStatus, SynchronousStandby } from '../base/failover.ts';
import type { LeaderReport } from '../databases/standby-driver.ts';
import { whyUnarmable, whyUnfit } from './fitness.ts';
import { isCurrentName, standbyName } from './names.ts';
import { type SeenMember, type Survey, standbyReportOf, waitsAsRecorded } from './survey.ts';

export type ArmingStep =
  | { readonly kind: 'wait'; readonly names: readonly string[] }
  /** If the proof succeeds, the database is armed with exactly these standbys. */
  | { readonly kind: 'prove'; readonly standbys: readonly SynchronousStandby[] }
  | { readonly kind: 'attach'; readonly member: string; readonly name: string | null }
  | { readonly kind: 'copy-settings'; readonly member: string };

export interface Arming {
  /** To be stored first. The steps carry its term. */
  readonly record: FailoverStatus;
  readonly steps: readonly ArmingStep[];
}

/** What earlier reports of the leader add to the present one. */
export interface Pace {
  /** The leader's position at the previous report. A standby that has reached it is keeping up. */
  readonly earlierPosition: number;
  /** Commits have been waiting for some seconds, and no standby has acknowledged anything. */
  readonly isStalled: boolean;
  /** None of the standbys that commits wait for has been connected for a while. */
  readonly isDeserted: boolean;
}

const disarmed = (record: FailoverStatus): FailoverStatus => ({ ...record, armed: false, standbys: [] });

const namesOf = (standbys: readonly SynchronousStandby[]): readonly string[] => standbys.map(({ name }) => name);

const isAmong = (standbys: readonly SynchronousStandby[], standby: SynchronousStandby): boolean =>
  standbys.some((each) => deepEqual(each, standby));

/** Another server that has a standby's name could acknowledge commits that a fence would never see. */
const hasNamesakes = ({ waitsFor, followers }: LeaderReport): boolean =>
  waitsFor.some((name) => followers.filter((each) => each.name === name).length > 1);

/** The record, without whatever the leader's report contradicts. */
function corrected(stored: FailoverStatus | undefined, survey: Survey, leader: LeaderReport): FailoverStatus {
  const { identity, timeline, port, directory } = leader;
  const { revision = '', uid: podUid = '', restarts = 0 } = survey.leader.pod ?? {};
  const seen = { leader: survey.leader.name, identity, timeline, port, directory, revision, podUid, restarts };
  const highestTerm = Math.max(leader.term, ...survey.standbys.map(({ report }) => report?.term ?? 0));
  const isSameData = stored?.leader === seen.leader && stored.identity === identity && stored.timeline === timeline;
  const hasOwnNames = !hasNamesakes(leader) || stored?.armed === false;
  if (stored === undefined || !isSameData || !hasOwnNames || highestTerm > stored.term) {
    const term = Math.max(highestTerm, stored?.term ?? 0) + 1;
    return { observedAt: '', ...stored, ...seen, term, firstTerm: term, armed: false, standbys: [] };
  }
  const holds = waitsAsRecorded(leader, stored) && whyUnarmable(leader, survey) === null;
  return holds || !stored.armed ? { ...stored, ...seen } : disarmed({ ...stored, ...seen });
}

/**
 * A failover needs every standby that commits wait for. So if two standbys are outside the leader's zone, those within
 * it are left out, and the loss of that zone is covered too.
 */
function chosenIn({ leader, standbys }: Survey, identity: string): readonly SeenMember[] {
  const fit = standbys.filter((each) => whyUnfit(each, identity) === null);
  const remote = fit.filter(({ pod }) => pod?.zone !== undefined && pod.zone !== leader.pod?.zone);
  return remote.filter((each) => standbyReportOf(each)?.isStreaming).length >= 2 ? remote : fit;
}

function wantedAmong(
  chosen: readonly SeenMember[],
  record: FailoverStatus,
  { followers, waitsFor }: LeaderReport,
  { earlierPosition, isStalled }: Pace,
): readonly SynchronousStandby[] {
  return chosen.flatMap((member) => {
    const { name = null } = standbyReportOf(member) ?? {};
    const [follower, namesake] = followers.filter((each) => each.name === name);
    if (isStalled || follower === undefined || namesake !== undefined || member.claimUid === undefined) return [];
    const keepsUp = waitsFor.includes(follower.name) || follower.position >= earlierPosition;
    const isWanted = keepsUp && isCurrentName(name, member.name, record.firstTerm);
    return isWanted ? { member: member.name, name, claimUid: member.claimUid } : [];
  });
}

/** With no standby to wait for, whether commits should stop waiting. A standby that restarts is soon back. */
function shouldRelease(survey: Survey, leader: LeaderReport, { isStalled, isDeserted }: Pace): boolean {
  const connected = leader.waitsFor.filter((name) => leader.followers.some((each) => each.name === name));
  if (isStalled || isDeserted || whyUnarmable(leader, survey) !== null) return true;
  if (connected.length === 0) return leader.hasWaitingCommits;
  // It acknowledges commits, so only the operator may have lost its way to it.
  return survey.standbys.every(({ report }) => report !== undefined);
}

function leaderStep(
  record: FailoverStatus,
  wanted: readonly SynchronousStandby[],
  leader: LeaderReport,
  isReleased: boolean,
): Arming {
  const next = { ...record, term: record.term + 1 };
  if (wanted.length === 0)
    return isReleased ? { record: disarmed(next), steps: [{ kind: 'wait', names: [] }] } : { record, steps: [] };
  const added = wanted.filter((each) => !isAmong(record.standbys, each));
  // With an older term, the leader could still run a delayed step.
  const isTold = leader.term === record.term && deepEqual(leader.waitsFor, namesOf(wanted));
  if (!isTold || added.length > 0) {
    const standbys = record.armed ? [...record.standbys, ...added] : wanted;
    return { record: { ...next, standbys }, steps: [{ kind: 'wait', names: namesOf(wanted) }] };
  }
  const isProved = record.armed && record.standbys.length === wanted.length;
  return { record, steps: isProved ? [] : [{ kind: 'prove', standbys: wanted }] };
}

function standbySteps(
  member: SeenMember,
  isChosen: boolean,
  record: FailoverStatus,
  leader: LeaderReport,
): readonly ArmingStep[] {
  const report = standbyReportOf(member);
  if (report === undefined || member.pod?.state !== 'running') return [];
  const attach = (name: string | null): ArmingStep => ({ kind: 'attach', member: member.name, name });
  const { name, isAttached, settings } = report;
  const isInUse = name !== null && [...leader.waitsFor, ...namesOf(record.standbys)].includes(name);
  if (!isChosen && !isInUse) return name === null ? [] : [attach(null)];
  const hasNamesake = leader.followers.filter((each) => each.name === name).length > 1;
  const keepsName = !isChosen || (isCurrentName(name, member.name, record.firstTerm) && !hasNamesake);
  if (!keepsName) return [attach(standbyName(member.name, record.term))];
  if (!isAttached) return [attach(name)];
  return settings === leader.settings ? [] : [{ kind: 'copy-settings', member: member.name }];
}

export function decideArming(
  stored: FailoverStatus | undefined,
  survey: Survey,
  leader: LeaderReport,
  pace: Pace,
): Arming {
  const current = corrected(stored, survey, leader);
  const chosen = whyUnarmable(leader, survey) === null ? chosenIn(survey, leader.identity) : [];
  const wanted = wantedAmong(chosen, current, leader, pace);
  const isReleased = leader.waitsFor.length > 0 && shouldRelease(survey, leader, pace);
  const { record, steps } = leaderStep(current, wanted, leader, isReleased);
  const ofStandbys = survey.standbys.flatMap((each) => standbySteps(each, chosen.includes(each), record, leader));
  return { record, steps: [...steps, ...ofStandbys] };
}
