import type { Clock } from '../base/clock.ts';
import { deepEqual } from '../base/json.ts';
import type { Client, Target } from '../client/client.ts';
import { isStatus } from '../schema/status.ts';
import type { PodState } from './pod/pod-state.ts';
import { standInStatus } from './status/stand-in-status.ts';

const RETRY_MS = 1_000;
const RETRY_MAX_MS = 30_000;
/**
 * The minimum time that the agent keeps a pod in the API after an external client has deleted it, unless the grace
 * period is shorter.
 *
 * `kubectl delete` deletes the pod, then lists it and waits for it to disappear. A pod that stops almost instantly can
 * be replaced under the same name before that list, and kubectl then waits forever for the new pod to disappear.
 */
const DELETE_CONFIRM_DELAY_MS = 500;

interface Entry {
  /** The status last written. Null if none was written yet, or if another client has written since. */
  written: Record<string, unknown> | null;
  revision: string;
  writing: boolean;
  dirty: boolean;
  failures: number;
  deleted: boolean;
  /**
   * Tracks the delay before a deleted pod is removed from the API (see `DELETE_CONFIRM_DELAY_MS`):
   * - `asked`: an external client has requested the deletion, and the delay has not started.
   * - `staying`: the delay is running.
   * - `none`: no delay is needed, or it is over.
   */
  stay: 'none' | 'asked' | 'staying';
}

const podsIn = (namespace: string): Target => ({ group: '', version: 'v1', resource: 'pods', namespace });

/** Whether the pod finished before this agent started: the API has its final status, and its containers are gone. */
function isLongOver({ pod, records, verdict }: PodState): boolean {
  const phase = pod.status?.phase;
  if ((phase !== 'Succeeded' && phase !== 'Failed') || verdict !== null || records.length === 0) return false;
  return records.every(({ state, last }) => state === null && last === null);
}

/**
 * Writes pod status to the API. A pod's changes within one event loop turn become one write, and each pod has at most
 * one write in flight. Once a deleted pod is cleaned up, this class confirms the deletion by deleting the pod with a
 * grace period of 0 (syncPod in pkg/kubelet/status/status_manager.go).
 */
export class StatusWriter {
  readonly #client: Client;
  readonly #clock: Clock;
  /**
   * Whether to write a deleted pod's final status before removing the pod. False for simulated pods. A pod with a
   * finalizer gets its final status regardless, because the finalizer's controller may read it.
   */
  readonly #writesFinalStatus: boolean;
  readonly #standIn: boolean;
  readonly #entries = new Map<PodState, Entry>();
  readonly #writes = new Set<Promise<void>>();
  #dirty = new Set<PodState>();
  #scheduled = false;
  #stopped = false;

  constructor(options: { client: Client; clock: Clock; lastWord: boolean; standIn: boolean }) {
    this.#client = options.client;
    this.#clock = options.clock;
    this.#writesFinalStatus = options.lastWord;
    this.#standIn = options.standIn;
  }

  mark(worker: PodState): void {
    if (this.#stopped) return;
    this.#dirty.add(worker);
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#clock.defer(() => {
      this.#scheduled = false;
      const workers = this.#dirty;
      this.#dirty = new Set();
      for (const dirty of workers) {
        if (this.#clock.isTurnOver?.() === true) this.mark(dirty);
        else this.#flush(dirty);
      }
    });
  }

  /**
   * Call when a newer version of the pod arrives. If another client wrote that version, it may have changed the status,
   * so the record of what this agent last wrote is dropped.
   */
  seen(worker: PodState): void {
    const entry = this.#entries.get(worker);
    if (entry === undefined || entry.writing || entry.written === null) return;
    if (entry.revision !== worker.pod.metadata.resourceVersion) entry.written = null;
  }

  /**
   * Notes that an external client is about to delete the pod. The confirmation of that deletion will be delayed,
   * because the client may look for the pod right afterwards (see `DELETE_CONFIRM_DELAY_MS`).
   */
  deletionRequested(worker: PodState): void {
    this.#entry(worker).stay = 'asked';
  }

  forget(worker: PodState): void {
    this.#entries.delete(worker);
    this.#dirty.delete(worker);
  }

  /** Resolves when every change marked so far is written or has failed once. */
  async settled(): Promise<void> {
    for (const worker of this.#dirty) this.#flush(worker);
    this.#dirty = new Set();
    while (this.#writes.size > 0) {
      await Promise.all(this.#writes);
      for (const [worker, entry] of this.#entries) if (entry.dirty && !entry.writing) this.#flush(worker);
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#dirty.clear();
  }

  #entry(worker: PodState): Entry {
    let entry = this.#entries.get(worker);
    if (entry === undefined) {
      entry = { written: null, revision: '', writing: false, dirty: false, failures: 0, deleted: false, stay: 'none' };
      this.#entries.set(worker, entry);
    }
    return entry;
  }

  #flush(worker: PodState): void {
    if (this.#stopped || worker.gone) return;
    const entry = this.#entry(worker);
    if (entry.writing) {
      entry.dirty = true;
      return;
    }
    const { pod } = worker;
    const deleted = pod.metadata.deletionTimestamp !== undefined;
    if (!deleted && worker.quiet) return;
    const mayLeave = !deleted || this.#mayConfirmDeletion(worker, entry);
    const ended = worker.cleaned && deleted;
    const leaving = ended && mayLeave;
    const silent = ended && !this.#writesFinalStatus && (pod.metadata.finalizers ?? []).length === 0;
    const status =
      silent || isLongOver(worker) ? null : this.#standIn ? standInStatus(worker.status()) : worker.status();
    const news = status !== null && !deepEqual(status, entry.written ?? pod.status);
    if (!news && !(leaving && !entry.deleted)) return;
    entry.writing = true;
    entry.dirty = false;
    const write = this.#write(worker, entry, news ? status : null, leaving).finally(() => {
      this.#writes.delete(write);
      entry.writing = false;
      if (entry.dirty && this.#entries.has(worker)) this.mark(worker);
    });
    this.#writes.add(write);
  }

  /** Whether a deletion may be confirmed yet. If not, schedules another flush. */
  #mayConfirmDeletion(worker: PodState, entry: Entry): boolean {
    if (entry.stay === 'asked') {
      entry.stay = 'staying';
      const graceMs = (worker.pod.metadata.deletionGracePeriodSeconds ?? 0) * 1000;
      this.#clock.setTimer(Math.min(DELETE_CONFIRM_DELAY_MS, graceMs), () => {
        entry.stay = 'none';
        if (this.#entries.has(worker)) this.mark(worker);
      });
    }
    return entry.stay === 'none';
  }

  async #write(
    worker: PodState,
    entry: Entry,
    status: Record<string, unknown> | null,
    leaving: boolean,
  ): Promise<void> {
    const { namespace = '', name = '' } = worker.pod.metadata;
    const target = podsIn(namespace);
    try {
      if (status !== null) {
        const result = await this.#client.update(target, { ...worker.pod, status }, 'status');
        // If the server stored exactly the status that was sent, keep a reference to the server's copy. That saves
        // holding two equal objects in memory.
        entry.written = deepEqual(status, result.status) ? (result.status ?? null) : status;
        entry.revision = result.metadata.resourceVersion ?? '';
        // The response to this write races with the watch. If the watch has already delivered a newer version of the
        // pod, another client may have overwritten our status. Check the status again on the next flush.
        if (Number(worker.pod.metadata.resourceVersion) > Number(entry.revision)) {
          entry.written = null;
          entry.dirty = true;
        }
      }
      if (leaving) {
        entry.deleted = true;
        await this.#client.delete(target, name, { gracePeriodSeconds: 0, preconditions: { uid: worker.uid } });
      }
      entry.failures = 0;
    } catch (error) {
      entry.written = null;
      await this.#failed(worker, entry, error);
    }
  }

  async #failed(worker: PodState, entry: Entry, error: unknown): Promise<void> {
    // The pod is gone or was replaced, and the informer will report that.
    if (isStatus(error, 'NotFound') || worker.gone || this.#stopped) return;
    entry.deleted = false;
    if (isStatus(error, 'Conflict')) {
      const { namespace = '', name = '' } = worker.pod.metadata;
      try {
        const fresh = await this.#client.get(podsIn(namespace), name);
        if (fresh.metadata.uid !== worker.uid) return;
        if (Number(fresh.metadata.resourceVersion) > Number(worker.pod.metadata.resourceVersion)) worker.update(fresh);
        entry.dirty = true;
        return;
      } catch (unread) {
        if (isStatus(unread, 'NotFound')) return;
        // The pod could not be read, so fall through to the delayed retry.
      }
    }
    const delay = Math.min(RETRY_MAX_MS, RETRY_MS * 2 ** entry.failures++);
    this.#clock.setTimer(delay, () => {
      if (this.#entries.has(worker)) this.mark(worker);
    });
  }
}
