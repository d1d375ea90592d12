// Finishes the promotion that the journal records. A first run and a recovery take the same path.

import { parseTime } from '../../../base/time.ts';
import { PODS } from '../../../client/resources.ts';
import { OperationError } from '../../base/context.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { isCommitted } from '../../custody/swap/run-swap.ts';
import { setName } from '../../custody/volume-sets/set.ts';
import { NO_STANDBY } from '../../databases/standby-driver.ts';
import { keepBytesOf, memberNamed, type Replicated } from '../../failover/database.ts';
import { nudge } from '../../workload/objects.ts';
import type { Run } from '../change.ts';
import { isHeld, podNamed } from '../gate/hold.ts';
import { waitUntil } from '../wait.ts';
import { abandonSuccessor } from './abandon.ts';
import { untilAttached } from './attach.ts';
import { databaseIn, execOn, isOutOfReach, messageOf, QUERY_MS, whileAnswering } from './members.ts';
import { beginStop, depose, held, release, whyNotStopped } from './pods.ts';
import type { ChosenPromotion } from './record.ts';
import { recordPromotion } from './status.ts';
import { hasOldVolume, isSwapped, keptWith, reuseOldVolume, swapVolumes } from './volumes.ts';

/** After this long, the lock is released so that a user can repair a leader that does not start. */
export const START_MS = 3 * 60_000;

/** How often a starting pod is changed, which makes its kubelet look at it before the next timer. */
function nudgeEveryMs(pod: Pod | null): number {
  if (!pod?.spec.nodeName || isReady(pod)) return Number.POSITIVE_INFINITY;
  // The kubelet then probes at once, whatever the period of the readiness probe.
  if (pod.status.phase === 'Running') return 500;
  // If it was refused a new claim, because the API server did not yet know of the pod, it would wait 10 s to retry.
  return pod.status.podIP ? Number.POSITIVE_INFINITY : 1500;
}

/** How long the successor may be out of reach, or keep failing, before it is abandoned. */
const PATIENCE_MS = 10_000;

/** The successor cannot be promoted or stopped. The message says why. */
class SuccessorLost extends Error {}

async function promoteSuccessor(run: Run, promotion: ChosenPromotion, known: Replicated | undefined): Promise<void> {
  const { term, successor } = promotion;
  const { member, slots } = successor;
  let database = known;
  let failingSince: number | undefined;
  const attempt = async (): Promise<string | null> => {
    const pod = await held(run, member);
    if (pod === null || pod.metadata.deletionTimestamp !== undefined) {
      await release(run, member);
      return `${member} is restarting`;
    }
    const present = database ?? (await databaseIn(run, promotion));
    database = undefined;
    const promoting = present.driver.promote(execOn(run, present, member), { term, slots });
    return whileAnswering(run, present, member, promoting).then(() => null, messageOf);
  };
  await waitUntil(run, `${member} is promoted`, async () => {
    const why = await attempt();
    const now = run.context.clock.monotonic();
    failingSince ??= now;
    if (why !== null && now - failingSince >= PATIENCE_MS) throw new SuccessorLost(why);
    return why;
  });
}

/** A shutdown may take its whole grace period, but a shell answers throughout. */
async function isStopInDoubt(run: Run, promotion: ChosenPromotion): Promise<boolean> {
  const { member } = promotion.successor;
  // Once its volume has begun to move, the leader's pod may have started on it.
  if (await isCommitted(run.context, promotion.swap.incoming)) return false;
  const database = await databaseIn(run, promotion);
  const { pod = null } = memberNamed(database, member) ?? {};
  const isOverdue = pod === null || run.context.clock.now() - parseTime(pod.metadata.deletionTimestamp) >= PATIENCE_MS;
  return isOverdue || isOutOfReach(run, database, member);
}

async function stopSuccessor(run: Run, promotion: ChosenPromotion, known: Replicated | undefined): Promise<void> {
  const { member, directory } = promotion.successor;
  const database = known ?? (await databaseIn(run, promotion));
  // It only speeds up the stop that the kubelet makes anyway, and it ends with the container.
  if (await beginStop(run, member)) void database.driver.stop(execOn(run, database, member), directory).catch(() => {});
  const began = run.context.clock.monotonic();
  await waitUntil(run, `${member} has stopped`, async () => {
    const why = await whyNotStopped(run, member);
    const isLate = why !== null && run.context.clock.monotonic() - began >= PATIENCE_MS;
    if (isLate && (await isStopInDoubt(run, promotion))) throw new SuccessorLost('its node does not report its stop');
    return why;
  });
}

/** Checks that the leader's server has all of the successor's log, and only then lets it acknowledge commits. */
async function openLeader(run: Run, promotion: ChosenPromotion): Promise<string | null> {
  const { leader, identity, term, successor } = promotion;
  const database = await databaseIn(run, promotion);
  const exec = execOn(run, database, leader, QUERY_MS);
  const report = await database.driver.report(exec).catch(messageOf);
  if (typeof report === 'string') return `${leader} is starting: ${report}`;
  if (report.identity !== identity) throw new OperationError(`${leader} has started with another database`);
  if (report.role === 'follower')
    return database.driver.resume(exec, { term }).then(() => `${leader} has started as a standby`, messageOf);
  if (report.position < successor.position)
    throw new OperationError(`${leader} has started without the end of the log`);
  if (!report.waitsFor.includes(NO_STANDBY)) return null;
  const step = { term, names: [], keepBytes: keepBytesOf(memberNamed(database, leader)) };
  return database.driver.waitFor(exec, step).then(() => null, messageOf);
}

/** Waits until the leader's server takes writes, and its pod is Ready. */
function untilLeading(run: Run, promotion: ChosenPromotion): Promise<void> {
  const { leader, leaderUid } = promotion;
  const { context, options } = run;
  let nudgedAt = context.clock.monotonic();
  const obstacle = async (): Promise<string | null> => {
    const pod = await podNamed(run, leader);
    if (context.clock.monotonic() - nudgedAt >= nudgeEveryMs(pod)) {
      nudgedAt = context.clock.monotonic();
      await nudge(context, { ...PODS, namespace: options.namespace }, leader);
    }
    const isRunning = pod !== null && pod.metadata.uid !== leaderUid && pod.status.phase === 'Running';
    if (!isRunning) return `${leader} is starting`;
    // An entrypoint or a probe may need a commit before the pod is Ready.
    return (await openLeader(run, promotion)) ?? (isReady(pod) ? null : `${leader} is not Ready yet`);
  };
  return waitUntil(run, `${leader} leads`, obstacle, Math.max(START_MS, run.options.timeoutMs ?? 0));
}

async function swap(run: Run, promotion: ChosenPromotion, known: Replicated | undefined): Promise<void> {
  const { journal } = run;
  const { leader, successor } = promotion;
  if (!(await isSwapped(run, promotion))) {
    await Promise.all([depose(run, leader), stopSuccessor(run, promotion, known)]);
    await recordPromotion(run, promotion);
  }
  const pod = await podNamed(run, leader);
  const hasStarted = pod !== null && !isHeld(pod) && (await isSwapped(run, promotion));
  if (!hasStarted) await journal.save({ keptVolumes: keptWith(run, await swapVolumes(run, promotion)) });
  await release(run, leader);
  const stopped = await podNamed(run, successor.member);
  const isReusable = successor.nextClaim !== undefined && stopped !== null && isHeld(stopped);
  if (isReusable && (await hasOldVolume(run, promotion))) {
    await reuseOldVolume(run, promotion);
    const reused = setName(promotion.swap.outgoing);
    await journal.save({ keptVolumes: journal.state.keptVolumes.filter((each) => each !== reused) });
  }
  await release(run, successor.member);
}

async function handOver(run: Run, chosen: ChosenPromotion, known: Replicated | undefined): Promise<void> {
  if (chosen.phase === 'undoing') throw new SuccessorLost('it has been abandoned');
  if (chosen.phase === 'prepared') {
    await Promise.all([depose(run, chosen.leader), promoteSuccessor(run, chosen, known)]);
    await run.journal.save({ replacement: { ...chosen, phase: 'committed' } });
  }
  await swap(run, chosen, known);
}

/**
 * Returns the standby whose volume now leads. `known` is the database as it was just read, which saves reading it again
 * while writes are paused.
 */
export async function finish(run: Run, chosen: ChosenPromotion, known?: Replicated): Promise<string> {
  const { journal } = run;
  try {
    await handOver(run, chosen, known);
  } catch (error) {
    if (!(error instanceof SuccessorLost)) throw error;
    return finish(run, await abandonSuccessor(run, chosen, error.message));
  }
  const failure = await untilLeading(run, chosen).catch((error: unknown) => {
    if (!(error instanceof OperationError) || run.context.signal.aborted) throw error;
    return error;
  });
  if (failure === undefined) await untilAttached(run, chosen);
  await journal.save({ replacement: undefined });
  if (failure !== undefined) throw failure;
  return chosen.successor.member;
}
