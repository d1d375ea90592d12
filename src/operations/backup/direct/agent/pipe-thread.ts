// A pipe delivers a few kilobytes at a time. Blocking calls in a thread make that cheap, and hash on a second core.
import { readSync, writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { noteStreamed } from '../../../../base/streamed-bytes.ts';
import { Digest } from '../../../workload/transfer/digest.ts';

export const BLOCK_BYTES = 1024 * 1024;

/** Each gets one response. `measure` covers the blocks since the previous one. */
export type PipeRequest =
  | { readonly to: 'read'; readonly hashes: boolean }
  | { readonly to: 'write'; readonly hashes: boolean; readonly block: Uint8Array }
  | { readonly to: 'measure' };

function readBlock(descriptor: number): Buffer {
  const block = Buffer.allocUnsafeSlow(BLOCK_BYTES);
  let filled = 0;
  for (let read = 1; read > 0 && filled < BLOCK_BYTES; filled += read)
    read = readSync(descriptor, block, filled, BLOCK_BYTES - filled, null);
  return block.subarray(0, filled);
}

export function runPipeThread(): void {
  const [port, descriptor] = [parentPort!, workerData as number];
  let digest = new Digest();
  port.on('message', (request: PipeRequest) => {
    if (request.to === 'measure') {
      port.postMessage(digest.result());
      digest = new Digest();
      return;
    }
    const block = request.to === 'read' ? readBlock(descriptor) : (request.block as Buffer);
    if (request.hashes) digest.add(block);
    else digest.bytes += block.length;
    if (request.to === 'read') return port.postMessage(block, [block.buffer as ArrayBuffer]);
    for (let written = 0; written < block.length; ) written += writeSync(descriptor, block, written);
    noteStreamed(block.length);
    port.postMessage(null);
  });
}
