// Hands a stream to another thread in large blocks, whose memory moves with them.
import { on } from 'node:events';
import type { MessagePort } from 'node:worker_threads';
import { noteStreamed } from '../../../../base/streamed-bytes.ts';

export const BLOCK_BYTES = 1024 * 1024;
export const BLOCKS_AHEAD = 4;

/** A large chunk, such as a frame, already has memory that nothing else uses. */
function blockOf(chunks: readonly Buffer[], bytes: number): Buffer {
  if (chunks.length === 1 && bytes >= BLOCK_BYTES) return chunks[0]!;
  const block = Buffer.allocUnsafeSlow(bytes);
  chunks.reduce((offset, chunk) => offset + chunk.copy(block, offset), 0);
  return block;
}

export async function* blocksOf(content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of content) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes < BLOCK_BYTES) continue;
    noteStreamed(bytes);
    yield blockOf(chunks.splice(0), bytes);
    bytes = 0;
  }
  if (bytes > 0) yield blockOf(chunks, bytes);
}

/** Ends with null. If `content` fails, the receiver sees no end, so that it cannot take a part for the whole. */
export async function sendBlocks(port: MessagePort, content: AsyncIterable<Buffer>): Promise<void> {
  const taken = on(port, 'message');
  let ahead = 0;
  for await (const block of blocksOf(content)) {
    port.postMessage(block, [block.buffer as ArrayBuffer]);
    if (ahead < BLOCKS_AHEAD) ahead++;
    else await taken.next();
  }
  port.postMessage(null);
}

/** Throws the reason of `signal` once that is aborted. */
export async function* receiveBlocks(port: MessagePort, signal?: AbortSignal): AsyncGenerator<Buffer> {
  try {
    for await (const [block] of on(port, 'message', signal && { signal })) {
      if (block === null) return;
      port.postMessage(true);
      noteStreamed(block.length);
      yield Buffer.from(block.buffer, block.byteOffset, block.length);
    }
  } catch (error) {
    throw signal?.reason ?? error;
  } finally {
    port.close();
  }
}
