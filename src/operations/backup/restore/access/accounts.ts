// Finds the accounts of a restored database whose passwords are in Secrets.
import { ENGINES } from '../../../accounts/engines.ts';
import { accountsOf } from '../../../accounts/find.ts';
import type { SecretKey, Sources } from '../../../accounts/sources.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import type { BackupMethod } from '../../../databases/backup-method.ts';
import type { DataProfile } from '../../../members/index.ts';

export interface Restored {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  readonly commands: BackupMethod | undefined;
}

export interface Login {
  readonly user: string;
  readonly secret: SecretKey;
}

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
