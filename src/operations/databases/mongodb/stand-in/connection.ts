// A connection to a MongoDB server, through a pipe in the database's container. The server sees the same address and
// certificate as it does from mongosh.
import { PassThrough } from 'node:stream';
import { recordsIn } from '../../records.ts';
import { compact } from '../../shell/script.ts';
import type { StandInAccess } from '../../stand-in.ts';
import { document, type Fields, fieldsOf, textOf, type Value } from '../backup/bson.ts';
import { MESSAGE_HEADER_BYTES, message } from '../backup/oplog.ts';
import { fromJson, type Json, jsonOf } from './extended-json.ts';
import pipe from './pipe.sh?raw' with { type: 'text' };

/** The variables that request.sh has printed. */
export type Variables = Readonly<Record<string, string | undefined>>;

/** The server's own limit. */
const MAX_MESSAGE_BYTES = 48_000_000;
/** Longer than connect.js waits, because an exec has to start first. */
const CONNECT_MS = 6000;
/** Keeps the server's buffer for a reply small, unless the documents are large. */
const BATCH_DOCUMENTS = 2000;
const CLIENT = { application: { name: 'perdure' }, driver: { name: 'perdure', version: '1' }, os: { type: 'Linux' } };

export class ServerError extends Error {
  readonly code: number;

  constructor(failure: Fields) {
    super(textOf(failure.get('errmsg')));
    this.code = numberOf(failure.get('code'));
  }
}

const numberOf = (value: Value | undefined): number => Number(value && Object.values(jsonOf(value))[0]);

function tlsOptions(env: Variables): readonly string[] {
  if (env.PERDURE_TLS !== 'true') return [];
  return [
    env.PERDURE_TLS_INSECURE === 'true' ? '-quiet' : '-verify_return_error',
    ...(env.PERDURE_TLS_CA ? ['-CAfile', env.PERDURE_TLS_CA] : []),
    ...(env.PERDURE_TLS_CERT ? ['-cert', env.PERDURE_TLS_CERT] : []),
  ];
}

function sizeOfReply(start: Buffer): number {
  const size = start.readInt32LE();
  if (size > MAX_MESSAGE_BYTES) throw new Error('the server does not speak the protocol of MongoDB');
  return size;
}

/** Runs one command at a time. It ends with the signal of its `access`. */
export class Connection {
  readonly #input = new PassThrough();
  readonly #output = new PassThrough();
  readonly #replies: AsyncGenerator<Buffer>;

  private constructor({ exec, signal }: StandInAccess, env: Variables, address: string) {
    const colon = address.lastIndexOf(':');
    const target = [address.slice(0, colon), address.slice(colon + 1)];
    const closed = (why = 'it was closed'): Error => new Error(`the connection to ${address} failed: ${why}`);
    this.#output.on('error', () => {});
    this.#replies = recordsIn(this.#output, MESSAGE_HEADER_BYTES, sizeOfReply, closed);
    const streams = { input: this.#input, output: this.#output, signal };
    exec(['bash', '-c', compact(pipe), 'perdure', ...target, ...tlsOptions(env)], streams).then(
      () => this.#output.destroy(closed()),
      (error: Error) => this.#output.destroy(closed(error.message)),
    );
  }

  static async open(access: StandInAccess, env: Variables, address: string): Promise<Connection> {
    const connection = new Connection(access, env, address);
    const timer = access.clock.setTimer(CONNECT_MS, () =>
      connection.#output.destroy(new Error(`${address} did not answer within ${CONNECT_MS / 1000} s`)),
    );
    await connection.run('admin', { hello: 1, client: CLIENT }).finally(() => timer.cancel());
    return connection;
  }

  /** @throws ServerError */
  async run(database: string, command: Json): Promise<Fields> {
    this.#input.write(message(fromJson({ ...command, $db: database, $readPreference: { mode: 'primaryPreferred' } })));
    const { done, value } = await this.#replies.next();
    if (done) throw new Error('the connection has failed');
    const reply = fieldsOf(value.subarray(MESSAGE_HEADER_BYTES));
    if (numberOf(reply.get('ok')) !== 1) throw new ServerError(reply);
    const unconfirmed = reply.get('writeConcernError');
    if (unconfirmed !== undefined) throw new ServerError(fieldsOf(unconfirmed.bytes));
    return reply;
  }

  /** The reply as a plain object of Extended JSON. */
  async ask<Reply>(database: string, command: Json): Promise<Reply> {
    return jsonOf(document(await this.run(database, command))) as Reply;
  }

  /** Yields the documents of a command that returns a cursor. */
  async *batches(database: string, command: Json): AsyncGenerator<readonly Buffer[]> {
    let reply = await this.run(database, command);
    for (;;) {
      const cursor = fieldsOf(reply.get('cursor')!.bytes);
      const batch = cursor.get('firstBatch') ?? cursor.get('nextBatch')!;
      yield [...fieldsOf(batch.bytes).values()].map(({ bytes }) => bytes);
      const id = cursor.get('id')!;
      if (numberOf(id) === 0) return;
      const collection = textOf(cursor.get('ns')).slice(database.length + 1);
      reply = await this.run(database, { getMore: jsonOf(id), collection, batchSize: BATCH_DOCUMENTS });
    }
  }

  async all(database: string, command: Json): Promise<readonly Buffer[]> {
    const documents: Buffer[] = [];
    for await (const batch of this.batches(database, command)) documents.push(...batch);
    return documents;
  }
}
