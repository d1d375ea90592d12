// Lists what mongodump would save, with the metadata that mongorestore expects.
import { array, document, fieldsOf, string, textOf, type Value } from '../backup/bson.ts';
import { type Connection, ServerError } from './connection.ts';
import { toJson } from './extended-json.ts';

export interface Namespace {
  readonly database: string;
  readonly name: string;
  /** `collection`, `view` or `timeseries`. */
  readonly type: string;
  /** The collection that has the documents. */
  readonly source: string;
  readonly metadata: string;
}

const NAMESPACE_NOT_FOUND = 26;
/** mongorestore needs these before any other. */
const FIRST = ['system.users', 'system.roles', 'system.version'];

function isSaved(database: string, name: string): boolean {
  if (database === 'config') return name === 'settings';
  if (database === 'admin' && FIRST.includes(name)) return true;
  return name === 'system.js' || !name.startsWith('system.');
}

/** Null if the collection has been dropped meanwhile. */
function indexesOf(connection: Connection, database: string, name: string): Promise<readonly Buffer[] | null> {
  return connection.all(database, { listIndexes: name }).catch((error: unknown) => {
    if (error instanceof ServerError && error.code === NAMESPACE_NOT_FOUND) return null;
    throw error;
  });
}

async function namespacesIn(connection: Connection, database: string): Promise<readonly Namespace[]> {
  const infos = (await connection.all(database, { listCollections: 1 })).map(fieldsOf);
  const names = new Set(infos.map((info) => textOf(info.get('name'))));
  const found: Namespace[] = [];
  for (const info of infos) {
    const name = textOf(info.get('name'));
    const type = textOf(info.get('type'));
    if (!isSaved(database, name)) continue;
    const source = type === 'timeseries' ? `system.buckets.${name}` : name;
    if (!names.has(source))
      throw new Error(
        `only mongodump can save the time series ${database}.${name}. Raise the container's memory limit`,
      );
    const indexes = type === 'view' ? [] : await indexesOf(connection, database, name);
    if (indexes === null) continue;
    const uuid = fieldsOf(info.get('info')!.bytes).get('uuid')?.bytes.toString('hex', 5);
    const metadata: Record<string, Value> = {
      options: info.get('options')!,
      indexes: array(indexes.map((bytes) => ({ type: 0x03, bytes }))),
      ...(uuid && { uuid: string(uuid) }),
      collectionName: string(name),
      type: string(type),
    };
    found.push({ database, name, type, source, metadata: toJson(document(Object.entries(metadata))) });
  }
  return found;
}

export async function namespacesOf(connection: Connection): Promise<readonly Namespace[]> {
  const { databases } = await connection.ask<{ readonly databases: readonly { readonly name: string }[] }>('admin', {
    listDatabases: 1,
    nameOnly: true,
    // A login that sees only some databases must fail, instead of saving only those.
    authorizedDatabases: false,
  });
  const all: Namespace[] = [];
  for (const { name } of databases) if (name !== 'local') all.push(...(await namespacesIn(connection, name)));
  const first = FIRST.flatMap((name) => all.filter((each) => each.database === 'admin' && each.name === name));
  return [...new Set([...first, ...all])];
}
