import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import type { Informer } from '../../client/informer.ts';
import { keyOf } from '../../client/meta.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import { WriteTracker } from '../../client/write-tracker.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { StaleCache } from './controller.ts';

/**
 * Reads the objects that a controller reconciles, such as the Deployments of the Deployment controller, and writes
 * their status.
 */
export class Subjects<T extends KubeObject> {
  readonly informer: Informer<T>;
  /** Tracks all writes made on behalf of each object, by its UID. */
  readonly tracker = new WriteTracker();
  readonly #client: Client;

  constructor(client: Client, informer: Informer<T>) {
    this.#client = client;
    this.informer = informer;
  }

  /** Enqueues an object whenever it is added or updated. */
  wake(queue: Pick<WorkQueue, 'add'>): void {
    this.informer.on({
      add: (object) => queue.add(keyOf(object)),
      update: (object) => queue.add(keyOf(object)),
      delete: ({ metadata }) => this.tracker.forget(metadata.uid ?? ''),
    });
  }

  /**
   * Returns the cached object, or undefined if it is gone. Throws StaleCache if the caches do not yet show all writes
   * that this controller made while reconciling the object.
   */
  current(key: string): T | undefined {
    const object = this.informer.byKey(key);
    const stale = object === undefined ? null : this.tracker.staleReason(object.metadata.uid ?? '');
    if (stale !== null) throw new StaleCache(stale);
    return object;
  }

  /** Writes the status if it changed, and returns the resulting object. */
  async setStatus(object: T, status: object): Promise<T> {
    return deepEqual(status, object.status ?? {}) ? object : this.write({ ...object, status });
  }

  async write(next: T): Promise<T> {
    const { namespace, uid = '' } = next.metadata;
    const written = await this.#client.update<T>({ ...this.informer.target, namespace: namespace! }, next, 'status');
    this.tracker.record(uid, this.informer, written);
    return written;
  }
}

/**
 * Ignores NotFound and Conflict on a status write: a deleted object needs no status, and a changed object is requeued
 * by the watch event for that change.
 */
export function unlessOutdated(error: unknown): void {
  if (!isStatus(error, 'NotFound') && !isStatus(error, 'Conflict')) throw error;
}
