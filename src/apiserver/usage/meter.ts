import type { Clock } from '../../base/clock.ts';
import { sleep } from '../../base/clock.ts';
import { formatGoDuration, rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { notFound } from '../../schema/status.ts';
import type { Entry, Store } from '../../store/store.ts';
import { type ServedKind, storePrefix } from '../registry.ts';
import type { Listing } from '../resources/list.ts';
import { checkListQuery, type ListQuery } from '../resources/list-options.ts';
import { selectionOf } from '../resources/selection.ts';
import type { NodeDirectory, PodUsage } from '../streaming/node-endpoint.ts';

/**
 * CPU usage is the difference between two samples. These constants are the minimum and maximum interval between the
 * samples.
 */
const SHORTEST_MS = 1000;
const LONGEST_MS = 60_000;
/** A measurement is cached for this long. */
const FRESH_MS = 5000;

interface Sample {
  readonly at: number;
  readonly nodes: ReadonlyMap<string, readonly PodUsage[]>;
  readonly cpuNanos: ReadonlyMap<string, number>;
}

interface Measurement {
  readonly at: number;
  readonly time: string;
  readonly window: string;
  /** Keyed by plural resource name. */
  readonly objects: Readonly<Record<string, readonly KubeObject[]>>;
}

interface Used {
  readonly cpuNanos: number;
  readonly memoryBytes: number;
}

const containerKey = (uid: string, { name, startedAt }: PodUsage['containers'][number]): string =>
  `${uid}/${name}/${startedAt}`;

const quantities = ({ cpuNanos, memoryBytes }: Used): object => ({
  cpu: cpuNanos === 0 ? '0' : `${cpuNanos}n`,
  memory: memoryBytes === 0 ? '0' : `${Math.ceil(memoryBytes / 1024)}Ki`,
});

/**
 * Measures pod and node resource usage on demand; nothing is sampled between requests. A client that polls, such as the autoscaler, gets
 * the average since the previous sample. The first request waits one second for a second sample.
 */
export class UsageMeter {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #nodes: NodeDirectory;
  #last: Sample | null = null;
  #newest: Measurement | null = null;
  #running: Promise<Measurement> | null = null;

  constructor(store: Store, clock: Clock, nodes: NodeDirectory) {
    this.#store = store;
    this.#clock = clock;
    this.#nodes = nodes;
  }

  async list(kind: ServedKind, namespace: string, query: ListQuery): Promise<Listing> {
    checkListQuery(query);
    const selection = selectionOf(kind, query.labelSelector, query.fieldSelector);
    const { objects } = await this.#measure();
    const entries = (objects[kind.definition.plural] ?? [])
      .filter((object) => namespace === '' || object.metadata.namespace === namespace)
      .filter((object) => selection.matches(object))
      .map((object) => entryOf(kind, object));
    return { revision: 0, entries, continue: '', remaining: undefined };
  }

  async get(kind: ServedKind, namespace: string, name: string): Promise<Entry<KubeObject>> {
    const { objects } = await this.#measure();
    const found = objects[kind.definition.plural]?.find(
      ({ metadata }) => metadata.name === name && (metadata.namespace ?? '') === namespace,
    );
    if (found === undefined) throw notFound(kind.subject, name);
    return entryOf(kind, found);
  }

  #measure(): Promise<Measurement> {
    const newest = this.#newest;
    if (newest !== null && this.#clock.monotonic() - newest.at < FRESH_MS) return Promise.resolve(newest);
    this.#running ??= this.#take().finally(() => {
      this.#running = null;
    });
    return this.#running;
  }

  async #take(): Promise<Measurement> {
    let before = this.#last;
    let now = await this.#sample();
    const age = before === null ? Number.POSITIVE_INFINITY : now.at - before.at;
    if (before === null || age < SHORTEST_MS || age > LONGEST_MS) {
      before = now;
      await sleep(this.#clock, SHORTEST_MS);
      now = await this.#sample();
    }
    this.#last = now;
    this.#newest = this.#compare(before, now);
    return this.#newest;
  }

  async #sample(): Promise<Sample> {
    const names = this.#store
      .list<KubeObject>(storePrefix('', 'nodes'))
      .entries.map(({ value }) => value.metadata.name ?? '');
    const nodes = new Map<string, readonly PodUsage[]>();
    await Promise.all(
      names.map(async (name) => {
        const usage = await this.#nodes(name)
          ?.usage?.()
          .catch(() => undefined);
        if (usage !== undefined) nodes.set(name, usage);
      }),
    );
    const cpuNanos = new Map<string, number>();
    for (const pods of nodes.values()) {
      for (const { uid, containers } of pods)
        for (const container of containers) cpuNanos.set(containerKey(uid, container), container.cpuNanos);
    }
    return { at: this.#clock.monotonic(), nodes, cpuNanos };
  }

  #compare(before: Sample, now: Sample): Measurement {
    const elapsed = Math.max(1, now.at - before.at);
    const time = rfc3339(this.#clock.now());
    const window = formatGoDuration(Math.round(elapsed));
    const head = { timestamp: time, window };
    const pods: KubeObject[] = [];
    const nodes: KubeObject[] = [];
    const apiVersion = 'metrics.k8s.io/v1beta1';
    const labelsOf = (key: string) => {
      const labels = this.#store.get<KubeObject>(key)?.value.metadata.labels;
      return labels === undefined ? {} : { labels };
    };
    for (const [node, running] of now.nodes) {
      const total = { cpuNanos: 0, memoryBytes: 0 };
      for (const { namespace, name, uid, containers } of running) {
        const used = containers.flatMap((container) => {
          const earlier = before.cpuNanos.get(containerKey(uid, container));
          if (earlier === undefined) return [];
          // CPU nanoseconds per second (nanocores).
          const cpuNanos = Math.max(0, Math.round(((container.cpuNanos - earlier) * 1000) / elapsed));
          total.cpuNanos += cpuNanos;
          total.memoryBytes += container.memoryBytes;
          return [{ name: container.name, usage: quantities({ cpuNanos, memoryBytes: container.memoryBytes }) }];
        });
        // Skip the pod if any of its containers was not measured, because the pod's total usage would be too low.
        if (used.length < containers.length) continue;
        const labels = labelsOf(`${storePrefix('', 'pods')}${namespace}/${name}`);
        const metadata = { name, namespace, creationTimestamp: time, ...labels };
        pods.push({ kind: 'PodMetrics', apiVersion, metadata, ...head, containers: used });
      }
      const metadata = { name: node, creationTimestamp: time, ...labelsOf(storePrefix('', 'nodes') + node) };
      nodes.push({ kind: 'NodeMetrics', apiVersion, metadata, ...head, usage: quantities(total) });
    }
    const key = ({ metadata }: KubeObject): string => `${metadata.namespace ?? ''}/${metadata.name}`;
    const sorted = (objects: KubeObject[]) => objects.sort((a, b) => (key(a) < key(b) ? -1 : 1));
    return { at: now.at, time, window, objects: { pods: sorted(pods), nodes: sorted(nodes) } };
  }
}

const entryOf = (kind: ServedKind, object: KubeObject): Entry<KubeObject> => ({
  key: `${kind.prefix}${object.metadata.namespace ?? ''}/${object.metadata.name}`,
  revision: 0,
  value: object,
  bytes: Buffer.from(JSON.stringify(object)),
});
