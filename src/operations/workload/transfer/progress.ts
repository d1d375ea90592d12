import { observeFlow } from '../../../base/stream-flow.ts';
import { noteStreamed } from '../../../base/streamed-bytes.ts';
import type { Context } from '../../base/context.ts';

/** Passes a stream through, reports its progress, and stops when the operation is cancelled. */
export function withProgress(
  { signal, report }: Pick<Context, 'signal' | 'report'>,
  content: AsyncIterable<Buffer>,
  totalBytes?: number,
): AsyncGenerator<Buffer> {
  let noted = 0;
  return observeFlow(content, (flow) => {
    if (flow.bytes > noted) {
      signal.throwIfAborted();
      noteStreamed(flow.bytes - noted);
      noted = flow.bytes;
    }
    report({ kind: 'bytes', ...flow, ...(totalBytes !== undefined && { totalBytes }) });
  });
}
