// Reads oplog entries, and turns them into commands for a standalone server. mongorestore cannot do this replay: it
// skips index drops and index changes unless the same mongorestore run also loaded the data.
import { LogBroken } from '../../log-driver.ts';
import { recordsIn } from '../../records.ts';
import { array, document, type Fields, fieldsOf, int32, string, TRUE, textOf, type Value } from './bson.ts';

const damaged = (): Error => new Error('the oplog ends in the middle of an entry');

export const entriesIn = (stream: AsyncIterable<Buffer>): AsyncIterable<Buffer> =>
  recordsIn(stream, 4, (start) => start.readInt32LE(), damaged);

/** Reads an oplog entry's timestamp (`ts`), term (`t`) or date (`wall`) as a number. */
export function numberIn(entry: Fields, name: 'ts' | 't' | 'wall'): bigint {
  const bytes = entry.get(name)?.bytes;
  if (bytes === undefined) throw new Error(`an oplog entry has no field ${name}`);
  return name === 'ts' ? bytes.readBigUInt64LE() : bytes.readBigInt64LE();
}

async function* afterFirstLine(stream: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let isPast = false;
  for await (const chunk of stream) {
    const start: number = isPast ? 0 : chunk.indexOf('\n') + 1;
    isPast ||= start > 0;
    if (isPast) yield chunk.subarray(start);
  }
}

/**
 * Returns the timestamp of the last oplog entry in a backup.
 *
 * A mongodump archive is a magic number followed by blocks. Each block has a header, documents and a terminator.
 * Headers and documents start with their length. The magic number and the terminators are just 4 bytes, which read as a
 * negative length. `Math.max` turns each of those into a 4-byte record, which signals that a new block follows.
 */
export async function endOfDump(backup: AsyncIterable<Buffer>): Promise<bigint> {
  let block: 'new' | 'oplog' | 'other' = 'new';
  let last: Buffer | undefined;
  for await (const record of recordsIn(
    afterFirstLine(backup),
    4,
    (start) => Math.max(4, start.readInt32LE()),
    damaged,
  )) {
    if (record.length === 4) block = 'new';
    else if (block === 'oplog') last = record;
    else if (block === 'new') {
      const header = fieldsOf(record);
      block = textOf(header.get('db')) === '' && textOf(header.get('collection')) === 'oplog' ? 'oplog' : 'other';
    }
  }
  if (last === undefined) throw new Error('the backup has no oplog');
  return numberIn(fieldsOf(last), 'ts');
}

/** A write to a document, or a whole command. */
export type Change = { readonly write: Value } | { readonly command: Value };

/** Matches the collections that hold sessions, signing keys and other internal state of the source's replica set. */
const INTERNAL = /^(config\.|local\.|admin\.system\.keys$)/;
const WITHOUT_EFFECT = ['startIndexBuild', 'abortIndexBuild', 'dbCheck'];
const APPLIED_AS_LOGGED = [
  'create',
  'drop',
  'dropDatabase',

  'collMod',
  'convertToCapped',
  'emptycapped',
];

const command = (database: string, fields: Record<string, Value>): Value =>
  document(Object.entries({ ...fields, $db: string(database) }));
const applyOps = (operations: readonly Value[]): Value =>
  command('admin', { applyOps: array(operations), bypassDocumentValidation: TRUE });
/**
 * Strips an oplog entry down to its operation. A restored collection has a new UUID, so the UUID in the entry would not
 * match. With the UUID removed, the server finds the collection by name.
 */
const byName = (entry: Fields): Value =>
  document([...entry].filter(([name]) => ['op', 'ns', 'o', 'o2'].includes(name)));

function commandsOf(entry: Fields, database: string): readonly Change[] {
  const object = fieldsOf(entry.get('o')!.bytes);
  const [first, ...rest] = object;
  const [name, subject] = first!;
  if (name === 'applyOps')
    return [...fieldsOf(subject.bytes).values()].flatMap(({ bytes }) => changesOf(fieldsOf(bytes)));
  if (WITHOUT_EFFECT.includes(name) || INTERNAL.test(`${database}.${textOf(subject)}`)) return [];
  if (APPLIED_AS_LOGGED.includes(name)) return [{ command: applyOps([byName(entry)]) }];
  // Send dropIndexes as a separate command. Inside applyOps, MongoDB 6 silently ignores dropIndexes without a
  // collection UUID.
  if (name === 'dropIndexes') return [{ command: command(database, Object.fromEntries(object)) }];
  if (name === 'renameCollection')
    return [{ command: command('admin', { ...Object.fromEntries(object), dropTarget: TRUE }) }];
  if (name !== 'createIndexes' && name !== 'commitIndexBuild')
    throw new LogBroken(`the command ${name} cannot be replayed`);
  const indexes = object.get('indexes') ?? array([object.get('spec') ?? document(rest)]);
  // An index that is logged without a collation must not inherit the collection's default collation.
  const simple = ['collation', document([['locale', string('simple')]])] as const;
  const specs = [...fieldsOf(indexes.bytes).values()].map(({ bytes }) =>
    document(new Map([simple, ...fieldsOf(bytes)])),
  );
  return [{ command: command(database, { createIndexes: subject, indexes: array(specs) }) }];
}

/** @throws LogBroken if the entry cannot be replayed */
export function changesOf(entry: Fields): readonly Change[] {
  const [operation, namespace] = [textOf(entry.get('op')), textOf(entry.get('ns'))];
  if (operation === 'n' || INTERNAL.test(namespace)) return [];
  if (operation === 'c') return commandsOf(entry, namespace.replace(/\..*/s, ''));
  if (!['i', 'u', 'd'].includes(operation)) throw new LogBroken(`the operation ${operation} cannot be replayed`);
  if (namespace === 'admin.system.version' && entry.get('o2')?.bytes.includes('featureCompatibilityVersion'))
    throw new LogBroken('the feature compatibility version was changed');
  return [{ write: byName(entry) }];
}

/**
 * Yields the changes after the timestamp `from`, without splitting a transaction. Stops at the first entry that is
 * later than `atMs`. If there is no such entry, throws unless the log ends exactly at the timestamp `to`.
 */
export async function* changesIn(
  pieces: readonly (() => AsyncIterable<Buffer>)[],
  from: bigint,
  to: bigint,
  atMs = Number.POSITIVE_INFINITY,
): AsyncGenerator<Change> {
  const open = new Map<string | undefined, Fields[]>();
  let [reach, isReached] = [0n, false];
  // Keep reading even after the target time is reached, because a piece's checksum is verified only at its end.
  for (const piece of pieces)
    for await (const bytes of entriesIn(piece())) {
      const entry = fieldsOf(bytes);
      if (isReached || numberIn(entry, 'ts') <= reach) continue;
      reach = numberIn(entry, 'ts');
      const transaction = ['lsid', 'txnNumber'].map((name) => entry.get(name)?.bytes.toString('hex')).join();
      const parts = [...(open.get(transaction) ?? []), entry];
      open.delete(transaction);
      if (textOf(entry.get('op')) === 'c' && fieldsOf(entry.get('o')!.bytes).has('partialTxn'))
        open.set(transaction, parts);
      else if (reach > from) {
        isReached = numberIn(entry, 'wall') > atMs;
        if (!isReached) yield* parts.flatMap(changesOf);
      }
    }
  if (!isReached && reach !== to) throw new Error('the oplog ends before its recorded end');
}

const OP_MSG = 2013;
export const MESSAGE_HEADER_BYTES = 21;
const BATCH = { bytes: 1024 * 1024, writes: 1000 };

/**
 * Wraps a command in an OP_MSG message. The header holds the length, two IDs and the opcode. After the header come the
 * flags, and one byte for the kind of the message's only section.
 */
export const message = ({ bytes }: Value): Buffer =>
  Buffer.concat([...[MESSAGE_HEADER_BYTES + bytes.length, 0, 0, OP_MSG, 0].map(int32), Buffer.of(0), bytes]);

/** Encodes the changes as wire protocol messages, which replay.js sends. */
export async function* messagesOf(changes: AsyncIterable<Change>): AsyncGenerator<Buffer> {
  const batch: Value[] = [];
  let bytes = 0;
  for await (const change of changes) {
    const fits = 'write' in change && batch.length < BATCH.writes && bytes + change.write.bytes.length <= BATCH.bytes;
    if (!fits && batch.length > 0) {
      yield message(applyOps(batch.splice(0)));
      bytes = 0;
    }
    if ('command' in change) yield message(change.command);
    else {
      batch.push(change.write);
      bytes += change.write.bytes.length;
    }
  }
  if (batch.length > 0) yield message(applyOps(batch));
}
