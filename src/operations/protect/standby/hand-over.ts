// The part of a cut-over that moves the lead: from the standby's last catch-up until it serves.

import { uuid } from '../../../base/random.ts';
import { generationOf } from '../../backup/history/takeovers.ts';
import { checkAccepted } from '../../backup/restore/place.ts';
import type { RestoreResult } from '../../backup/restore/result.ts';
import { type CatchUp, catchUp, type Standing } from '../../backup/standby/catch-up.ts';
import { comeBack, depart, finishHold, settleDeparture } from '../../backup/standby/depart.ts';
import { occupantOf } from '../../backup/standby/follow.ts';
import { claimedPromotion, claimLead, putIntoService } from '../../backup/standby/promote.ts';
import { isDeparting, type Position, readRecord } from '../../backup/standby/record.ts';
import { checkNoRevokedPolicy } from '../../backup/standby/renew.ts';
import { positionOf } from '../../backup/standby/route.ts';
import { type Locking, type Site, type StoreSession, withStoreSession } from '../../backup/standby/session.ts';
import type { StoredBackup } from '../../backup/stored.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { waitUntil } from '../../changes/wait.ts';
import { startReplicaSets } from '../../custody/swap/replica-sets.ts';
import { workloadOf } from '../../workload/database.ts';
import { findLeader } from '../../workload/leader.ts';
import { checkAudit, readForAudit } from './audit.ts';
import { checkCanLeave, checkpoint, type Subject, setOf, shipLog } from './cut-over-source.ts';

interface HandOver extends Subject {
  readonly base: StoredBackup;
  /** The source is locked only while it is stopped, because a lock holds up its failover. */
  readonly from: Context;
  readonly source: Site;
  readonly target: StoreSession;
  readonly locking: Locking;
  onServing(): Promise<void>;
}

export interface HandedOver {
  /** From the request to stop until the other side had passed its checks. Absent if an earlier call stopped it. */
  readonly pauseSeconds?: number | undefined;
  /** Null if an earlier call has promoted it. */
  readonly promoted: RestoreResult | null;
}

/** The database is stopped once the standby can catch up in this time, or after this many attempts. */
const SHORT_ROUND_MS = 10_000;
const MOST_ROUNDS = 3;
/** After a round that took longer, the source is checked again. */
const LONG_ROUND_MS = 60_000;

const NO_SETTINGS = 'its configuration files could not be shipped. "perdure backup --log" says why';

/** The source adds them once it has seen the standby's marker. */
const shipsSettings = ({ planned: { target, pieces } }: Standing): boolean =>
  target.commands.log?.settings === undefined || pieces.at(-1)?.backup.status.settings !== undefined;

/** @throws OperationError unless the standby has the data up to this position, or more of the same log */
async function catchUpTo({ target, base }: HandOver, wanted: Position, how: CatchUp): Promise<Standing> {
  const standing = await catchUp(target, base, how);
  const { obstacle, copy } = standing;
  if (obstacle !== undefined) throw new OperationError(`the standby does not follow: ${obstacle.message}`);
  const { uid, span } = copy.position;
  if (uid !== wanted.uid || span.term !== wanted.span.term || span.to < wanted.span.to)
    throw new OperationError(`the standby has not reached ${target.store.address(wanted.entry)}`);
  return standing;
}

/** Brings the standby close to the running database. Returns the last piece that it has got. */
async function approach(order: HandOver) {
  const { from, source, target } = order;
  const { clock } = from;
  from.report({ kind: 'step', step: 'catch-up', description: 'check the database, and bring its standby up to date' });
  for (let round = 1, tookMs = Number.POSITIVE_INFINITY; ; round++) {
    const set = await setOf(from, order);
    if (tookMs > LONG_ROUND_MS) {
      await checkCanLeave(from, set);
      await checkpoint(from, set);
    }
    const reading = round === 1 ? await readForAudit(from, set) : undefined;
    const began = clock.monotonic();
    const last = await shipLog(from, source, order);
    const how = { pauses: true, maySeed: round === 1, measurement: reading?.measurement ?? {} };
    const standing = await catchUpTo(order, positionOf(last), how);
    if (reading !== undefined) await checkAudit(target, standing, reading);
    if (round === 1) await checkAccepted(target.context, standing.planned.target);
    if (round === 1) await checkNoRevokedPolicy(target, standing.planned);
    tookMs = clock.monotonic() - began;
    const hasSettings = shipsSettings(standing);
    if (!hasSettings && round === MOST_ROUNDS) throw new OperationError(NO_SETTINGS);
    if (!hasSettings) continue;
    if (round === MOST_ROUNDS || tookMs < SHORT_ROUND_MS) return { last, since: generationOf(standing.takeovers) };
  }
}

/** Ends a departure for which the other side has made no claim, and waits until the database answers again. */
async function undo(source: StoreSession, subject: Subject): Promise<void> {
  await settleDeparture(source);
  await finishHold(source);
  if (source.record.phase !== 'returning') return;
  const { context } = source;
  await comeBack(source);
  await waitUntil({ context, options: {} }, 'the database is back', async () => {
    const { set, profile } = await workloadOf(context, await setOf(context, subject));
    if (!set.status?.readyReplicas) return 'no member is Ready';
    return findLeader(context, set, profile!).then(
      () => null,
      ({ message }: Error) => message,
    );
  });
}

/** Replays the end of a stopped source's log, and claims the lead for the target. */
async function claimFor(order: HandOver, { record }: StoreSession): Promise<void> {
  if (record.phase !== 'leaving' || record.departure.copy === undefined)
    throw new OperationError('the end of the log has not been shipped');
  const { since, successor, copy } = record.departure;
  const standing = await catchUpTo(order, copy.position, { pauses: false, maySeed: false });
  await claimLead(order.target, order.base, standing, { since, by: successor });
}

/** Undoes the departure after a failure. Returns if the target has made its claim in spite of it. */
async function undoAfter(order: HandOver, source: StoreSession, error: Error): Promise<void> {
  // Service comes first, so this goes on after a Ctrl-C.
  const context = { ...source.context, signal: source.journal.lost.signal };
  await undo(Object.create(source, { context: { value: context } }), order).catch(
    failedTo(context, `${error.message}. The database may be down until you run this command again`),
  );
  if ((await claimedPromotion(order.target)) !== undefined) return;
  const isBack = (await occupantOf(context, source, order.base)) === 'leader';
  const outcome = isBack ? 'The database is back in service where it was' : 'Another cluster has taken over';
  throw new OperationError(`${error.message}. ${outcome}`, { cause: error });
}

/** Finishes the departure of an interrupted call if it has shipped all the log, and otherwise undoes it. */
async function resume(order: HandOver, source: StoreSession): Promise<void> {
  const { record } = source;
  if (record.phase !== 'leaving' || record.departure.copy === undefined) return undo(source, order);
  await claimFor(order, source).catch((error: Error) => undoAfter(order, source, error));
}

/** Stops the source, and claims the lead for the target. Returns when the pause began. */
async function stopAndClaim(order: HandOver): Promise<number> {
  const { from, source: site, base, locking } = order;
  const notStopped = failedTo(from, 'the database was not stopped');
  const { last, since } = await approach(order).catch(notStopped);
  return withStoreSession(from, site, { ...locking, waits: false }, async (source) => {
    const set = await setOf(source.context, order);
    if (lastingUid(set) !== last.backup.spec.uid) notStopped(new Error('its StatefulSet has just been replaced'));
    const stoppedAt = from.clock.monotonic();
    try {
      await depart(source, set, { base, last }, { since, successor: uuid(from.random) });
      await claimFor(order, source);
    } catch (error) {
      await undoAfter(order, source, error as Error);
    }
    return stoppedAt;
  });
}

export async function handOver(order: HandOver): Promise<HandedOver> {
  const { from, source, target, base, locking, namespace, name } = order;
  const isClaimed = async (): Promise<boolean> => (await claimedPromotion(target)) !== undefined;
  const { phase } = (await readRecord(from, source.standby)) ?? {};
  if (isDeparting(phase) && !(await isClaimed()))
    await withStoreSession(from, source, locking, (session) => resume(order, session));
  const stoppedAt = (await isClaimed()) ? undefined : await stopAndClaim(order);

  let pauseSeconds: number | undefined;
  const onServing = (): Promise<void> => {
    pauseSeconds = stoppedAt && Math.round((from.clock.monotonic() - stoppedAt) / 100) / 10;
    return order.onServing();
  };
  const unstarted = 'the other cluster has all the data and the lead, but has not started. Run this command again';
  const promoted =
    target.record.phase === 'leading'
      ? null
      : await putIntoService(target, base, onServing).catch(failedTo(target.context, unstarted));
  await withStoreSession(from, source, locking, async (session) => {
    await settleDeparture(session);
    await finishHold(session);
    await startReplicaSets(session.context, namespace, name);
  }).catch(({ message }: Error) =>
    from.warn('unfinished', `the old cluster is held, but not a standby yet (${message}). Run this command again`),
  );
  return { promoted, pauseSeconds };
}
