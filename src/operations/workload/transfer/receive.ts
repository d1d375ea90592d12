import type { Writable } from 'node:stream';
import { promisify } from 'node:util';
import type { Context } from '../../base/context.ts';
import { Digest } from './digest.ts';
import { CommandFailed, type Transferred } from './transfer.ts';

function linesIn(chunk: Buffer): number {
  let lines = 0;
  for (let at = chunk.indexOf('\n'); at >= 0; at = chunk.indexOf('\n', at + 1)) lines++;
  return lines;
}

async function* asCommand({ signal }: Context, content: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  try {
    yield* content;
  } catch (cause) {
    signal.throwIfAborted();
    throw new CommandFailed((cause as Error).message, { cause });
  }
}

/** Like `transfer`, for output that this process produces in place of a command. @throws CommandFailed */
export async function receive(
  context: Context,
  content: AsyncIterable<Buffer>,
  output?: Writable,
): Promise<Transferred> {
  const digest = new Digest();
  const write = promisify((chunk: Buffer, done: (error?: Error | null) => void) => output?.write(chunk, done));
  let lines = 0;
  // A failure of the output is thrown by its write.
  output?.on('error', () => {});
  for await (const chunk of digest.through(asCommand(context, content))) {
    lines += linesIn(chunk);
    if (output !== undefined) await write(chunk);
  }
  return { ...digest.result(), lines };
}
