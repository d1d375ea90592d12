import { parseTime } from '../../base/time.ts';
import { containersOf } from '../base/facts/pod-facts.ts';
import type { Member } from '../base/facts/set-facts.ts';

/** How long a member has to stay up after a crash. */
export const AFTER_CRASH_MS = 60_000;
/** The number of crashes that counts as a crash loop. A single crash may be an accident. */
export const CRASH_LOOP = 2;

/** Returns a message if a member is in a crash loop, and so cannot be relied on even if it looks healthy now. */
export function whyUnsteady({ name, pod }: Member, now: number): string | null {
  const isLooping = (pod === null ? [] : containersOf(pod)).some(({ status }) => {
    // Measure from the restart, because the backoff after a crash can itself last several minutes.
    const since = status?.state?.running?.startedAt ?? status?.lastState?.terminated?.finishedAt;
    return (status?.restartCount ?? 0) >= CRASH_LOOP && now - parseTime(since) < AFTER_CRASH_MS;
  });
  return isLooping ? `${name} has crashed repeatedly, and has not stayed up for a minute since` : null;
}
