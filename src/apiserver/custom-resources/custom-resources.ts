import { deepEqual } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Entry, StoreConflict, type Watch } from '../../store/store.ts';
import { ownCall } from '../call.ts';
import type { Core } from '../core.ts';
import type { ServedKind } from '../registry.ts';
import { CLEANUP_FINALIZER, remove } from '../resources/delete.ts';
import { encoder, finished } from '../resources/encode.ts';
import { kindsOf } from './definition.ts';

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
  readonly lastTransitionTime?: string;
}

const ACCEPTED: Condition = {
  type: 'NamesAccepted',
  status: 'True',
  reason: 'NoConflicts',
  message: 'no conflicts found',
};
const ESTABLISHED: Condition = {
  type: 'Established',
  status: 'True',
  reason: 'InitialNamesAccepted',
  message: 'the initial names have been accepted',
};

function ignoreMissing(error: unknown): void {
  if (!isStatus(error, 'NotFound')) throw error;
}

/** Serves the kinds defined by stored CRDs, and maintains the status of those CRDs. */
export class CustomResources {
  readonly #core: Core;
  readonly #kind: ServedKind | null;
  readonly #defaults = new Map<string | undefined, KubeObject>();
  #watch: Watch | null = null;

  constructor(core: Core) {
    this.#core = core;
    this.#kind = core.kinds.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  }

  async start(): Promise<void> {
    if (this.#kind === null) return;
    const { store } = this.#core;
    const snapshot = store.list<KubeObject>(this.#kind.prefix);
    for (const entry of snapshot.entries) this.#serve(entry);
    this.#watch = store.watch<KubeObject>(this.#kind.prefix, snapshot.revision, (events) => {
      for (const { type, entry, previous } of events) {
        if (type === 'put') this.#serve(entry, previous?.value);
        else this.#serveDefault(entry.value);
      }
    });
  }

  stop(): void {
    this.#watch?.stop();
  }

  /**
   * Serves the kinds that `crds` define, without storing the CRDs themselves. A client can therefore still create a CRD
   * with the same name as one of these defaults. The client's CRD then overrides the default until the client deletes
   * it. Call this method before `start`.
   */
  addDefaults(crds: readonly KubeObject[]): void {
    for (const crd of crds) {
      this.#defaults.set(crd.metadata.name, crd);
      this.#serveDefault(crd);
    }
  }

  #serveDefault({ metadata, spec }: KubeObject): void {
    const crd = this.#defaults.get(metadata.name);
    this.#core.kinds.setCustom(spec.group, spec.names.plural, crd === undefined ? [] : kindsOf(crd));
  }

  #serve(entry: Entry<KubeObject>, before?: KubeObject): void {
    const crd = entry.value;
    const { group, names } = crd.spec;
    if (before === undefined || !deepEqual(before.spec, crd.spec))
      this.#core.kinds.setCustom(group, names.plural, kindsOf(crd));
    const work = crd.metadata.deletionTimestamp === undefined ? this.#accept(entry) : this.#cleanUp(entry);
    // A conflict can be ignored: the other write to the CRD causes a watch event, which runs this work again.
    work.catch((error: unknown) => {
      if (!(error instanceof StoreConflict)) throw error;
    });
  }

  /** Writes the CRD's `status.acceptedNames` and its NamesAccepted and Established conditions. */
  async #accept(entry: Entry<KubeObject>): Promise<void> {
    const crd = entry.value;
    const now = rfc3339(this.#core.clock.now());
    const had: readonly Condition[] = crd.status?.conditions ?? [];
    const conditions = [ACCEPTED, ESTABLISHED].map((condition) => {
      const known = had.find(({ type, status }) => type === condition.type && status === condition.status);
      return known ?? { ...condition, lastTransitionTime: now };
    });
    const others = had.filter(({ type }) => type !== ACCEPTED.type && type !== ESTABLISHED.type);
    const status = { ...crd.status, acceptedNames: crd.spec.names, conditions: [...others, ...conditions] };
    if (!deepEqual(status, crd.status)) await this.#write(entry, { ...crd, status });
  }

  /** Deletes all custom resources of a terminating CRD. Once they are gone, removes the CRD's finalizer. */
  async #cleanUp(entry: Entry<KubeObject>): Promise<void> {
    const crd = entry.value;
    if (!(crd.metadata.finalizers ?? []).includes(CLEANUP_FINALIZER)) return;
    const { store } = this.#core;
    const kind = kindsOf(crd)[0]?.stored;
    if (kind === undefined) return this.#release(entry.key);
    const watch = store.watch<KubeObject>(kind.prefix, store.revision, () => {
      if (store.count(kind.prefix) > 0) return;
      watch.stop();
      void this.#release(entry.key);
    });
    for (const { value } of store.list<KubeObject>(kind.prefix).entries) {
      const { name = '', namespace = '' } = value.metadata;
      await remove(this.#core, ownCall(kind, namespace, name), {}).catch(ignoreMissing);
    }
  }

  /** Removes the cleanup finalizer, and deletes the CRD unless other finalizers remain. */
  async #release(key: string): Promise<void> {
    const { store } = this.#core;
    const entry = store.getPending<KubeObject>(key);
    if (entry === null) return;
    const { finalizers = [], ...metadata } = entry.value.metadata;
    const rest = finalizers.filter((name) => name !== CLEANUP_FINALIZER);
    if (rest.length > 0) {
      await this.#write(entry, { ...entry.value, metadata: { ...metadata, finalizers: rest } });
      return;
    }
    const last = finished(this.#kind!, entry.value, '');
    await store.delete<KubeObject>(key, { kind: 'revision', revision: entry.revision }, encoder(this.#kind!, last));
  }

  async #write(entry: Entry<KubeObject>, next: KubeObject): Promise<void> {
    const { key, revision } = entry;
    await this.#core.store.put<KubeObject>(
      key,
      { kind: 'revision', revision },
      encoder(this.#kind!, finished(this.#kind!, next, '')),
    );
  }
}
