import type { Clock, Timer } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { objectKey } from '../../client/meta.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import { NOTHING_OBSERVED, type Observed, type StatefulSet } from '../base/observed.ts';
import { kindOf, LIST_NAMES, type ListName } from './lists.ts';
import type { MonitorStatus } from './types.ts';
import { WatchedList } from './watched-list.ts';

/**
 * How often a small request checks that the API server still responds. A watch alone would take 45 s to notice that the
 * server has stopped responding.
 */
const PROBE_EVERY_MS = 5000;
const PROBE_TIMEOUT_MS = 10_000;

/** These object lists are loaded first, because they are enough to show the table of StatefulSets. */
const FIRST: readonly ListName[] = ['statefulSets', 'pods'];

interface CacheHandlers {
  onObject(list: ListName, object: KubeObject, previous?: KubeObject): void;
  /** Called when a whole list was replaced, so any of its objects may have changed. */
  onReplaced(): void;
}

/** A current copy of everything that a diagnosis needs, in one namespace or in all. */
export class ClusterCache {
  readonly lists: Readonly<Record<ListName, WatchedList>>;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #namespace: string | undefined;
  #connection: Pick<MonitorStatus, 'connection' | 'sinceMs' | 'error'>;
  #hasStartedAll = false;
  #probe: Timer | undefined;
  #probeError: string | undefined;
  #isStopped = false;

  constructor(client: Client, clock: Clock, namespace: string | undefined, handlers: CacheHandlers) {
    this.#client = client;
    this.#clock = clock;
    this.#namespace = namespace;
    this.#connection = { connection: 'connecting', sinceMs: clock.now() };
    const entries = LIST_NAMES.map((name) => {
      const { resource, clusterWide, ...spec } = kindOf(name);
      const target = clusterWide || namespace === undefined ? resource : { ...resource, namespace };
      const list = new WatchedList(
        client,
        clock,
        { ...spec, target },
        {
          onObject: (object, previous) => handlers.onObject(name, object, previous),
          onState: (replaced) => {
            this.#update();
            if (replaced) handlers.onReplaced();
          },
        },
      );
      return [name, list];
    });
    this.lists = Object.fromEntries(entries);
  }

  start(): void {
    for (const name of FIRST) this.lists[name].start();
    this.#probeLater();
  }

  /** Starts watching the object lists that are not in `FIRST`. */
  startRest(): void {
    if (this.#hasStartedAll) return;
    this.#hasStartedAll = true;
    for (const name of LIST_NAMES) this.lists[name].start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#probe?.cancel();
    for (const name of LIST_NAMES) this.lists[name].stop();
  }

  get isLive(): boolean {
    return this.#connection.connection === 'live';
  }

  /** Whether every list has been read or refused. Before that, a missing object proves nothing. */
  get isComplete(): boolean {
    return LIST_NAMES.every((name) => this.lists[name].state !== 'loading');
  }

  /**
   * Returns why a list cannot be relied on, or undefined. A failed request is ignored while the whole connection is
   * down, because `status()` already reports that failure once for all lists.
   */
  problemOf(name: ListName): string | undefined {
    const { state, error } = this.lists[name];
    if (state === 'failed') return this.isLive ? error : undefined;
    return {
      loading: 'still loading',
      forbidden: 'forbidden',
      unserved: 'not served by this cluster',
      live: undefined,
    }[state];
  }

  status(): MonitorStatus {
    const isReported = (name: ListName): boolean => {
      const { state } = this.lists[name];
      return state !== 'loading' && name !== 'operatorLeases' && !(kindOf(name).optional && state === 'unserved');
    };
    const unreadable = LIST_NAMES.filter(isReported).flatMap((name) => {
      const why = this.problemOf(name);
      return why === undefined ? [] : { what: kindOf(name).resource.resource, why };
    });
    return { ...this.#connection, namespace: this.#namespace, unreadable };
  }

  set(namespace: string, name: string): StatefulSet | undefined {
    return this.lists.statefulSets.get(namespace, name);
  }

  /** The objects in a list that belong to this StatefulSet, looked up in the index `set`. */
  ofSet<T = KubeObject>(list: ListName, { metadata }: StatefulSet): T[] {
    return this.lists[list].under('set', objectKey(metadata.namespace, metadata.name ?? ''));
  }

  unseen(): Observed['unseen'] {
    const required = LIST_NAMES.filter((name) => !kindOf(name).optional);
    return Object.fromEntries(required.map((name) => [name, this.problemOf(name)]).filter(([, why]) => why));
  }

  /** What `perdure why` would list for these namespaces. */
  observed(namespaces: readonly string[]): Observed {
    const { lists } = this;
    const within = <T>(name: ListName): T[] => namespaces.flatMap((namespace) => lists[name].all<T>(namespace));
    const aboutNodes = namespaces.includes('default') ? [] : lists.events.under('subject', 'Node');
    return {
      ...NOTHING_OBSERVED,
      statefulSets: within('statefulSets'),
      pods: within('pods'),
      claims: within('claims'),
      budgets: within('budgets'),
      revisions: within('revisions'),
      events: [...within('events'), ...aboutNodes] as Observed['events'],
      services: within('services'),
      endpointSlices: within('endpointSlices'),
      networkPolicies: within('networkPolicies'),
      policies: within('policies'),
      volumes: ['', ...namespaces].flatMap((namespace) => lists.volumes.under('claimNamespace', namespace)),
      classes: lists.classes.all(),
      nodes: lists.nodes.all(),
      priorityClasses: lists.priorityClasses.all(),
      attachments: lists.attachments.all(),
      operatorLeases: lists.operatorLeases.all(),
      unseen: this.unseen(),
    };
  }

  #update(): void {
    const first = FIRST.map((name) => this.lists[name]);
    const error = first.find(({ state }) => state === 'failed')?.error ?? this.#probeError;
    const isLoading = first.some(({ state }) => state === 'loading');
    const connection = error !== undefined ? 'disconnected' : isLoading ? 'connecting' : 'live';
    const { connection: before, sinceMs } = this.#connection;
    this.#connection = { connection, error, sinceMs: connection === before ? sinceMs : this.#clock.now() };
    const hasRecovered = connection === 'live' && before !== 'live' && this.#hasStartedAll && !this.#isStopped;
    if (hasRecovered) for (const name of LIST_NAMES) this.lists[name].start();
  }

  #probeLater(): void {
    const settle = (error: string | undefined): void => {
      this.#probeError = error;
      this.#update();
    };
    this.#probe = this.#clock.setTimer(PROBE_EVERY_MS, async () => {
      const late = (): void => settle(`no response within ${PROBE_TIMEOUT_MS / 1000} s`);
      this.#probe = this.#clock.setTimer(PROBE_TIMEOUT_MS, late);
      const error = await this.#client
        .list({ ...STATEFUL_SETS, namespace: this.#namespace ?? 'default' }, { limit: 1 })
        .then(
          () => undefined,
          (failure: Error) =>
            failure instanceof StatusError && failure.status.code === 403 ? undefined : failure.message,
        );
      this.#probe.cancel();
      if (this.#isStopped) return;
      settle(error);
      this.#probeLater();
    });
  }
}
