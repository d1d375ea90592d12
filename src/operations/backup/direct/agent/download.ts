import { overlapped } from '../../../../base/promises.ts';
import { noteStreamed } from '../../../../base/streamed-bytes.ts';
import type { Range, SignedRequest } from '../protocol.ts';
import { retrying, send } from './requests.ts';

const RANGE_BYTES = 8 * 1024 * 1024;
const RANGES_AT_ONCE = 3;

function* rangesOf(total: number): Generator<Range> {
  for (let offset = 0; offset < total; offset += RANGE_BYTES)
    yield { offset, bytes: Math.min(RANGE_BYTES, total - offset) };
}

/**
 * Reads a file in ranges, several at a time. A broken connection costs only its range.
 * @throws RequestFailed, or Error if the file does not have `total` bytes
 */
export async function* download(total: number, sign: (range: Range) => Promise<SignedRequest>): AsyncGenerator<Buffer> {
  const fetch = (range: Range) => retrying(async () => send('GET', await sign(range)));
  for await (const { headers, chunks } of overlapped(rangesOf(total), RANGES_AT_ONCE, fetch)) {
    const found = Number(headers['content-range']?.split('/')[1] ?? headers['content-length']);
    if (found !== total) throw new Error(`${found} bytes instead of ${total}`);
    noteStreamed(RANGE_BYTES);
    yield* chunks;
  }
}
