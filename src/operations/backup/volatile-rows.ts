// The rows that a database's own backup lacks, because the database does not keep them across a crash.
import type { Context } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { refuseUnlessAccepted, reportPartial } from '../custody/risks.ts';
import { isUnlogged, type Omission, type Survey } from '../workload/survey.ts';
import type { Backup } from './format.ts';

const volatileAmong = (omissions: readonly Omission[]): readonly string[] =>
  omissions.map(({ name }) => name).filter((name) => isUnlogged(name) || name.startsWith('the rows of '));

const volatileIn = ({ status }: Backup): readonly string[] => volatileAmong(status.inventory?.notSaved ?? []);

/** A backup without such rows is partial. */
function reportLack(context: Context, names: readonly string[]): void {
  if (names.length === 0) return;
  const lack = `the backup leaves out ${listed(names)}`;
  if (context.accepted?.includes('volatile-data')) context.warn('accepted', lack);
  else reportPartial(context, lack);
}

export const reportUnsavedRows = (context: Context, survey: Survey | null): void =>
  reportLack(context, survey?.volatile ?? []);

/** A test does not pass such a backup. `missing` is what the restored server has shown. */
export const reportUntestedRows = (context: Context, backup: Backup, missing: readonly Omission[]): void =>
  reportLack(context, [...new Set([...volatileIn(backup), ...volatileAmong(missing)])]);

/** Whether the backup lacks such rows, and the user has not accepted that. */
export const lacksRows = ({ accepted = [] }: Context, backup: Backup): boolean =>
  volatileIn(backup).length > 0 && !accepted.includes('volatile-data') && !accepted.includes('partial-backup');

/** @throws OperationError if the restored database would lack such rows */
export function checkNoVolatileRows(context: Context, backup: Backup): void {
  const names = volatileIn(backup);
  if (names.length > 0)
    refuseUnlessAccepted(context, 'volatile-data', `the restored database would lack the data of ${listed(names)}`);
}

const laterThan = (backup: Backup, names: readonly string[]): readonly string[] =>
  [...new Set(names)].filter((name) => !volatileIn(backup).includes(name));

/** Call it before a replayed log replaces `present`. @throws OperationError if that has such rows */
export function checkNoLaterRows(context: Context, backup: Backup, present: Survey): void {
  const names = laterThan(backup, present.volatile);
  if (names.length > 0)
    refuseUnlessAccepted(context, 'volatile-data', `the log does not have the data of ${listed(names)}`);
}

/** Without its source, only the restored server shows what has become unlogged since the backup. */
export function reportLaterRows(context: Context, backup: Backup, restored: Survey): void {
  const names = laterThan(backup, [...volatileAmong(restored.missing), ...restored.emptied]);
  if (names.length === 0) return;
  const lack = `the log does not have the data of ${listed(names)}`;
  if (context.accepted?.includes('volatile-data')) context.warn('accepted', lack);
  else context.harm('lost-data', lack);
}
