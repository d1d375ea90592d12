import { isFinished, isReady } from '../api/shared/pod-state.ts';
import type { Client, Target, WatchEvent } from '../client/client.ts';
import { type NotReady, takesTime, whyNotReady } from '../client/manifests/readiness.ts';
import { PODS } from '../client/resources.ts';
import { targetOf } from '../client/target-of.ts';
import type { KubeObject } from '../schema/object.ts';
import type { Output } from './output.ts';

export interface Wait {
  readonly client: Client;
  readonly output: Output;
  /** The time shown in progress lines. */
  readonly elapsedMs: () => number;
  /** 0 means no limit. */
  readonly timeoutMs: number;
  /** Confirms that a pod is really running when the API shows it as Ready. If omitted, the API is trusted. */
  readonly runs?: (pod: KubeObject) => boolean;
}

/** An object that is not ready when the wait ends, with the reason from its status. */
export interface Unready {
  readonly object: KubeObject;
  readonly lack: NonNullable<NotReady>;
}

/** How often `Wait.runs` is called again for the pods that it has not yet confirmed as running. */
const POLL_MS = 50;

/** Returns a short reason why a pod is not Ready yet, similar to kubectl's STATUS column. */
function obstacle(pod: KubeObject): string | null {
  const statuses = [...(pod.status?.initContainerStatuses ?? []), ...(pod.status?.containerStatuses ?? [])];
  const waiting = statuses.map((each) => each.state?.waiting).find((each) => each?.message !== undefined);
  if (waiting !== undefined) return `${waiting.reason}: ${waiting.message}`;
  const scheduled = (pod.status?.conditions ?? []).find((each: { type: string }) => each.type === 'PodScheduled');
  return scheduled?.status === 'False' ? `${scheduled.reason}: ${scheduled.message}` : null;
}

/**
 * Lists and watches a collection, and calls `onObject` for each existing object and each change. Lists again if the
 * watch breaks.
 */
async function follow(
  client: Client,
  target: Target,
  onObject: (object: KubeObject, gone: boolean) => void,
): Promise<() => void> {
  let stop = (): void => {};
  let stopped = false;
  const begin = async (): Promise<void> => {
    const list = await client.list<KubeObject>(target);
    for (const item of list.items) onObject(item, false);
    if (stopped) return;
    stop = client.watch<KubeObject>(
      target,
      { resourceVersion: list.resourceVersion },
      {
        onEvents(events: readonly WatchEvent<KubeObject>[]) {
          for (const event of events) if (event.type !== 'BOOKMARK') onObject(event.object, event.type === 'DELETED');
        },
        onEnd: () => {
          if (!stopped) begin().catch(() => {});
        },
      },
    );
  };
  await begin();
  return () => {
    stopped = true;
    stop();
  };
}

/** Returns the collection to watch for the object's readiness, or null if its kind is ready as soon as it exists. */
function listOf(object: KubeObject): Target | null {
  return takesTime(object) ? targetOf(object) : null;
}

/** The objects being waited for, and their pods. */
class Awaited {
  readonly lists = new Map<string, Target>();
  readonly #states = new Map<string, Unready | null>();
  readonly #deployments: string[] = [];
  /** Pods that were Ready in the API when first seen, but are not yet known to be running. */
  readonly #unproved = new Map<string, KubeObject>();
  readonly #runs: (pod: KubeObject) => boolean;

  constructor(objects: readonly KubeObject[], runs: (pod: KubeObject) => boolean) {
    this.#runs = runs;
    for (const object of objects) {
      const target = listOf(object);
      if (target === null) continue;
      this.see(object, false, true);
      if (object.kind === 'Deployment') this.#deployments.push(`${target.namespace}/${object.metadata.name}-`);
      this.lists.set(`${target.resource}/${target.namespace}`, target);
      const { namespace } = target;
      if (namespace !== undefined) this.lists.set(`pods/${namespace}`, { ...PODS, namespace });
    }
  }

  see(object: KubeObject, gone: boolean, first = false): void {
    const uid = object.metadata.uid!;
    if (!first && !this.#states.has(uid)) return;
    const lack = gone ? null : whyNotReady(object);
    this.#states.set(uid, lack === null ? null : { object, lack });
  }

  /**
   * Records a pod's latest state, and returns whether that state should be printed. Returns false for deleted and
   * unrelated pods.
   *
   * It also returns false if the API shows the pod as Ready, but the `runs` callback cannot confirm that it is running.
   * Such a pod goes into `#unproved`. It then counts as not ready until it is confirmed, finishes or is deleted.
   */
  proves(pod: KubeObject, gone: boolean): boolean {
    const uid = pod.metadata.uid!;
    const waitedFor = this.#unproved.delete(uid);
    if (gone || !this.#has(pod)) return false;
    const ready = isReady(pod);
    const proved = !ready || this.#runs(pod);
    if (!proved || (waitedFor && !ready && !isFinished(pod))) this.#unproved.set(uid, pod);
    return proved;
  }

  /** Checks the pods in `#unproved` again, and returns those that are now confirmed as running. */
  provedSince(): readonly KubeObject[] {
    return [...this.#unproved.values()].filter((pod) => isReady(pod) && this.proves(pod, false));
  }

  #has({ metadata }: KubeObject): boolean {
    const owner = metadata.ownerReferences?.find(({ controller }) => controller === true);
    if (owner === undefined) return this.#states.has(metadata.uid!);
    return (
      this.#states.has(owner.uid) ||
      this.#deployments.some((prefix) => `${metadata.namespace}/${owner.name}`.startsWith(prefix))
    );
  }

  unready(): readonly Unready[] {
    const unproved = [...this.#unproved.values()].map((object) => ({ object, lack: { text: 'is not running yet' } }));
    return [...[...this.#states.values()].filter((state) => state !== null), ...unproved];
  }
}

/**
 * Waits until all objects are ready. A permanent failure or the timeout ends the wait early. Prints each pod's
 * progress, including the reason why it is not Ready. Returns the objects that are not ready.
 */
export async function waitUntilReady(objects: readonly KubeObject[], wait: Wait): Promise<readonly Unready[]> {
  const { client, output, elapsedMs, timeoutMs, runs = () => true } = wait;
  const awaited = new Awaited(objects, runs);
  const printed = new Map<string, string>();
  const print = (pod: KubeObject): void => {
    const state = isReady(pod) ? 'Ready' : (obstacle(pod) ?? '');
    if (state === '' || printed.get(pod.metadata.uid!) === state) return;
    printed.set(pod.metadata.uid!, state);
    const where = state === 'Ready' ? `  ${pod.status?.podIP ?? ''}  ${pod.spec.nodeName ?? ''}` : '';
    output.line(`${String(Math.round(elapsedMs())).padStart(6)} ms  ${pod.metadata.name}  ${state}${where}`);
  };

  const stops: (() => void)[] = [];
  let over = false;
  return new Promise<readonly Unready[]>((resolve, reject) => {
    let allSeen = false;
    const settle = (): void => {
      const unready = awaited.unready();
      if ((allSeen && unready.length === 0) || unready.some(({ lack }) => lack.failed === true)) resolve(unready);
    };
    const poll = setInterval(() => {
      for (const pod of awaited.provedSince()) print(pod);
      settle();
    }, POLL_MS);
    stops.push(() => clearInterval(poll));
    if (timeoutMs > 0) {
      const timer = setTimeout(() => resolve(awaited.unready()), timeoutMs);
      stops.push(() => clearTimeout(timer));
    }
    const follows = [...awaited.lists.values()].map(async (target) => {
      const stop = await follow(client, target, (object, gone) => {
        awaited.see(object, gone);
        if (object.kind === 'Pod' && awaited.proves(object, gone)) print(object);
        settle();
      });
      if (over) stop();
      else stops.push(stop);
    });
    Promise.all(follows).then(() => {
      allSeen = true;
      settle();
    }, reject);
  }).finally(() => {
    over = true;
    for (const stop of stops) stop();
  });
}
