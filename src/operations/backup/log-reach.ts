// Finds out how far the log reaches once a run has added a piece.

import type { RecoveryWindow } from '../base/backup-schedule.ts';
import type { Context } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { NeedsBackup, RESTART } from '../databases/log/method.ts';
import type { Backup } from './format.ts';
import { isUsable, RECENT_PIECES, readReaches } from './history/histories.ts';
import type { Reach } from './history/windows.ts';
import { unreplayableFrom } from './history/windows.ts';
import type { Recalled } from './log-summary/recall.ts';
import type { SummarySlots } from './log-summary/slots.ts';
import { isPlainSequel, withPiece } from './log-summary/summary.ts';
import { surveyLog } from './log-summary/survey.ts';
import { Records } from './records.ts';
import type { BackupStore } from './stores/store.ts';

function whyBroken(store: BackupStore, { base, reason, piece }: Reach): string | undefined {
  if (reason === 'TestFailed') return `its replay onto ${base.metadata.name} failed at ${base.status.logTestFailedAt}`;
  if (piece === undefined || reason === 'Unread') return undefined;
  if (reason === 'OtherKey')
    return `it is encrypted for other keys than ${base.metadata.name}, so no single key restores both`;
  if (reason === 'Unreplayable' && typeof piece.status !== 'string')
    return `a replay would not give the same data: ${listed(unreplayableFrom(base, piece.status), 3)}`;
  return `the archived log is damaged or has a gap at ${store.address(piece.name)}, so nothing later can be restored`;
}

export interface Shipped {
  readonly store: BackupStore;
  readonly saved: Backup;
  /** The backups of the same database, newest first. */
  readonly backups: readonly Backup[];
  /** The backup that a replay of the piece's beginning starts from. */
  readonly firstBase: Backup;
  readonly slots: SummarySlots;
  readonly recalled: Recalled | undefined;
}

async function checkBases(
  context: Context,
  { store, backups, firstBase }: Shipped,
  known?: readonly Reach[],
): Promise<void> {
  let usable: Backup | undefined;
  for (const each of backups) usable ??= (await isUsable(store, each)) ? each : undefined;
  if (usable === undefined) throw new NeedsBackup(`its base is damaged, or has failed its test. ${RESTART}.`);
  const bases = backups.slice(0, Math.max(backups.indexOf(usable), backups.indexOf(firstBase)) + 1);
  const isOf = ({ base }: Reach, { metadata }: Backup): boolean => base.metadata.name === metadata.name;
  const surveyed = known?.filter((reach) => bases.some((each) => isOf(reach, each)));
  // Retention may have deleted a base in the meantime.
  const reaches = surveyed?.length === bases.length ? surveyed : await readReaches(store, bases, RECENT_PIECES);
  for (const { base, until, reason } of reaches)
    if (reason !== 'Unread') await new Records(context).update(base, { logUntil: until });
  const reach = reaches.find((each) => isOf(each, usable))!;
  if (reach.reason === 'Unread')
    context.warn('fallback', 'some of the stored log was not read, so it is unknown whether it has a gap');
  const why = whyBroken(store, reach);
  if (why !== undefined) throw new NeedsBackup(`${why}. ${RESTART}.`);
}

/**
 * Records how far the log continues the backups. Returns the windows if the log has a summary.
 * @throws NeedsBackup if the newest usable backup does not reach the end of the log
 */
export async function checkReach(context: Context, shipped: Shipped): Promise<readonly RecoveryWindow[] | undefined> {
  const { store, saved, backups, slots, recalled, firstBase } = shipped;
  // No restore can use this log yet. Only a standby does.
  if (firstBase.status.opensLog) return undefined;
  if (recalled !== undefined && isPlainSequel(saved, recalled.previous, backups)) {
    const summary = withPiece(recalled.summary, saved, context.clock.now());
    await slots.close(summary);
    for (const base of backups.filter((_, index) => recalled.summary.bases[index]!.isOpen))
      await new Records(context).update(base, { logUntil: saved.status.holdsUntil });
    return summary.windows;
  }
  const survey = slots.isInUse ? await surveyLog(store, saved.spec, context.clock.now()) : undefined;
  if (survey !== undefined) await slots.close(survey.summary);
  await checkBases(context, shipped, survey?.reaches);
  return survey?.windows;
}
