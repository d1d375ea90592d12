// A pod is removed moments after its containers end, so polling usually misses their exit codes. A watch from the last
// poll's resourceVersion replays them, and no connection has to stay open between polls.
import { PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, unlessCancelled } from '../base/context.ts';
import type { Pod } from '../base/observed.ts';

const REPLAY_MS = 10_000;

export interface Sighting {
  /** The latest version that could be read. */
  readonly pod: Pod;
  readonly isGone: boolean;
}

/** Returns a function that reads the pod. With `replays`, it also reads the final status of a pod that is gone. */
export async function trackPod(
  { client, clock, signal }: Context,
  first: Pod,
  replays: boolean,
): Promise<() => Promise<Sighting>> {
  const { namespace = '', name, uid } = first.metadata;
  const [target, fieldSelector] = [{ ...PODS, namespace }, `metadata.name=${name}`];
  let pod = first;
  let seenAt: string | undefined;

  async function replay(resourceVersion: string): Promise<void> {
    let finish = (): void => {};
    const finished = new Promise<void>((resolve) => {
      finish = resolve;
    });
    const stop = client.watch<KubeObject>(
      target,
      { resourceVersion, fieldSelector },
      {
        onEvents(events) {
          for (const event of events) {
            if (event.type === 'BOOKMARK' || event.object.metadata.uid !== uid) continue;
            pod = event.object as unknown as Pod;
            if (event.type === 'DELETED') finish();
          }
        },
        onEnd: () => finish(),
      },
    );
    const timer = clock.setTimer(REPLAY_MS, finish);
    await unlessCancelled(signal, finished).finally(() => {
      timer.cancel();
      stop();
    });
  }

  async function look(): Promise<Sighting> {
    const { items, resourceVersion } = await client.list<Pod>(target, { fieldSelector });
    const live = items.find(({ metadata }) => metadata.uid === uid);
    const since = seenAt;
    seenAt = live && resourceVersion;
    if (live !== undefined) pod = live as unknown as Pod;
    else if (replays && since !== undefined) await replay(since);
    return { pod, isGone: live === undefined };
  }

  await look();
  return look;
}
