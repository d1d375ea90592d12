// Most databases store their passwords with their data. After a return to older data, a Secret that has changed in the
// meantime no longer matches.
import { parseTime } from '../../base/time.ts';
import { SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { ENGINES } from '../accounts/engines.ts';
import { type Account, accountsOf } from '../accounts/find.ts';
import { parseReport } from '../accounts/reports.ts';
import { runScripts } from '../accounts/script.ts';
import { keyText, readSources } from '../accounts/sources.ts';
import type { Context } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { clusterAccess } from './cluster-access.ts';
import { type Workload, workloadOf } from './source.ts';

/** The accounts whose password is both in a Secret and in the database's data. */
async function storedAccounts(
  context: Context,
  { set, profile }: Workload,
): Promise<readonly (Account & { readonly password: string })[]> {
  const engine = ENGINES.get(profile?.name ?? '');
  if (profile === undefined || engine === undefined || engine.overlap === 'until-restart') return [];
  const sources = await readSources(context, set.metadata.namespace ?? '', [set]);
  return accountsOf(set, profile, sources).flatMap(({ user, secret, isAdmin }) => {
    const password = secret && sources.get(`Secret/${secret.name}`)?.[secret.key]?.replace(/\n+$/, '');
    return secret && password && !password.includes('\n') ? { user, secret, isAdmin, password } : [];
  });
}

/** These checks never fail an operation, because its data is already in service. */
async function orWarn(context: Context, check: () => Promise<void>): Promise<void> {
  await check().catch(({ message }: Error) => {
    context.signal.throwIfAborted();
    context.warn(`it is not known whether the database accepts the passwords in its Secrets: ${message}`);
  });
}

/** Logs in to a running member with each password, and warns about those that it rejects. */
export function warnOfRejectedPasswords(context: Context, { set, profile }: Workload): Promise<void> {
  return orWarn(context, async () => {
    const accounts = await storedAccounts(context, { set, profile });
    if (profile === undefined || accounts.length === 0) return;
    const session = await clusterAccess(context, set, profile).session();
    const [member] = session.members;
    if (member === undefined) throw new Error('no member is running');
    for (const { user, secret, password } of accounts) {
      const request = { user, isAdmin: false, old: password, new: password };
      const output = await runScripts(session, member, ENGINES.get(profile.name)!, request, ['inspect']);
      if (parseReport(output)?.accepts === 'neither')
        context.warn(
          `${member.name} rejects the password of ${user} in ${keyText(secret)}. The restored database has the passwords from the time of the backup. Change the password in the database or in the Secret`,
        );
    }
  });
}

/** For a database that is not running yet: warns about the Secrets that have changed since its data was last in use. */
export function warnOfNewerPasswords(context: Context, set: StatefulSet, since: string): Promise<void> {
  return orWarn(context, async () => {
    const secrets = { ...SECRETS, namespace: set.metadata.namespace ?? '' };
    for (const { user, secret } of await storedAccounts(context, await workloadOf(context, set))) {
      const { managedFields = [] } = (await context.client.get<KubeObject>(secrets, secret.name)).metadata;
      if (managedFields.some(({ time }) => parseTime(time) > parseTime(since)))
        context.warn(
          `Secret ${secret.name} has changed since these volumes were in use, so the database may expect an earlier password of ${user}`,
        );
    }
  });
}
