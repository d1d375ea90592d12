// Finds the database accounts whose passwords are passed to a pod.
import { commandLine } from '../../base/facts/settings.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { containerFor, type DataProfile } from '../../members/index.ts';
import { refuse } from '../change.ts';
import { ENGINES } from './engines.ts';
import { isSameKey, keyText, type SecretKey, type Sources, settingOf, valuesIn } from './sources.ts';

export interface Account {
  readonly user: string;
  readonly secret: SecretKey;
  readonly isAdmin: boolean;
}

interface Found extends Omit<Account, 'secret'> {
  readonly variable: string;
  readonly secret: SecretKey | undefined;
}

export function accountsOf(set: StatefulSet, profile: DataProfile, sources: Sources): readonly Found[] {
  const container = containerFor(set, profile);
  if (container === undefined) return [];
  const values = valuesIn(container, set.spec.template.spec, sources);
  const inCommand = [profile.discover?.PERDURE_PASSWORD_VARIABLE, profile.discover?.PERDURE_PASSWORD_FILE].flatMap(
    (pattern) => (pattern ? (new RegExp(pattern).exec(commandLine(container))?.[1] ?? []) : []),
  );
  const firstSet = (names: readonly string[]) => names.find((name) => settingOf(values, name));
  const found: Found[] = [];
  for (const { passwords, users = [], defaultUser, mayAdminister = false } of ENGINES.get(profile.name)?.conventions ??
    []) {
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

/**
 * Picks the account to rotate: the account of user `wanted`, or by default the first. `all` holds the accounts that
 * were found in all of the database's StatefulSets.
 * @throws OperationError unless the account exists and its password is in one Secret key that no other account uses
 */
export function chooseAccount(all: readonly Found[], wanted: string | undefined): Account {
  if (all.length === 0) refuse("the database's container has none of the password variables in docs/rotate.md");
  const { user, variable, secret, isAdmin } =
    all.find((each) => wanted === undefined || each.user === wanted) ??
    refuse(
      `the pods have no password for ${wanted} that can be rotated; choose among ${listed([...new Set(all.map((each) => each.user))])}`,
    );
  if (secret === undefined) refuse(`${variable} does not come from a Secret. Move the password into one first`);
  for (const other of all) {
    if (other.user !== user && isSameKey(other.secret, secret))
      refuse(`${keyText(secret)} is also the password of ${other.user}. Give each account a separate key first`);
    if (other.user === user && !isSameKey(other.secret, secret))
      refuse(`${other.variable} has a second copy of the password. Take it from ${keyText(secret)} first`);
  }
  return { user, secret, isAdmin };
}
