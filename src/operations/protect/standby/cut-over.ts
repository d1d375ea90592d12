// Moves a database to its standby in another cluster, without losing a write. The old volumes become the standby.

import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { occupantOf } from '../../backup/standby/follow.ts';
import { isDeparting, readRecord } from '../../backup/standby/record.ts';
import { baseOf } from '../../backup/standby/run.ts';
import { type Site, withStoreSession } from '../../backup/standby/session.ts';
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
} from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { type Acceptance, accepting } from '../../custody/risks.ts';
import type { ProtectResult } from '../options.ts';
import { protectPromoted, servingHook } from '../recover.ts';
import { planRecovery, type RecoveryPlan, type ServingHook } from '../recovery-plan.ts';
import { checkCanLeave, lastOf, type Subject, setOf, sourceStandbyObjects } from './cut-over-source.ts';
import { jobAccessOf, standbyOf } from './find.ts';
import { type HandedOver, handOver } from './hand-over.ts';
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

export interface CutOverResult extends Subject, HandedOver {
  readonly steps: readonly PlannedStep[];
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

/** @throws OperationError unless the database is on the way from the source to the target, or may set out */
async function checkDirection(
  [from, source]: readonly [Context, Site],
  [to, target]: readonly [Context, Site],
  base: StoredBackup,
) {
  const { phase: there } = (await readRecord(to, target.standby)) ?? {};
  const { phase: here } = (await readRecord(from, source.standby)) ?? {};
  if (isDeparting(there) || here === 'promoting')
    throw new OperationError('a cut-over in the other direction has not finished. Run that command again');
  const isUnderWay = isDeparting(here);
  const leaving = await occupantOf(from, source, base);
  const arriving = await occupantOf(to, target, base);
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
    const sourceSecret = (secret: string): Promise<KubeObject | null> =>
      from.client.get<KubeObject>({ ...SECRETS, namespace }, secret).catch(nullIfMissing);
    const target: Site = { standby, store, keyFile, sourceSecret };
    const planned: Site = { standby: lastOf(objects), store, keyFile: sourceKey };
    const planProtection = async (stored: StoredBackup): Promise<RecoveryPlan> => {
      const { storageClass } = standby.spec;
      const recovery = { backup: { store, name }, keyFile, sourceIsGone: true, storageClass };
      return planRecovery(to, recovery, { stored, choice: {}, jobAccess: await jobAccessOf(to, standby) });
    };
    const prepare = async (): Promise<StoredBackup> => {
      const base = await baseOf(target);
      const stage = await checkDirection([from, planned], [to, target], base);
      await planProtection(base);
      if (stage === 'new' && options.dryRun) await checkCanLeave(from, await setOf(from, options));
      return base;
    };
    const base = await prepare().catch(refused);
    const result = { namespace, name, steps: STEPS, promoted: null, protection: null, warnings: from.warnings };
    if (options.dryRun) return result;
    if ((await options.confirm?.(STEPS)) === false) throw new OperationError('cancelled; nothing was changed');
    await createMissing(from, objects);
    const source = { ...planned, standby: (await standbyOf(from, namespace, name))! };
    const locking = { workload: name, command: `perdure switchover sts/${name} --to-context …`, waits: true };
    const moved = await withStoreSession(to, target, locking, (session) =>
      handOver({ namespace, name, base, from, source, target: session, locking, onServing: servingHook(to, options) }),
    );
    // Only the end of the log has the schedule with its last edits.
    const protection = await planProtection(base)
      .then((plan) => protectPromoted(to, plan, target, { ...given, client: other.client }))
      .catch(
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
