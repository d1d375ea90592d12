import type { Informer } from '../../client/informer.ts';
import { keyOf } from '../../client/meta.ts';
import { isTracked } from '../framework/jobs.ts';
import type { Pod } from '../framework/objects.ts';

/**
 * Remembers the pods whose tracking finalizer this controller has removed. Until the cache shows the removal, such a
 * pod looks uncounted and could be counted twice.
 *
 * The usual remedy is to wait for the cache to reach the resourceVersion that the write returned. That does not work
 * here, because removing a deleted pod's last finalizer returns the old resourceVersion.
 */
export class Released {
  readonly #uids = new Set<string>();
  readonly #pods: Informer<Pod>;

  constructor(pods: Informer<Pod>) {
    this.#pods = pods;
    pods.on({
      update: (pod) => {
        if (this.#uids.size > 0 && !isTracked(pod)) this.#uids.delete(pod.metadata.uid ?? '');
      },
      delete: (pod) => this.#uids.delete(pod.metadata.uid ?? ''),
    });
  }

  add(pod: Pod): void {
    const { uid = '' } = pod.metadata;
    const cached = this.#pods.byKey(keyOf(pod));
    if (cached?.metadata.uid === uid && isTracked(cached)) this.#uids.add(uid);
  }

  /** Returns the pod without finalizers if this controller has already removed its tracking finalizer. */
  current(pod: Pod): Pod {
    if (!this.#uids.has(pod.metadata.uid ?? '')) return pod;
    return { ...pod, metadata: { ...pod.metadata, finalizers: [] } };
  }
}
