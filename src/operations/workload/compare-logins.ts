// Decides whether older data has brought back access that the database it replaces did not give.
import type { Context } from '../base/context.ts';
import { listed } from '../base/text.ts';
import type { HarmKind } from '../base/warning.ts';
import type { DatabaseAccount, Logins, Rule } from './logins.ts';

export interface Replacement {
  /** The logins of the replaced database. Undefined if it could not be asked. */
  readonly before: Logins | undefined;
  readonly after: Logins | undefined;
  /** False if the replaced database was reinstalled. It then never had the older accounts, and has revoked nothing. */
  readonly isDescendant: boolean;
  /** Whether a Secret has the user's password, which is set and checked separately. */
  readonly hasSecret: (user: string) => boolean;
}

interface AccessHarm {
  readonly kind: HarmKind;
  readonly text: string;
}

const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)];

const usersOf = (accounts: readonly DatabaseAccount[]): readonly string[] =>
  distinct(accounts.flatMap(({ user, logsIn }) => (logsIn ? user : [])));

/** The accounts that only `one` has. */
export function onlyIn(one: Logins, other: Logins): readonly DatabaseAccount[] {
  const keys = new Set(other.accounts.map(({ key }) => key));
  return one.accounts.filter(({ key }) => !keys.has(key));
}

/** The users that both have, and that can log in to only one of them, or with other credentials. */
function changedUsers(one: Logins, other: Logins): readonly string[] {
  const counterparts = new Map(other.accounts.map((each) => [each.key, each]));
  const differs = ({ key, logsIn, credentials }: DatabaseAccount): boolean => {
    const each = counterparts.get(key);
    return each !== undefined && (each.logsIn !== logsIn || (logsIn && each.credentials !== credentials));
  };
  return one.accounts.filter(differs).map(({ user }) => user);
}

/** The labels of the rules of `one` that `other` lacks, although it has their objects. */
function rulesOnlyIn(one: Logins, other: Logins, kind: 'privileges' | 'safeguards'): readonly string[] {
  const by = one.identity === other.identity ? 'id' : 'name';
  const holderOf = ({ label }: Rule): string => (kind === 'privileges' ? label : '');
  const keyOf = (rule: Rule): string => JSON.stringify([holderOf(rule), rule.value, rule.objects[by]]);
  const rules = new Set(other[kind].map(keyOf));
  const objects = new Set(other.objects[by]);
  const isComparable = (rule: Rule): boolean => rule.objects[by].every((each) => objects.has(each));
  return distinct(one[kind].filter((rule) => isComparable(rule) && !rules.has(keyOf(rule))).map(({ label }) => label));
}

export function accessHarms({ before, after, isDescendant, hasSecret }: Replacement): readonly AccessHarm[] {
  if (after === undefined)
    return [{ kind: 'wrong-result', text: 'the accounts could not be read, so they may have their earlier logins' }];
  const harm = (kind: HarmKind, names: readonly string[], text: (list: string) => string): readonly AccessHarm[] =>
    names.length === 0 ? [] : [{ kind, text: text(listed(names, 8)) }];
  const withoutSecret = (users: readonly string[]): readonly string[] =>
    distinct(users).filter((user) => !hasSecret(user));
  if (before === undefined)
    return harm(
      'exposed-data',
      withoutSecret(usersOf(after.accounts)),
      (list) =>
        `the replaced database could not be asked for its accounts. Repeat any later change to the login of ${list}`,
    );
  const dropped = isDescendant ? usersOf(onlyIn(after, before)) : [];
  return [
    ...harm(
      'exposed-data',
      withoutSecret([...changedUsers(before, after), ...dropped]),
      (list) => `the data has an earlier login of ${list}. Repeat the later changes`,
    ),
    ...harm(
      'locked-out',
      withoutSecret(usersOf(onlyIn(before, after))),
      (list) => `the data lacks the later account of ${list}. Create it again`,
    ),
    ...harm(
      'exposed-data',
      isDescendant ? rulesOnlyIn(after, before, 'privileges') : [],
      (list) => `the data has earlier privileges of ${list}. Revoke them again`,
    ),
    ...harm(
      'exposed-data',
      isDescendant ? rulesOnlyIn(before, after, 'safeguards') : [],
      (list) => `the replaced database had ${list}. Set that again`,
    ),
  ];
}

export function reportOldAccess(context: Pick<Context, 'harm'>, replacement: Replacement): void {
  for (const { kind, text } of accessHarms(replacement)) context.harm(kind, text);
}
