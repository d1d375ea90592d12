import { isFinished } from '../../api/shared/pod-state.ts';
import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { controllerOf, keyOf, objectKey } from '../../client/meta.ts';
import { DEPLOYMENTS, PODS, REPLICA_SETS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, type ReconcileResult, Reconciler, StaleCache } from '../framework/controller.ts';
import type { Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { BY_CONTROLLER, controllerUidIndex } from '../framework/owners.ts';
import { decideClaims, Ownership } from '../framework/ownership.ts';
import { selects } from '../framework/selector.ts';
import { Subjects, unlessOutdated } from '../framework/subjects.ts';
import { sameTemplate } from '../framework/template-hash.ts';
import { isLeaving } from '../framework/template-pods.ts';
import { wakeOwners } from '../framework/wake-owners.ts';
import { changesIn, decide, type Plan } from './decide.ts';
import { REVISION } from './revisions.ts';
import type { Sets } from './scale.ts';
import { CREATE_ERROR, failedStatus, statusOf, timesOutInMs } from './status.ts';
import {
  DEPLOYMENT,
  type Deployment,
  type DeploymentStatus,
  isRolling,
  type OwnedReplicaSet,
  replicasOf,
} from './types.ts';

/**
 * Number of Deployments reconciled concurrently. A high number improves throughput, because the store batches
 * concurrent writes into one commit.
 */
const WORKERS = 64;

/** Rolls out pod templates through ReplicaSets (upstream: pkg/controller/deployment). */
export const createDeploymentController = (options: ControllerOptions): Controller =>
  new DeploymentController(options).reconciler;

class DeploymentController {
  readonly reconciler: Reconciler;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #recorder: EventRecorder;
  readonly #deployments: Subjects<Deployment>;
  readonly #sets: Informer<OwnedReplicaSet>;
  readonly #pods: Informer<Pod>;
  readonly #ownership: Ownership<OwnedReplicaSet>;

  constructor({ client, informers, clock, events, hooks }: ControllerOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#recorder = events.recorder({ component: 'deployment-controller' });
    this.#deployments = new Subjects(client, informers.informer(DEPLOYMENTS));
    this.#sets = informers.informer(REPLICA_SETS);
    this.#pods = informers.informer(PODS);
    this.#pods.addIndex(BY_CONTROLLER, controllerUidIndex);
    this.#ownership = new Ownership({
      client,
      tracker: this.#deployments.tracker,
      informer: this.#sets,
      owner: { ...DEPLOYMENT, resource: DEPLOYMENTS },
    });
    this.reconciler = new Reconciler({
      name: 'deployment',
      clock,
      workers: WORKERS,
      informers: [this.#deployments.informer, this.#sets, this.#pods],
      reconcile: (key) => this.#reconcile(key),
      hooks,
    });
    const { queue } = this.reconciler;
    this.#deployments.wake(queue);
    wakeOwners({
      owners: this.#deployments.informer,
      dependents: this.#sets,
      queue,
      kind: DEPLOYMENT.kind,
      selects: ({ spec }, { metadata }) => selects(spec.selector, metadata.labels),
    });
    this.#pods.on({ delete: (pod) => this.#podGone(pod) });
  }

  /**
   * Requeues the pod's Deployment if it uses the Recreate strategy, which waits until all old pods are gone. ReplicaSet
   * updates do not signal that moment, because a ReplicaSet stops counting a pod while the pod still exists.
   */
  #podGone(pod: Pod): void {
    const owner = controllerOf(pod);
    if (owner?.kind !== 'ReplicaSet') return;
    const set = this.#sets.byKey(objectKey(pod.metadata.namespace, owner.name));
    const above = set && controllerOf(set);
    if (above?.kind !== DEPLOYMENT.kind) return;
    const deployment = this.#deployments.informer.byKey(objectKey(pod.metadata.namespace, above.name));
    if (deployment !== undefined && !isRolling(deployment)) this.reconciler.queue.add(keyOf(deployment));
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const deployment = this.#deployments.current(key);
    if (deployment === undefined) return undefined;
    const claims = decideClaims(deployment, this.#ownership.candidates(deployment), ({ metadata }) =>
      selects(deployment.spec.selector, metadata.labels),
    );
    const sets = await this.#ownership.claim(deployment, claims, this.#ownership.liveCheck(deployment));
    const hasPods = ({ metadata }: OwnedReplicaSet): boolean =>
      this.#pods.byIndex(BY_CONTROLLER, metadata.uid ?? '').some((pod) => !isFinished(pod));
    const plan = decide({ deployment, sets, hasPods });
    const written = await this.#execute(deployment, plan, sets);
    if (written === null) return undefined;
    const created = written.newest !== null && plan.sets.newest?.metadata.uid === undefined;
    const now = this.#clock.now();
    const status = statusOf(deployment, { sets: written, created, rollsOut: plan.rollsOut }, now);
    await this.#write(deployment, status, written.newest?.metadata.annotations?.[REVISION]);
    const waitMs = plan.rollsOut ? timesOutInMs(deployment, status, now) : null;
    return waitMs === null ? undefined : { requeueAfterMs: waitMs };
  }

  /**
   * Writes the plan's ReplicaSets and returns them as stored. Returns null if the new ReplicaSet could not be created,
   * either because its name is taken or because the namespace is terminating.
   */
  async #execute(deployment: Deployment, plan: Plan, observed: readonly OwnedReplicaSet[]): Promise<Sets | null> {
    const written = new Map<OwnedReplicaSet, OwnedReplicaSet>();
    for (const set of changesIn(plan, observed)) {
      const answer =
        set.metadata.uid === undefined
          ? await this.#create(deployment, set)
          : await this.#update(deployment, set, observed.find(({ metadata }) => metadata.uid === set.metadata.uid)!);
      if (answer === null) return null;
      written.set(set, answer);
    }
    for (const set of plan.superfluous) await this.#delete(deployment, set);
    const { newest, old } = plan.sets;
    return {
      newest: newest && (written.get(newest) ?? newest),
      old: old.filter((set) => !plan.superfluous.includes(set)).map((set) => written.get(set) ?? set),
    };
  }

  async #update(deployment: Deployment, set: OwnedReplicaSet, before: OwnedReplicaSet): Promise<OwnedReplicaSet> {
    try {
      const answer = await this.#client.update<OwnedReplicaSet>(this.#target(deployment), set);
      this.#record(deployment, answer);
      this.#report(deployment, answer, replicasOf(before), replicasOf(set));
      return answer;
    } catch (error) {
      // A conflict usually means that the ReplicaSet's status has changed. The plan was based on the old status, so
      // throw StaleCache to have the Deployment requeued and planned again.
      if (isStatus(error, 'Conflict')) throw new StaleCache((error as Error).message);
      throw error;
    }
  }

  async #create(deployment: Deployment, set: OwnedReplicaSet): Promise<OwnedReplicaSet | null> {
    const target = this.#target(deployment);
    try {
      const created = await this.#client.create<OwnedReplicaSet>(target, set);
      this.#record(deployment, created);
      this.#report(deployment, created, 0, replicasOf(created));
      return created;
    } catch (error) {
      if (isLeaving(error)) return null;
      if (!isStatus(error, 'AlreadyExists')) {
        const message = `Failed to create new replica set "${set.metadata.name}": ${(error as Error).message}`;
        await this.#write(deployment, failedStatus(deployment, message, this.#clock.now()));
        this.#recorder.event(deployment, 'Warning', CREATE_ERROR, message);
        throw error;
      }
    }
    const taken = await this.#client.get<OwnedReplicaSet>(target, set.metadata.name ?? '');
    const isOurs = controllerOf(taken)?.uid === deployment.metadata.uid;
    if (isOurs && sameTemplate(taken.spec.template, deployment.spec.template)) {
      throw new StaleCache(`the cache does not show ReplicaSet ${set.metadata.name} yet`);
    }
    // The name is taken, either through a hash collision or by another owner's ReplicaSet. Incrementing collisionCount
    // gives the next attempt a different name.
    const collisionCount = (deployment.status?.collisionCount ?? 0) + 1;
    await this.#write(deployment, { ...deployment.status, collisionCount });
    return null;
  }

  async #delete(deployment: Deployment, set: OwnedReplicaSet): Promise<void> {
    const { name = '', uid } = set.metadata;
    try {
      await this.#client.delete(this.#target(deployment), name, uid === undefined ? {} : { preconditions: { uid } });
    } catch (error) {
      if (!isStatus(error, 'NotFound') && !isStatus(error, 'Conflict')) throw error;
    }
    this.#deployments.tracker.recordDelete(deployment.metadata.uid ?? '', this.#sets, set);
  }

  #report(deployment: Deployment, { metadata }: OwnedReplicaSet, from: number, to: number): void {
    if (from === to) return;
    const message = `Scaled ${from < to ? 'up' : 'down'} replica set ${metadata.name} from ${from} to ${to}`;
    this.#recorder.event(deployment, 'Normal', 'ScalingReplicaSet', message);
  }

  #record({ metadata }: Deployment, set: OwnedReplicaSet): void {
    this.#deployments.tracker.record(metadata.uid ?? '', this.#sets, set);
  }

  #target({ metadata }: Deployment) {
    return { ...REPLICA_SETS, namespace: metadata.namespace! };
  }

  /**
   * Writes the Deployment's status. The same request sets the Deployment's revision annotation to `revision`, which is
   * the revision of its newest ReplicaSet.
   */
  async #write(deployment: Deployment, status: DeploymentStatus, revision?: string): Promise<void> {
    const { metadata } = deployment;
    const before = metadata.annotations;
    const annotations = revision === undefined ? before : { ...before, [REVISION]: revision };
    if (deepEqual(status, deployment.status ?? {}) && annotations?.[REVISION] === before?.[REVISION]) return;
    const next = { ...deployment, metadata: { ...metadata, ...(annotations && { annotations }) }, status };
    await this.#deployments.write(next).catch(unlessOutdated);
  }
}
