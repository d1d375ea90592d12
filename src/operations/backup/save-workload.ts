// Chooses how a workload is saved: by its database's own backup, or as a copy of its claims.

import { type Context, OperationError } from '../base/context.ts';
import type { Pod } from '../base/observed.ts';
import { fileCopyRuleFor } from '../databases/file-copies.ts';
import { whyVersionUnknown } from '../databases/known-versions.ts';
import { ownBackupOf } from '../databases/profile.ts';
import type { Backup } from './format.ts';
import { OtherTopology } from './leader.ts';
import type { SaveOptions, SaveOrder } from './save.ts';
import { saveClaims } from './save-claims.ts';
import { saveCluster } from './save-cluster.ts';
import { saveDatabase } from './save-database.ts';
import { openSource, type Workload } from './source.ts';
import { hooksFor } from './volumes/hooks.ts';

export async function saveOwnBackup(context: Context, workload: Workload, order: SaveOrder): Promise<Backup> {
  const { profile } = workload;
  if (profile?.clusterBackup !== undefined)
    return saveCluster(context, { ...workload, profile, commands: profile.clusterBackup }, order);
  try {
    return await saveDatabase(context, await openSource(context, workload, order.options.physical), order);
  } catch (error) {
    if (!(error instanceof OtherTopology)) throw error;
    return saveOwnBackup(context, { ...workload, profile: error.profile }, order);
  }
}

/** Hooks and required snapshots select a copy of the claims, as they did before clustered databases had backup drivers. */
function asksForClaims({ set, profile }: Workload, { preHook, snapshots }: SaveOptions): boolean {
  if (profile?.clusterBackup === undefined || fileCopyRuleFor(set, profile)?.needs === 'never') return false;
  const pod = { ...set.spec.template, metadata: set.spec.template.metadata ?? {} } as Pod;
  return snapshots === 'require' || hooksFor(pod, '', { pre: preHook }).pre !== undefined;
}

function usesOwnBackup(workload: Workload, options: SaveOptions): boolean {
  if (options.volumes === 'none' || options.volumes === 'only') return options.volumes === 'none';
  const { profile, set } = workload;
  return ownBackupOf(profile) !== undefined && set.spec.replicas !== 0 && !asksForClaims(workload, options);
}

export async function saveWorkload(
  context: Context,
  workload: Workload,
  order: SaveOrder,
  purpose: 'backup' | 'part',
): Promise<Backup> {
  const isOwn = usesOwnBackup(workload, order.options);
  if (order.options.physical && purpose === 'backup' && !(isOwn && workload.profile?.physicalBackup))
    throw new OperationError('--physical applies only to the backup of a running MySQL or MariaDB');
  if (!isOwn) return saveClaims(context, workload, order, purpose);
  const backup = await saveOwnBackup(context, workload, order);
  const doubt = whyVersionUnknown(backup.spec.profile, backup.status.version);
  if (doubt !== null) context.warn(doubt.message);
  return backup;
}
