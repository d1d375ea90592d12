import { availableInMs, isTerminating } from '../../api/shared/pod-state.ts';
import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { keyOf } from '../../client/meta.ts';
import { CONTROLLER_REVISIONS, DAEMON_SETS, NODES, PODS } from '../../client/resources.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import type { Node, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { decideClaims, Ownership } from '../framework/ownership.ts';
import { REVISION_LABEL } from '../framework/revision-data.ts';
import { selects } from '../framework/selector.ts';
import { slowStart } from '../framework/slow-start.ts';
import { Subjects, unlessOutdated } from '../framework/subjects.ts';
import { isLeaving, TemplatePods } from '../framework/template-pods.ts';
import { wakeOwners } from '../framework/wake-owners.ts';
import { decide, type Plan } from './decide.ts';
import { Failures } from './failures.ts';
import { History } from './history.ts';
import { placesOf } from './places.ts';
import { nodeOf, podFor, templateOf } from './pod.ts';
import { statusOf } from './status.ts';
import { DAEMON_SET, type DaemonSet, type DaemonSetStatus, minReadySecondsOf } from './types.ts';

/** Number of DaemonSets reconciled concurrently. */
const WORKERS = 16;
/** Maximum number of pod creations, and of pod deletions, in one pass. */
const BURST = 250;

/** Runs one pod on each eligible node (upstream: pkg/controller/daemon). */
export const createDaemonSetController = (options: ControllerOptions): Controller =>
  new DaemonSetController(options).reconciler;

class DaemonSetController {
  readonly reconciler: Reconciler;
  readonly #clock: Clock;
  readonly #recorder: EventRecorder;
  readonly #sets: Subjects<DaemonSet>;
  readonly #nodes: Informer<Node>;
  readonly #ownership: Ownership<Pod>;
  readonly #history: History;
  readonly #writer: TemplatePods;
  readonly #failures = new Failures();

  constructor({ client, informers, clock, events, hooks }: ControllerOptions) {
    this.#clock = clock;
    this.#recorder = events.recorder({ component: 'daemonset-controller' });
    this.#sets = new Subjects(client, informers.informer(DAEMON_SETS));
    this.#nodes = informers.informer(NODES);
    const pods = informers.informer<Pod>(PODS);
    const revisions = informers.informer(CONTROLLER_REVISIONS);
    const { tracker } = this.#sets;
    this.#ownership = new Ownership({
      client,
      tracker,
      informer: pods,
      owner: { ...DAEMON_SET, resource: DAEMON_SETS },
    });
    this.#history = new History(client, informers.informer(CONTROLLER_REVISIONS), tracker);
    this.#writer = new TemplatePods({ client, tracker, pods, recorder: this.#recorder });
    this.reconciler = new Reconciler({
      name: 'daemonset',
      clock,
      workers: WORKERS,
      informers: [this.#sets.informer, this.#nodes, pods, revisions],
      reconcile: (key) => this.#reconcile(key),
      hooks,
    });
    const { queue } = this.reconciler;
    this.#sets.wake(queue);
    wakeOwners({
      owners: this.#sets.informer,
      dependents: pods,
      queue,
      kind: DAEMON_SET.kind,
      selects: ({ spec }, { metadata }) => selects(spec.selector, metadata.labels),
      minReadySeconds: minReadySecondsOf,
    });
    const wakeAll = (): void => {
      for (const set of this.#sets.informer.list()) queue.add(keyOf(set));
    };
    this.#nodes.on({
      add: wakeAll,
      delete: wakeAll,
      update: (node, before) => {
        const same =
          deepEqual(node.metadata.labels, before.metadata.labels) && deepEqual(node.spec.taints, before.spec.taints);
        if (!same) wakeAll();
      },
    });
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const set = this.#sets.current(key);
    // Skip a terminating DaemonSet. Its ControllerRevisions may already be deleted, and they are needed to distinguish
    // old pods from updated pods.
    if (set === undefined || isTerminating(set)) return undefined;
    const checkLive = this.#ownership.liveCheck(set);
    const updateStatus = async (status: DaemonSetStatus): Promise<void> =>
      void (await this.#sets.setStatus(set, status).catch(unlessOutdated));
    const collided = (collisionCount: number): Promise<void> =>
      updateStatus({ ...(set.status as DaemonSetStatus), collisionCount });
    const revisions = await this.#history.resolve(set, checkLive, collided);
    if (revisions === null) return undefined;
    const hash = revisions.current.metadata.labels?.[REVISION_LABEL] ?? '';
    const claims = decideClaims(set, this.#ownership.candidates(set), ({ metadata }) =>
      selects(set.spec.selector, metadata.labels),
    );
    const pods = await this.#ownership.claim(set, claims, checkLive);
    const places = placesOf(set, this.#nodes.list(), pods);
    const now = this.#clock.now();
    const failureWaitMs = (node: string): number => this.#failures.waitMs(failureKey(set, node), now);
    const plan = decide({ set, hash, places, failureWaitMs }, now);
    const error = await this.#execute(set, hash, plan, now);
    await updateStatus(statusOf(set, hash, places, now));
    if (error !== null) throw error;
    const live = new Set(pods.map(({ metadata }) => metadata.labels?.[REVISION_LABEL] ?? ''));
    await this.#history.truncate(set, revisions.old, live);
    const waits = pods.flatMap((pod) => availableInMs(pod, minReadySecondsOf(set), now) ?? []);
    if (plan.requeueAfterMs !== null) waits.push(plan.requeueAfterMs);
    return waits.length === 0 ? undefined : { requeueAfterMs: Math.min(...waits) };
  }

  /** Creates and deletes the plan's pods. Returns the first error, or null on success. */
  async #execute(set: DaemonSet, hash: string, plan: Plan, now: number): Promise<unknown> {
    for (const pod of plan.ended) this.#reportEnded(set, pod, now);
    const template = templateOf(set, hash);
    const nodes = plan.create.slice(0, BURST);
    let next = 0;
    const { error } = await slowStart(nodes.length, async () => {
      await this.#writer.create(set, podFor(set, template, nodes[next++]!)).catch((error: unknown) => {
        if (!isLeaving(error)) throw error;
      });
    });
    const outcomes = await Promise.allSettled(plan.delete.slice(0, BURST).map((pod) => this.#writer.delete(set, pod)));
    return error ?? outcomes.find((outcome) => outcome.status === 'rejected')?.reason ?? null;
  }

  #reportEnded(set: DaemonSet, pod: Pod, now: number): void {
    const node = nodeOf(pod) ?? '';
    const where = `daemon pod ${pod.metadata.namespace}/${pod.metadata.name} on node ${node}`;
    if (pod.status?.phase === 'Failed') {
      this.#failures.record(failureKey(set, node), now);
      this.#recorder.event(set, 'Warning', 'FailedDaemonPod', `Found failed ${where}, will try to kill it`);
    } else {
      this.#recorder.event(set, 'Normal', 'SucceededDaemonPod', `Found succeeded ${where}, will try to delete it`);
    }
  }
}

/**
 * The key for a node's failure backoff. It includes the DaemonSet's generation, so that a new template resets the
 * backoff.
 */
const failureKey = ({ metadata, status }: DaemonSet, node: string): string =>
  `${metadata.uid}/${status?.observedGeneration ?? 0}/${node}`;
