import { availableInMs, isFinished, isTerminating } from '../../api/shared/pod-state.ts';
import type { Clock } from '../../base/clock.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerOf } from '../../client/meta.ts';
import { PODS, REPLICA_SETS, REPLICATION_CONTROLLERS } from '../../client/resources.ts';
import type { ResourceId } from '../../schema/object.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import type { LabelSelector, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { BY_CONTROLLER } from '../framework/owners.ts';
import { decideClaims, Ownership } from '../framework/ownership.ts';
import { podsToDelete } from '../framework/rank.ts';
import { selects, selectsEqual } from '../framework/selector.ts';
import { slowStart } from '../framework/slow-start.ts';
import { Subjects, unlessOutdated } from '../framework/subjects.ts';
import { isLeaving, podOf, TemplatePods } from '../framework/template-pods.ts';
import { wakeOwners } from '../framework/wake-owners.ts';
import { statusOf } from './status.ts';
import type { ReplicaSet } from './types.ts';

/**
 * Number of sets reconciled concurrently. A high number improves throughput, because the store batches concurrent
 * writes into one commit.
 */
const WORKERS = 64;
/** Maximum number of pods created or deleted in one pass. */
const BURST = 500;

interface Kind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly resource: ResourceId;
  /** Name of the controller, also used for its event source. */
  readonly controller: string;
  readonly selects: (set: ReplicaSet, pod: Pod) => boolean;
}

const REPLICA_SET: Kind = {
  apiVersion: 'apps/v1',
  kind: 'ReplicaSet',
  resource: REPLICA_SETS,
  controller: 'replicaset',
  selects: ({ spec }, { metadata }) => selects(spec.selector as LabelSelector, metadata.labels),
};

const REPLICATION_CONTROLLER: Kind = {
  apiVersion: 'v1',
  kind: 'ReplicationController',
  resource: REPLICATION_CONTROLLERS,
  controller: 'replication',
  selects: ({ spec }, { metadata }) => selectsEqual(spec.selector as Record<string, string>, metadata.labels),
};

/** Maintains the desired number of pods for each ReplicaSet (upstream: pkg/controller/replicaset). */
export const createReplicaSetController = (options: ControllerOptions): Controller =>
  new ReplicaSetController(options, REPLICA_SET).reconciler;

/** Maintains the desired number of pods for each ReplicationController. */
export const createReplicationController = (options: ControllerOptions): Controller =>
  new ReplicaSetController(options, REPLICATION_CONTROLLER).reconciler;

class ReplicaSetController {
  readonly reconciler: Reconciler;
  readonly #kind: Kind;
  readonly #clock: Clock;
  readonly #sets: Subjects<ReplicaSet>;
  readonly #pods: Informer<Pod>;
  readonly #ownership: Ownership<Pod>;
  readonly #writer: TemplatePods;

  constructor({ client, informers, clock, events, hooks }: ControllerOptions, kind: Kind) {
    this.#kind = kind;
    this.#clock = clock;
    this.#sets = new Subjects(client, informers.informer(kind.resource));
    this.#pods = informers.informer(PODS);
    const { tracker } = this.#sets;
    this.#ownership = new Ownership({ client, tracker, informer: this.#pods, owner: kind });
    this.#writer = new TemplatePods({
      client,
      tracker,
      pods: this.#pods,
      recorder: events.recorder({ component: `${kind.controller}-controller` }),
    });
    this.reconciler = new Reconciler({
      name: kind.controller,
      clock,
      workers: WORKERS,
      informers: [this.#sets.informer, this.#pods],
      reconcile: (key) => this.#reconcile(key),
      hooks,
    });
    const { queue } = this.reconciler;
    this.#sets.wake(queue);
    wakeOwners({
      owners: this.#sets.informer,
      dependents: this.#pods,
      queue,
      kind: kind.kind,
      selects: kind.selects,
      minReadySeconds: ({ spec }) => spec.minReadySeconds ?? 0,
    });
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const set = this.#sets.current(key);
    if (set === undefined) return undefined;
    const candidates = this.#ownership.candidates(set).filter((pod) => !isFinished(pod));
    const claims = decideClaims(set, candidates, (pod) => this.#kind.selects(set, pod));
    const pods = await this.#ownership.claim(set, claims, this.#ownership.liveCheck(set));
    const active = pods.filter((pod) => !isTerminating(pod));
    const missing = (set.spec.replicas ?? 1) - active.length;
    const error = isTerminating(set as unknown as Pod) ? null : await this.#manage(set, active, missing);
    const now = this.#clock.now();
    const failure = error === null ? null : { error, missing };
    const status = statusOf(set, active, pods.length - active.length, failure, now);
    await this.#sets.setStatus(set, status).catch(unlessOutdated);
    if (error !== null) throw error;
    const waits = active.flatMap((pod) => availableInMs(pod, set.spec.minReadySeconds ?? 0, now) ?? []);
    return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
  }

  /** Creates missing pods or deletes excess ones. Returns the first error, or null on success. */
  async #manage(set: ReplicaSet, active: readonly Pod[], missing: number): Promise<unknown> {
    if (missing > 0) {
      const pod = podOf(set, this.#kind, set.spec.template);
      const make = async (): Promise<void> => {
        await this.#writer.create(set, pod).catch((error: unknown) => {
          if (!isLeaving(error)) throw error;
        });
      };
      return (await slowStart(Math.min(missing, BURST), make)).error;
    }
    if (missing === 0) return null;
    const chosen = podsToDelete(active, this.#related(set), Math.min(-missing, BURST), this.#clock.now());
    const outcomes = await Promise.allSettled(chosen.map((pod) => this.#writer.delete(set, pod)));
    return outcomes.find((outcome) => outcome.status === 'rejected')?.reason ?? null;
  }

  /** The pods of this set and of all other sets with the same owner. */
  #related(set: ReplicaSet): readonly Pod[] {
    const owner = controllerOf(set)?.uid;
    const siblings = this.#sets.informer
      .list(set.metadata.namespace ?? '')
      .filter((other) => other === set || (owner !== undefined && controllerOf(other)?.uid === owner));
    return siblings.flatMap(({ metadata }) => this.#pods.byIndex(BY_CONTROLLER, metadata.uid ?? ''));
  }
}
