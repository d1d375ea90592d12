// A restore in place gives the restored data the logins and privileges of the database that it replaces, and confirms
// that it has them.
import { Readable } from 'node:stream';
import { failedTo } from '../../../base/context.ts';
import { listed } from '../../../base/text.ts';
import { backupMethodOf } from '../../../databases/backup-methods.ts';
import { onlyIn, reportOldAccess } from '../../../workload/compare-logins.ts';
import { type Workload, workloadOf } from '../../../workload/database.ts';
import { type Logins, readLogins } from '../../../workload/logins.ts';
import type { Member, Values } from '../../../workload/transfer/member.ts';
import { currentOf } from '../in-place.ts';
import type { Run } from '../run.ts';

/** The safety copy that undoes a restore has the right logins itself. */
export const comparesLogins = ({ target, undoes }: Pick<Run, 'target' | 'undoes'>): boolean =>
  target.mode.replacesWorkload &&
  !target.oldSecrets &&
  undoes === undefined &&
  backupMethodOf(target.profile)?.logins !== undefined;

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
function descendsFromBackup({ target, stored }: Run, { identity, version }: Logins): boolean {
  const { contents, version: savedVersion } = stored.backup.status;
  const hasOtherIdentity = identity !== undefined && contents?.identity !== undefined && identity !== contents.identity;
  // A major upgrade gives PostgreSQL a new identity.
  const wasUpgraded = Number.parseInt(version ?? '', 10) > Number.parseInt(savedVersion ?? '', 10);
  return target.replacesSource === true && (!hasOtherIdentity || wasUpgraded);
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
  const needsNoComparison = !target.replacesSource || hasPresentLogins || isReturn;
  if (present === undefined && needsNoComparison) return;
  const restored = await readLogins(context, workload);
  // A server that is down has no other users than those of its configuration, which a restore keeps.
  if (present === undefined && restored !== undefined && !areInData) return;
  const isDescendant = present !== undefined && descendsFromBackup(run, present);
  reportOldAccess(context, { before: present, after: restored, isDescendant, hasSecret });
  const dropped = present && restored && isDescendant ? onlyIn(restored, present) : [];
  const locked = new Set(dropped.flatMap(({ user, logsIn }) => (logsIn ? [] : user)));
  if (locked.size > 0)
    context.note(`the replaced database had dropped ${listed([...locked], 8)}, whose login stays off`);
}
