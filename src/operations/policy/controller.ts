import { deepEqual } from '../../base/json.ts';
import type { MetricsText } from '../../base/prometheus.ts';
import type { Client } from '../../client/client.ts';
import type { EventRecorders } from '../../client/events.ts';
import type { PodLogs } from '../../client/exec.ts';
import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf, splitKey } from '../../client/meta.ts';
import type { PodPorts } from '../../client/port-forward.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { WorkQueue } from '../../client/work-queue.ts';
import type { KubeObject } from '../../schema/object.ts';
import {
  ACCEPT_DATA,
  DATA_POLICIES,
  type DataPolicy,
  OVERRIDE_ANNOTATION,
  type Phase,
  setsOf,
} from '../base/data-policy.ts';
import type { PrometheusServers } from '../base/prometheus-servers.ts';
import type { Reason } from '../base/reason.ts';
import { reconcileQueue } from '../base/reconcile-queue.ts';
import type { MemberTransport } from '../members/index.ts';
import { withLogFindings } from '../members/logs.ts';
import { withMeasurements } from './analysis/measure.ts';
import { prometheusClient } from './analysis/prometheus.ts';
import { cachedReads } from './cached-reads.ts';
import { renewedPods } from './certificates/decide.ts';
import { RecentCertificates } from './certificates/recent.ts';
import { whyEditIsStaged } from './certificates/staged-edit.ts';
import { whyContested, whyMixed } from './conflicts.ts';
import { DatabaseClient, type DatabaseClientOptions } from './database-client.ts';
import { decide, needsAnswers } from './decide.ts';
import type { Decision } from './decision.ts';
import { newPermit } from './decision.ts';
import type { VolumeKeeper } from './departing-volumes.ts';
import { Executor, type Observation } from './executor.ts';
import { outdatedOf } from './fence.ts';
import { HOLD_RENEWAL_MS, newHolds, withCurrentHolds } from './held-evictions.ts';
import { inputsOf, isIdle } from './idle.ts';
import { beginRestart } from './leader-restart.ts';
import { isMemberStatusOutdated } from './members.ts';
import { writePolicyMetrics } from './metrics.ts';
import { releaseUnlessBusy } from './orphaned.ts';
import { ageOverride, expiryOf } from './override.ts';
import { isPartitionManaged } from './partition.ts';
import { indexBySet, setKeysOf } from './policy-index.ts';
import { QueryTimes } from './query-times.ts';
import { PolicyReader, type PolicyTarget, readPolicyOf } from './reader.ts';
import { about, progress } from './reasons.ts';
import { RecentLogs } from './recent-logs.ts';
import { whyRestartUnsafe } from './restart-effects.ts';
import { withScaleUpFacts } from './scale-up/facts.ts';
import type { KeepClaims } from './scale-up/run.ts';
import { reconcileServices } from './services.ts';
import { isStopped } from './sets.ts';
import {
  hasServices,
  type Reach,
  statusAfter,
  withAnswers,
  withoutFacts,
  withPhase,
  withServices,
  withWebhooks,
} from './status.ts';
import { storeStatus } from './store.ts';
import { withLocations } from './succession/locations.ts';
import { withStrangers } from './succession/strangers.ts';

const WORKERS = 8;
/**
 * When a node dies, many reconciliations wait for a query to time out, and could occupy all workers. So a
 * reconciliation that takes longer than `afterMs` frees its worker, and continues in the background.
 *
 * `limit` caps the background reconciliations. If the API server is slow, every reconciliation exceeds `afterMs`.
 * Without a cap, they would use up the connection pool and block the operator's Lease renewal.
 */
const SLOW_POLICIES = { afterMs: 500, limit: 24 };
const MAX_BACKOFF_MS = 30_000;

export interface DataPoliciesOptions extends DatabaseClientOptions {
  readonly informers: InformerFactory;
  /** Reads the members' logs. Default: they are not examined. */
  readonly logs?: Partial<PodLogs>;
  /** Connects to the members' ports. Default: their certificates are not examined. */
  readonly ports?: (Client & PodPorts) | undefined;
  /** The only servers that a rollout's analysis may query. */
  readonly prometheus?: PrometheusServers | undefined;
  /** Replaces `transport` for queries, but not for actions. */
  readonly queryTransport?: MemberTransport;
  /** Default: the claims that a scale-down left cannot be set aside. */
  readonly keepClaims?: KeepClaims;
  /** Default: a scale-down that has to keep volumes is held. */
  readonly volumeKeeper?: VolumeKeeper;
  /** Timeline entries are also recorded as events on the StatefulSet, where `kubectl describe` shows them. */
  readonly events: EventRecorders;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/**
 * The DataPolicy controller. It is an ordinary API client, so it runs on any cluster. It reads the objects before each
 * decision, and writes with their resourceVersion. A concurrent or stale instance therefore gets a Conflict instead of
 * disrupting a second member.
 */
export class DataPolicies {
  readonly #options: DataPoliciesOptions;
  readonly #policies: Informer<DataPolicy>;
  readonly #queue: WorkQueue;
  readonly #reader: PolicyReader;
  readonly #database: DatabaseClient;
  readonly #actions: DatabaseClient;
  readonly #executor: Executor;
  readonly #cached: PolicyReader;
  readonly #logs: RecentLogs | undefined;
  readonly #certificates: RecentCertificates | undefined;
  readonly #queries: QueryTimes;
  /** The `inputsOf` of each policy whose last reconciliation found nothing to do. */
  readonly #idle = new Map<string, string>();
  /** The keys that an event has queued, as opposed to a timer. */
  readonly #woken = new Set<string>();
  #reach: Reach | undefined;
  #stopped = false;

  constructor(options: DataPoliciesOptions) {
    this.#options = options;
    this.#reader = new PolicyReader(options);
    this.#cached = new PolicyReader({
      ...options,
      client: cachedReads(options.client, options.informers, options.clock),
    });
    this.#logs = options.logs && new RecentLogs(options.logs, options.clock);
    this.#certificates = options.ports && new RecentCertificates(options.ports, options.clock, options.transport);
    this.#queries = new QueryTimes(options.clock);
    this.#database = new DatabaseClient({ ...options, transport: options.queryTransport ?? options.transport });
    this.#actions = new DatabaseClient(options);
    this.#executor = new Executor({
      ...options,
      recorder: options.events.recorder({ component: 'data-policy' }),
      observe: (target) => this.#observe(target),
      isStopped: () => this.#stopped,
    });
    this.#policies = options.informers.informer<DataPolicy>(DATA_POLICIES);
    this.#queue = reconcileQueue({
      clock: options.clock,
      workers: WORKERS,
      slowKeys: SLOW_POLICIES,
      reconcile: async (key) => (await this.#monitor(key)) ?? this.#reconcile(key),
      onError: options.onError,
      maxDelayMs: MAX_BACKOFF_MS,
    });
  }

  async start(): Promise<void> {
    const sets = this.#options.informers.informer(STATEFUL_SETS);
    const recorder = this.#options.events.recorder({ component: 'data-policy' });
    const policiesOf = indexBySet(this.#policies);
    const addSet = (key: string): void => {
      for (const each of new Set([key, ...policiesOf(key).map(keyOf)])) this.#wake(each);
    };
    // Also queue the policy's StatefulSets. A set that has lost its policy needs its partition reset, and another
    // policy that lists the set may be affected too.
    const add = (policy: DataPolicy): void => {
      this.#wake(keyOf(policy));
      for (const key of setKeysOf(policy)) addSet(key);
    };
    await Promise.all([this.#policies.start(), sets.start()]);
    this.#policies.on({
      add,
      delete: add,
      update: (policy, before) => {
        const holds = this.#stopped ? [] : newHolds(policy.status, before.status);
        for (const { member, node, user, message } of holds)
          recorder.event(policy, 'Warning', 'EvictionHeld', `${user} cannot evict ${member} from ${node}: ${message}`);
        if (holds.length > 0) this.#queue.addAfter(keyOf(policy), HOLD_RENEWAL_MS);
        if (needsReconcile(policy, before)) for (const each of [policy, before]) add(each);
      },
    });
    const ofPolicy = (set: KubeObject): void => {
      if (policiesOf(keyOf(set)).length > 0 || isPartitionManaged(set)) addSet(keyOf(set));
    };
    sets.on({ add: ofPolicy, update: ofPolicy, delete: ofPolicy });
    this.#queue.start();
  }

  /** Records which policies the webhooks cover. Each policy's status shows that. */
  setReach(reach: Reach): void {
    const before = this.#reach;
    this.#reach = reach;
    for (const policy of this.#policies.list())
      if (!deepEqual(reach(policy), before?.(policy))) this.#wake(keyOf(policy));
  }

  writeMetrics(text: MetricsText): void {
    if (!this.#stopped) writePolicyMetrics(text, this.#policies.list(), this.#options.clock.now());
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.stop();
  }

  #wake(key: string): void {
    this.#woken.add(key);
    this.#queue.add(key);
  }

  /**
   * Makes the periodic query of an idle policy from cached objects. That is safe because it only records the answers,
   * and gets a Conflict if the policy was stale. Returns the delay until the next query, or undefined if the policy needs
   * a full reconciliation.
   */
  async #monitor(key: string): Promise<number | undefined> {
    const [inputs, policy] = [this.#idle.get(key), this.#policies.byKey(key)];
    this.#idle.delete(key);
    if (this.#woken.delete(key) || inputs === undefined || policy === undefined) return undefined;
    const sets = await this.#cached.sets(policy);
    if (sets.length === 0) return undefined;
    const target = await this.#cached.at(policy, sets);
    const isDue = this.#queries.untilIdleQuery(key, target.snapshot) <= 0;
    if (!isDue || inputsOf(target) !== inputs || !isIdle(target.snapshot)) return undefined;
    const found = await this.#observe(target);
    await this.#executor.record(found).catch((error: unknown) => {
      // The answers were not stored, so the retry must query again.
      this.#queries.forget(key);
      throw error;
    });
    if (!isIdle(found.snapshot)) return 1;
    this.#idle.set(key, inputs);
    return Math.max(found.snapshot.spec.observeMs, this.#queries.untilIdleQuery(key, found.snapshot));
  }

  /** Reconciles a `namespace/name` key. It may name a policy, a StatefulSet that has lost its policy, or both. */
  async #reconcile(key: string): Promise<number | undefined> {
    const { namespace, name } = splitKey(key);
    const stored = await this.#reader.policy(namespace, name);
    if (stored === null || !setsOf(stored).includes(name)) await this.#release(namespace, name);
    if (stored === null) {
      this.#logs?.forget(key);
      this.#certificates?.forget(key);
      this.#queries.forget(key);
      return undefined;
    }
    const gap = this.#reach?.(stored);
    if (gap?.reason === 'NamespaceNotServed') return this.#giveUp(stored, 'Held', name, gap);
    const { client, clock } = this.#options;
    const policy = await ageOverride(client, stored, clock.now());
    const expiry = expiryOf(policy);
    if (expiry !== undefined) this.#queue.addAfter(key, expiry - clock.now());
    const sets = await this.#reader.sets(policy);
    const missing = setsOf(policy).find((each) => !sets.some(({ metadata }) => metadata.name === each));
    if (missing !== undefined)
      return this.#giveUp(policy, 'Waiting', missing, progress.StatefulSetNotFound({ name: missing, namespace }));
    const rivals = setsOf(policy).every((each) => each === name)
      ? []
      : (await client.list<DataPolicy>({ ...DATA_POLICIES, namespace })).items;
    const found = await this.#reader.at(policy, sets);
    const conflict = whyContested(policy, rivals) ?? whyMixed(found.snapshot);
    if (conflict !== undefined) return this.#giveUp(policy, 'Held', name, conflict);
    return this.#step(key, found);
  }

  async #release(namespace: string, name: string): Promise<void> {
    const { client, events } = this.#options;
    const set = await this.#reader.set(namespace, name);
    if (set === null || !isPartitionManaged(set)) return;
    const recorder = events.recorder({ component: 'data-policy' });
    if ((await readPolicyOf(client, namespace, name)) === null) await releaseUnlessBusy(client, recorder, set);
  }

  /** Reports why the members are no longer queried, and withdraws what was known about them. */
  #giveUp(policy: DataPolicy, phase: Phase, subject: string, why: Reason): Promise<undefined> {
    this.#queries.forget(keyOf(policy));
    return this.#report(policy, phase, subject, why, withoutFacts(policy.status ?? {}, why, this.#options.clock.now()));
  }

  async #report(
    policy: DataPolicy,
    phase: Phase,
    subject: string,
    why: Reason,
    before = policy.status ?? {},
  ): Promise<undefined> {
    const { client, clock } = this.#options;
    const now = clock.now();
    const status = withWebhooks(withPhase(before, phase, about(subject, why), now), this.#reach?.(policy), now);
    await storeStatus(client, policy, { ...status, ...observed(policy) }, false);
  }

  /**
   * Queries the members, makes a decision, stores it, and carries it out. Returns the delay until the next
   * reconciliation, if one is due.
   */
  async #step(key: string, target: PolicyTarget): Promise<number | undefined> {
    const { client, clock } = this.#options;
    const { policy, snapshot: objects } = target;
    const { labelRoles, observeMs } = objects.spec;
    const needs = needsAnswers(objects);
    // After a spec change, query again: the last answers do not reflect a new connection or lag limit.
    const isOutdated = hasNewSpec(policy) && objects.profile !== undefined && !isStopped(objects);
    const queries =
      needs ||
      isOutdated ||
      labelRoles ||
      objects.override === ACCEPT_DATA ||
      isMemberStatusOutdated(objects) ||
      this.#queries.untilIdleQuery(key, objects) <= 0;
    const waitMs = this.#queries.remaining(key, observeMs);
    if (needs && objects.status.phase === 'Settled') {
      // Report the phase Updating before the slow query. Otherwise a `kubectl wait` that runs right after `kubectl set
      // image` would still see the previous phase.
      await this.#report(policy, 'Updating', objects.facts.name, progress.QueryingMembers({}));
      return 1;
    }
    if (needs && waitMs > 0) return waitMs;
    const problems = hasServices(objects)
      ? await reconcileServices(client, target).catch((error: Error) => [error.message])
      : [];
    const found =
      queries && waitMs <= 0
        ? await this.#observe(target)
        : { ...target, snapshot: withAnswers(objects, null, clock.now()) };
    const { snapshot } = found;
    if (needs && (await this.#reader.hasChanged(found, snapshot.status.permit?.member))) {
      await this.#executor.record(found);
      return 1;
    }
    if (needs && (await this.#executor.followRestart(found))) return 1;
    const decision = await this.#decide(found);
    const decided = withServices(statusAfter(snapshot, decision), problems, snapshot);
    const status = withWebhooks(
      withCurrentHolds(decided, found.pods, snapshot.now),
      this.#reach?.(policy),
      snapshot.now,
    );
    await this.#executor.carryOut(
      found,
      decision,
      isOutdated && waitMs > 0 ? status : { ...status, ...observed(policy) },
    );
    if (queries && waitMs > 0) return waitMs;
    if (isIdle({ ...snapshot, status })) this.#idle.set(key, inputsOf(target));
    const never = Number.POSITIVE_INFINITY;
    const idleMs = Math.max(observeMs, this.#queries.untilIdleQuery(key, snapshot));
    const holdMs = status.heldEvictions === undefined ? never : HOLD_RENEWAL_MS;
    const requeueMs = Math.min(decision.requeueMs ?? never, holdMs, labelRoles ? observeMs : idleMs);
    return requeueMs === never ? undefined : requeueMs;
  }

  /** Decides, and decides again if the step that it chose depends on further facts. */
  async #decide(found: Observation): Promise<Decision> {
    const { client, clock, prometheus = {} } = this.#options;
    const facts = await withScaleUpFacts(client, this.#database, found);
    const snapshot = await withMeasurements(facts, prometheusClient(prometheus, clock));
    const draft = decide(snapshot);
    if (draft.switchover !== undefined) return decide(await this.#reader.withCordons(snapshot));
    const permit = newPermit(draft, snapshot);
    const restarts = permit?.reason === 'Update' || (permit?.reason === 'Stop' && draft.remove !== undefined);
    const isOverridden = permit?.reason === 'LetGo';
    if (permit === undefined || !(restarts || isOverridden)) return draft;
    const { member, reason } = permit;
    const isRenewal = restarts && draft.why?.reason === 'RestartingForCertificate';
    const unsafe =
      (isRenewal ? await whyEditIsStaged(this.#database, found, member) : null) ??
      (restarts ? await whyRestartUnsafe(this.#database, found, member, reason === 'Update') : null);
    const begun = unsafe
      ? undefined
      : await beginRestart(this.#actions, found, member, { isOverridden, pausesWrites: true });
    const nextStart = unsafe ?? begun?.refusal;
    return nextStart === undefined ? { ...draft, begun } : decide({ ...snapshot, nextStart });
  }

  async #observe(before: PolicyTarget): Promise<Observation> {
    const { client, clock, onError } = this.#options;
    const startedAt = clock.monotonic();
    const reports = await this.#database.query(before);
    const answers = reports && (await withStrangers(this.#database, before, reports));
    const logged = answers && this.#logs ? withLogFindings(answers, await this.#logs.of(before)) : answers;
    const data = logged && this.#certificates ? await this.#certificates.addTo(logged, before) : logged;
    const { facts } = before.snapshot;
    const next = facts.condemned[0] ?? outdatedOf(facts).at(-1)?.pod;
    let checked = before;
    for (const pod of [next, ...renewedPods(before.snapshot)]) checked = await this.#reader.withClaimsOf(pod, checked);
    const target = await this.#reader.withRenewal(checked);
    const answered = withAnswers(target.snapshot, data, clock.now());
    // The gates do not depend on the locations, and the next query tries again.
    const snapshot = await withLocations(client, answered).catch((error: unknown) => {
      onError?.(keyOf(target.policy), error);
      return answered;
    });
    this.#queries.record(keyOf(target.policy), snapshot, startedAt, this.#policies.size);
    return { ...target, snapshot };
  }
}

const observed = ({ metadata }: DataPolicy) => ({ observedGeneration: metadata.generation ?? 0 });

/** Whether the spec has changed since the status was written. */
const hasNewSpec = ({ metadata: { generation = 0 }, status: { observedGeneration = 0 } = {} }: DataPolicy): boolean =>
  observedGeneration > 0 && observedGeneration !== generation;

/**
 * Whether an update to a policy needs a reconciliation. Most status changes are the controller's own writes, and are
 * ignored. The exception is a change of the pod UID in `status.permit` or `status.action`, because the admission
 * webhook writes those fields too.
 */
const needsReconcile = (policy: DataPolicy, before: DataPolicy): boolean =>
  policy.metadata.generation !== before.metadata.generation ||
  policy.metadata.annotations?.[OVERRIDE_ANNOTATION] !== before.metadata.annotations?.[OVERRIDE_ANNOTATION] ||
  policy.status?.permit?.uid !== before.status?.permit?.uid ||
  policy.status?.action?.uid !== before.status?.action?.uid;
