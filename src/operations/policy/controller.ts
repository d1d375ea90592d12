import { sleep } from '../../base/clock.ts';
import type { EventRecorder, EventRecorders } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf, splitKey } from '../../client/meta.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import { WorkQueue } from '../../client/work-queue.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { KnownLeader } from '../base/data-policy.ts';
import { DATA_POLICIES, type DataPolicy, OVERRIDE_ANNOTATION } from '../base/data-policy.ts';
import type { SetDataFacts } from '../members/index.ts';
import { decide, needsAnswers } from './decide.ts';
import { type Decision, type Switchover, switchoverFailed } from './decision.ts';
import { isMemberStatusOutdated } from './members.ts';
import {
  isPartitionManaged,
  ownsPartitionField,
  recordedPartition,
  releasePartition,
  writePartition,
} from './partition.ts';
import { PolicyReader, type PolicyTarget, type ReaderOptions } from './reader.ts';
import { about, progress, type Statement } from './reasons.ts';
import { ROLE_LABEL, roleChanges } from './roles.ts';
import { reconcileServices } from './services.ts';
import { isObserved, leadersOf, type PolicySnapshot } from './snapshot.ts';
import { hasServices, statusAfter, withAnswers, withPhase, withServices } from './status.ts';
import { storeEvent, storeStatus } from './store.ts';

const WORKERS = 8;
const MAX_BACKOFF_MS = 30_000;
/** How long to wait for a new leader; less if the request returned an error. */
const SWITCHOVER_TIMEOUT_MS = 60_000;
const REFUSED_SWITCHOVER_TIMEOUT_MS = 15_000;

export interface DataPoliciesOptions extends ReaderOptions {
  readonly informers: InformerFactory;
  /** Timeline entries are also recorded as events on the StatefulSet, where `kubectl describe` shows them. */
  readonly events: EventRecorders;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/**
 * The DataPolicy controller: an ordinary API client, so it runs on any cluster. It reads the objects before each decision and writes
 * with their resourceVersion, so neither a second instance nor a stale one can disrupt a second member.
 */
export class DataPolicies {
  readonly #options: DataPoliciesOptions;
  readonly #policies: Informer<DataPolicy>;
  readonly #queue: WorkQueue;
  readonly #reader: PolicyReader;
  readonly #recorder: EventRecorder;
  /** When each set's members were last queried, to respect `observeSeconds`. */
  readonly #queriedAt = new Map<string, number>();
  #stopped = false;

  constructor(options: DataPoliciesOptions) {
    this.#options = options;
    this.#reader = new PolicyReader(options);
    this.#recorder = options.events.recorder({ component: 'data-policy' });
    this.#policies = options.informers.informer<DataPolicy>(DATA_POLICIES);
    this.#queue = new WorkQueue({
      clock: options.clock,
      workers: WORKERS,
      handle: (key) => this.#handle(key),
      maxDelayMs: MAX_BACKOFF_MS,
    });
  }

  async start(): Promise<void> {
    const sets = this.#options.informers.informer(STATEFUL_SETS);
    const add = (object: KubeObject): void => this.#queue.add(keyOf(object));
    await Promise.all([this.#policies.start(), sets.start()]);
    this.#policies.on({
      add,
      delete: add,
      update: (policy, before) => {
        if (needsReconcile(policy, before)) add(policy);
      },
    });
    const ofPolicy = (set: KubeObject): void => {
      if (this.#policies.byKey(keyOf(set)) !== undefined || isPartitionManaged(set)) add(set);
    };
    sets.on({ add: ofPolicy, update: ofPolicy, delete: ofPolicy });
    this.#queue.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.stop();
  }

  async #handle(key: string): Promise<void> {
    try {
      const requeueMs = await this.#reconcile(key);
      this.#queue.forget(key);
      if (requeueMs !== undefined) this.#queue.addAfter(key, requeueMs);
    } catch (error) {
      this.#queue.addRateLimited(key);
      // A conflict with another writer is routine.
      if (!isStatus(error, 'Conflict')) this.#options.onError?.(key, error);
    }
  }

  async #reconcile(key: string): Promise<number | undefined> {
    const { client, clock } = this.#options;
    const { namespace, name } = splitKey(key);
    const [policy, set] = await Promise.all([this.#reader.policy(namespace, name), this.#reader.set(namespace, name)]);
    if (policy === null) {
      this.#queriedAt.delete(key);
      if (set !== null && isPartitionManaged(set)) await releasePartition(client, set);
      return undefined;
    }
    if (set === null) {
      const why = about(name, progress.StatefulSetNotFound({ name, namespace }));
      await storeStatus(client, policy, withPhase(policy.status ?? {}, 'Waiting', why, clock.now()), false);
      return undefined;
    }
    return this.#step(key, await this.#reader.at(policy, set));
  }

  /** Queries, decides, stores, acts. Returns the delay until the next reconciliation, if one is due. */
  async #step(key: string, found: PolicyTarget): Promise<number | undefined> {
    const { client, clock } = this.#options;
    const { policy, set } = found;
    const { labelRoles, observeMs } = found.snapshot.spec;
    const needs = needsAnswers(found.snapshot);
    const queries = needs || labelRoles || isMemberStatusOutdated(found.snapshot);
    // Rounded down, so that a fraction of a millisecond causes no requeue.
    const waitMs = Math.floor((this.#queriedAt.get(key) ?? Number.NEGATIVE_INFINITY) + observeMs - clock.monotonic());
    if (needs && found.snapshot.status.phase === 'Settled') {
      // Querying takes time, and `kubectl wait` may follow `kubectl set image` at once.
      const { status, now, facts } = found.snapshot;
      await storeStatus(
        client,
        policy,
        withPhase(status, 'Updating', about(facts.name, progress.QueryingMembers({})), now),
        false,
      );
      return 1;
    }
    if (needs && waitMs > 0) return waitMs;
    const problems = hasServices(found.snapshot)
      ? await reconcileServices(client, found).catch((error: Error) => [error.message])
      : [];
    const data = queries && waitMs <= 0 ? await this.#query(found) : null;
    const snapshot = withAnswers(found.snapshot, data, clock.now());
    if (needs && (await this.#reader.hasChanged(found, snapshot.status.permit?.member))) {
      await this.#record(found, snapshot);
      return 1;
    }
    const decision = decide(snapshot);
    const status = withServices(statusAfter(snapshot, decision), problems, snapshot);
    // The status is stored before any action, so that a restart loses neither the permit nor the last known leader.
    await storeStatus(client, policy, status, decision.overrideUsed === true);
    await this.#label(found, data, status.leader);
    for (const { message, override } of decision.events)
      this.#recorder.event(set, override === undefined ? 'Normal' : 'Warning', 'DataPolicy', message);
    await this.#act(found, decision);
    if (queries && waitMs > 0) return waitMs;
    return labelRoles ? Math.min(decision.requeueMs ?? observeMs, observeMs) : decision.requeueMs;
  }

  #query(found: PolicyTarget): Promise<SetDataFacts | null> {
    this.#queriedAt.set(keyOf(found.set), this.#options.clock.monotonic());
    return this.#reader.query(found);
  }

  /** Records what the members reported, without deciding anything. */
  async #record(found: PolicyTarget, { status, data }: PolicySnapshot): Promise<void> {
    await storeStatus(this.#options.client, found.policy, status, false);
    await this.#label(found, data, status.leader);
  }

  async #label(
    { pods, snapshot }: PolicyTarget,
    data: SetDataFacts | null,
    leader: KnownLeader | undefined,
  ): Promise<void> {
    if (data === null || !snapshot.spec.labelRoles) return;
    for (const { member, uid, role } of roleChanges(pods, data, leader)) {
      const metadata = { uid, labels: { [ROLE_LABEL]: role } };
      await this.#options.client.patch({ ...PODS, namespace: data.namespace }, member, 'merge', { metadata });
    }
  }

  async #act(found: PolicyTarget, { partition, remove, switchover, removeVoter, forget }: Decision): Promise<void> {
    const { client } = this.#options;
    const wanted = partition ?? (needsAdoption(found) ? found.snapshot.facts.partition : undefined);
    if (wanted !== undefined) await writePartition(client, found.set, wanted);
    if (remove !== undefined) {
      const { namespace = '' } = found.set.metadata;
      await client.delete({ ...PODS, namespace }, remove.member, { preconditions: { uid: remove.uid } });
    }
    if (removeVoter !== undefined) {
      const { member, id, by } = removeVoter;
      const error = await this.#reader.runAction(found, 'leave', by, { leaving: member, id });
      if (error !== undefined)
        await this.#warn(found, about(member, progress.VoterRemovalFailed({ member, by, error })));
    }
    if (forget !== undefined) {
      const { member, by } = forget;
      const error = await this.#reader.runAction(found, 'forget', by, { leaving: member });
      if (error !== undefined) await this.#warn(found, about(member, progress.ForgetFailed({ member, by, error })));
    }
    if (switchover !== undefined) await this.#switchOver(found, switchover);
  }

  #warn({ set, policy }: PolicyTarget, event: Statement): Promise<void> {
    this.#recorder.event(set, 'Warning', 'DataPolicy', event.message);
    return storeEvent(this.#options.client, policy, event, this.#options.clock.now());
  }

  /** Waits for a new leader and labels it at once: clients of the leader Service cannot write until then. */
  async #switchOver(before: PolicyTarget, switchover: Switchover): Promise<void> {
    const { clock } = this.#options;
    const { facts, spec } = before.snapshot;
    const error = await this.#reader.requestSwitchover(before, switchover);
    const end = clock.monotonic() + (error === undefined ? SWITCHOVER_TIMEOUT_MS : REFUSED_SWITCHOVER_TIMEOUT_MS);
    while (clock.monotonic() < end) {
      const found = this.#stopped ? null : await this.#reader.find(facts.namespace, facts.name);
      if (found === null) return;
      const snapshot = withAnswers(found.snapshot, await this.#query(found), clock.now());
      const leaders = leadersOf(snapshot);
      if (leaders.length === 1 && leaders[0] !== switchover.from) return this.#record(found, snapshot);
      await sleep(clock, spec.observeMs);
    }
    await this.#warn(before, switchoverFailed(switchover, error));
  }
}

/** Whether the partition lacks its annotation or still has us as its field manager, as after an upgrade of the operator. */
const needsAdoption = ({ set, snapshot: { spec, facts } }: PolicyTarget): boolean =>
  !spec.paused &&
  !facts.onDelete &&
  (recordedPartition(set) === undefined || ownsPartitionField(set)) &&
  isObserved(facts);

/** Status updates are ignored, except for a permit that the guard has granted. */
const needsReconcile = (policy: DataPolicy, before: DataPolicy): boolean =>
  policy.metadata.generation !== before.metadata.generation ||
  policy.metadata.annotations?.[OVERRIDE_ANNOTATION] !== before.metadata.annotations?.[OVERRIDE_ANNOTATION] ||
  policy.status?.permit?.uid !== before.status?.permit?.uid;
