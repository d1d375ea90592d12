// Finds the database accounts whose passwords are passed to a pod.
import { commandLine } from '../base/facts/settings.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { AccountDriver } from '../databases/account-driver.ts';
import { containerFor, type DataProfile } from '../members/index.ts';
import { ENGINES } from './engines.ts';
import { type SecretKey, type Sources, settingOf, valuesIn } from './sources.ts';

export interface Account {
  readonly user: string;
  readonly secret: SecretKey;
  readonly isAdmin: boolean;
}

export interface Found extends Omit<Account, 'secret'> {
  readonly variable: string;
  readonly secret: SecretKey | undefined;
}

export function accountsOf(
  set: StatefulSet,
  profile: DataProfile,
  sources: Sources,
  conventions: AccountDriver['conventions'] = ENGINES.get(profile.name)?.conventions ?? [],
): readonly Found[] {
  const container = containerFor(set, profile);
  if (container === undefined) return [];
  const values = valuesIn(container, set.spec.template.spec, sources);
  const inCommand = [profile.discover?.PERDURE_PASSWORD_VARIABLE, profile.discover?.PERDURE_PASSWORD_FILE].flatMap(
    (pattern) => (pattern ? (new RegExp(pattern).exec(commandLine(container))?.[1] ?? []) : []),
  );
  const firstSet = (names: readonly string[]) => names.find((name) => settingOf(values, name));
  const found: Found[] = [];
  for (const { passwords, users = [], defaultUser, mayAdminister = false } of conventions) {
    const [variable, userVariable] = [
      firstSet([...(found.length === 0 ? inCommand : []), ...passwords]),
      firstSet(users),
    ];
    const user = userVariable === undefined ? defaultUser : settingOf(values, userVariable)?.text?.trim();
    if (variable === undefined || user === undefined) continue;
    // A replica may be given an application's password without the account's name. Skip that password instead of
    // attributing it to the default user.
    if (users.length > 0 && userVariable === undefined && found.length > 0) continue;
    const isAdmin = mayAdminister && found.length === 0;
    found.push({ user, variable, secret: settingOf(values, variable)?.secret, isAdmin });
  }
  return found;
}
