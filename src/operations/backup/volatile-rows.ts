// The rows that a database's own backup lacks, because the database does not keep them across a crash. Where a profile can
// save them beside that backup, a restore without the log loads them. The log never has them.
import { Readable } from 'node:stream';
import type { Context } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { refuseUnlessAccepted, reportPartial } from '../custody/risks.ts';
import { isUnlogged, type Omission, type Survey } from '../workload/survey.ts';
import { driverFile } from './description.ts';
import type { Backup, VolatileRows } from './format.ts';
import type { Source } from './source.ts';
import { streamSource, type WriteFile } from './write.ts';

const volatileAmong = (omissions: readonly Omission[]): readonly string[] =>
  omissions.map(({ name }) => name).filter((name) => isUnlogged(name) || name.startsWith('the rows of '));

const volatileIn = ({ status }: Backup): readonly string[] => volatileAmong(status.inventory?.notSaved ?? []);

/** A backup without such rows is partial. */
function reportLack(context: Context, names: readonly string[], why?: string): void {
  if (names.length === 0) return;
  const lack = `the backup leaves out ${listed(names)}${why === undefined ? '' : ` (${why})`}`;
  if (context.accepted?.includes('volatile-data')) context.warn('accepted', lack);
  else reportPartial(context, lack);
}

/** Saves such rows, or reports that the backup lacks them. `missing` is what remains of the survey's list. */
export async function saveVolatileRows(
  context: Context,
  { commands, member }: Source,
  survey: Survey | null,
  write: WriteFile,
): Promise<{ readonly volatile?: VolatileRows; readonly missing: readonly Omission[] }> {
  const { missing = [], volatile: atStake = [] } = survey ?? {};
  const names = missing.map(({ name }) => name).filter(isUnlogged);
  const command = names.length === 0 ? undefined : commands.volatile?.save;
  const text = command && (await member.text(command).catch((error: Error) => error));
  context.signal.throwIfAborted();
  if (typeof text !== 'string') {
    reportLack(context, atStake, text?.message);
    return { missing };
  }
  const filled = new Set(text.match(/(?<=^\\\.\t)[^\t]*/gm));
  // restic cannot store an empty file.
  const file = await write(driverFile('volatile'), streamSource(Readable.from([Buffer.from(text || '\n')])));
  return {
    volatile: { file, names, filled: names.filter((name) => filled.has(name)) },
    missing: missing.filter(({ name }) => !isUnlogged(name)),
  };
}

/** A test does not pass such a backup. `missing` is what the restored server has shown. */
export const reportUntestedRows = (context: Context, backup: Backup, missing: readonly Omission[]): void =>
  reportLack(context, [...new Set([...volatileIn(backup), ...volatileAmong(missing)])]);

/** Whether the backup lacks such rows, and the user has not accepted that. */
export const lacksRows = ({ accepted = [] }: Context, backup: Backup): boolean =>
  volatileIn(backup).length > 0 && !accepted.includes('volatile-data') && !accepted.includes('partial-backup');

/** @throws OperationError if the restored database would lack such rows */
export function checkNoVolatileRows(context: Context, backup: Backup, replaysLog: boolean): void {
  const names = [...volatileIn(backup), ...((replaysLog && backup.status.volatile?.names) || [])];
  if (names.length > 0)
    refuseUnlessAccepted(context, 'volatile-data', `the restored database would lack the data of ${listed(names)}`);
}

const laterThan = (backup: Backup, names: readonly string[]): readonly string[] =>
  [...new Set(names)].filter(
    (name) => !volatileIn(backup).includes(name) && !backup.status.volatile?.names.includes(name),
  );

/** Call it before a replayed log replaces `present`. @throws OperationError if that has such rows */
export function checkNoLaterRows(context: Context, backup: Backup, present: Survey): void {
  const names = laterThan(backup, present.volatile);
  if (names.length > 0)
    refuseUnlessAccepted(context, 'volatile-data', `the log does not have the data of ${listed(names)}`);
}

function reportLoss(context: Context, lack: string): void {
  if (context.accepted?.includes('volatile-data')) context.warn('accepted', lack);
  else context.harm('lost-data', lack);
}

/** Without its source, only the restored server shows what has become unlogged since the backup. */
export function reportLaterRows(context: Context, backup: Backup, restored: Survey): void {
  const names = laterThan(backup, [...volatileAmong(restored.missing), ...restored.emptied]);
  if (names.length === 0) return;
  reportLoss(context, `the log does not have the data of ${listed(names)}`);
}

/** Call it after a restore without the log. A server that starts as a standby, or after a crash, drops the loaded rows. */
export function reportDroppedRows(context: Context, backup: Backup, restored: Survey): void {
  const names = backup.status.volatile?.filled.filter((name) => !restored.volatile.includes(name)) ?? [];
  if (names.length === 0) return;
  reportLoss(context, `the restored server does not have the saved data of ${listed(names)}`);
}
