// Finds the accounts of a restored database whose passwords are in Secrets.

import type { KubeObject } from '../../../../schema/object.ts';
import { ENGINES } from '../../../accounts/engines.ts';
import { accountsOf } from '../../../accounts/find.ts';
import { decoded, type SecretKey, type Sources } from '../../../accounts/sources.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import type { BackupMethod } from '../../../databases/backup-method.ts';
import { containerFor, type DataProfile } from '../../../members/index.ts';
import { nameOf } from '../../../workload/objects.ts';

export interface Restored {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  readonly commands: BackupMethod | undefined;
}

export interface Login {
  readonly user: string;
  readonly secret: SecretKey;
}

export const sourcesIn = (objects: readonly KubeObject[]): Sources =>
  new Map(
    objects.map((each) => [`${each.kind}/${nameOf(each)}`, each.kind === 'Secret' ? decoded(each) : (each.data ?? {})]),
  );

export const textIn = (sources: Sources, { name, key }: SecretKey): string | undefined =>
  sources.get(`Secret/${name}`)?.[key]?.replace(/\n+$/, '');

/** Whether a restore can make the database accept any password. Some servers read theirs at each start. */
export const takesAnyPassword = ({ profile, commands }: Omit<Restored, 'set'>): boolean =>
  commands?.adoptPassword !== undefined || ENGINES.get(profile?.name ?? '')?.overlap === 'until-restart';

/** The administrator comes first. An account may be listed with several keys. */
export function loginsOf({ set, profile, commands }: Restored, sources: Sources): readonly Login[] {
  if (profile === undefined) return [];
  const conventions = [...(ENGINES.get(profile.name)?.conventions ?? []), ...(commands?.accounts ?? [])];
  const found = [
    ...accountsOf(set, profile, sources),
    ...conventions.flatMap((each) => accountsOf(set, { ...profile, discover: {} }, sources, [each])),
  ];
  const ofPods = found.flatMap(({ user, secret }) => (secret ? { user, secret } : []));
  const { secret: login, username = found[0]?.user } = profile.connection ?? {};
  if (login === undefined) return ofPods;
  const { name, usernameKey, passwordKey = 'password' } = login;
  const user = usernameKey === undefined ? username : textIn(sources, { name, key: usernameKey });
  return user === undefined ? ofPods : [...ofPods, { user, secret: { name, key: passwordKey } }];
}

/** The accounts whose passwords the pod template has in plain text. */
export function literalLoginsOf({ set, profile }: Restored) {
  if (profile === undefined) return [];
  const { env = [] } = containerFor(set, profile) ?? {};
  return accountsOf(set, profile, new Map()).flatMap(({ user, variable }) => {
    const password = env.find(({ name }) => name === variable)?.value;
    return password && !/\n|\$\(/.test(password) ? { user, variable, password } : [];
  });
}
