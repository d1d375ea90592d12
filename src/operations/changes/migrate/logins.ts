// Keeps clients' passwords working. An image reads its password variables only for an empty database, and a chart generates
// new values for them, so the new Secrets get the old passwords.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { ENGINES } from '../../accounts/engines.ts';
import { accountsOf } from '../../accounts/find.ts';
import { decoded, isSameKey, type SecretKey, type Sources, settingOf, valuesIn } from '../../accounts/sources.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { keyOfObject } from '../../custody/migration/belongings.ts';
import { migrationOf } from '../../databases/day-two.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { signatureOf } from '../../databases/signatures.ts';
import { commandIn } from '../../members/command.ts';
import { initSecretsOf } from '../../members/init-login.ts';
import { containerFor } from '../../members/select.ts';
import { nameOf } from '../../workload/objects.ts';
import { containerAt, type Member } from '../../workload/transfer/member.ts';

export interface Login {
  readonly user: string;
  readonly password: string;
  readonly secret?: SecretKey | undefined;
  /** Only an init container is given the password. */
  readonly isHidden?: boolean;
}

export const sourcesAmong = (objects: readonly KubeObject[]): Sources =>
  new Map(objects.map((each) => [keyOfObject(each), each.kind === 'Secret' ? decoded(each) : (each.data ?? {})]));

/** The accounts that a workload's manifests have passwords for, the administrator first. */
export function loginsOf(set: StatefulSet, profile: DataProfile, sources: Sources): readonly Login[] {
  const values = valuesIn(containerFor(set, profile)!, set.spec.template.spec, sources);
  const trimmed = (text: string): string => text.replace(/\n+$/, '');
  const given = accountsOf(set, profile, sources).flatMap(({ user, variable, secret }) => {
    const text = settingOf(values, variable)?.text;
    return text === undefined ? [] : { user, password: trimmed(text), secret };
  });
  if (given.length > 0) return given;
  const hidden = initSecretsOf(set).flatMap(({ name, key: only }) =>
    Object.entries(sources.get(`Secret/${name}`) ?? {})
      .filter(([key]) => key === (only ?? key) && signatureOf(profile.name)?.login?.keys.test(key))
      .map(([key, text]) => ({
        user: defaultUserOf(profile),
        password: trimmed(text),
        secret: { name, key },
        isHidden: true,
      })),
  );
  return hidden.length > 1 ? hidden.filter(({ user, secret }) => secret.key.startsWith(user)) : hidden;
}

export const defaultUserOf = ({ name }: DataProfile): string => ENGINES.get(name)?.conventions[0]?.defaultUser ?? '';

/** Gives a Secret the present passwords of the `rendered` accounts, also where it has them in a URL. */
export function withPasswords(secret: KubeObject, rendered: readonly Login[], present: readonly Login[]): KubeObject {
  const data = { ...secret.data };
  for (const { user, password: generated, secret: place } of rendered) {
    const password = present.find((each) => each.user === user)?.password;
    if (password === undefined || password === generated) continue;
    for (const [key, text] of Object.entries(decoded({ ...secret, data }))) {
      const next = isSameKey(place, { name: nameOf(secret), key })
        ? password
        : [generated, encodeURIComponent(generated)].reduce(
            (url, form) => url.replaceAll(`:${form}@`, `:${encodeURIComponent(password)}@`),
            text,
          );
      if (next !== text) data[key] = Buffer.from(next).toString('base64');
    }
  }
  return { ...secret, data };
}

/** A running server. `set` is absent if something else manages it. */
export interface Reachable {
  readonly member: Pick<Member, 'place' | 'set'>;
  readonly pod: Pod;
  readonly profile: DataProfile;
}

/** Whether a server lets a client in over the network. Rejects if it does not answer. */
export async function admits(
  context: Context,
  { member, pod, profile }: Reachable,
  { user, password }: Login,
): Promise<boolean> {
  const { passwordFile: _, passwordVariable: __, ...connection } = profile.connection ?? {};
  const container = member.set && containerFor(member.set, profile);
  const client = containerAt(context, member.place, async (words) => ({
    command: commandIn(container, { ...profile, connection }, words),
    secrets: { PERDURE_PASSWORD: password },
  }));
  return (await client.text(migrationOf(profile.name)!.logIn(user, pod.status.podIP ?? ''))).trim() === 'accepted';
}

export async function rejectedBy(
  context: Context,
  server: Reachable,
  logins: readonly Login[],
): Promise<readonly Login[]> {
  const rejected: Login[] = [];
  for (const each of new Map(logins.map((login) => [`${login.user}:${login.password}`, login])).values())
    if (!(await admits(context, server, each))) rejected.push(each);
  return rejected;
}

/** @throws OperationError */
export async function checkLogins(context: Context, server: Reachable, logins: readonly Login[]): Promise<void> {
  const users = (await rejectedBy(context, server, logins)).map(({ user }) => user);
  if (users.length > 0)
    throw new OperationError(
      `the new server does not let ${listed(users)} log in over the network as before. Check its passwords and access rules`,
    );
}
