import { pause } from '../../base/context.ts';
import { isDisconnected } from '../../members/health.ts';
import { allMembers } from '../../policy/sets.ts';
import type { Run } from '../change.ts';
import { whyNotBack } from './judge.ts';
import { look, type View } from './view.ts';

const RETRIES = 4;
/** By default, a Redis master waits 5 s before it even starts a full sync. */
const RESYNC_MS = 30_000;
const RETRY_MS = 1000;

const isHealthy = ({ snapshot }: View): boolean =>
  allMembers(snapshot).every((member) => whyNotBack(member, snapshot) === null);

/**
 * Whether a replica may be reconnecting after a restart. If its identity is a replication stream, as in Redis, it seems
 * to hold different data than its leader until it has synced.
 */
const mayBeResyncing = ({ snapshot: { data } }: View): boolean =>
  (data?.members ?? []).some(
    (each) => isDisconnected(each) && each.identity?.known && each.identity.value.of === 'stream',
  );

/**
 * If a member is unhealthy, checks the database's health again for a short while. Returns the latest view. Replicas
 * under load often lag for a moment, and that must not make a day-two change fail.
 */
export async function rereadIfUnhealthy(run: Run, first: View): Promise<View> {
  const { clock } = run.context;
  const began = clock.monotonic();
  let [view, end] = [first, began];
  // The longer wait is bounded by time, because one reading of a lagging replica can take ten seconds.
  for (let retries = 0; (retries < RETRIES || clock.monotonic() < end) && !isHealthy(view); retries++) {
    if (mayBeResyncing(view)) end = began + RESYNC_MS;
    await pause(run.context, RETRY_MS);
    view = await look(run);
  }
  return view;
}
