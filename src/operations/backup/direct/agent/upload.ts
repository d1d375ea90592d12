import { createHash, randomUUID } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { overlapped } from '../../../../base/promises.ts';
import { noteStreamed } from '../../../../base/streamed-bytes.ts';
import { partSizes } from '../../stores/parts.ts';
import type { CommandCalls, Part, Parting, SentPart } from '../protocol.ts';
import { BLOCK_BYTES } from './pipe-thread.ts';
import { type Body, retrying, send } from './requests.ts';

const PARTS_AT_ONCE = 3;
/** A part is kept until the store has it. Larger ones are kept on disk, so that memory does not grow with the data. */
const IN_MEMORY_BYTES = 16 * 1024 * 1024;

interface Spool extends Pick<Body, 'read'> {
  add(chunk: Buffer): Promise<unknown>;
  release(): Promise<unknown>;
}

async function spoolFor(bytes: number): Promise<Spool> {
  if (bytes <= IN_MEMORY_BYTES) {
    const chunks: Buffer[] = [];
    return { add: async (chunk) => chunks.push(chunk), read: () => chunks, release: async () => chunks.splice(0) };
  }
  const path = join(tmpdir(), `perdure-part-${randomUUID()}`);
  const file = await open(path, 'ax+', 0o600);
  await rm(path);
  async function* read(): AsyncGenerator<Buffer> {
    for (let position = 0; ; ) {
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafeSlow(BLOCK_BYTES), 0, BLOCK_BYTES, position);
      if (bytesRead === 0) return;
      position += bytesRead;
      noteStreamed(bytesRead);
      yield buffer.subarray(0, bytesRead);
    }
  }
  return { add: (chunk) => file.appendFile(chunk), read, release: () => file.close() };
}

async function* spooledParts(content: AsyncIterable<Buffer>, parting: Parting) {
  const { needsMd5, partBytes, expectedBytes, skipsEmpty, maxParts = Number.POSITIVE_INFINITY } = parting;
  const chunks = content[Symbol.asyncIterator]();
  let rest: Buffer | undefined = Buffer.alloc(0);
  for (let number = 1, offset = 0; rest !== undefined; number++) {
    if (number > maxParts)
      throw new Error(`it needs more than ${maxParts} parts; set PERDURE_S3_PART_MIB to a larger size`);
    const size = partBytes ?? partSizes(expectedBytes)(number - 1);
    const [spool, hash] = [await spoolFor(size), needsMd5 ? createHash('md5') : undefined];
    let bytes = 0;
    while (rest !== undefined && (bytes < size || rest.length === 0)) {
      const taken = rest.subarray(0, size - bytes);
      hash?.update(taken);
      if (taken.length > 0) await spool.add(taken);
      bytes += taken.length;
      rest = taken.length < rest.length ? rest.subarray(taken.length) : (await chunks.next()).value;
    }
    if (bytes === 0 && skipsEmpty) await spool.release();
    else
      yield {
        spool,
        part: { number, offset, bytes, md5: hash?.digest('hex') ?? '', isLast: rest === undefined } satisfies Part,
      };
    offset += bytes;
  }
}

/** Sends a stream in parts, several at a time. A broken connection costs only its part. */
export function upload(
  content: AsyncIterable<Buffer>,
  parting: Parting,
  sign: CommandCalls['signPart'],
): AsyncIterable<SentPart> {
  let previous: Promise<unknown> = Promise.resolve();
  return overlapped(spooledParts(content, parting), PARTS_AT_ONCE, async ({ spool, part }) => {
    const body = { bytes: part.bytes, read: spool.read };
    const sending = previous.then(() => retrying(async () => send('PUT', await sign(part), body)));
    if (parting.isOrdered) previous = sending;
    const { headers } = await sending.finally(spool.release);
    return { ...part, etag: headers.etag };
  });
}
