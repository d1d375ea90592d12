// Moves a database to its standby in another cluster, without losing a write. The old volumes become the standby.

import { uuid } from '../../../base/random.ts';
import { generationOf } from '../../backup/history/takeovers.ts';
import { checkAccepted } from '../../backup/restore/place.ts';
import type { RestoreResult } from '../../backup/restore/result.ts';
import { catchUp, type Standing } from '../../backup/standby/catch-up.ts';
import { comeBack, depart, settleDeparture } from '../../backup/standby/depart.ts';
import { occupantOf } from '../../backup/standby/follow.ts';
import { claimedPromotion, claimLead, putIntoService } from '../../backup/standby/promote.ts';
import { readRecord } from '../../backup/standby/record.ts';
import { baseOf } from '../../backup/standby/run.ts';
import { type Site, type StoreSession, withStoreSession } from '../../backup/standby/session.ts';
import type { StoredBackup } from '../../backup/stored.ts';
import type { BackupStore } from '../../backup/stores/store.ts';
import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
  type PlannedStep,
  type TransferOptions,
  uncancellable,
} from '../../base/context.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { waitUntil } from '../../changes/wait.ts';
import { type Acceptance, accepting } from '../../custody/risks.ts';
import { startReplicaSets } from '../../custody/swap/replica-sets.ts';
import { workloadOf } from '../../workload/database.ts';
import { findLeader } from '../../workload/leader.ts';
import type { ProtectResult } from '../options.ts';
import { protectPromoted, servingHook } from '../recover.ts';
import { planRecovery, type ServingHook } from '../recovery-plan.ts';
import {
  checkCanLeave,
  checkpoint,
  lastOf,
  type Subject,
  setOf,
  shipLog,
  sourceStandbyObjects,
} from './cut-over-source.ts';
import { jobAccessOf, standbyOf } from './find.ts';
import { createMissing } from './objects.ts';
import { withKeyOf, withStoreOf } from './site.ts';

export interface CutOverOptions extends Subject, Acceptance, TransferOptions, ServingHook {
  /** Default: that of the Standby, with the credentials of its Jobs. */
  readonly store?: BackupStore | undefined;
  /** Only checks. */
  readonly dryRun?: boolean | undefined;
  /** Called with the steps before anything is stopped. If it returns false, nothing is. */
  readonly confirm?: ((steps: readonly PlannedStep[]) => Promise<boolean>) | undefined;
}

export interface CutOverResult extends Subject {
  readonly steps: readonly PlannedStep[];
  /** From the request to stop until the other side had passed its checks. Absent if an earlier call stopped it. */
  readonly pauseSeconds?: number | undefined;
  /** Null after a dry run, or if an earlier call has promoted it. */
  readonly promoted: RestoreResult | null;
  /** Null after a dry run. */
  readonly protection: ProtectResult | null;
  readonly warnings: readonly string[];
}

const STEPS: readonly PlannedStep[] = [
  { name: 'catch-up', description: 'ship the log, and replay it onto the standby' },
  { name: 'stop', description: 'stop the database, and hold it. Clients cannot connect from here on' },
  { name: 'save-log', description: 'ship the end of its log, and replay that' },
  { name: 'take-over', description: 'claim the next generation in the store' },
  { name: 'start', description: 'start the database in the other cluster' },
  { name: 'protect', description: 'protect it there, and take and test a backup. The old volumes become its standby' },
];

/** The database is stopped once the standby can catch up in this time, or after this many attempts. */
const SHORT_ROUND_MS = 10_000;
const MOST_ROUNDS = 3;

interface Sides {
  readonly source: StoreSession;
  readonly target: StoreSession;
}

/** @throws OperationError unless the standby has exactly the data of this piece, or more of the same log */
async function catchUpTo(
  { target }: Sides,
  base: StoredBackup,
  piece: StoredBackup,
  pauses: boolean,
): Promise<Standing> {
  const standing = await catchUp(target, base, { pauses, maySeed: false });
  const { obstacle, copy } = standing;
  if (obstacle !== undefined) throw new OperationError(`the standby does not follow: ${obstacle.message}`);
  const { spec, status } = piece.backup;
  const { uid, span } = copy.position;
  if (uid !== spec.uid || span.term !== status.log!.term || span.to < status.log!.to)
    throw new OperationError(`the standby has not reached ${piece.address}`);
  return standing;
}

/** Brings the standby close to the running database. Returns the last piece that it has got. */
async function approach(sides: Sides, subject: Subject, base: StoredBackup) {
  const { context } = sides.source;
  context.report({ kind: 'step', step: STEPS[0]!.name, description: STEPS[0]!.description });
  await checkpoint(context, await setOf(context, subject));
  for (let round = 1; ; round++) {
    const began = context.clock.monotonic();
    const last = await shipLog(context, sides.source, subject);
    const standing = await catchUpTo(sides, base, last, true);
    if (round === MOST_ROUNDS || context.clock.monotonic() - began < SHORT_ROUND_MS) return { last, standing };
  }
}

/** Ends a cut-over for which the other side has made no claim, and waits until the database answers again. */
async function undo(source: StoreSession, subject: Subject): Promise<void> {
  await settleDeparture(source);
  if (source.record.phase !== 'returning') return;
  const { context } = source;
  await comeBack(source);
  await waitUntil({ context, options: {} }, 'the database is back', async () => {
    const { set, profile } = await workloadOf(context, await setOf(context, subject));
    return findLeader(context, set, profile!).then(
      () => ((set.status?.readyReplicas ?? 0) > 0 ? null : 'no member is Ready'),
      ({ message }: Error) => message,
    );
  });
}

/** Stops the source, and claims the lead for the target. Returns when the pause began. */
async function handOver(sides: Sides, subject: Subject, base: StoredBackup): Promise<number> {
  const { source, target } = sides;
  const prepare = async () => {
    await checkCanLeave(source.context, await setOf(source.context, subject));
    const near = await approach(sides, subject, base);
    await checkAccepted(target.context, near.standing.planned.target);
    const set = await setOf(source.context, subject);
    if (lastingUid(set) !== near.last.backup.spec.uid)
      throw new OperationError('the StatefulSet has just been replaced');
    return { ...near, set };
  };
  const { last, standing, set } = await prepare().catch(failedTo(source.context, 'the database was not stopped'));
  const since = generationOf(standing.takeovers);
  const successor = uuid(source.context.random);
  const stoppedAt = source.context.clock.monotonic();
  try {
    const final = await depart(source, set, { base, last }, { since, successor });
    await claimLead(target, base, await catchUpTo(sides, base, final, false), { since, by: successor });
    return stoppedAt;
  } catch (error) {
    // Service comes first, so this goes on after a Ctrl-C.
    const context = { ...uncancellable(source.context), signal: source.journal.lost.signal };
    await undo(Object.create(source, { context: { value: context } }), subject).catch(
      failedTo(context, `${(error as Error).message}. The database may be down until you run this command again`),
    );
    // A claim whose response was lost has been made.
    if ((await claimedPromotion(target)) !== undefined) return stoppedAt;
    const isBack = (await occupantOf(context, source, base)) === 'leader';
    const outcome = isBack ? 'The database is back in service where it was' : 'Another cluster has taken over';
    throw new OperationError(`${(error as Error).message}. ${outcome}`, { cause: error });
  }
}

async function moveLead(sides: Sides, options: CutOverOptions, base: StoredBackup) {
  const { source, target } = sides;
  const subject = { namespace: options.namespace, name: options.name };
  let stoppedAt: number | undefined;
  if ((await claimedPromotion(target)) === undefined) {
    await undo(source, subject);
    stoppedAt = await handOver(sides, subject, base);
  }
  let pauseSeconds: number | undefined;
  const onServing = (): Promise<void> => {
    pauseSeconds = stoppedAt && Math.round((source.context.clock.monotonic() - stoppedAt) / 100) / 10;
    return servingHook(target.context, options)();
  };
  const promoted =
    target.record.phase === 'leading'
      ? null
      : await putIntoService(target, base, onServing).catch(
          failedTo(
            target.context,
            'the other cluster has all the data and the lead, but has not started. Run this command again',
          ),
        );
  const tidy = async (): Promise<void> => {
    await settleDeparture(source);
    await startReplicaSets(source.context, subject.namespace, subject.name);
  };
  await tidy().catch(({ message }: Error) =>
    source.context.warn(
      'unfinished',
      `the old cluster is held, but not a standby yet (${message}). Run this command again`,
    ),
  );
  return { promoted, pauseSeconds };
}

/** @throws OperationError unless the database is on the way from the source to the target, or may set out */
async function checkDirection(
  [from, source]: readonly [Context, Site],
  [to, target]: readonly [Context, Site],
  base: StoredBackup,
) {
  const { phase: there } = (await readRecord(to, target.standby)) ?? {};
  const { phase: here } = (await readRecord(from, source.standby)) ?? {};
  if (there === 'leaving' || there === 'returning' || here === 'promoting')
    throw new OperationError('a cut-over in the other direction has not finished. Run that command again');
  const isUnderWay = here === 'leaving' || here === 'returning';
  const [leaving, arriving] = [await occupantOf(from, source, base), await occupantOf(to, target, base)];
  if (isUnderWay || (leaving === 'none' && (there === 'promoting' || there === 'leading'))) return 'under-way';
  if (leaving !== 'leader') throw new OperationError('the database does not lead in the cluster of --context');
  if (arriving !== 'none') throw new OperationError('the other cluster has a database in the place of its standby');
  return 'new';
}

/**
 * Moves a database to its standby in another cluster. If the call is interrupted, at most one side takes writes, and the
 * same call finishes the job. The same call with the clusters exchanged goes back.
 * @example await cutOver({ namespace: 'shop', name: 'db' }, { client: prod }, { client: dr });
 * @throws OperationError
 */
export async function cutOver(
  options: CutOverOptions,
  given: OperationContext,
  other: Pick<OperationContext, 'client'>,
): Promise<CutOverResult> {
  const { namespace, name } = options;
  const from = accepting(lending(contextOf(given, options), !options.dryRun), options);
  const to: Context = { ...from, client: other.client };
  const standby = await standbyOf(to, namespace, name);
  if (standby === undefined)
    throw new OperationError(
      `the other cluster has no standby of ${namespace}/${name}. Create one there with "perdure restore STORE/${name} --standby"`,
    );
  const refused = failedTo(from, 'nothing was changed');
  const objects = await sourceStandbyObjects(from, options, standby.spec.store).catch(refused);

  const run = async (
    store: BackupStore,
    sourceKey: string | undefined,
    keyFile: string | undefined,
  ): Promise<CutOverResult> => {
    const target: Site = { standby, store, keyFile };
    const planned: Site = { standby: lastOf(objects), store, keyFile: sourceKey };
    const prepare = async () => {
      const base = await baseOf(target);
      const stage = await checkDirection([from, planned], [to, target], base);
      const found = { stored: base, choice: {}, jobAccess: await jobAccessOf(to, standby) };
      const recovery = {
        backup: { store, name },
        keyFile,
        sourceIsGone: true,
        storageClass: standby.spec.storageClass,
      };
      const plan = await planRecovery(to, recovery, found);
      if (stage === 'new' && (options.dryRun || options.confirm)) await checkCanLeave(from, await setOf(from, options));
      return { base, plan };
    };
    const { base, plan } = await prepare().catch(refused);
    const result = { namespace, name, steps: STEPS, promoted: null, protection: null, warnings: from.warnings };
    if (options.dryRun) return result;
    if ((await options.confirm?.(STEPS)) === false) throw new OperationError('cancelled; nothing was changed');
    await createMissing(from, objects);
    const source = { ...planned, standby: (await standbyOf(from, namespace, name))! };
    const locking = { workload: name, command: `perdure switchover sts/${name} --to-context …`, waits: true };
    const moved = await withStoreSession(to, target, locking, (targetSession) =>
      withStoreSession(from, source, locking, (sourceSession) =>
        moveLead({ source: sourceSession, target: targetSession }, options, base),
      ),
    );
    const protection = await protectPromoted(to, plan, target, { ...given, client: other.client }).catch(
      failedTo(
        to,
        `${namespace}/${name} serves in the other cluster, but is not protected there. Run this command again`,
      ),
    );
    return { ...result, ...moved, protection };
  };
  const withKeys = (store: BackupStore): Promise<CutOverResult> =>
    withKeyOf(from, lastOf(objects), (sourceKey) =>
      withKeyOf(to, standby, (keyFile) => run(store, sourceKey, keyFile)),
    );
  return options.store === undefined ? withStoreOf(to, standby, withKeys) : withKeys(options.store);
}
