// Most databases store their passwords with their data, so restoring older data also restores the old passwords. A
// Secret that has changed in the meantime then no longer matches.

import { parseTime, rfc3339 } from '../../base/time.ts';
import { SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { ENGINES } from '../accounts/engines.ts';
import { type Account, accountsOf } from '../accounts/find.ts';
import { presentAccounts } from '../accounts/present.ts';
import { parseReport, type Report } from '../accounts/reports.ts';
import { runScripts } from '../accounts/script.ts';
import { keyText, readSources } from '../accounts/sources.ts';
import type { Context } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { clusterAccess } from './cluster-access.ts';
import { type Workload, workloadOf } from './database.ts';
import { namesNeeded } from './references.ts';
import { resourceOf } from './workload.ts';

export interface StoredAccount extends Account {
  readonly password: string;
}

/** The accounts whose password is both in a Secret and in the database's data. */
export async function storedAccounts(context: Context, { set, profile }: Workload): Promise<readonly StoredAccount[]> {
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

/**
 * Tries two passwords on a running member. In the result, `old` is the account's password, and `new` is `other`.
 * @throws Error if no member is running, or the administrator cannot log in
 */
export async function tryPasswords(
  context: Context,
  { set: manifest, profile }: Workload,
  { user, isAdmin, password }: StoredAccount,
  other: string,
): Promise<Report['accepts'] | undefined> {
  const { namespace = '', name = '' } = manifest.metadata;
  // Read the live workload, because its pods are found by its UID.
  const set = (await context.client.get({ ...resourceOf(manifest), namespace }, name)) as unknown as StatefulSet;
  const session = await clusterAccess(context, set, profile!).session();
  const [member] = session.members;
  if (member === undefined) throw new Error('no member is running');
  const request = { user, isAdmin, old: password, new: other };
  return parseReport(await runScripts(session, member, ENGINES.get(profile!.name)!, request, ['inspect']))?.accepts;
}

/** These checks are only advice, so their errors must not fail the operation. */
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
          `${member.name} rejects the password of ${user} in ${keyText(secret)}. The restored database has the passwords from the time of its data. Change the password in the database or in the Secret`,
        );
    }
  });
}

/** Whether a Secret that may hold a password was written after this time, or does not record when it was. */
export async function mayHaveChangedSince(
  { client }: Context,
  namespace: string,
  name: string,
  since: string,
): Promise<boolean> {
  const secret = await client.get<KubeObject>({ ...SECRETS, namespace }, name).catch(nullIfMissing);
  if (secret === null || secret.type === 'kubernetes.io/tls') return false;
  const { managedFields = [] } = secret.metadata;
  return managedFields.length === 0 || managedFields.some(({ time }) => !(parseTime(time) <= parseTime(since)));
}

/**
 * Warns about Secrets that are newer than the restored data, which dates from `since`. The Secrets named in `restored`
 * are skipped, because they are restored together with the data.
 */
export function warnOfNewerSecrets(
  context: Context,
  set: StatefulSet,
  since: string,
  restored: readonly string[] = [],
): Promise<void> {
  return orWarn(context, async () => {
    const { profile } = await workloadOf(context, set);
    if (profile === undefined || ENGINES.get(profile.name)?.overlap === 'until-restart') return;
    for (const name of [...namesNeeded(set, { optional: false }).secrets].filter((each) => !restored.includes(each))) {
      if (await mayHaveChangedSince(context, set.metadata.namespace ?? '', name, since))
        context.warn(
          `Secret ${name} may have changed since ${rfc3339(parseTime(since))}, the time of this data. If the data holds an earlier password, logins and replication can fail`,
        );
    }
  });
}
