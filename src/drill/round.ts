// One round: write, disrupt, heal, wait for full strength, read every member.
import type { Reason } from '../operations/base/reason.ts';
import { causeOf } from './cause.ts';
import { checkData, type Established } from './check-data.ts';
import { longestPause, servedWrites, twoLeadersIn } from './check-timing.ts';
import type { Look } from './database.ts';
import { Disrupter } from './disrupt.ts';
import { readMembers } from './read-members.ts';
import type { Measured } from './report.ts';
import type { Round } from './scenario.ts';
import type { Scene } from './scene.ts';
import { leadersIn, WEAK, whyMembersAreWeak, whyPodsAreWeak } from './strength.ts';
import { FINDINGS, type Finding } from './verdict.ts';
import { after, waitOut } from './wait.ts';

/** Fewer acknowledged writes before a fault prove too little. */
const MIN_WRITES = 10;
const WARM_UP_TIMEOUT_MS = 60_000;
/** How long members may take to agree once they are at full strength. */
const CONVERGE_MS = 30_000;
const QUERY_EVERY_MS = 1000;

const servedSince = ({ history }: Scene, sinceMs: number) =>
  servedWrites(history.writes, []).filter(({ startMs }) => startMs >= sinceMs);
const noWrites = ({ route, writers }: Scene): Reason =>
  WEAK.NoWrites({ service: route.service, error: writers.lastError });

/** Resolves with a finding if the clients cannot write. */
export async function warmUp(scene: Scene, forMs: number): Promise<Finding | undefined> {
  const { context, writers, now } = scene;
  const sinceMs = now();
  writers.resume();
  const isShort = await waitOut(context, { isOver: after(context, forMs + WARM_UP_TIMEOUT_MS) }, () => {
    const served = servedSince(scene, sinceMs);
    return served.length < MIN_WRITES || now() - (served[0]?.endMs ?? 0) < forMs || undefined;
  });
  const acknowledged = servedSince(scene, sinceMs).length;
  return isShort && acknowledged < MIN_WRITES
    ? FINDINGS.TooFewWrites({ acknowledged, service: scene.route.service, error: writers.lastError })
    : undefined;
}

/** Members are queried only once the pods are Ready and clients can write, because a query costs more than a watch. */
async function recover(
  scene: Scene,
  isRolling: boolean,
): Promise<{ readonly atMs: number; readonly look?: Look | undefined; readonly weakness?: Reason }> {
  const { context, database, options, singleLeader, now } = scene;
  const healedMs = now();
  let [progressMs, updated] = [healedMs, 0];
  // Each pod of a rollout gets the full time.
  const isOver = (): boolean => {
    const count = database.sets.reduce((sum, { status }) => sum + (status?.updatedReplicas ?? 0), 0);
    if (isRolling && count !== updated) [progressMs, updated] = [now(), count];
    return now() - progressMs > options.thresholds.maxRecoveryMs;
  };
  let atMs = healedMs;
  let look: Look | undefined;
  let readyMs = healedMs;
  // A write counts only if it began after the last pod became Ready; otherwise the end of a pause could be missed.
  const whyNotServing = (): Reason | undefined => {
    const unready = whyPodsAreWeak(database.sets, database.pods.list(), isRolling);
    if (unready !== undefined) readyMs = now();
    return unready ?? (servedSince(scene, readyMs).length > 0 ? undefined : noWrites(scene));
  };
  const weakness = await waitOut(context, { isOver, everyMs: QUERY_EVERY_MS }, async () => {
    const visible = await waitOut(context, { isOver }, whyNotServing);
    if (visible !== undefined) return visible;
    atMs = now();
    look = await database.look().catch(() => undefined);
    const weak = look === undefined ? WEAK.NoLeader({}) : whyMembersAreWeak(look.facts, singleLeader);
    if (weak !== undefined) context.report({ kind: 'waiting', reason: weak.message });
    // Writes that a second leader took do not show that the final one can be reached.
    if (weak !== undefined && !isOver()) readyMs = atMs;
    return weak ?? whyNotServing();
  });
  return weakness === undefined ? { atMs, look } : { atMs: now(), weakness };
}

/** Reads again while members are unreadable or disagree: a follower may still be catching up. */
async function verify(scene: Scene, recovered: Look | undefined, before: Established) {
  const { context, database, history, writers, now } = scene;
  writers.suspend();
  const isLate = after(
    context,
    recovered === undefined ? 0 : Math.min(CONVERGE_MS, scene.options.thresholds.maxRecoveryMs),
  );
  let count = 0;
  // The first reading may overlap the last writes, however long it takes.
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
    // A loss is confirmed by a second reading, for databases whose reads trail their writes.
    const isSettled = differences.length + unreadable.length === 0 && (lost.length === 0 || lost.length === previous);
    return isSettled ? undefined : true;
  });
  return { ...(result ?? checkData(history.writes, [], now(), before)), leaders: leadersIn(look?.facts ?? []) };
}

/** What one round passes on to the next. */
export interface Carried {
  readonly established: Established;
  readonly leaders: readonly string[];
}

/** The clients must be writing. They are suspended afterwards. */
export async function runRound(
  scene: Scene,
  { steps }: Round,
  before: Carried,
): Promise<{ readonly measured: Measured; readonly findings: readonly Finding[]; readonly carried: Carried }> {
  const { context, database, history, timeline, singleLeader, now } = scene;
  const fromMs = now();
  const disrupter = new Disrupter(scene, before.leaders);
  await disrupter.perform(steps);
  const healedMs = now();
  const isRolling =
    disrupter.findings.length === 0 && steps.some((step) => ['roll', 'restart', 'undo'].includes(step.do));
  const { atMs, look, weakness } = await recover(scene, isRolling);
  const cause = weakness === undefined ? undefined : await causeOf(context, database);
  const { check, established, leaders } = await verify(scene, look, before.established);
  const during = { fromMs, toMs: atMs };
  const disruptions = disrupter.done.toSorted((a, b) => a.fromMs - b.fromMs);
  const served = servedWrites(
    history.writes,
    disruptions.flatMap(({ nodes }) => nodes),
  );
  const pause = longestPause(served, during);
  const measured: Measured = {
    ...{ fromMs, healedMs, toMs: now(), disruptions, leaders, pause },
    data: check,
    twoLeaders: singleLeader ? twoLeadersIn(history.writes).filter((span) => span.fromMs >= fromMs) : [],
    recoveryMs: weakness === undefined ? atMs - healedMs : null,
    ...(weakness && { weakness }),
    ...(cause && { cause }),
    stalledMs: { inPause: timeline.stalledMs(pause), inRecovery: timeline.stalledMs({ fromMs: healedMs, toMs: atMs }) },
  };
  return { measured, findings: disrupter.findings, carried: { established, leaders } };
}
