// Watches restarted members for a while. A single health check is not enough, because a crash-looping member looks
// healthy between its crashes.
import { parseTime } from '../../../base/time.ts';
import { OperationError, pause } from '../../base/context.ts';
import { containersOf } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { Pod } from '../../base/observed.ts';
import type { Run } from '../change.ts';
import { podNamed } from './hold.ts';

/** How long a member has to stay up after a crash. */
const AFTER_CRASH_MS = 60_000;
/** The number of crashes that counts as a crash loop. A single crash may be an accident. */
export const CRASH_LOOP = 2;
const POLL_MS = 2000;

/**
 * The highest crash count among the pod's containers. A crash counts even if the container has not been restarted yet.
 */
export function crashesOf(pod: Pod | null): number {
  const counts = (pod?.status.containerStatuses ?? []).map(({ restartCount = 0, state, lastState }) =>
    state?.terminated || (state?.waiting && lastState?.terminated) ? restartCount + 1 : restartCount,
  );
  return Math.max(0, ...counts);
}

/** Returns a message if a member is in a crash loop, and so cannot be relied on even if it looks healthy now. */
export function whyUnsteady({ name, pod }: Member, now: number): string | null {
  const isLooping = (pod === null ? [] : containersOf(pod)).some(({ status }) => {
    // Measure from the restart, because the backoff after a crash can itself last several minutes.
    const since = status?.state?.running?.startedAt ?? status?.lastState?.terminated?.finishedAt;
    return (status?.restartCount ?? 0) >= CRASH_LOOP && now - parseTime(since) < AFTER_CRASH_MS;
  });
  return isLooping ? `${name} has crashed repeatedly, and has not stayed up for a minute since` : null;
}

/** How much longer the restarted members must be watched. */
async function remainingMs(run: Run, soakMs: number): Promise<number> {
  const { clock } = run.context;
  let end = 0;
  for (const each of run.restarts) {
    const pod = await podNamed(run, each.member);
    const isSame = pod !== null && pod.metadata.uid === each.uid && !pod.metadata.deletionTimestamp;
    const crashes = isSame ? crashesOf(pod) - each.crashes : 0;
    if (crashes >= CRASH_LOOP)
      throw new OperationError(
        `${each.member} keeps crashing since its restart. See: perdure why pod/${each.member} -n ${run.options.namespace}`,
      );
    if (crashes > 0) each.crashedAt ??= clock.monotonic();
    end = Math.max(end, each.healthyAt + soakMs, each.crashedAt === undefined ? 0 : each.crashedAt + AFTER_CRASH_MS);
  }
  return end - clock.monotonic();
}

/**
 * Waits until each restarted member has stayed up for `soakMs`. The wait also gives peers and clients time to find the
 * members' new addresses. Returns false if no waiting was needed.
 * @throws OperationError if a restarted member keeps crashing
 */
export async function soak(run: Run, soakMs: number): Promise<boolean> {
  for (let hasWaited = false; ; hasWaited = true) {
    const leftMs = await remainingMs(run, soakMs);
    if (leftMs <= 0) return hasWaited;
    if (!hasWaited) run.context.report({ kind: 'waiting', reason: 'checking that the restarted members stay up' });
    await pause(run.context, Math.min(POLL_MS, Math.ceil(leftMs)));
  }
}
