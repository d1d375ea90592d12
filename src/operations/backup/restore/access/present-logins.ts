// A restore in place gives the restored data the logins of the database that it replaces, and confirms that it has them.
import { Readable } from 'node:stream';
import { failedTo } from '../../../base/context.ts';
import { listed } from '../../../base/text.ts';
import { backupMethodOf } from '../../../databases/backup-methods.ts';
import { type Workload, workloadOf } from '../../../workload/database.ts';
import {
  changedUsers,
  type Logins,
  onlyIn,
  readLogins,
  reportLostSafeguards,
  usersOf,
} from '../../../workload/logins.ts';
import type { Member, Values } from '../../../workload/transfer/member.ts';
import { currentOf } from '../in-place.ts';
import type { Run } from '../run.ts';

/** The safety copy that undoes a restore has the right logins itself. */
export const comparesLogins = ({ target, undoes }: Pick<Run, 'target' | 'undoes'>): boolean =>
  target.inPlace && !target.oldSecrets && undoes === undefined && backupMethodOf(target.profile)?.logins !== undefined;

/** A copy of volumes cannot be given other logins. */
export const keepsLogins = (run: Pick<Run, 'target' | 'undoes'>): boolean =>
  comparesLogins(run) && run.target.commands?.logins?.write !== undefined;

/** Call it while the replaced database still serves. */
export async function notePresentLogins(run: Run): Promise<void> {
  const { context, target, found } = run;
  const current = comparesLogins(run) ? await currentOf(context, target) : null;
  if (current === null) return;
  const workload = await workloadOf(context, current);
  const present = backupMethodOf(workload.profile)?.logins?.read.join();
  const saved = backupMethodOf(target.profile)?.logins?.read.join();
  const isSameKind = present === saved;
  if (isSameKind) found.logins = (await readLogins(context, workload)) ?? found.logins;
}

/** A database that was reinstalled never had the backup's accounts, so it has not dropped them. */
function descendsFromBackup({ target, stored }: Run, { identity }: Logins): boolean {
  const saved = stored.backup.status.contents?.identity;
  return target.replacesSource === true && (identity === undefined || saved === undefined || identity === saved);
}

export async function writePresentLogins(run: Run, loader: Member, locations: Values): Promise<void> {
  const { context, target, found, journal } = run;
  const { logins } = found;
  const command = target.commands?.logins?.write;
  if (command === undefined || logins === undefined || logins.accounts.length === 0) return;
  const input = `${descendsFromBackup(run, logins) ? 'lock' : 'keep'}\n${logins.text}`;
  await loader
    .run(command, locations, { input: Readable.from([Buffer.from(input)]) })
    .catch(failedTo(context, "the data could not be given the present logins (--old-secrets keeps the backup's)"));
  await journal.save({ hasPresentLogins: true });
}

/**
 * Reports the accounts that may have the backup's login instead of the present one.
 * @param hasSecret whether a Secret has the user's password, which is set separately
 */
export async function confirmLogins(run: Run, workload: Workload, hasSecret: (user: string) => boolean): Promise<void> {
  const { context, target, found, journal } = run;
  const present = found.logins;
  const areInData = backupMethodOf(target.profile)?.logins?.write !== undefined;
  const { hasPresentLogins, safetyCopy, replaced } = journal.state;
  const isReturn = run.stored.address === (safetyCopy ?? replaced?.databaseCopy);
  const isUnknown = present === undefined && areInData && target.replacesSource && !hasPresentLogins && !isReturn;
  if (present === undefined && !isUnknown) return;
  const restored = await readLogins(context, workload);
  if (restored === undefined) {
    const text = 'the accounts of the restored database could not be read, so they may have the logins of the backup';
    return context.harm('wrong-result', text);
  }
  const report = (users: readonly string[], why: string): void => {
    const open = users.filter((user) => !hasSecret(user));
    if (open.length > 0)
      context.harm('exposed-data', `${why}. Repeat any change since the backup to the login of ${listed(open, 8)}`);
  };
  if (present === undefined)
    return report(usersOf(restored.accounts), 'the replaced database could not be asked for its accounts');
  reportLostSafeguards(context, present, restored);
  const dropped = descendsFromBackup(run, present) ? onlyIn(restored, present) : [];
  const differing = [...changedUsers(present, restored), ...usersOf([...onlyIn(present, restored), ...dropped])];
  report([...new Set(differing)], 'some accounts differ from those of the replaced database');
  const locked = new Set(dropped.flatMap(({ user, logsIn }) => (logsIn ? [] : user)));
  if (locked.size > 0)
    context.note(`the replaced database had dropped ${listed([...locked], 8)}, whose login stays off`);
}
