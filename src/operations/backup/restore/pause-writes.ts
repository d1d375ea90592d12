// The backup of a database without persistence is its only copy, so it must take no write between that and its stop.
import { type Context, pause } from '../../base/context.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { stopLimitMs } from '../../custody/swap/stop.ts';
import { pauseWritesOf } from '../../databases/day-two.ts';
import type { MemberFacts } from '../../members/index.ts';
import { nameOf } from '../../workload/objects.ts';
import { memberOf } from '../../workload/transfer/member.ts';
import type { Source } from '../source.ts';

/** Every pause expires by itself, so a killed command does not leave the database read-only. */
const LEASE_SECONDS = 30;
const RENEW_MS = 5000;

/**
 * Runs `save` while the members hold their writes, and has them do so until they have stopped. That includes replicas,
 * because a failover manager may take a paused leader for dead, and promote one.
 * @throws OperationError if it cannot, unless the user accepts that
 */
export async function withWritesPaused<T>(
  context: Context,
  { set, profile }: Pick<Source, 'set' | 'profile'>,
  members: readonly MemberFacts[],
  save: () => Promise<T>,
): Promise<T> {
  const command = pauseWritesOf(profile.name);
  if (command === undefined) return save();
  const hold = async (seconds: number): Promise<void> => {
    const holds = members.map(({ name }) => memberOf(context, set, profile, name).text(command, { seconds }));
    await Promise.allSettled(holds);
    await Promise.all(holds);
  };
  const failed = ({ message }: Error): void =>
    refuseUnlessAccepted(
      context,
      'volatile-data',
      `${nameOf(set)} has no persistence, and its writes cannot be paused (${message}), so the last ones would be in no copy`,
    );
  const done = new AbortController();
  const renew = async (): Promise<never> => {
    for (;;) {
      await pause({ clock: context.clock, signal: done.signal }, RENEW_MS);
      await hold(LEASE_SECONDS);
    }
  };
  await hold(LEASE_SECONDS).catch(async (error: Error) => {
    if (!context.accepted?.includes('volatile-data')) await hold(0).catch(() => {});
    failed(error);
  });
  const renewing = renew().catch((error: Error) => (done.signal.aborted ? undefined : error));
  try {
    const saved = await save().finally(() => done.abort());
    const lapse = await renewing;
    if (lapse !== undefined) failed(lapse);
    await hold(Math.ceil(stopLimitMs(set) / 1000)).catch(failed);
    return saved;
  } catch (error) {
    await renewing;
    // If this fails too, the pause expires.
    await hold(0).catch(() => {});
    throw error;
  }
}
