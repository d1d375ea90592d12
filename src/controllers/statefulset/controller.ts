import { isReady } from '../../api/shared/pod-state.ts';
import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import type { Client } from '../../client/client.ts';
import type { Informer } from '../../client/informer.ts';
import { keyOf } from '../../client/meta.ts';
import { CONTROLLER_REVISIONS, PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../client/resources.ts';
import { WriteTracker } from '../../client/write-tracker.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, type ReconcileResult, Reconciler, StaleCache } from '../framework/controller.ts';
import type { PersistentVolumeClaim, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { BY_CONTROLLER, controllerUidIndex, ORPHANS, orphanIndex } from '../framework/owners.ts';
import { Ownership } from '../framework/ownership.ts';
import type { ControllerRevision } from '../framework/revision-data.ts';
import { selects } from '../framework/selector.ts';
import { wakeOwners } from '../framework/wake-owners.ts';
import { decide } from './decide.ts';
import { History, type ResolvedRevisions } from './history.ts';
import { decideMembership } from './membership.ts';
import { AnnotationProblems } from './opt-ins/annotation-problems.ts';
import { ClaimGrower } from './opt-ins/claim-grower.ts';
import { withTimesOf } from './opt-ins/conditions.ts';
import { nextRecreationMs, OrdinalFailures } from './opt-ins/ordinal-backoff.ts';
import { SetConditions } from './opt-ins/set-conditions.ts';
import type { Observed } from './plan.ts';
import { templateOf } from './revisions.ts';
import { completeRollingUpdate, nextAvailabilityMs, statusDiffers, withoutUpdated } from './status.ts';
import { minReadySecondsOf, REVISION_LABEL, STATEFUL_SET, type StatefulSet, type StatefulSetStatus } from './types.ts';
import { keyOfSet, MemberWriter } from './writes.ts';

/**
 * Number of StatefulSets reconciled concurrently. A high number improves throughput, because the store batches
 * concurrent writes into one commit.
 */
const WORKERS = 64;
const STATUS_ATTEMPTS = 5;

interface PassResult {
  readonly status: StatefulSetStatus;
  /** Whether all replicas are available and the pass had nothing to do. */
  readonly idle: boolean;
  readonly error: unknown;
  readonly requeueInMs: number | null;
}

/** The StatefulSet controller (pkg/controller/statefulset). */
export function createStatefulSetController(options: ControllerOptions): Controller {
  return new StatefulSetController(options).reconciler;
}

class StatefulSetController {
  readonly reconciler: Reconciler;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #sets: Informer<StatefulSet>;
  readonly #pods: Informer<Pod>;
  readonly #claims: Informer<PersistentVolumeClaim>;
  readonly #tracker = new WriteTracker();
  readonly #ownership: Ownership<Pod>;
  readonly #history: History;
  readonly #writer: MemberWriter;
  readonly #problems: AnnotationProblems;
  readonly #failures = new OrdinalFailures();
  readonly #conditions: SetConditions;
  readonly #grower: ClaimGrower;
  /** UIDs of pods that were observed to go from Ready to not Ready. */
  readonly #lostReadiness = new Set<string>();
  /** UIDs of sets with a status write in flight. */
  readonly #writingStatus = new Set<string>();
  readonly #maxUnavailable: boolean;
  readonly #consistency: boolean;

  constructor({ client, informers, clock, events, gates, hooks }: ControllerOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#maxUnavailable = gates.MaxUnavailableStatefulSet === true;
    this.#consistency = gates.StaleControllerConsistencyStatefulSet !== false;
    this.#sets = informers.informer(STATEFUL_SETS);
    this.#pods = informers.informer(PODS);
    this.#claims = informers.informer(PERSISTENT_VOLUME_CLAIMS);
    const revisions = informers.informer<ControllerRevision>(CONTROLLER_REVISIONS);
    revisions.addIndex(BY_CONTROLLER, controllerUidIndex);
    revisions.addIndex(ORPHANS, orphanIndex);
    this.#ownership = new Ownership({
      client,
      tracker: this.#tracker,
      informer: this.#pods,
      owner: { ...STATEFUL_SET, resource: STATEFUL_SETS },
    });
    this.#history = new History(client, revisions, this.#tracker);
    const recorder = events.recorder({ component: 'statefulset-controller' });
    this.#writer = new MemberWriter({
      client,
      recorder,
      tracker: this.#tracker,
      pods: this.#pods,
      claims: this.#claims,
      failures: this.#failures,
    });
    this.#problems = new AnnotationProblems(recorder);
    this.#conditions = new SetConditions(gates);
    this.#grower = new ClaimGrower({
      client,
      recorder,
      tracker: this.#tracker,
      claims: this.#claims,
      wake: (key) => this.reconciler.queue.add(key),
      restart: (set, pod) => this.#writer.delete(set, pod),
    });
    this.reconciler = new Reconciler({
      name: 'statefulset',
      clock,
      workers: WORKERS,
      informers: [this.#sets, this.#pods, this.#claims, revisions],
      reconcile: (key) => this.#reconcile(key),
      hooks,
    });
    this.#listen();
  }

  #listen(): void {
    const { queue } = this.reconciler;
    this.#sets.on({
      add: (set) => {
        this.#grower.note(set);
        queue.add(keyOf(set));
      },
      update: (set, previous) => {
        this.#grower.note(set);
        if (!this.#isOwnStatusWrite(set, previous)) queue.add(keyOf(set));
      },
      delete: (set) => {
        this.#forget(set);
        queue.add(keyOf(set));
      },
    });
    this.#pods.on({
      update: (pod, previous) => {
        if (isReady(previous) && !isReady(pod)) this.#lostReadiness.add(pod.metadata.uid ?? '');
      },
      delete: (pod) => void this.#lostReadiness.delete(pod.metadata.uid ?? ''),
    });
    wakeOwners({
      owners: this.#sets,
      dependents: this.#pods,
      queue,
      kind: STATEFUL_SET.kind,
      selects: (set, pod) => selects(set.spec.selector, pod.metadata.labels),
      minReadySeconds: minReadySecondsOf,
    });
  }

  #forget(set: StatefulSet): void {
    const uid = keyOfSet(set);
    this.#tracker.forget(uid);
    this.#failures.forget(uid);
    this.#conditions.forget(uid);
    this.#problems.forget(uid);
    this.#grower.forget(set);
  }

  /**
   * Whether a watch event is only the echo of this controller's own status write, and so needs no reconcile. The event
   * must arrive while that write is in flight, and must change no field that a reconcile reads.
   */
  #isOwnStatusWrite(set: StatefulSet, previous: StatefulSet): boolean {
    if (!this.#writingStatus.has(keyOfSet(set))) return false;
    const [now, then] = [set.status, previous.status];
    return (
      set.metadata.generation === previous.metadata.generation &&
      set.metadata.deletionTimestamp === previous.metadata.deletionTimestamp &&
      // Compare the annotations too: they enable the opt-in features, and another client may change them while the
      // status write is in flight.
      deepEqual(set.metadata.annotations, previous.metadata.annotations) &&
      now?.currentRevision === then?.currentRevision &&
      now?.updateRevision === then?.updateRevision &&
      now?.collisionCount === then?.collisionCount &&
      // Ignore currentReplicas if the set has a rollingUpdate block, because a pass does not read the field then.
      (now?.currentReplicas === then?.currentReplicas || set.spec.updateStrategy?.rollingUpdate !== undefined)
    );
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const set = this.#sets.byKey(key);
    if (set === undefined) return undefined;
    const stale = this.#consistency ? this.#tracker.staleReason(keyOfSet(set)) : null;
    if (stale !== null) throw new StaleCache(stale);

    const checkLive = this.#ownership.liveCheck(set);
    await this.#history.adoptOrphans(set, checkLive);
    const membership = decideMembership(set, this.#ownership.candidates(set));
    const pods = await this.#ownership.claim(set, membership, checkLive);
    const sorted = this.#history.list(set);
    const revisions = await this.#history.resolve(set, sorted);
    const now = this.#clock.now();
    this.#problems.report(set);
    const { status, idle, error, requeueInMs } = await this.#pass(set, pods, revisions, now);
    const live = new Set([revisions.current.metadata.name ?? '', revisions.update.metadata.name ?? '']);
    for (const pod of pods) live.add(pod.metadata.labels?.[REVISION_LABEL] ?? '');
    await this.#history.truncate(set, sorted, live);
    if (error !== null) throw error;
    const growthInMs = await this.#grower.step(set, pods, idle);
    const waits = [
      nextAvailabilityMs(set, status, pods, now),
      nextRecreationMs(set, pods, now),
      requeueInMs,
      growthInMs,
    ];
    const requeueAfterMs = Math.min(...waits.map((wait) => wait ?? Number.POSITIVE_INFINITY));
    return requeueAfterMs === Number.POSITIVE_INFINITY ? undefined : { requeueAfterMs };
  }

  async #pass(
    set: StatefulSet,
    pods: readonly Pod[],
    { current, update, collisionCount }: ResolvedRevisions,
    now: number,
  ): Promise<PassResult> {
    const observed: Observed = {
      set,
      pods,
      current: { name: current.metadata.name ?? '', template: templateOf(current, set) },
      update: { name: update.metadata.name ?? '', template: set.spec.template },
      collisionCount,
      claim: (name) => this.#claims.get(set.metadata.namespace, name),
      maxUnavailable: this.#maxUnavailable,
      lostReadiness: (pod) => this.#lostReadiness.has(pod.metadata.uid ?? ''),
      failures: (podName) => this.#failures.before(keyOfSet(set), podName),
    };
    const plan = decide(observed, now);
    const { updateDeletes, error, failedPod } = await this.#writer.execute(set, plan);
    let status = completeRollingUpdate(set, withoutUpdated(plan.status, updateDeletes));
    let requeueInMs: number | null = null;
    if (this.#conditions.wantedFor(set)) {
      const podNamed = (name: string) => this.#pods.get(set.metadata.namespace, name);
      const assessed = this.#conditions.assess({ observed, plan, status, error, failedPod, podNamed }, now);
      status = { ...status, conditions: assessed.conditions };
      requeueInMs = assessed.deadlineInMs;
    }
    const wanted = set.spec.replicas ?? 1;
    const idle = plan.batches.length === 0 && status.availableReplicas === wanted && status.replicas === wanted;
    if (!statusDiffers(set, status)) return { status, idle, error, requeueInMs };
    this.#writingStatus.add(keyOfSet(set));
    try {
      await this.#writeStatus(set, status);
    } finally {
      this.#writingStatus.delete(keyOfSet(set));
    }
    return { status, idle, error, requeueInMs };
  }

  async #writeStatus(observed: StatefulSet, status: StatefulSetStatus): Promise<void> {
    const target = { ...STATEFUL_SETS, namespace: observed.metadata.namespace! };
    let set = observed;
    for (let attempt = 1; ; attempt++) {
      try {
        const next = withTimesOf(set, status);
        const written = await this.#client.update<StatefulSet>(target, { ...set, status: next }, 'status');
        this.#tracker.record(keyOfSet(set), this.#sets, written);
        return;
      } catch (error) {
        const fresh = this.#sets.get(set.metadata.namespace, set.metadata.name ?? '');
        if (!isStatus(error, 'Conflict') || attempt === STATUS_ATTEMPTS || fresh?.metadata.uid !== set.metadata.uid)
          throw error;
        // Another controller instance has observed a newer generation. Keep its status.
        if ((fresh!.status?.observedGeneration ?? 0) > status.observedGeneration) return;
        set = fresh!;
      }
    }
  }
}
