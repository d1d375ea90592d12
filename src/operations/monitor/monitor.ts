import type { Timer } from '../../base/clock.ts';
import { objectKey } from '../../client/meta.ts';
import type { ClusterFlags } from '../base/commands.ts';
import { contextOf, type OperationContext } from '../base/context.ts';
import { affectedSets } from './affected.ts';
import { ClusterCache } from './cluster-cache.ts';
import { Polled } from './polled.ts';
import { readOnly } from './read-only.ts';
import { type HistoryStore, Recording } from './recording.ts';
import type { Sources } from './set-state.ts';
import { SetTable } from './set-table.ts';
import type { ViewName, ViewQuery, ViewResult } from './types.ts';
import { type ViewContext, ViewError } from './views/context.ts';
import { VIEWS } from './views/index.ts';
import { VolumeFill } from './volume-fill.ts';

export interface MonitorOptions {
  /** Watch only this namespace. Default: all. */
  readonly namespace?: string | undefined;
  /**
   * Whether to query database members, through exec or the pod proxy. Default: true. Members are queried only while
   * their StatefulSet is being viewed.
   */
  readonly queryMembers?: boolean | undefined;
  /** Keeps the recording between runs. Default: memory only. */
  readonly history?: HistoryStore | undefined;
  /** How suggested commands select the cluster. */
  readonly flags?: ClusterFlags | undefined;
}

const TICK_MS = 100;
const WORK_BUDGET_MS = 60;
const CHORES_EVERY_MS = 1000;
const MAX_NAMESPACES = 1000;

/**
 * Watches a cluster, records the history of its StatefulSets, and computes the views of `perdure ui`. It writes nothing
 * and reads no Secret. It reads logs and queries members only while a caller polls the corresponding view every few
 * seconds.
 * @example
 * const monitor = new Monitor({ namespace: 'shop' }, { client });
 * const { status, data } = monitor.view({ view: 'sets' });
 */
export class Monitor {
  readonly #context: ViewContext;
  readonly #polled: Polled<unknown>;
  #timer: Timer;
  #choresMs = 0;
  #namespaces: readonly string[] | undefined;

  constructor({ namespace, queryMembers = true, history, flags = {} }: MonitorOptions, given: OperationContext) {
    const { clock, signal } = contextOf(given);
    const client = readOnly(given.client);
    const cache: ClusterCache = new ClusterCache(client, clock, namespace, {
      onObject: (list, object, previous) => {
        for (const key of affectedSets(cache, list, object, previous)) table.touch(key);
        if (list === 'statefulSets' && previous === undefined) this.#namespaces = undefined;
      },
      onReplaced: () => {
        this.#namespaces = undefined;
        // The cache loads in two stages. Build all rows once the `FIRST` lists in cluster-cache.ts have arrived.
        // Rebuild them once the remaining lists are there too.
        if (cache.isComplete || !table.hasRows) table.touchAll();
      },
    });
    const fill = new VolumeFill(client, clock, cache, (key) => table.touch(key));
    const sources: Sources = { cache, fill, answers: new Polled(clock, (key) => table.touch(key)) };
    const recording = new Recording(clock.now(), history);
    const table: SetTable = new SetTable(sources, recording, clock);
    const polled = new Polled<unknown>(clock);
    this.#polled = polled;
    this.#context = {
      ...{ ...sources, client, clock, table, recording, flags },
      memberClient: queryMembers ? readOnly(given.client, () => true) : undefined,
      poll: (key, request) => polled.demand(key, request) as never,
    };
    this.#timer = clock.setTimer(TICK_MS, () => this.#tick());
    cache.start();
    signal.addEventListener('abort', () => this.stop(), { once: true });
  }

  /** Computes a view from the current state. A failure is returned in the result's `error` instead of thrown. */
  view<Name extends ViewName>(query: ViewQuery<Name>): ViewResult<Name> {
    const { cache, table, fill } = this.#context;
    const base = cache.status();
    const volumes = fill.refusal === undefined ? [] : [{ what: 'volume usage', why: fill.refusal }];
    const status = { ...base, unreadable: [...base.unreadable, ...volumes] };
    this.#namespaces ??= [...new Set(cache.lists.statefulSets.all().map(({ metadata }) => metadata.namespace ?? ''))]
      .sort()
      .slice(0, MAX_NAMESPACES);
    const { namespace, name, kind = 'StatefulSet' } = query as { namespace?: string; name?: string; kind?: string };
    const set = name !== undefined && kind === 'StatefulSet' ? table.shown(objectKey(namespace, name)) : undefined;
    const frame = { status, namespaces: this.#namespaces, set };
    if (!table.hasRows) return frame;
    try {
      const problem = cache.problemOf('statefulSets');
      if (problem !== undefined) throw new ViewError('Unreadable', `StatefulSets cannot be listed: ${problem}.`);
      return { ...frame, data: VIEWS[query.view](query as never, this.#context) };
    } catch (error) {
      const reason = error instanceof ViewError ? error.reason : 'Failed';
      return { ...frame, error: { reason, message: (error as Error).message } };
    }
  }

  /** Ends the watches and writes the recording. */
  stop(): void {
    const { cache, recording, clock } = this.#context;
    this.#timer.cancel();
    cache.stop();
    recording.flush(clock.now());
  }

  #tick(): void {
    const { cache, table, recording, fill, answers, clock } = this.#context;
    const { isLive } = cache;
    const startMs = clock.monotonic();
    if (isLive) table.work(WORK_BUDGET_MS);
    if (table.hasRows) cache.startRest();
    if (!isLive) recording.interrupt();
    else if (table.isCurrent && cache.isComplete) recording.cover(clock.now());
    if (clock.monotonic() - this.#choresMs >= CHORES_EVERY_MS) {
      this.#choresMs = clock.monotonic();
      answers.sweep();
      this.#polled.sweep();
      table.queueDue();
      if (isLive) fill.poll();
    }
    // If changes are still queued, pause for just 1 ms instead of `pauseMs`. That is enough to let the event loop serve
    // pending requests before the next tick.
    const pauseMs = Math.min(Math.max(TICK_MS, 2 * (clock.monotonic() - startMs)), CHORES_EVERY_MS);
    this.#timer = clock.setTimer(isLive && !table.isCurrent ? 1 : pauseMs, () => this.#tick());
  }
}
