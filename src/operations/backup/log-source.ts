// Connects a log driver to a member and to the store.
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { LogSource } from '../databases/log-driver.ts';
import { inChunks } from '../databases/records.ts';
import { Digest } from './stores/digest.ts';
import type { Member } from './transfer/member.ts';
import type { WriteFile } from './write.ts';

export const logSourceOf = (member: Member): LogSource => ({
  text: (command) => member.text(command),
  async *stream(command) {
    const output = new PassThrough();
    const running = member.run(command, {}, { output }).then(
      () => output.end(),
      (error: Error) => output.destroy(error),
    );
    try {
      yield* output;
    } finally {
      await running;
    }
  },
});

/** A file whose content passes through this process, and is compressed here. */
export function streamSource(content: AsyncIterable<Buffer>): Parameters<WriteFile>[1] {
  const run: Member['run'] = async (_command, _values, streams) => {
    const digest = new Digest();
    await pipeline(digest.through(inChunks(content)), streams!.output!, { end: false });
    return { ...digest.result(), lines: 0 };
  };
  return { member: { run, text: async () => '' }, command: [] };
}
