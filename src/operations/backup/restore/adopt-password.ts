// A backup without Secrets may have an administrator's password that was changed since, and that no one knows any more.
// Neither the probes nor Perdure could log in to that data, which would show only after the workload had stopped.
import { Readable } from 'node:stream';
import { keyText } from '../../accounts/sources.ts';
import { failedTo } from '../../base/context.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { mayHaveChangedSince, type StoredAccount, storedAccounts } from '../../workload/passwords.ts';
import type { Member } from '../../workload/transfer/member.ts';
import type { DatabaseRun } from './run.ts';

/** The administrator, if its Secret is newer than the backup and is not restored with it. */
async function newerAdministrator({ context, target, stored }: DatabaseRun): Promise<StoredAccount | undefined> {
  const account = (await storedAccounts(context, target)).find(({ isAdmin }) => isAdmin);
  if (account === undefined) return undefined;
  const { name } = account.secret;
  if (target.objects.some(({ kind, metadata }) => kind === 'Secret' && metadata.name === name)) return undefined;
  return (await mayHaveChangedSince(context, target.namespace, name, stored.backup.status.holdsUntil))
    ? account
    : undefined;
}

/** Gives the loaded data of a restore in place the administrator's present password, if it rejects that. */
export async function adoptPassword(
  run: DatabaseRun,
  loader: Member,
  locations: Readonly<Record<string, string>>,
): Promise<void> {
  const { context, target } = run;
  const command = target.commands.adoptPassword;
  if (command === undefined || !target.inPlace) return;
  const account = await newerAdministrator(run).catch(unlessForbidden);
  if (!account) return;
  const { user, password, secret } = account;
  const onMessages = (text: string): void => {
    if (text.includes('perdure-untried'))
      context.warn(`it is not known whether the backup accepts the password of ${user} in ${keyText(secret)}`);
    if (text.includes('perdure-adopted'))
      context.warn(
        `the backup has an earlier password for ${user}, so the restored database gets the one in ${keyText(secret)}`,
      );
  };
  await loader
    .run(command, locations, { input: Readable.from([Buffer.from(`${user}\n${password}\n`)]), onMessages })
    .catch(failedTo(context, `the restored data could not be given the password in ${keyText(secret)}`));
}
