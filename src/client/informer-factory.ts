import type { Clock } from '../base/clock.ts';
import type { KubeObject, ResourceId } from '../schema/object.ts';
import { type AnyInformer, Informer, type InformerSelection, type InformerSource } from './informer.ts';

/** Provides one informer per resource, covering all namespaces and shared across the process. */
export class InformerFactory {
  readonly #client: InformerSource;
  readonly #clock: Clock;
  readonly #select: (resource: ResourceId) => InformerSelection;
  readonly #informers = new Map<string, AnyInformer>();

  /** `select` supplies per-resource selectors; for example, a node agent watches only the pods on its node. */
  constructor(client: InformerSource, clock: Clock, select: (resource: ResourceId) => InformerSelection = () => ({})) {
    this.#client = client;
    this.#clock = clock;
    this.#select = select;
  }

  /** Creates the informer on first use. The caller must start it (`informer.start()`). */
  informer<T extends KubeObject = KubeObject>(resource: ResourceId): Informer<T> {
    const key = `${resource.group}/${resource.version}/${resource.resource}`;
    let informer = this.#informers.get(key);
    if (informer === undefined) {
      informer = new Informer(this.#client, this.#clock, resource, this.#select(resource));
      this.#informers.set(key, informer);
    }
    // The cast is unchecked. As in every client call, the caller is responsible for choosing the right object type.
    return informer as unknown as Informer<T>;
  }

  /** The number of informers created so far. */
  get size(): number {
    return this.#informers.size;
  }

  /** All informers created so far. */
  all(): Iterable<Informer> {
    return this.#informers.values() as Iterable<unknown> as Iterable<Informer>;
  }

  /** Stops and removes the informer of a resource that is no longer served. */
  drop(resource: ResourceId): void {
    const key = `${resource.group}/${resource.version}/${resource.resource}`;
    this.#informers.get(key)?.stop();
    this.#informers.delete(key);
  }

  /** Starts all informers created so far; resolves when all are synced. */
  async start(): Promise<void> {
    await Promise.all([...this.#informers.values()].map((informer) => informer.start()));
  }

  stop(): void {
    for (const informer of this.#informers.values()) informer.stop();
  }
}
