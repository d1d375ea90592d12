// The first run of a new schedule is its proof: only that has the schedule's account, image, network and store.

import { readWorkload } from '../backup/source.ts';
import { BACKUP_SCHEDULES, type BackupSchedule } from '../base/backup-schedule.ts';
import type { Context } from '../base/context.ts';
import { isMarked } from '../base/protect-mark.ts';
import { unlessForbidden } from '../base/reads.ts';
import { flagFor } from '../custody/risks.ts';
import { filesMayLag } from '../databases/file-copies.ts';
import { hasOwnBackup } from '../databases/profile.ts';
import type { Workload } from '../workload/database.ts';
import { widened } from '../workload/job-rules.ts';
import { whyCopiesFail } from './backup-method.ts';
import { moverRole } from './backup-objects.ts';
import { type BackupOutcome, firstBackup } from './first-backup.ts';
import type { Order } from './options.ts';
import { readExisting, targetFor } from './read.ts';
import { gap } from './reasons.ts';

/** How the databases' own backup tools report damaged data. */
const DAMAGE = /checksum|corrupt|invalid page|marked as crashed/i;

/** A copy must not hide damage or a risk that the database's own backup has found, or pass stale files off as current. */
export const mayCopyInstead = ({ set, profile }: Workload, error: string): boolean =>
  hasOwnBackup(profile) &&
  !DAMAGE.test(error) &&
  !error.includes(flagFor('partial-backup')) &&
  !filesMayLag(set, profile);

/** Returns whether the Jobs may now create movers. */
async function allowMovers(context: Context, options: Order): Promise<boolean> {
  const wanted = moverRole(options);
  const live = await readExisting(context, wanted);
  const role = live && isMarked(live) ? widened(live, wanted) : undefined;
  return role === undefined || (await context.client.update(targetFor(role), role).catch(unlessForbidden)) !== null;
}

/**
 * Waits for the first backup of a new schedule. If the database's own backup fails, switches the schedule to a copy of
 * the volumes, and waits for that. An unhealthy database gets no such switch, which would outlast its trouble.
 */
export async function proveSchedule(
  context: Context,
  options: Order,
  name: string,
  isHealthy: boolean,
): Promise<BackupOutcome> {
  const own = await firstBackup(context, options, name, true);
  if (own.backup.state !== 'failed' || own.backup.path || !isHealthy || options.logSchedule !== undefined) return own;
  const schedules = { ...BACKUP_SCHEDULES, namespace: options.namespace };
  const { spec, status } = await context.client.get<BackupSchedule>(schedules, name);
  const why = status?.tasks?.backup?.error;
  const workload = await readWorkload(context, { ...options, store: spec.store });
  if (!why || !mayCopyInstead(workload, why) || (await whyCopiesFail(context, workload)) !== null) return own;
  if (!(await allowMovers(context, options))) return own;
  const patch = { spec: { backup: { volumes: 'only' }, log: null } };
  const changed = await context.client.patch<BackupSchedule>(schedules, name, 'merge', patch);
  context.report({
    kind: 'step',
    step: 'fall-back',
    description: "the database's own backup failed; copy its volumes",
  });
  const copy = await firstBackup(context, options, name, false);
  if (copy.backup.state !== 'failed')
    return { ...copy, spec: changed.spec, gaps: [gap.CopiesVolumes({ schedule: name, why }), ...copy.gaps] };
  return { ...copy, gaps: [...new Map([...own.gaps, ...copy.gaps].map((each) => [each.message, each])).values()] };
}
