import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import type { Client } from '../../../client/client.ts';
import type { EventRecorder } from '../../../client/events.ts';
import type { Informer } from '../../../client/informer.ts';
import { keyOf } from '../../../client/meta.ts';
import { PERSISTENT_VOLUME_CLAIMS, STORAGE_CLASSES } from '../../../client/resources.ts';
import type { WriteTracker } from '../../../client/write-tracker.ts';
import { isStatus } from '../../../schema/status.ts';
import type { PersistentVolumeClaim, Pod } from '../../framework/objects.ts';
import { classOf } from '../../framework/volumes.ts';
import { memberOf } from '../names.ts';
import type { StatefulSet } from '../types.ts';
import { decideGrowth, EXPANSION_ANNOTATION, needsRestart, type SizedClaim, withSize } from './claim-growth.ts';

interface ClaimGrowerOptions {
  readonly client: Client;
  readonly recorder: EventRecorder;
  readonly tracker: WriteTracker;
  readonly claims: Informer<PersistentVolumeClaim>;
  /** Requeues a set when one of its PVCs changes. PVC events do not otherwise trigger a pass. */
  readonly wake: (key: string) => void;
  readonly restart: (set: StatefulSet, pod: Pod) => Promise<void>;
}

/** Retry delay after a write conflict on the PVC. */
const CONFLICT_RETRY_MS = 1_000;
/**
 * Retry delay after the API server rejects an expansion. The delay is long, because retries keep failing until the
 * StorageClass, a quota or the PVC changes.
 */
const REFUSED_RETRY_MS = 60_000;

/** Expands the PVCs of a set (opt-in claim-template-growth). */
export class ClaimGrower {
  readonly #o: ClaimGrowerOptions;
  /** The StatefulSets that have opted in to claim growth, by cache key. */
  readonly #sets = new Map<string, StatefulSet>();

  constructor(options: ClaimGrowerOptions) {
    this.#o = options;
    options.claims.on({ update: (claim) => this.#claimChanged(claim) });
  }

  /** Records whether the set has opted in to claim growth. Must be called whenever a set is added or updated. */
  note(set: StatefulSet): void {
    if (optInsOf(set).claimGrowth.size > 0) this.#sets.set(keyOf(set), set);
    else if (this.#sets.size > 0) this.#sets.delete(keyOf(set));
  }

  forget(set: StatefulSet): void {
    this.#sets.delete(keyOf(set));
  }

  #claimChanged(claim: PersistentVolumeClaim): void {
    if (this.#sets.size === 0) return;
    const { parent } = memberOf(claim.metadata.name ?? '');
    for (const [key, set] of this.#sets) {
      if (set.metadata.namespace === claim.metadata.namespace && parent.endsWith(`-${set.metadata.name}`)) {
        this.#o.wake(key);
      }
    }
  }

  /**
   * Performs the next step in expanding the set's PVCs, from the highest ordinal down. Returns a retry delay if the
   * step failed, and null otherwise. It never throws, so a failure does not hold up the controller's other work.
   *
   * An offline expansion needs a pod restart. The restart waits until `idle` is true, which means that all pods are
   * available and the controller's pass changed nothing.
   */
  async step(set: StatefulSet, pods: readonly Pod[], idle: boolean): Promise<number | null> {
    try {
      await this.#step(set, pods, idle);
      return null;
    } catch (error) {
      return isStatus(error, 'Conflict') ? CONFLICT_RETRY_MS : REFUSED_RETRY_MS;
    }
  }

  async #step(set: StatefulSet, pods: readonly Pod[], idle: boolean): Promise<void> {
    const next = decideGrowth(set, (name) => this.#o.claims.get(set.metadata.namespace, name));
    if (next.kind === 'raise') for (const one of next.claims) await this.#raise(set, one);
    if (next.kind !== 'wait' || next.claim === null || !idle) return;
    const { claim, ordinal } = next;
    const pod = pods.find(({ metadata }) => metadata.name === `${set.metadata.name}-${ordinal}`);
    if (pod === undefined || !needsRestart(claim, pod) || !(await this.#growsOffline(claim))) return;
    await this.#o.restart(set, pod);
  }

  async #raise(set: StatefulSet, one: SizedClaim): Promise<void> {
    const { name } = one.claim.metadata;
    const target = { ...PERSISTENT_VOLUME_CLAIMS, namespace: set.metadata.namespace! };
    try {
      const raised = await this.#o.client.update<PersistentVolumeClaim>(target, withSize(one));
      this.#o.tracker.record(set.metadata.uid ?? '', this.#o.claims, raised);
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      if (!isStatus(error, 'Conflict')) {
        this.#o.recorder.event(
          set,
          'Warning',
          'FailedClaimGrowth',
          `Cannot expand claim ${name} to ${one.size}: ${why}`,
        );
      }
      throw error;
    }
    this.#o.recorder.event(set, 'Normal', 'ClaimGrowth', `Expanding claim ${name} to ${one.size}`);
  }

  async #growsOffline(claim: PersistentVolumeClaim): Promise<boolean> {
    const name = classOf(claim) ?? '';
    if (name === '') return false;
    const storageClass = await this.#o.client.get(STORAGE_CLASSES, name);
    return storageClass.metadata.annotations?.[EXPANSION_ANNOTATION] === 'offline';
  }
}
