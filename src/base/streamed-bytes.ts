import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const COLLECT_EVERY_BYTES = 8 * 1024 * 1024;

type Collect = (options: { readonly type: 'minor' }) => void;

let uncollectedBytes = 0;
let collect: Collect | undefined;

/**
 * Keeps memory use low while streaming. Call this function for each chunk of a stream that may be large.
 * Buffer contents live outside the JavaScript heap, so streaming alone rarely triggers a garbage collection, and 40 MiB
 * or more of unreachable buffers could pile up. This function therefore counts the bytes, and forces a cheap
 * young-generation collection every COLLECT_EVERY_BYTES.
 */
export function noteStreamed(bytes: number): void {
  uncollectedBytes += bytes;
  if (uncollectedBytes < COLLECT_EVERY_BYTES) return;
  uncollectedBytes = 0;
  collect ??= collector();
  collect({ type: 'minor' });
}

/**
 * Obtains V8's `gc` function from a temporary context. `--expose-gc` affects only contexts created while the flag is
 * set, so the main context gains no `gc` global.
 */
function collector(): Collect {
  const exposed = (): Collect | undefined => runInNewContext('globalThis.gc');
  const already = exposed();
  if (already !== undefined) return already;
  setFlagsFromString('--expose-gc');
  const found = exposed();
  setFlagsFromString('--no-expose-gc');
  return found ?? (() => {});
}
