// Chooses how a workload is saved: by its database's own backup, or as a copy of its claims.

import { isStatus } from '../../schema/status.ts';
import { type Context, SILENT } from '../base/context.ts';
import { backupMethodOf, checkChoice, shardingOf } from '../databases/backup-methods.ts';
import { fileCopyRuleFor } from '../databases/file-copies.ts';
import { whyVersionUnknown } from '../databases/known-versions.ts';
import { hasOwnBackup } from '../databases/profile.ts';
import { adviseLogin } from '../workload/advice.ts';
import type { Workload } from '../workload/database.ts';
import { withServer } from '../workload/identify.ts';
import { OtherTopology } from '../workload/leader.ts';
import { readShardedPartners } from '../workload/partners.ts';
import type { Backup } from './format.ts';
import type { SaveOptions, SaveOrder } from './save.ts';
import { saveClaims } from './save-claims.ts';
import { saveCluster } from './save-cluster.ts';
import { saveDatabase } from './save-database.ts';
import { openSource } from './source.ts';
import { CopyRefused, planVolumes } from './volumes/plan.ts';

export async function saveOwnBackup(context: Context, workload: Workload, order: SaveOrder): Promise<Backup> {
  const { profile } = workload;
  const knownPartners = profile && (await readShardedPartners(context, workload.set, profile));
  const method = knownPartners ? shardingOf(profile)?.method : backupMethodOf(profile);
  const copyLeader = async (): Promise<Backup> =>
    saveDatabase(context, await openSource(context, workload, order.options), order);
  // `openSource` explains what is missing.
  if (profile === undefined || method === undefined) return copyLeader();
  const cluster = { ...workload, profile, ...(knownPartners && { knownPartners }) };
  try {
    return await method.take({
      copyLeader,
      copyMembers: (copy) => saveCluster(context, { ...cluster, commands: { ...method, ...copy } }, order),
    });
  } catch (error) {
    if (!(error instanceof OtherTopology)) throw error;
    return saveOwnBackup(context, { ...workload, profile: error.profile }, order);
  }
}

/**
 * Whether to copy a clustered database's claims instead of using its backup driver. A copy is preferred whenever hooks
 * or snapshots can make it a valid backup. A single member or path can be restored from a copy, and copying works in
 * setups that the driver refuses.
 *
 * Do not change this default, because users' scripts rely on it.
 */
async function prefersClaims(context: Context, { set, profile }: Workload, options: SaveOptions): Promise<boolean> {
  if (!backupMethodOf(profile)?.prefersVolumes) return false;
  if (options.snapshots === 'require') return fileCopyRuleFor(set, profile)?.needs !== 'never';
  try {
    const order = { set, profile, options, isDatabaseBackup: true, isCovered: () => false };
    return (await planVolumes({ ...context, ...SILENT }, order)).groups.length > 0;
  } catch (error) {
    if (error instanceof CopyRefused || isStatus(error, 'Forbidden')) return false;
    throw error;
  }
}

async function usesOwnBackup(context: Context, workload: Workload, options: SaveOptions): Promise<boolean> {
  if (options.volumes === 'none' || options.volumes === 'only') return options.volumes === 'none';
  const { profile, set } = workload;
  return hasOwnBackup(profile) && set.spec.replicas !== 0 && !(await prefersClaims(context, workload, options));
}

const asksForVolumes = ({ volumes, snapshots, preHook, postHook }: SaveOptions): boolean =>
  volumes === 'only' || snapshots === 'require' || (preHook ?? postHook) !== undefined;

export async function saveWorkload(
  context: Context,
  given: Workload,
  order: SaveOrder,
  purpose: 'backup' | 'part',
): Promise<Backup> {
  const workload = asksForVolumes(order.options) ? given : await withServer(context, given);
  const isOwn = await usesOwnBackup(context, workload, order.options);
  if (purpose === 'backup') checkChoice(isOwn ? workload.profile : undefined, order.options);
  if (!isOwn) return saveClaims(context, workload, order, purpose);
  const backup = await saveOwnBackup(context, workload, order).catch((error) => adviseLogin(context, workload, error));
  const doubt = whyVersionUnknown(backup.spec.profile, backup.status.version);
  if (doubt !== null) context.warn('next-step', doubt.message);
  return backup;
}
