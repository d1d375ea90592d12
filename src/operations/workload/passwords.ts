// Most databases store their passwords with their data, so restoring older data also restores the old passwords. A
// Secret that has changed in the meantime then no longer matches.

import { SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { ENGINES } from '../accounts/engines.ts';
import { type Account, accountsOf } from '../accounts/find.ts';
import { presentAccounts } from '../accounts/present.ts';
import { parseReport, type Report } from '../accounts/reports.ts';
import { runScripts } from '../accounts/script.ts';
import { keyText, readSources } from '../accounts/sources.ts';
import type { Context } from '../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import type { AccountDriver } from '../databases/account-driver.ts';
import type { Peer, Session } from '../databases/driver.ts';
import { clusterAccess } from './cluster-access.ts';
import type { Workload } from './database.ts';
import { mayBeWrittenAfter, nameOf } from './objects.ts';

interface StoredAccount extends Account {
  readonly password: string;
}

/** The accounts whose password is both in a Secret and in the database's data. */
async function storedAccounts(context: Context, { set, profile }: Workload): Promise<readonly StoredAccount[]> {
  const engine = ENGINES.get(profile?.name ?? '');
  if (profile === undefined || engine === undefined || engine.overlap === 'until-restart') return [];
  const sources = await readSources(context, set.metadata.namespace ?? '', [set]);
  const accounts = await presentAccounts(accountsOf(set, profile, sources), profile.name, () =>
    clusterAccess(context, set, profile).session(),
  );
  return accounts.flatMap(({ user, secret, isAdmin }) => {
    const password = secret && sources.get(`Secret/${secret.name}`)?.[secret.key]?.replace(/\n+$/, '');
    return secret && password && !password.includes('\n') ? { user, secret, isAdmin, password } : [];
  });
}

/** The users whose passwords are in the Secrets of the database's pods. */
export async function usersWithSecrets(context: Context, workload: Workload): Promise<readonly string[]> {
  return ((await storedAccounts(context, workload).catch(unlessForbidden)) ?? []).map(({ user }) => user);
}

/** What is known about the passwords that restored data has. */
export interface EarlierPasswords {
  /** Whether the Secret may have had another password when the data was saved. Only then is the database changed. */
  mayDiffer(account: StoredAccount): Promise<boolean>;
  /** The password that it had, if that is known. Some databases need it for a change. */
  of?(account: StoredAccount): string | undefined;
}

/** Whether the database accepts the account's password, after setting it if `old` is given. */
async function logsIn(session: Session, engine: AccountDriver, account: StoredAccount, old: string | undefined) {
  const request = { ...account, old: old ?? account.password, new: account.password };
  const inspect = async (member: Peer) => parseReport(await runScripts(session, member, engine, request, ['inspect']));
  const isRejected = (report: Report | null): boolean => report?.accepts === 'neither' || report?.accepts === 'old';
  if (session.members.length === 0) throw new Error('no member is running');
  for (const member of session.members) {
    const report = await inspect(member);
    if (report === null) continue;
    if (!isRejected(report)) return true;
    if (old === undefined || !report.isWritable) continue;
    for (const verb of engine.overlap === 'none' ? ['add'] : ['add', 'revoke'])
      await runScripts(session, member, engine, request, [verb]);
    return !isRejected(await inspect(member));
  }
  return false;
}

/**
 * Logs in to a running database with each password of its Secrets. An account that has an earlier password gets the
 * Secret's. One that still rejects it is reported as a harm.
 */
export async function ensureLogins(context: Context, workload: Workload, earlier: EarlierPasswords): Promise<void> {
  const { set, profile } = workload;
  const accounts = (await storedAccounts(context, workload).catch(unlessForbidden)) ?? [];
  for (const account of accounts) {
    const subject = `the password of ${account.user} in ${keyText(account.secret)}`;
    const old = (await earlier.mayDiffer(account)) ? (earlier.of?.(account) ?? account.password) : undefined;
    try {
      const session = await clusterAccess(context, set, profile!).session();
      if (await logsIn(session, ENGINES.get(profile!.name)!, account, old)) continue;
      context.harm('locked-out', `${nameOf(set)} rejects ${subject}. Change it in the database or in the Secret`);
    } catch (error) {
      context.signal.throwIfAborted();
      const text = `no login with ${subject} could be tried: ${(error as Error).message}`;
      if (old === undefined) context.warn('fallback', text);
      else context.harm('locked-out', `${text}. The data may have an earlier password`);
    }
  }
}

/** Whether a Secret that may hold a password was written after this time, or does not record when it was. */
export async function mayHaveChangedSince(
  { client }: Context,
  namespace: string,
  name: string,
  since: string,
): Promise<boolean> {
  const secret = await client.get<KubeObject>({ ...SECRETS, namespace }, name).catch(nullIfMissing);
  return secret !== null && secret.type !== 'kubernetes.io/tls' && mayBeWrittenAfter(secret, since);
}
