// Limits the time that helper pods may go without progress, for work that a stopped member has to wait for. Work that
// advances has no limit, because its time depends on the amount of data.

import { humanDuration } from '../../../base/time.ts';
import { type Context, type HelperPlace, OperationError, pause } from '../../base/context.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { readOne } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { memberTransport } from '../../members/transport.ts';
import { type Activity, activityCommand, activityIn, hasAdvanced, SAMPLE_MS } from './activity.ts';
import { isNodeDown } from './dead-nodes.ts';
import { HelperLost } from './lost.ts';

export const STALL_MS = 3 * 60_000;

/** By container. One that does not answer is left out, so it shows no progress. */
async function sample({ client, clock }: Context, pod: Pod): Promise<ReadonlyMap<string, Activity>> {
  const claims = (pod.spec.volumes ?? []).filter((each) => each.persistentVolumeClaim).map(({ name }) => name);
  const samples = await Promise.allSettled(
    pod.spec.containers.map(async ({ name, volumeMounts = [] }): Promise<[string, Activity]> => {
      const mounts = volumeMounts.filter((each) => claims.includes(each.name)).map(({ mountPath }) => mountPath);
      return [
        name,
        activityIn(await memberTransport(client, clock, SAMPLE_MS).exec(pod, name, activityCommand(mounts))),
      ];
    }),
  );
  return new Map(samples.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : [])));
}

function stalled(pod: Pod, samples: readonly Activity[], limitMs: number): OperationError {
  const claims = listed(claimNames(pod));
  const cause = samples.some(({ awaitsDisk }) => awaitsDisk)
    ? `It is waiting for a disk, probably that of ${claims}`
    : `Check that node, its network and the volumes of ${claims}`;
  return new OperationError(
    `pod ${pod.metadata.name} on node ${pod.spec.nodeName} made no progress for ${humanDuration(limitMs)}. ${cause}`,
  );
}

/**
 * Returns a context for helper pods, in which a command fails once none of them advances, or its node is down. The two
 * ends of a copy wait for each other, so the progress of either counts for both. `patienceMs` can only raise the limit.
 * With `onlyOnDisk`, a pod may wait for anything but its disk, such as a slow store.
 */
export function watchingHelpers(context: Context, patienceMs = 0, { onlyOnDisk = false } = {}): Context {
  const { client, clock } = context;
  const limitMs = Math.max(STALL_MS, patienceMs);
  let advancedAt = 0;

  async function untilStalled({ namespace, pod: name }: HelperPlace, signal: AbortSignal): Promise<Error> {
    const latest = new Map<string, Activity>();
    const look = async (): Promise<Error | undefined> => {
      const pod = await readOne(client, 'Pod', namespace, name);
      if (await isNodeDown(context, pod)) return new HelperLost(name, undefined, pod.spec.nodeName);
      for (const [container, now] of await sample(context, pod)) {
        if (hasAdvanced(latest.get(container) ?? now, now)) advancedAt = clock.monotonic();
        latest.set(container, now);
      }
      if (onlyOnDisk && ![...latest.values()].some(({ awaitsDisk }) => awaitsDisk)) advancedAt = clock.monotonic();
      return clock.monotonic() - advancedAt < limitMs ? undefined : stalled(pod, [...latest.values()], limitMs);
    };
    for (;;) {
      await pause({ clock, signal }, SAMPLE_MS);
      // A request that fails is tried again until the time is up.
      const failure = await look().catch((error: Error) =>
        clock.monotonic() - advancedAt < limitMs ? undefined : error,
      );
      if (failure !== undefined) return failure;
    }
  }

  return {
    ...context,
    watchHelper(place, command) {
      const ended = new AbortController();
      const end = (reason?: unknown): void => ended.abort(reason);
      advancedAt = clock.monotonic();
      void untilStalled(place, ended.signal).then(end, end);
      return command(ended.signal).finally(end);
    },
  };
}
