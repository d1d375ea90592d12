import { isReady } from '../../api/shared/pod-state.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerOf, keyOf, objectKey } from '../../client/meta.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Pod } from './objects.ts';

interface WakeOptions<T extends KubeObject, D extends KubeObject> {
  readonly owners: Informer<T>;
  readonly dependents: Informer<D>;
  readonly queue: Pick<WorkQueue, 'add' | 'addAfter'>;
  readonly kind: string;
  /** Whether the owner would adopt this orphan. */
  readonly selects: (owner: T, object: D) => boolean;
  /** How long a pod must be Ready to count as available. The owner is requeued after that time. */
  readonly minReadySeconds?: (owner: T) => number;
}

/** Enqueues an owner on every change to its objects. Also enqueues it when an orphan matches its selector. */
export function wakeOwners<T extends KubeObject, D extends KubeObject>(options: WakeOptions<T, D>): void {
  const { owners, dependents, queue, kind, selects, minReadySeconds = () => 0 } = options;

  const ownerOf = (object: D): T | undefined => {
    const reference = controllerOf(object);
    if (reference?.kind !== kind) return undefined;
    const owner = owners.byKey(objectKey(object.metadata.namespace, reference.name));
    return owner?.metadata.uid === reference.uid ? owner : undefined;
  };
  const wake = (owner: T | undefined): void => {
    if (owner !== undefined) queue.add(keyOf(owner));
  };
  const changed = (object: D, previous: D | undefined): void => {
    const after = controllerOf(object);
    const moved = previous !== undefined && controllerOf(previous)?.uid !== after?.uid;
    if (moved) wake(ownerOf(previous));
    if (after !== undefined) {
      const owner = ownerOf(object);
      wake(owner);
      if (owner === undefined || previous === undefined) return;
      const seconds = minReadySeconds(owner);
      // Add a second, because transition times are truncated to seconds.
      if (seconds > 0 && !isReady(previous as unknown as Pod) && isReady(object as unknown as Pod))
        queue.addAfter(keyOf(owner), seconds * 1000 + 1000);
      return;
    }
    if (previous !== undefined && !moved && previous.metadata.labels === object.metadata.labels) return;
    if (object.metadata.deletionTimestamp !== undefined) return;
    for (const owner of owners.list(object.metadata.namespace ?? '')) if (selects(owner, object)) wake(owner);
  };
  dependents.on({
    add: (object) => changed(object, undefined),
    update: changed,
    delete: (object) => wake(ownerOf(object)),
  });
}
