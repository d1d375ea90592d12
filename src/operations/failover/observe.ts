// Surveys a database: asks its leader, and has each standby try the leader too.
import { parseTime } from '../../base/time.ts';
import { EVENTS } from '../../client/resources.ts';
import { type Context, pause } from '../base/context.ts';
import type { FailoverStatus, LogMark } from '../base/failover.ts';
import type { Event } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import type { Question, ServerReport } from '../databases/standby-driver.ts';
import { MemberTimeout, type MemberTransport } from '../members/transport.ts';
import { UNREACHABLE } from '../workload/pods/dead-nodes.ts';
import { clearanceAfter } from './clearance.ts';
import { execIn, memberNamed, type PlacedMember, type Replicated } from './database.ts';
import { firstUnchecked, isSilenced, mayBeOverwritten, troubleOfData } from './lost-data.ts';
import { pathInClaim, whyCannotSucceed } from './placement.ts';
import { unfit } from './reasons.ts';
import { seenPod } from './seen-pod.ts';
import {
  type Clearance,
  leaderReportIn,
  recordedIn,
  type SeenMember,
  type Silence,
  type Survey,
  standbyReportOf,
} from './survey.ts';

/** It includes the 2 s for which a standby tries the leader. */
const REPORT_MS = 8000;
/** As long as a standby's attempt to reach the leader takes. */
const SHELL_MS = 2000;
/** How much longer the other standbys get, once the recorded ones have missed the leader. */
const GRACE_MS = 500;

export type Answer = ServerReport | Error;

/** A query that is under way. `answer` is undefined until it has ended. */
export interface Query<T> {
  readonly ended: Promise<T | Error>;
  answer: T | Error | undefined;
}

function started<T>(running: Promise<T>): Query<T> {
  const ended = running.catch((error: Error) => error);
  const query: Query<T> = { ended, answer: undefined };
  void ended.then((answer) => {
    query.answer = answer;
  });
  return query;
}

/** Undefined if the query is still under way after this long. */
export async function answerWithin<T>({ clock }: Context, ended: Promise<T>, ms: number): Promise<T | undefined> {
  const answered = new AbortController();
  const late = pause({ clock, signal: answered.signal }, ms).then(
    () => undefined,
    () => undefined,
  );
  return Promise.race([ended, late]).finally(() => answered.abort());
}

export interface Reach {
  readonly context: Context;
  readonly transport: MemberTransport;
  readonly database: Replicated;
}

export function ask(
  { context, transport, database }: Reach,
  member: PlacedMember,
  question?: Question,
): Query<ServerReport> {
  return started(database.driver.report(execIn(context, transport, database, member, REPORT_MS), question));
}

const hasReport = (answer: Answer | undefined): answer is ServerReport =>
  answer !== undefined && !(answer instanceof Error);

const isUnanswered = (answer: unknown): boolean =>
  answer === undefined ||
  answer instanceof MemberTimeout ||
  (answer instanceof Error && UNREACHABLE.test(answer.message));

function silenceOf(answer: Error | undefined, shell: string | Error | undefined): Silence {
  const error = shortened(answer?.message ?? 'no response');
  if (!isUnanswered(answer)) return { kind: 'failed', error };
  return { kind: isUnanswered(shell) ? 'unreachable' : 'hung', error };
}

function seen(context: Context, member: PlacedMember, answer: Answer | undefined, shell?: string | Error): SeenMember {
  return {
    name: member.name,
    pod: seenPod(member, context.clock.now()),
    claimUid: member.claim?.metadata.uid,
    report: hasReport(answer) ? answer : undefined,
    silence: hasReport(answer) ? undefined : silenceOf(answer, shell),
    obstacle: null,
  };
}

/** An entrypoint takes seconds to create a database and open it to clients. This tells before then. */
async function startsEmpty(
  reach: Reach,
  leader: PlacedMember,
  { pod, silence }: SeenMember,
): Promise<boolean | undefined> {
  const { context, transport, database } = reach;
  const record = database.policy.status?.failover;
  // A new template may keep its data in another directory.
  if (silence?.kind !== 'failed' || record?.armed !== true || pod?.revision !== record.revision) return undefined;
  const exec = execIn(context, transport, database, leader, REPORT_MS);
  const asking = database.driver.startsEmpty(exec, { ...record, since: pod.startedAt });
  const answer = await answerWithin(context, started(asking).ended, SHELL_MS);
  return answer instanceof Error ? undefined : answer;
}

/** Only its events outlast a pod. */
async function ranInEarlierPod({ context, database }: Reach, leader: PlacedMember, survey: Survey): Promise<boolean> {
  const record = database.policy.status?.failover;
  const uid = survey.leader.pod?.uid;
  if (record?.armed !== true || uid === record.podUid) return false;
  if (survey.leader.report !== undefined && troubleOfData(survey, record) === undefined) return false;
  const target = { ...EVENTS, namespace: database.namespace };
  const fieldSelector = `involvedObject.kind=Pod,involvedObject.name=${leader.name},reason=Started`;
  const events = await context.client.list<Event>(target, { fieldSelector }).catch(() => null);
  const isUncheckedStart = ({ involvedObject, lastTimestamp }: Event): boolean =>
    involvedObject.uid !== uid &&
    involvedObject.fieldPath?.endsWith(`{${leader.container?.name}}`) !== false &&
    parseTime(lastTimestamp) > parseTime(record.observedAt);
  return events?.items.some(isUncheckedStart) ?? true;
}

/** A volume is rolled back only while its server is down, so the logs are compared only if it may have been. */
async function hasDiverged(reach: Reach, survey: Survey): Promise<boolean> {
  const { context, transport, database } = reach;
  const record = database.policy.status?.failover;
  const report = leaderReportIn(survey);
  const { name, pod } = survey.leader;
  if (record === undefined || pod === null || isSilenced(survey)) return false;
  if (report?.identity !== record.identity || report.timeline !== record.timeline) return false;
  const hasRestarted = pod.restarts >= firstUnchecked(pod, record);
  const execOn = (member: string) => execIn(context, transport, database, memberNamed(database, member), REPORT_MS);
  const comparisons = recordedIn(survey, record).map((member) => {
    const standby = standbyReportOf(member);
    if (standby === undefined || (standby.isStreaming && !hasRestarted)) return false;
    const comparing = database.driver.hasDiverged(execOn(name), execOn(member!.name), record);
    return answerWithin(context, started(comparing).ended, SHELL_MS);
  });
  return (await Promise.all(comparisons)).includes(true);
}

function withOverwritten(survey: Survey, record: FailoverStatus): Survey {
  const judged = (member: SeenMember): SeenMember =>
    mayBeOverwritten(member, survey, record) ? { ...member, obstacle: unfit.LogOverwritten({}) } : member;
  return { ...survey, standbys: survey.standbys.map(judged) };
}

interface SurveyOptions {
  /** The leader's. It is unknown before the first record. */
  readonly port: number | undefined;
  /** Waits for the leader's answer even if its standbys miss it. */
  readonly isPatient?: boolean;
  readonly operation: string | undefined;
  /** A query of the leader that has already begun. */
  readonly query?: Query<ServerReport> | undefined;
  /** A later one than the record's. */
  readonly mark?: LogMark | undefined;
  /** That of the previous survey. */
  readonly clearance?: Clearance | undefined;
}

export async function surveyOf(reach: Reach, leader: PlacedMember, options: SurveyOptions): Promise<Survey> {
  const { context, transport, database } = reach;
  const record = database.policy.status?.failover;
  const { port, operation, isPatient, mark = record?.mark, query = ask(reach, leader, { mark }) } = options;
  const tryShell = () => started(execIn(context, transport, database, leader, REPORT_MS)(['true']));
  const early = hasReport(query.answer) ? undefined : tryShell();
  // A leader without an address is tried at one that refuses at once.
  const address = leader.pod?.status.podIP;
  const target = address === undefined || port === undefined ? { address: '127.0.0.1', port: 1 } : { address, port };
  const others = database.members.filter((each) => each !== leader);
  const queries = others.map((each) => ask(reach, each, { leader: target }));
  const recorded = record?.standbys.map(({ member }) => member) ?? [];
  const ofWitnesses = queries.filter((_, index) => recorded.length === 0 || recorded.includes(others[index]!.name));
  const replies = await Promise.all(ofWitnesses.map(({ ended }) => ended));
  const witnesses = replies.flatMap((each) => (each instanceof Error || each.role === 'leader' ? [] : each));
  // A leader that its standbys miss has had its time, and so has any pod on its node. Any other may just be slow.
  const isMissed = witnesses.length > 0 && witnesses.every((each) => each.leader === 'silent');
  const ofStandbys = Promise.all(queries.map(({ ended }) => ended));
  if (isMissed && port !== undefined && !isPatient) await answerWithin(context, ofStandbys, GRACE_MS);
  else await Promise.all([ofStandbys, query.ended]);
  const answers = queries.map(({ answer }) => answer);
  // A connection that is kept for queries can outlast a partition. No step would then reach the leader.
  const isInDoubt =
    hasReport(query.answer) && recorded.length > 0 && witnesses.every(({ leader }) => leader === 'silent');
  const shell = early ?? (isInDoubt ? tryShell() : undefined);
  const isCutOff =
    isInDoubt && isUnanswered(await answerWithin(context, shell!.ended, isMissed ? SHELL_MS : REPORT_MS));
  const ofLeader = seen(context, leader, isCutOff ? undefined : query.answer, shell?.answer);
  const isEmpty = startsEmpty(reach, leader, ofLeader);
  const directory = ofLeader.report?.directory;
  // A leader that is silenced is about to be replaced, so it does not matter where its new pod has landed.
  const isLeaving = isSilenced({ leader: ofLeader });
  const standbys = others.map(async (member, index) => {
    const standby = seen(context, member, answers[index]);
    if (standby.report === undefined) return standby;
    const directories = { leader: isLeaving ? undefined : directory, standby: standby.report.directory };
    return { ...standby, obstacle: await whyCannotSucceed(context, leader, member, directories) };
  });
  const lacksClaim = directory !== undefined && pathInClaim(leader, directory) === undefined;
  const survey = {
    leader: { ...ofLeader, obstacle: lacksClaim ? unfit.NotOneClaim({}) : null },
    standbys: await Promise.all(standbys),
    startsEmpty: await isEmpty,
    hasDiverged: false,
    ranInEarlierPod: false,
    clearance: undefined,
    operation,
  };
  if (record === undefined) return survey;
  const compared = { ...survey, hasDiverged: await hasDiverged(reach, survey) };
  const whole = { ...compared, ranInEarlierPod: await ranInEarlierPod(reach, leader, compared) };
  const clearance = clearanceAfter(options.clearance, whole, record, context.clock.monotonic());
  return withOverwritten({ ...whole, clearance }, record);
}
