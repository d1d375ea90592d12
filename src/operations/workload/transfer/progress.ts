import { noteStreamed } from '../../../base/streamed-bytes.ts';
import type { Context } from '../../base/context.ts';

/** Passes a stream through, reports its progress, and stops when the operation is cancelled. */
export async function* withProgress(
  { signal, report }: Pick<Context, 'signal' | 'report'>,
  content: AsyncIterable<Buffer>,
  totalBytes?: number,
): AsyncGenerator<Buffer> {
  let bytes = 0;
  for await (const chunk of content) {
    signal.throwIfAborted();
    bytes += chunk.length;
    noteStreamed(chunk.length);
    report({ kind: 'bytes', bytes, ...(totalBytes !== undefined && { totalBytes }) });
    yield chunk;
  }
}
