// Watches restarted members for a while. A single health check is not enough, because a crash-looping member looks
// healthy between its crashes.
import { OperationError, pause } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { AFTER_CRASH_MS, CRASH_LOOP } from '../../policy/crash-loop.ts';
import type { Run } from '../change.ts';
import { podNamed } from './hold.ts';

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
