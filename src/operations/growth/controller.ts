import type { EventRecorder, EventRecorders } from '../../client/events.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf } from '../../client/meta.ts';
import { PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { contextOf, type OperationContext } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { reconcileQueue } from '../base/reconcile-queue.ts';
import { checkNoRival } from '../custody/journal.ts';
import { nameOf } from '../workload/objects.ts';
import { decideGrowth, type GrowthDecision } from './decide.ts';
import { observeGrowth } from './observe.ts';
import { growth } from './reasons.ts';
import { type GrowthContext, recreateWithSize, resume, unfinished } from './recreate.ts';
import { REQUEST_ANNOTATION, REQUESTER_ANNOTATION, sizesText, wantsGrowth } from './settings.ts';

const POLL_MS = 30_000;
/**
 * How long a StatefulSet must stay unchanged before the controller deletes and recreates it (see recreate.ts). The
 * delay lets Helm 3's `--wait` finish first. Helm would fail if it found the StatefulSet missing.
 */
const QUIET_MS = 20_000;
/** How often an event is repeated, because events expire after an hour. */
const REPEAT_MS = 30 * 60_000;
/** A special queue key, added at startup. It triggers a search for StatefulSets whose recreation was interrupted. */
const STARTUP = 'volume growth';

export interface GrowthOptions extends Pick<OperationContext, 'client' | 'clock' | 'random'> {
  readonly informers: InformerFactory;
  readonly events: EventRecorders;
  /** Where the controller keeps its ConfigMap. */
  readonly namespace: string;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/** Reconciles one StatefulSet. Between passes, it remembers only what it needs to time QUIET_MS and REPEAT_MS. */
class SetGrowth {
  readonly #context: GrowthContext;
  readonly #recorder: EventRecorder;
  #quiet: { readonly version: string | undefined; readonly since: number } | undefined;
  #warnedAt = new Map<string, number>();

  constructor(context: GrowthContext, recorder: EventRecorder) {
    this.#context = context;
    this.#recorder = recorder;
  }

  /** Returns whether the set still needs attention. */
  async reconcile(namespace: string, name: string): Promise<boolean> {
    const [context, sets] = [this.#context, { ...STATEFUL_SETS, namespace }];
    await resume(context, { namespace, name });
    const set = await context.client.get<KubeObject>(sets, name).catch(nullIfMissing);
    if (set === null || set.metadata.deletionTimestamp || !wantsGrowth(set)) return false;
    const { expansions, warnings, recreate, fulfilled } = decideGrowth(await observeGrowth(context, set));
    if (expansions.length > 0 || recreate !== undefined)
      for (const operation of ['change', 'restore'] as const)
        await checkNoRival(context, { operation, namespace, workload: name });
    const problems = [...warnings, ...(await this.#expand(set, expansions))];
    if (recreate !== undefined && this.#isQuiet(set)) {
      const why = await recreateWithSize(context, { namespace, name }, recreate.template, recreate.size);
      if (why !== undefined) problems.push(growth.TemplateKept({ why }));
    }
    if (fulfilled !== undefined) {
      const annotations = { [REQUEST_ANNOTATION]: null, [REQUESTER_ANNOTATION]: null };
      await context.client.patch(sets, name, 'merge', {
        metadata: { resourceVersion: set.metadata.resourceVersion, annotations },
      });
      this.#record(set, 'Normal', growth.ResizeComplete({ sizes: sizesText(fulfilled) }));
    }
    this.warn(set, problems);
    return true;
  }

  warn(set: KubeObject, problems: readonly Reason[]): void {
    const [now, earlier] = [this.#context.clock.monotonic(), this.#warnedAt];
    this.#warnedAt = new Map();
    for (const why of problems) {
      const key = JSON.stringify([why.reason, why.params]);
      const last = earlier.get(key);
      const isDue = last === undefined || now - last >= REPEAT_MS;
      if (isDue) this.#record(set, 'Warning', why);
      this.#warnedAt.set(key, isDue ? now : last);
    }
  }

  #record(set: KubeObject, type: 'Normal' | 'Warning', { reason, message }: Reason): void {
    this.#recorder.event(set, type, reason, message);
  }

  #isQuiet({ metadata: { resourceVersion: version } }: KubeObject): boolean {
    const now = this.#context.clock.monotonic();
    if (this.#quiet === undefined || this.#quiet.version !== version) this.#quiet = { version, since: now };
    return now - this.#quiet.since >= QUIET_MS;
  }

  /** Expands the claims. The API server may refuse, because of the StorageClass or a quota. Returns those refusals. */
  async #expand(set: KubeObject, expansions: GrowthDecision['expansions']): Promise<readonly Reason[]> {
    const refusals: Reason[] = [];
    for (const { claim, size, why } of expansions) {
      const { namespace = '', resourceVersion } = claim.metadata;
      const patch = { metadata: { resourceVersion }, spec: { resources: { requests: { storage: size } } } };
      try {
        await this.#context.client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, nameOf(claim), 'merge', patch);
        this.#record(set, 'Normal', why);
      } catch (error) {
        if (!isStatus(error, 'Forbidden') && !isStatus(error, 'Invalid')) throw error;
        refusals.push(growth.ExpansionRefused({ claim: nameOf(claim), size, error: (error as Error).message }));
      }
    }
    return refusals;
  }
}

/** Grows the volumes of the StatefulSets that opt in. Returns the function that stops it. */
export function startGrowth(options: GrowthOptions): () => void {
  const stop = new AbortController();
  const context = { ...contextOf({ ...options, signal: stop.signal }), home: options.namespace };
  const recorder = options.events.recorder({ component: 'volume-growth' });
  const sets = options.informers.informer(STATEFUL_SETS);
  const followed = new Map<string, SetGrowth>();
  async function findInterrupted(): Promise<undefined> {
    for (const key of (await unfinished(context)).keys()) queue.add(key);
  }
  async function follow(key: string): Promise<number | undefined> {
    const [namespace = '', name = ''] = key.split('/');
    const one = followed.get(key) ?? new SetGrowth(context, recorder);
    followed.set(key, one);
    if (await one.reconcile(namespace, name)) return POLL_MS;
    followed.delete(key);
    return undefined;
  }
  const queue = reconcileQueue({
    ...{ clock: context.clock, workers: 4, baseDelayMs: 1000, maxDelayMs: POLL_MS },
    reconcile: (key) => (key === STARTUP ? findInterrupted() : follow(key)),
    onError(key, error) {
      if (stop.signal.aborted) return;
      const set = sets.byKey(key);
      if (set === undefined) options.onError?.(key, error);
      else followed.get(key)?.warn(set, [growth.GrowthFailed({ error: (error as Error).message })]);
    },
  });
  const add = (set: KubeObject): void => void (wantsGrowth(set) && queue.add(keyOf(set)));
  const unsubscribe = sets.on({ add, update: add });
  void sets.start();
  queue.add(STARTUP);
  queue.start();
  return () => {
    stop.abort();
    unsubscribe();
    queue.stop();
  };
}
