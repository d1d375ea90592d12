import { Digest, digestOf } from '../../../workload/transfer/digest.ts';
import { mismatch } from '../../../workload/transfer/receipt.ts';
import { decryptWith } from '../../age/decrypt.ts';
import { encrypt } from '../../age/encrypt.ts';
import type { Channel } from '../channel.ts';
import type { AgentCalls, CommandCalls, Fetching, Sending, Sent, SentPart } from '../protocol.ts';
import { checksItself, decode, encode, hasZstd } from './codec.ts';
import { download } from './download.ts';
import { Pipe, PipeClosed } from './pipe.ts';
import { type Observe, withReports } from './reports.ts';
import { RequestFailed, send } from './requests.ts';
import { serveFiles, serveStream } from './server.ts';
import { upload } from './upload.ts';

const PROBE_MS = 10_000;
const FORWARDED = { needsMd5: false, partBytes: 8 * 1024 * 1024 };

type Command = Channel<CommandCalls, AgentCalls>;

const stored = (command: Command, { index, bytes }: Pick<Fetching, 'index' | 'bytes'>): AsyncIterable<Buffer> =>
  download(bytes, (range) => command.call('signRange', { ...range, index }));

async function save(command: Command, pipe: Pipe, sending: Sending, observe: Observe): Promise<Sent> {
  const recipients = sending.recipients?.map((key) => Buffer.from(key, 'hex'));
  const plain = encode(observe(pipe.read(true)), sending.compression);
  const digest = new Digest();
  const content = digest.through(recipients ? encrypt(plain, recipients) : plain);
  const parts: SentPart[] = [];
  for await (const part of upload(content, sending, (each) => command.call('signPart', each)))
    if (sending.needsMd5) parts.push(part);
  return { source: await pipe.measure(), stored: digest.result(), parts };
}

async function peek(content: AsyncIterable<Buffer>) {
  const chunks = content[Symbol.asyncIterator]();
  const { value: start = Buffer.alloc(0) } = await chunks.next();
  async function* whole(): AsyncGenerator<Buffer> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => chunks };
  }
  return { start, whole: whole() };
}

async function load(command: Command, pipe: Pipe, file: Fetching, observe: Observe): Promise<string | null> {
  const { index, source } = file;
  const keyFor = async (header: Buffer): Promise<Buffer> =>
    Buffer.from(await command.call('unwrap', { index, header: header.toString('hex') }), 'hex');
  const digest = new Digest();
  const content = digest.through(observe(stored(command, file)));
  let hashes: boolean;
  try {
    const { start, whole } = await peek(file.isEncrypted ? decryptWith(content, keyFor) : content);
    // A second SHA-256 would be the slowest stage of a restore.
    hashes = !checksItself(start, file.compression) && source?.sha256 !== file.sha256;
    await pipe.write(decode(whole, file.compression), hashes);
  } catch (error) {
    if (error instanceof RequestFailed || error instanceof PipeClosed) throw error;
    return (error as Error).message;
  }
  const written = await pipe.measure();
  return (
    mismatch(file, digest.result()) ??
    (source ? mismatch(source, hashes ? written : { ...source, bytes: written.bytes }) : null)
  );
}

async function forward(command: Command, content: AsyncIterable<Buffer>): Promise<number> {
  let total = 0;
  for await (const { bytes } of upload(content, FORWARDED, (part) => command.call('signPart', part))) total += bytes;
  return total;
}

/** `program` is the agent's own source code, which its thread runs too. */
export function callsFor(command: Command, program: string): AgentCalls {
  const greeting = { hasZstd: hasZstd(), memoryLimit: process.constrainedMemory() || undefined };
  const reporting = <T>(work: (observe: Observe) => Promise<T>): Promise<T> =>
    withReports((flow) => command.call('progress', flow), work);
  let pipe: Pipe;
  return {
    hello: async () => greeting,
    async probe({ method, body, ...request }) {
      const content =
        body === undefined ? undefined : { bytes: Buffer.byteLength(body), read: () => [Buffer.from(body)] };
      const { status } = await send(method, request, content, PROBE_MS);
      if (method === 'GET' && status !== 206) throw new Error('the store does not serve ranges');
    },
    async attach({ path, token, direction }) {
      pipe = await Pipe.open(path, token, direction, program);
    },
    save: (sending) => reporting((observe) => save(command, pipe, sending, observe)),
    load: (file) => reporting((observe) => load(command, pipe, file, observe)),
    digest: (file) => reporting((observe) => digestOf(observe(stored(command, file)))),
    forward: () => reporting((observe) => forward(command, observe(pipe.read(false)))),
    receive: () => serveStream((content) => pipe.write(content, false)),
    end: () => pipe.end(),
    serve: ({ paths, writes }) => serveFiles(paths, writes),
  };
}
