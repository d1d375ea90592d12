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

/** How long work may stand still if no member has to wait for it. */
export const STALL_MS = 3 * 60_000;
/** A stall ends a member's stop within this time. */
const STOPPED_MS = 60_000;
/** A busy node can take this long to run the command that takes a sample. */
const ANSWER_MS = 15_000;

/**
 * The limit while a member is down. `timeoutMs` can only lower it. A stall is seen up to one sample after it has begun,
 * and is judged up to one sample after the limit.
 */
export const limitWhileStopped = (timeoutMs = STOPPED_MS): number =>
  Math.max(Math.min(STOPPED_MS, timeoutMs) - 2 * SAMPLE_MS, 2 * SAMPLE_MS);

/** By container. One that does not answer is left out, so it shows no progress. */
async function sample({ client, clock }: Context, pod: Pod): Promise<ReadonlyMap<string, Activity>> {
  const claims = (pod.spec.volumes ?? []).filter((each) => each.persistentVolumeClaim).map(({ name }) => name);
  const samples = await Promise.allSettled(
    pod.spec.containers.map(async ({ name, volumeMounts = [] }): Promise<[string, Activity]> => {
      const mounts = volumeMounts.filter((each) => claims.includes(each.name)).map(({ mountPath }) => mountPath);
      return [
        name,
        activityIn(await memberTransport(client, clock, ANSWER_MS).exec(pod, name, activityCommand(mounts))),
      ];
    }),
  );
  return new Map(samples.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : [])));
}

function stalled(pod: Pod | undefined, name: string, samples: readonly Activity[], limitMs: number): OperationError {
  if (pod === undefined) return new OperationError(`pod ${name} could not be read for ${humanDuration(limitMs)}`);
  const claims = listed(claimNames(pod));
  const cause = samples.some(({ awaitsDisk }) => awaitsDisk)
    ? `It is waiting for a disk, probably that of ${claims}`
    : `Check that node, its network and the volumes of ${claims}`;
  return new OperationError(
    `pod ${pod.metadata.name} on node ${pod.spec.nodeName} made no progress for ${humanDuration(limitMs)}. ${cause}`,
  );
}

/** How long the pods may go without progress. `awaitsDisk` means that one was waiting for its disk in all that time. */
type StallLimit = (awaitsDisk: boolean) => number;

/**
 * Returns a context for helper pods, in which a command fails once none of them advances, or its node is down. The two
 * ends of a copy wait for each other, so the progress of either counts for both.
 */
export function watchingHelpers(context: Context, limitOf: StallLimit): Context {
  const { client, clock } = context;
  let advancedAt = 0;

  async function untilStalled({ namespace, pod: name }: HelperPlace, signal: AbortSignal): Promise<Error> {
    const latest = new Map<string, Activity>();
    let diskAnsweredAt = clock.monotonic();
    let pod: Pod | undefined;
    let failure: Error | undefined;
    let isLooking = false;
    const look = async (): Promise<void> => {
      pod = await readOne(client, 'Pod', namespace, name);
      if (await isNodeDown(context, pod)) throw new HelperLost(name, undefined, pod.spec.nodeName);
      for (const [container, now] of await sample(context, pod)) {
        if (hasAdvanced(latest.get(container) ?? now, now)) advancedAt = clock.monotonic();
        latest.set(container, now);
      }
    };
    for (;;) {
      await pause({ clock, signal }, SAMPLE_MS);
      if (failure instanceof HelperLost) return failure;
      const now = clock.monotonic();
      if (![...latest.values()].some(({ awaitsDisk }) => awaitsDisk)) diskAnsweredAt = now;
      const isOnDisk = now - Math.max(advancedAt, diskAnsweredAt) >= limitOf(true);
      // A request that fails is tried again until the time is up.
      if (isOnDisk || now - advancedAt >= limitOf(false))
        return failure ?? stalled(pod, name, [...latest.values()], limitOf(isOnDisk));
      // A sample that hangs must not delay the verdict.
      if (isLooking) continue;
      isLooking = true;
      void look()
        .then(
          () => undefined,
          (error: Error) => error,
        )
        .then((error) => {
          failure = error;
          isLooking = false;
        });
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
