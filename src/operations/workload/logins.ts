// Reads who can log in to a running database, with what, and to do what. The result has password hashes, and must stay in
// memory.
import { type Context, SILENT } from '../base/context.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import type { Workload } from './database.ts';
import { findLeader } from './leader.ts';
import { memberOf, rowsOf } from './transfer/member.ts';

export interface DatabaseAccount {
  readonly user: string;
  /** Tells apart the accounts of one name, such as those of MySQL for different hosts. */
  readonly key: string;
  readonly logsIn: boolean;
  readonly credentials: string;
}

/** Identifies objects. An `id` holds within one identity of the database, and a `name` also across an upgrade. */
export interface Keys {
  readonly id: readonly string[];
  readonly name: readonly string[];
}

/** A privilege or a safeguard. It can only be compared with a database that has all of its objects. */
export interface Rule {
  /** The holder of a privilege, or the description of a safeguard. */
  readonly label: string;
  readonly value: string;
  readonly objects: Keys;
}

export interface Logins {
  readonly identity: string | undefined;
  readonly version: string | null;
  readonly accounts: readonly DatabaseAccount[];
  readonly objects: Keys;
  readonly privileges: readonly Rule[];
  /** The settings that restrict all connections, or the rows of a table. */
  readonly safeguards: readonly Rule[];
  /** What the database's `logins.read` has printed. */
  readonly text: string;
}

const fromHex = (hex: string): string => Buffer.from(hex, 'hex').toString();

const keysOf = (id = '', name = id): Keys => ({
  id: id.split(',').filter(Boolean),
  name: name.split(',').filter(Boolean),
});

export function parseLogins(text: string, version: string | null): Logins {
  const rows = rowsOf(text);
  const fieldsOf = (kind: string) => rows.flatMap(([first, ...fields]) => (first === kind ? [fields] : []));
  const objects = fieldsOf('object').map(([id, name]) => keysOf(id, name));
  return {
    identity: fieldsOf('identity')[0]?.[0],
    version,
    accounts: fieldsOf('account').map(([name = '', place, state, credentials = '']) => ({
      user: fromHex(name),
      key: `${name} ${place}`,
      logsIn: state === '1',
      credentials,
    })),
    objects: { id: objects.flatMap(({ id }) => id), name: objects.flatMap(({ name }) => name) },
    privileges: fieldsOf('privilege').map(([holder = '', value = '', id, name]) => ({
      label: fromHex(holder) || 'PUBLIC',
      value,
      objects: keysOf(id, name),
    })),
    safeguards: fieldsOf('safeguard').map(([label = '', id, name, value = label]) => ({
      label,
      value,
      objects: keysOf(id, name),
    })),
    text,
  };
}

export const hasLogins = ({ profile }: Pick<Workload, 'profile'>): boolean =>
  backupMethodOf(profile)?.logins !== undefined;

/** Undefined if the database cannot be asked, or has no command for it. */
export async function readLogins(context: Context, { set, profile }: Workload): Promise<Logins | undefined> {
  const command = backupMethodOf(profile)?.logins?.read;
  if (profile === undefined || command === undefined) return undefined;
  try {
    const { facts } = await findLeader({ ...context, ...SILENT }, set, profile);
    return parseLogins(await memberOf(context, set, profile, facts.name).text(command), facts.version ?? null);
  } catch {
    context.signal.throwIfAborted();
    return undefined;
  }
}
