import type { Clock, Timer } from '../../../base/clock.ts';
import type { Command } from '../../databases/backup-profile.ts';
import { compact, shell, WATCHDOG } from '../../databases/shell/script.ts';
import type { Dialog } from './dialog.ts';
import script from './lease.sh?raw' with { type: 'text' };
import type { Member } from './member.ts';

const RENEW_MS = 10_000;
const ANSWER_MS = 60_000;
const PATIENCE_SECONDS = 60;

interface Terms {
  /** Releases what the backup holds, such as a snapshot or a paused application. */
  readonly undo: Command;
  /** The lease also lapses if the volume of this directory is filling up. */
  readonly directory?: string | undefined;
  /** How long the container waits for a renewal. */
  readonly seconds?: number;
}

/**
 * Makes a container run `undo` by itself if this process dies, freezes or loses its connection. Returns a function that
 * ends the lease without running `undo`. That function rejects unless the container confirms that it has not run.
 */
export async function beginLease(
  clock: Clock,
  member: Pick<Member, 'open'>,
  { undo, directory = '', seconds = PATIENCE_SECONDS }: Terms,
): Promise<() => Promise<void>> {
  return keepLease(clock, await member.open(shell([WATCHDOG, script], String(seconds), directory, ...undo)));
}

/**
 * Shell code that returns when its lease has ended or lapsed, or the volume of `$LEASE_DIRECTORY`, if that is set, is
 * filling up. `keepLease` is its other side.
 */
export const leaseScript = (seconds = PATIENCE_SECONDS): string =>
  compact([`set -- ${seconds} "$LEASE_DIRECTORY" :`, WATCHDOG, script].join('\n'));

/** Renews the lease of a dialog, and returns a function that ends it. That function also expects `lastWord`, if given. */
export async function keepLease(clock: Clock, dialog: Dialog, lastWord?: string): Promise<() => Promise<void>> {
  const answer = async (word: string): Promise<void> => {
    const late = clock.setTimer(ANSWER_MS, () => dialog.close());
    await dialog.expect(word).finally(() => late.cancel());
  };
  await answer('begun');
  let timer: Timer;
  const renew = (): void => {
    dialog.proceed();
    timer = clock.setTimer(RENEW_MS, renew);
  };
  renew();
  return () => {
    timer.cancel();
    dialog.proceed('end');
    return answer('ended')
      .then(() => (lastWord === undefined ? undefined : answer(lastWord)))
      .finally(() => dialog.close());
  };
}
