// Watches one database that is to fail over. Each round asks its leader, and surveys all members only if that answer
// is late or has changed.
import { parseTime, rfc3339 } from '../../../base/time.ts';
import type { Context } from '../../base/context.ts';
import { DATA_POLICIES, type DataPolicy, policySpec } from '../../base/data-policy.ts';
import type { FailoverStatus, LogMark } from '../../base/failover.ts';
import { nullIfMissing, readOne } from '../../base/reads.ts';
import type { Reason } from '../../base/reason.ts';
import { whyNoNewLeader } from '../../changes/promotion/begin.ts';
import { failOver } from '../../changes/promotion/fail-over.ts';
import type { LeaderReport, ServerReport } from '../../databases/standby-driver.ts';
import { decideArming } from '../../failover/arm.ts';
import { isStillAvoiding } from '../../failover/avoid-node.ts';
import type { PlacedMember } from '../../failover/database.ts';
import { isReplicated, readDatabase } from '../../failover/database.ts';
import { findLeader, whyUnsupported } from '../../failover/find-leader.ts';
import { findLock } from '../../failover/lock.ts';
import { areAllOverwritten, hasServed, isSilenced } from '../../failover/lost-data.ts';
import { type Suspicion, suspicionAfter, TROUBLES } from '../../failover/notice.ts';
import { answerWithin, ask, type Query, type Reach, surveyOf } from '../../failover/observe.ts';
import { gistOf, type Trend, trendAfter } from '../../failover/pace.ts';
import { failover } from '../../failover/reasons.ts';
import { swapRecord, updateStatus, withVerdict } from '../../failover/record.ts';
import { carryOut, markOverwritten, silenceLeader } from '../../failover/steps.ts';
import { type Clearance, leaderReportIn, markOf, type Survey } from '../../failover/survey.ts';
import { cannot, isEvidenceFresh, type Verdict, verdictOn, whyNoFailover } from '../../failover/verdict.ts';
import type { MemberTransport } from '../../members/transport.ts';
import { hasPromoted, type Promotions } from './promotions.ts';

const PULSE_MS = 1500;
/** The survey starts once the leader's answer is this late. */
const LATE_MS = 1000;
const SOON_MS = 200;
/** The longest time between surveys, while a failover is possible and while it is not. */
const SURVEY_MS = { armed: 30_000, unarmed: 4000, hopeless: 15_000 };
const RENEWAL_MS = 55_000;

interface Transports {
  readonly queries: MemberTransport;
  readonly steps: MemberTransport;
}

export class DatabaseWatch {
  readonly #transports: Transports;
  readonly #promotions: Promotions;
  #known: { readonly reach: Reach; readonly leader: PlacedMember } | undefined;
  #trend: Trend | undefined;
  #suspicion: Suspicion | undefined;
  #clearance: Clearance | undefined;
  /** From the leader's last report that showed no loss. It holds only while the record has this term. */
  #marked: { readonly mark: LogMark | undefined; readonly term: number } | undefined;
  /** Until then, a report with this gist needs no survey. */
  #calm: { readonly gist: string; readonly until: number } | undefined;
  #checked: { readonly obstacle: string | undefined; readonly at: number } | undefined;

  constructor(transports: Transports, promotions: Promotions) {
    this.#transports = transports;
    this.#promotions = promotions;
  }

  /** Makes the next round survey the database. */
  wake(): void {
    this.#calm = undefined;
  }

  /** Returns the delay until the next round. */
  async round(context: Context, { metadata }: DataPolicy): Promise<number> {
    const { client, clock } = context;
    const began = clock.monotonic();
    const asked = this.#marked?.mark;
    const query = this.#known && ask(this.#known.reach, this.#known.leader, { mark: asked });
    if (query !== undefined && (await this.#isCalm(context, query))) return PULSE_MS;
    this.#calm = undefined;
    const policy = await client.get<DataPolicy>(
      { ...DATA_POLICIES, namespace: metadata.namespace ?? '' },
      metadata.name!,
    );
    if (!policySpec(policy).failsOver) return SOON_MS;
    const database = await readDatabase(context, policy);
    // The lock is read after the record. A promotion takes the lock and then changes the record, so one of them shows it.
    const lock = await findLock(context, database);
    if (lock?.isPromotion) {
      const delayMs = await this.#promotions.resume(context, database.namespace, lock);
      if (!hasPromoted(lock)) return this.#forgetting(delayMs);
    }
    if (!isReplicated(database)) return this.#giveUp(context, policy, whyUnsupported(database));
    const reach = { context, transport: this.#transports.queries, database };
    const leader = await findLeader(reach);
    if ('reason' in leader) return this.#giveUp(context, policy, leader);
    const isSamePod = leader.pod?.metadata.uid === this.#known?.leader.pod?.metadata.uid;
    this.#known = { reach, leader };
    const record = policy.status?.failover;
    if (record !== undefined && this.#marked?.term !== record.term)
      this.#marked = { mark: record.mark, term: record.term };
    const { mark } = this.#marked ?? {};
    const options = { port: record?.port, operation: lock?.command, mark, clearance: this.#clearance };
    let survey = await surveyOf(reach, leader, { ...options, query: isSamePod && mark === asked ? query : undefined });
    this.#judge(context, survey, record, began);
    if (this.#suspicion?.isLost && this.#hasLostData() && !isSilenced(survey) && !policySpec(policy).paused) {
      await silenceLeader({ ...reach, transport: this.#transports.steps }, record!);
      // The pod may have been read before its restart was reported, and its readiness says whether it had clients.
      const pod = await readOne(client, 'Pod', database.namespace, leader.name).catch(nullIfMissing);
      survey = await surveyOf(reach, { ...leader, pod }, { ...options, clearance: this.#clearance });
      this.#judge(context, survey, record, began);
    }
    const suspicion = this.#suspicion;
    if (suspicion?.isLost) await markOverwritten({ ...reach, transport: this.#transports.steps }, survey, record!);
    // The evidence ends with that server, so the record has to stop claiming that the standbys have every commit.
    if (suspicion?.isLost && record!.armed && (hasServed(survey, record!) || areAllOverwritten(survey, record!))) {
      await swapRecord(context, policy, { ...record!, armed: false }, cannot(failover.NotArmed({})));
      return 1;
    }
    if (suspicion?.isLost && (await this.#replaceLeader(reach, survey, record!, suspicion)))
      return this.#forgetting(SOON_MS);
    // After a failover has gone back to the old volume, the leader needs the node that it was kept from.
    if (survey.leader.pod?.state === 'unschedulable') await isStillAvoiding(context, database, leader.name);
    const report = leaderReportIn(survey);
    if (report !== undefined && !this.#isInDoubt(record)) return this.#arm(reach, survey, report);
    if (record !== undefined && !suspicion?.isLost)
      await this.#report(context, policy, verdictOn(survey, record, clock.now()));
    // Nothing can be done for a database of which no member answers, and many such would keep the operator busy.
    if (report === undefined && survey.standbys.every((each) => each.report === undefined)) return SURVEY_MS.unarmed;
    return suspicion === undefined || suspicion.isLost ? PULSE_MS : SOON_MS;
  }

  #judge({ clock }: Context, survey: Survey, record: FailoverStatus | undefined, began: number): void {
    this.#clearance = survey.clearance;
    this.#suspicion = record && suspicionAfter(this.#suspicion, survey, record, { began, now: clock.monotonic() });
  }

  #hasLostData(): boolean {
    return this.#suspicion?.trouble === 'empty' || this.#suspicion?.trouble === 'behind';
  }

  /** Whether arming has to wait, because it would give up the standbys that a failover is about to need. */
  #isInDoubt(record: FailoverStatus | undefined): boolean {
    const { trouble, isLost } = this.#suspicion ?? {};
    return this.#hasLostData() || (record?.armed === true && trouble === 'isolated' && !isLost);
  }

  async #isCalm(context: Context, query: Query<ServerReport>): Promise<boolean> {
    const answer = await answerWithin(context, query.ended, LATE_MS);
    const calm = this.#calm;
    if (calm === undefined || answer === undefined || answer instanceof Error || answer.role !== 'leader') return false;
    const now = context.clock.monotonic();
    const trend = trendAfter(this.#trend, answer, now);
    const isStuck = answer.isWritingLog && answer.position === this.#trend?.report.position;
    const isCalm = gistOf(trend) === calm.gist && now < calm.until && !isStuck && answer.rewrittenBefore === null;
    if (!isCalm) return false;
    this.#trend = trend;
    this.#suspicion = undefined;
    this.#clearance &&= { ...this.#clearance, at: now };
    this.#marked &&= { ...this.#marked, mark: markOf(answer) };
    return true;
  }

  #forgetting(delayMs: number): number {
    this.#known = undefined;
    this.#trend = undefined;
    this.#suspicion = undefined;
    return delayMs;
  }

  async #giveUp(context: Context, policy: DataPolicy, why: Reason): Promise<number> {
    await this.#report(context, policy, cannot(why), false);
    return this.#forgetting(SURVEY_MS.hopeless);
  }

  /** `renews` says that nothing can have changed the wait unseen since the last renewal. */
  async #report(context: Context, policy: DataPolicy, verdict: Verdict, renews = false): Promise<void> {
    const now = context.clock.now();
    await updateStatus(context, policy, (status) => {
      const { failover: record } = status;
      // A promotion has begun since the survey.
      if (record?.term !== policy.status?.failover?.term) return status;
      const isDue = renews && record !== undefined && now - parseTime(record.observedAt) >= RENEWAL_MS;
      const renewal = { observedAt: rfc3339(now), mark: this.#marked?.mark };
      return withVerdict(isDue ? { ...status, failover: { ...record, ...renewal } } : status, verdict, now);
    });
  }

  /** Returns false if it may not, and then reports why. */
  async #replaceLeader(reach: Reach, survey: Survey, record: FailoverStatus, { trouble }: Suspicion): Promise<boolean> {
    const { context, database } = reach;
    const now = context.clock.now();
    const unsafe = policySpec(database.policy).paused ? failover.PolicyPaused({}) : whyNoFailover(survey, record, now);
    const error = unsafe === null ? await whyNoNewLeader(context, this.#known!.leader) : undefined;
    const cause = unsafe ?? (error === undefined ? null : failover.FailoverWouldFail({ error }));
    const { text } = TROUBLES[trouble];
    if (cause === null) await failOver(context, { database, survey, record, isPlanned: false }, text);
    else {
      const describe = isSilenced(survey) ? failover.LeaderSilenced : failover.LeaderLost;
      const why = describe({ member: record.leader, trouble: text, cause });
      await this.#report(context, database.policy, cannot(why), isEvidenceFresh(record, now));
    }
    return cause === null;
  }

  async #arm(reach: Reach, survey: Survey, report: LeaderReport): Promise<number> {
    const { context, database } = reach;
    const { clock } = context;
    const trend = trendAfter(this.#trend, report, clock.monotonic());
    this.#trend = trend;
    const arming = decideArming(database.policy.status?.failover, survey, report, trend);
    const mark = markOf(report);
    this.#marked = { mark, term: arming.record.term };
    const { policy, hasProgressed, error } = await carryOut(
      { ...reach, transport: this.#transports.steps },
      arming,
      mark,
    );
    if (hasProgressed) return SOON_MS;
    const record = { ...policy.status!.failover!, observedAt: rfc3339(clock.now()) };
    const verdict = await this.#checking(reach, verdictOn(survey, record, clock.now(), error));
    await this.#report(context, policy, verdict, true);
    if (verdict.holds && (await this.#promotions.serveDrain({ ...reach, database: { ...database, policy } }, survey)))
      return this.#forgetting(SOON_MS);
    const isAvoiding = await isStillAvoiding(context, database, record.leader);
    // Until the pod is Ready, its kubelet may not have reported the container that has just been checked.
    const isSettled = verdict.holds === true && survey.leader.pod?.isReady && !isAvoiding && error === undefined;
    const until = clock.monotonic() + (isSettled ? SURVEY_MS.armed : SURVEY_MS.unarmed);
    this.#calm = { gist: gistOf(trend), until };
    return PULSE_MS;
  }

  /** Adds the checks that need further requests to the API server. Their result is reused for a while. */
  async #checking({ context, database }: Reach, verdict: Verdict): Promise<Verdict> {
    if (!verdict.holds) return verdict;
    if (policySpec(database.policy).paused) return cannot(failover.PolicyPaused({}));
    const now = context.clock.monotonic();
    if (this.#checked === undefined || this.#checked.obstacle !== undefined || now - this.#checked.at >= 2 * RENEWAL_MS)
      this.#checked = { obstacle: await whyNoNewLeader(context, this.#known!.leader), at: now };
    const { obstacle: error } = this.#checked;
    return error === undefined ? verdict : cannot(failover.FailoverWouldFail({ error }));
  }
}
