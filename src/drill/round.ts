// Runs one round of a drill: writes data, injects faults, heals them, waits for full recovery, and reads every member.
import type { MemberFacts } from '../operations/base/member-facts.ts';
import type { Reason } from '../operations/base/reason.ts';
import { causeOf } from './cause.ts';
import { checkData, type Established } from './check-data.ts';
import { longestPause, servedWrites, twoLeadersIn } from './check-timing.ts';
import { MIN_WRITES, streakOf, whyShardFails } from './check-writes.ts';
import { type DataVolumes, findDataVolumes } from './data-volumes.ts';
import type { Look } from './database.ts';
import { Disrupter } from './disrupt.ts';
import { timelineOf, whyUnarmed } from './failover.ts';
import { readMembers } from './read-members.ts';
import type { Measured } from './report.ts';
import type { Round } from './scenario.ts';
import type { Scene } from './scene.ts';
import { leadersIn, WEAK, whyDataIsWeak, whyPodsAreWeak } from './strength.ts';
import { FINDINGS, type Finding } from './verdict.ts';
import { after, waitOut } from './wait.ts';

/** Warm-up succeeds only if the latest acknowledged write is at most this old. */
const FRESH_MS = 500;
/**
 * A recovery is confirmed by a streak of successful writes. If the streak began within --max-recovery, the drill waits
 * this much longer for it to reach the required length.
 */
const CONFIRM_MS = 60_000;
const WARM_UP_TIMEOUT_MS = 60_000;
/** How long members may take to agree once the database has fully recovered. */
const CONVERGE_MS = 30_000;
const QUERY_EVERY_MS = 1000;

const servedSince = ({ history }: Scene, sinceMs: number) =>
  servedWrites(history.writes, []).filter(({ startMs }) => startMs >= sinceMs);
const noWrites = ({ route, writers }: Scene): Reason =>
  WEAK.NoWrites({ service: route.service, error: writers.lastError });

/** Lets the clients write for at least `forMs`. Resolves with a finding if they cannot write steadily. */
export async function warmUp(scene: Scene, forMs: number): Promise<Finding | undefined> {
  const { context, writers, now } = scene;
  const sinceMs = now();
  writers.resume();
  const whyUnsteady = () => streakOf(scene.history.writes, sinceMs).weakness;
  const isUnfit = await waitOut(context, { isOver: after(context, forMs + WARM_UP_TIMEOUT_MS) }, () => {
    const ages = servedSince(scene, sinceMs).map(({ endMs }) => now() - endMs);
    const isDue = ages.some((age) => age >= forMs) && ages.some((age) => age <= FRESH_MS);
    return !isDue || whyUnsteady() !== undefined || undefined;
  });
  if (!isUnfit) return undefined;
  const [acknowledged, error] = [servedSince(scene, sinceMs).length, writers.lastError];
  return acknowledged < MIN_WRITES
    ? FINDINGS.TooFewWrites({ acknowledged, service: scene.route.service, error })
    : FINDINGS.WritesUnsteady({ weakness: (whyUnsteady() ?? WEAK.WritesStopped({ error })).message });
}

/**
 * Waits until the database has fully recovered. Querying the members is expensive, so this function does that only
 * after two cheaper checks pass: the watched pods are Ready, and the clients' writes succeed.
 */
async function recover(
  scene: Scene,
  isRolling: boolean,
): Promise<{ readonly atMs: number; readonly look?: Look | undefined; readonly weakness?: Reason }> {
  const { context, database, history, options, singleLeader, now } = scene;
  const healedMs = now();
  let [progressMs, updated] = [healedMs, 0];
  let streakMs: number | undefined;
  // During a rollout, the recovery timeout restarts with each updated pod.
  const isOver = (): boolean => {
    const count = database.sets.reduce((sum, { status }) => sum + (status?.updatedReplicas ?? 0), 0);
    if (isRolling && count !== updated) [progressMs, updated] = [now(), count];
    const limitMs = progressMs + options.thresholds.maxRecoveryMs;
    return now() > limitMs + (streakMs !== undefined && streakMs <= limitMs ? CONFIRM_MS : 0);
  };
  let reported: Reason | undefined;
  let look: Look | undefined;
  let readyMs = healedMs;
  // Writes can succeed for a while, and then pause again while a pod is still recovering. To avoid missing that pause,
  // count only the writes that began after the last pod became Ready.
  const whyNotServing = (): Reason | undefined => {
    const unready = whyPodsAreWeak(database.sets, database.pods.list(), isRolling);
    if (unready !== undefined) readyMs = now();
    const { fromMs, weakness } = streakOf(history.writes, readyMs);
    streakMs = fromMs;
    if (unready !== undefined || weakness === undefined) return unready;
    return reported ?? (servedSince(scene, readyMs).length > 0 ? weakness : noWrites(scene));
  };
  const weakness = await waitOut(context, { isOver, everyMs: QUERY_EVERY_MS }, async () => {
    const visible = await waitOut(context, { isOver }, whyNotServing);
    if (visible !== undefined) return visible;
    reported = await database.look().then(
      (found) => {
        look = found;
        const { data, facts } = found;
        return (data && whyDataIsWeak(data, singleLeader)) ?? whyShardFails(history.writes, facts, readyMs);
      },
      ({ message }: Error) => WEAK.QueryFailed({ error: message }),
    );
    reported ??= await whyUnarmed(context, database);
    if (reported === undefined) return whyNotServing();
    context.report({ kind: 'waiting', reason: reported.message });
    // Start a new streak of writes. While the database is unhealthy, it may have two leaders. The writes so far may
    // have gone to the one that will step down, and do not prove that clients can reach the other.
    [readyMs, streakMs] = [now(), undefined];
    return reported;
  });
  return weakness === undefined ? { atMs: streakMs ?? now(), look } : { atMs: now(), weakness };
}

/**
 * Suspends the writers, reads every member, and checks the values against the recorded writes. The reading is repeated
 * for a limited time while members are unreadable or disagree, because a follower may still be catching up.
 */
async function verify(scene: Scene, recovered: Look | undefined, before: Established) {
  const { context, database, history, writers, now } = scene;
  writers.suspend();
  const isLate = after(
    context,
    recovered === undefined ? 0 : Math.min(CONVERGE_MS, scene.options.thresholds.maxRecoveryMs),
  );
  let count = 0;
  // Allow a second reading even after the deadline. Writes might still have been in flight during the first reading.
  const isOver = (): boolean => count >= 2 && isLate();
  let look = recovered;
  let result: ReturnType<typeof checkData> | undefined;
  await waitOut(context, { isOver, everyMs: QUERY_EVERY_MS }, async () => {
    if (look === undefined || result !== undefined) look = await database.look().catch(() => undefined);
    const readAtMs = now();
    const readings = await readMembers(scene, look);
    count++;
    const previous = result?.check.lost.length;
    result = checkData(history.writes, readings, readAtMs, before);
    const { differences, unreadable, lost } = result.check;
    // A missing value is not necessarily lost: in some databases, a write becomes readable only after a delay. So read
    // again until the number of missing values stops changing.
    const isSettled = differences.length + unreadable.length === 0 && (lost.length === 0 || lost.length === previous);
    return isSettled ? undefined : true;
  });
  return { ...(result ?? checkData(history.writes, [], now(), before)), facts: look?.facts ?? [] };
}

/** What one round passes on to the next. */
export interface Carried {
  readonly established: Established;
  readonly facts: readonly MemberFacts[];
}

/** Runs one round. The clients must already be writing, and are left suspended. */
export async function runRound(
  scene: Scene,
  { steps }: Round,
  before: Carried,
  dataVolumes: DataVolumes,
): Promise<{ readonly measured: Measured; readonly findings: readonly Finding[]; readonly carried: Carried }> {
  const { context, database, history, timeline, singleLeader, now } = scene;
  const firstTimeline = await timelineOf(context, database);
  const promotions = async (): Promise<number> => (await timelineOf(context, database)) - firstTimeline;
  const volumes = async () => ((await promotions()) > 0 ? findDataVolumes(scene, before.facts) : dataVolumes);
  const fromMs = now();
  const disrupter = new Disrupter(scene, leadersIn(before.facts), volumes);
  await disrupter.perform(steps);
  const healedMs = now();
  const isRolling =
    disrupter.findings.length === 0 && steps.some((step) => ['roll', 'restart', 'undo'].includes(step.do));
  const { atMs, look, weakness } = await recover(scene, isRolling);
  const cause = weakness === undefined ? undefined : await causeOf(context, database);
  const { check, established, facts } = await verify(scene, look, before.established);
  const during = { fromMs, toMs: atMs };
  const disruptions = disrupter.done;
  const served = servedWrites(
    history.writes,
    disruptions.flatMap(({ nodes }) => nodes),
  );
  const pause = longestPause(served, during);
  const measured: Measured = {
    ...{ fromMs, healedMs, toMs: now(), disruptions, leaders: leadersIn(facts), pause },
    data: check,
    promotions: await promotions(),
    twoLeaders: singleLeader ? twoLeadersIn(history.writes).filter((span) => span.fromMs >= fromMs) : [],
    recoveryMs: weakness === undefined ? atMs - healedMs : null,
    ...(weakness && { weakness }),
    ...(cause && { cause }),
    stalledMs: { inPause: timeline.stalledMs(pause), inRecovery: timeline.stalledMs({ fromMs: healedMs, toMs: atMs }) },
  };
  return { measured, findings: disrupter.findings, carried: { established, facts } };
}
