// Reads who can log in to a running database, and with what. The result has password hashes, and must stay in memory.
import { type Context, SILENT } from '../base/context.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import type { Workload } from './database.ts';
import { findLeader } from './leader.ts';
import { memberOf, rowsOf } from './transfer/member.ts';

interface DatabaseAccount {
  readonly user: string;
  /** Tells apart the accounts of one name, such as those of MySQL for different hosts. */
  readonly key: string;
  readonly logsIn: boolean;
  readonly credentials: string;
}

export interface Logins {
  readonly identity: string | undefined;
  readonly accounts: readonly DatabaseAccount[];
  /** The settings that protect all connections. */
  readonly safeguards: readonly string[];
  /** What the database's `logins.read` has printed. */
  readonly text: string;
}

function parseLogins(text: string): Logins {
  const rows = rowsOf(text);
  const accounts = rows.flatMap(([kind, name = '', place, state, credentials = '']) =>
    kind === 'account'
      ? { user: Buffer.from(name, 'hex').toString(), key: `${name} ${place}`, logsIn: state === '1', credentials }
      : [],
  );
  const safeguards = rows.flatMap(([kind, setting = '']) => (kind === 'safeguard' ? setting : []));
  return { identity: rows.find(([kind]) => kind === 'identity')?.[1], accounts, safeguards, text };
}

/** Undefined if the database cannot be asked, or has no command for it. */
export async function readLogins(context: Context, { set, profile }: Workload): Promise<Logins | undefined> {
  const command = backupMethodOf(profile)?.logins?.read;
  if (profile === undefined || command === undefined) return undefined;
  try {
    const { facts } = await findLeader({ ...context, ...SILENT }, set, profile);
    return parseLogins(await memberOf(context, set, profile, facts.name).text(command));
  } catch {
    context.signal.throwIfAborted();
    return undefined;
  }
}

/** The users of the accounts that may log in. */
export const usersOf = (accounts: readonly DatabaseAccount[]): readonly string[] => [
  ...new Set(accounts.flatMap(({ user, logsIn }) => (logsIn ? user : []))),
];

/** The accounts that only `one` has. */
export const onlyIn = (one: Logins, other: Logins): readonly DatabaseAccount[] =>
  one.accounts.filter(({ key }) => !other.accounts.some((each) => each.key === key));

/** The users that both have, and that can log in to only one of them, or with other credentials. */
export function changedUsers(one: Logins, other: Logins): readonly string[] {
  const differs = ({ key, logsIn, credentials }: DatabaseAccount, each: DatabaseAccount): boolean =>
    each.key === key && (each.logsIn !== logsIn || (logsIn && each.credentials !== credentials));
  const changed = one.accounts.filter((account) => other.accounts.some((each) => differs(account, each)));
  return [...new Set(changed.map(({ user }) => user))];
}

export function reportLostSafeguards(context: Context, before: Logins, after: Logins): void {
  for (const setting of before.safeguards.filter((each) => !after.safeguards.includes(each)))
    context.harm('exposed-data', `the replaced database had ${setting}, and this one does not. Set it again`);
}
