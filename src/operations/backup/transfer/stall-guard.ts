import { Writable } from 'node:stream';
import type { Clock } from '../../../base/clock.ts';
import type { Command } from '../../databases/backup-profile.ts';
import type { Member } from './member.ts';

export const STALL_CHECK_MS = 5000;
/** How long a backup may stay stalled while it is not known whether that harms the database. */
const UNANSWERED_MS = 60_000;

/**
 * Returns a stream that forwards to `output`. It fails if a write is stalled, and `findHarm` returns a text or gives no
 * answer for `UNANSWERED_MS`.
 */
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
  const cancel = (why: string): void =>
    void stream.destroy(new Error(`the backup was cancelled, because the store is accepting no data and ${why}`));
  let harmlessAt = clock.monotonic();
  let isAsking = false;
  let failure: Error | undefined;
  const ask = async (stalled: Buffer): Promise<void> => {
    [isAsking, failure] = [true, undefined];
    try {
      const harm = (await findHarm()).trim();
      if (harm === '') harmlessAt = clock.monotonic();
      else if (pending === stalled) cancel(harm);
    } catch (error) {
      failure = error as Error;
    }
    isAsking = false;
  };
  const look = (earlier: Buffer | undefined): void => {
    if (pending === undefined || pending !== earlier) harmlessAt = clock.monotonic();
    else if (clock.monotonic() - harmlessAt > UNANSWERED_MS)
      cancel(`the database does not report whether that blocks its clients (${failure?.message ?? 'no response'})`);
    else if (!isAsking) void ask(pending);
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
