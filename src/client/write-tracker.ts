import type { KubeObject } from '../schema/object.ts';
import type { AnyInformer } from './informer.ts';
import { keyOf, revisionOf } from './meta.ts';
import { resourceName } from './resources.ts';

/** Holds, by UID, the objects that a controller has deleted. Each entry stays until the cache shows the deletion. */
type Deleted = Map<string, { readonly informer: AnyInformer; readonly object: KubeObject }>;

/**
 * Keeps a controller from acting on caches that do not show its own writes yet (read-your-writes consistency). For each
 * work queue key, the tracker records the deleted objects and the latest revision written to each resource.
 * `staleReason` then reports whether the informers have caught up. All resources must share one revision counter.
 */
export class WriteTracker {
  readonly #written = new Map<string, Map<AnyInformer, number>>();
  readonly #deleted = new Map<string, Deleted>();

  /** Call with the response of each create, update and patch. */
  record(key: string, informer: AnyInformer, answer: KubeObject): void {
    const revision = revisionOf(answer);
    if (revision <= informer.revision) return;
    let written = this.#written.get(key);
    if (written === undefined) {
      written = new Map();
      this.#written.set(key, written);
    }
    if (revision > (written.get(informer) ?? 0)) written.set(informer, revision);
  }

  /**
   * Call with the cached object after its delete succeeded or returned NotFound. A delete may return only a Status,
   * which has no revision to wait for. The tracker instead waits for the cache to show the deletion.
   */
  recordDelete(key: string, informer: AnyInformer, object: KubeObject): void {
    if (!isStillThere(informer, object)) return;
    let deleted = this.#deleted.get(key);
    if (deleted === undefined) {
      deleted = new Map();
      this.#deleted.set(key, deleted);
    }
    deleted.set(object.metadata.uid ?? '', { informer, object });
  }

  /** Returns why the caches are too stale to act on this key, or null if they are current. */
  staleReason(key: string): string | null {
    return this.#staleWrite(key) ?? this.#staleDelete(key);
  }

  forget(key: string): void {
    this.#written.delete(key);
    this.#deleted.delete(key);
  }

  #staleWrite(key: string): string | null {
    const written = this.#written.get(key);
    if (written === undefined) return null;
    for (const [informer, revision] of written) {
      if (informer.revision < revision) {
        return `read version: ${informer.revision} is not as new as written version: ${revision} for group resource ${resourceName(informer.target)}`;
      }
    }
    this.#written.delete(key);
    return null;
  }

  #staleDelete(key: string): string | null {
    const deleted = this.#deleted.get(key);
    if (deleted === undefined) return null;
    for (const { informer, object } of deleted.values()) {
      if (isStillThere(informer, object)) {
        return `read version: ${informer.revision} does not show yet that ${object.metadata.name} is deleted for group resource ${resourceName(informer.target)}`;
      }
    }
    this.#deleted.delete(key);
    return null;
  }
}

/** Whether the cache still has the object with the same uid and an unchanged deletionTimestamp. */
function isStillThere(informer: AnyInformer, object: KubeObject): boolean {
  const cached = informer.byKey(keyOf(object));
  return (
    cached !== undefined &&
    cached.metadata.uid === object.metadata.uid &&
    cached.metadata.deletionTimestamp === object.metadata.deletionTimestamp
  );
}
