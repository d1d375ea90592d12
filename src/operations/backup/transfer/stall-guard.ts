import { Writable } from 'node:stream';
import type { Clock } from '../../../base/clock.ts';
import type { Command } from '../../databases/backup-profile.ts';
import type { Member } from './member.ts';

export const STALL_CHECK_MS = 5000;

/** Returns a stream that forwards to `output`, and fails if a write is stalled and `findHarm` returns a text. */
function guarded(clock: Clock, output: Writable, findHarm: () => Promise<string>): Writable {
  let pending: Buffer | undefined;
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      pending = chunk;
      output.write(chunk, (error) => {
        pending = undefined;
        done(error && (output.errored ?? error));
      });
    },
  });
  const look = async (earlier: Buffer | undefined): Promise<void> => {
    const isStalled = (): boolean => pending !== undefined && pending === earlier;
    // If the question fails, it is asked again in the next round.
    const harm = isStalled() ? (await findHarm().catch(() => '')).trim() : '';
    if (harm !== '' && isStalled())
      stream.destroy(new Error(`the backup was cancelled, because the store is accepting no data and ${harm}`));
    if (!stream.destroyed) timer = clock.setTimer(STALL_CHECK_MS, look.bind(null, pending));
  };
  let timer = clock.setTimer(STALL_CHECK_MS, () => look(undefined));
  output.on('error', (error) => stream.destroy(error));
  return stream.on('close', () => timer.cancel());
}

/**
 * Returns a `Member` whose commands are cancelled if their output is stalled and the command `harm` reports that this
 * hurts the database. Cancelling releases the command's locks and snapshot at once, however long the store hangs.
 */
export const withStallGuard = (clock: Clock, member: Member, harm: Command): Member => ({
  ...member,
  run(command, values, streams) {
    const output = streams?.output && guarded(clock, streams.output, () => member.text(harm));
    return member.run(command, values, { ...streams, output }).finally(() => output?.destroy());
  },
});
