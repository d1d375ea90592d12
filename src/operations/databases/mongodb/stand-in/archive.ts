// Writes what `mongodump --archive` writes, by the same steps. The repository mongodb/mongo-tools specifies the format.
import { document, fieldsOf, int32, textOf } from '../backup/bson.ts';
import { numberIn } from '../backup/oplog.ts';
import { type Namespace, namespacesOf } from './catalog.ts';
import type { Connection } from './connection.ts';
import { crc64 } from './crc64.ts';
import { fromJson, int64, type Json, jsonOf } from './extended-json.ts';

type Batches = AsyncIterable<readonly Buffer[]> | readonly never[];

const MAGIC = Buffer.from('6de29981', 'hex');
const TERMINATOR = int32(-1);
const OPLOG: Namespace = { database: '', name: 'oplog', type: '', source: 'oplog', metadata: '' };

async function* blocksOf({ database, source }: Namespace, batches: Batches): AsyncGenerator<Buffer> {
  const header = (EOF: boolean, crc: bigint): Buffer =>
    document([...fieldsOf(fromJson({ db: database, collection: source, EOF }).bytes), ['CRC', int64(0x12, crc)]]).bytes;
  let crc = 0n;
  yield header(false, 0n);
  for await (const batch of batches) {
    const bytes = Buffer.concat(batch);
    crc = crc64(bytes, crc);
    yield bytes;
  }
  yield Buffer.concat([TERMINATOR, header(true, crc), TERMINATOR]);
}

async function oplogEnd(connection: Connection, direction: 1 | -1): Promise<Json> {
  const last = { find: 'oplog.rs', projection: { ts: 1 }, sort: { $natural: direction }, limit: 1 };
  const [entry] = await connection.all('local', last);
  return jsonOf(fieldsOf(entry!).get('ts')!);
}

/** A transaction that commits during the copy may have logged a part of its writes before it. */
async function oplogStart(connection: Connection): Promise<Json> {
  const end = await oplogEnd(connection, -1);
  const [oldest] = await connection.all('config', {
    find: 'transactions',
    filter: { state: { $in: ['prepared', 'inProgress'] } },
    sort: { startOpTime: 1 },
    limit: 1,
  });
  if (oldest === undefined) return end;
  const start = fieldsOf(fieldsOf(oldest).get('startOpTime')!.bytes).get('ts')!;
  return start.bytes.readBigUInt64LE() < fromJson(end).bytes.readBigUInt64LE() ? jsonOf(start) : end;
}

/** @throws Error if mongorestore could not replay the entry onto a copy that was read while it was made */
function checkReplayable(bytes: Buffer): void {
  const entry = fieldsOf(bytes);
  if (textOf(entry.get('ns')) === 'admin.system.version')
    throw new Error('the feature compatibility version or the schema of the users changed during the copy');
  const [command] = textOf(entry.get('op')) === 'c' ? fieldsOf(entry.get('o')!.bytes).keys() : [];
  if (command === 'renameCollection' || command === 'importCollection')
    throw new Error(`cannot dump while renames occur (${command}). Back up again after the change`);
}

async function* oplogSince(connection: Connection, start: Json): AsyncGenerator<readonly Buffer[]> {
  const filter = { ts: { $gte: start, $lte: await oplogEnd(connection, -1) } };
  let first: Buffer | undefined;
  for await (const batch of connection.batches('local', { find: 'oplog.rs', filter })) {
    first ??= batch[0];
    batch.forEach(checkReplayable);
    yield batch;
  }
  // A cursor fails if the oplog is truncated ahead of it, so only the first entry can be missed.
  const hasStart = first !== undefined && numberIn(fieldsOf(first), 'ts') === fromJson(start).bytes.readBigUInt64LE();
  if (!hasStart) throw new Error('the oplog is too short for the writes during the copy');
}

export async function* archiveOf(connection: Connection, hasOplog: boolean): AsyncGenerator<Buffer> {
  const { version } = await connection.ask<{ readonly version: string }>('admin', { buildInfo: 1 });
  const start = hasOplog ? await oplogStart(connection) : undefined;
  const namespaces = await namespacesOf(connection);
  yield MAGIC;
  yield fromJson({ concurrent_collections: 1, version: '0.1', server_version: version, tool_version: 'perdure' }).bytes;
  for (const { database, name, metadata, type } of [...namespaces, ...(hasOplog ? [OPLOG] : [])])
    yield fromJson({ db: database, collection: name, metadata, size: 0, type }).bytes;
  yield TERMINATOR;
  for (const each of namespaces)
    yield* blocksOf(each, each.type === 'view' ? [] : connection.batches(each.database, { find: each.source }));
  if (start !== undefined) yield* blocksOf(OPLOG, oplogSince(connection, start));
}
