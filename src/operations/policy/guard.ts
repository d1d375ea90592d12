import { deepEqual } from '../../base/json.ts';
import { parseTime } from '../../base/time.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { controllerOf, keyOf, objectKey } from '../../client/meta.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type ActionStatus, DATA_POLICIES, type DataPolicy, type PolicyStatus } from '../base/data-policy.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { restartOf } from '../databases/day-two.ts';
import { driverOf } from '../members/driver.ts';
import { actionEvent } from './action-state.ts';
import { type Amendment, amendSetUpdate, type SetUpdate } from './amend.ts';
import { approvalOf } from './approval.ts';
import { DatabaseClient, type DatabaseClientOptions } from './database-client.ts';
import { type Switchover, switchoverFailed } from './decision.ts';
import type { Observation } from './executor.ts';
import { whyCannotRejoin } from './former-members.ts';
import { withFailedSwitchoverHeld, withHold } from './held-evictions.ts';
import { whyDeletionLosesData, whyStopLosesData } from './last-copy.ts';
import { type Begun, beginRestart, needsCopy, withRestart } from './leader-restart.ts';
import { isLost, isTaintEviction } from './lost-node.ts';
import { continueCommand, holdsRemoval } from './orphaned.ts';
import { isPartitionManaged } from './partition.ts';
import { whySwitchesFirst } from './pinned-leader.ts';
import { indexBySet } from './policy-index.ts';
import { PolicyReader, type PolicyTarget, stateOf } from './reader.ts';
import { about, gate, progress } from './reasons.ts';
import { Refusal, refusalOf } from './refusal.ts';
import { mayBeRejected, whyChangeRejected } from './replace.ts';
import { whyRestartUnsafe } from './restart-effects.ts';
import { SlowQueries } from './slow-queries.ts';
import { getsOtherRevision, type ObjectSnapshot, type PolicySnapshot } from './snapshot.ts';
import { withAnswers, withEvents, withPhase } from './status.ts';
import { judgeStop, judgeWithoutQuery, type StopRequest, type Verdict } from './stop.ts';
import { isStoppedByChange, isStoppedByPromotion, whyBudgetRefuses } from './stop-context.ts';
import { storeEvent, storeStatus, storeSwitchover } from './store.ts';
import { admitWorkload } from './succession/admit.ts';
import { restartsHeld } from './succession/held.ts';
import { whyAddsEmptyServer } from './succession/new-members.ts';
import { whyStartsWithoutData } from './succession/stopped.ts';
import { followerToEvictFirst, lastLeaderEvent } from './switchovers.ts';

export interface ReviewContext {
  /** The policy, if it was read from the API server for this review. */
  readonly policy?: DataPolicy;
  /** Receives the duration of each query of the members. */
  readonly onQuery?: (ms: number) => void;
}

/** An API write that is under admission review. */
export interface GuardedWrite extends ReviewContext {
  /** `remove` deletes a StatefulSet together with the objects that it owns. */
  readonly kind: 'create' | 'delete' | 'evict' | 'remove' | 'update';
  /** The workload to create, the pod to delete or evict, or the StatefulSet before its update or removal. */
  readonly object: KubeObject;
  /** The StatefulSet after the update. */
  readonly next?: KubeObject;
  readonly user: string;
  readonly dryRun: boolean;
  /** A deletion with a grace period of 0. */
  readonly force: boolean;
}

/** The maximum number of attempts to judge a request, if writing the policy keeps failing with a Conflict. */
const MAX_TRIES = 5;
/**
 * The minimum interval between writes of `status.action.wantedAt`. While a client retries an eviction, the guard renews
 * that timestamp to keep the `beforeStop` action from expiring. This limit avoids a write on every retry.
 */
const RENEWAL_MS = 20_000;
/** Kubelets' usernames. Their deletions are safe, because they come only after the pod's containers have exited. */
const NODES = /^system:node(:|$)/;
const CONTROLLERS = /^system:(?!serviceaccount:(?!kube-system:))/;
/** They delete only what has already lost its namespace or owner, and would retry for ever. */
const CLEANERS = /^system:serviceaccount:kube-system:(namespace-controller|generic-garbage-collector)$/;
/** The name of all controllers, those two among them, where they have no service accounts. */
const CONTROLLER_MANAGER = 'system:kube-controller-manager';

type Allowed = Verdict & { readonly kind: 'allowed'; readonly begun?: Begun | undefined };
type Refused = Verdict & { readonly kind: 'refused' };

interface GuardOptions extends DatabaseClientOptions {
  /**
   * Provides a cache of policies, which saves an API read for StatefulSets that have no policy. Pass this option only
   * inside the API server's process. A watch over a network can stall, and the guard would then allow unsafe writes
   * because their policy is missing from the cache.
   */
  readonly informers?: InformerFactory;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/** Rejects unsafe evictions, deletions, StatefulSet updates and new workloads, inside our API server or as another cluster's admission webhook. */
export class Guard {
  readonly #options: GuardOptions;
  readonly #reader: PolicyReader;
  readonly #database: DatabaseClient;
  readonly #slow: SlowQueries<Pick<PolicySnapshot, 'data'> & Pick<PolicyStatus, 'history'>>;
  readonly #slowStarts: SlowQueries<Begun | undefined>;
  readonly #policiesOf: ((set: string) => readonly DataPolicy[]) | undefined;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#reader = new PolicyReader(options);
    this.#database = new DatabaseClient(options);
    this.#slow = new SlowQueries(options.clock);
    this.#slowStarts = new SlowQueries(options.clock);
    this.#policiesOf = options.informers && indexBySet(options.informers.informer<DataPolicy>(DATA_POLICIES));
  }

  #mayHavePolicy(key: string): boolean {
    return this.#policiesOf === undefined || this.#policiesOf(key).length > 0;
  }

  /** How mutating admission changes an update of a StatefulSet. */
  amend(update: Omit<SetUpdate, 'now'>): Amendment | null {
    return amendSetUpdate({ ...update, now: this.#options.clock.now() });
  }

  /**
   * Checks whether a write is safe. If it is not, the returned promise rejects with a `Refusal`. Returns null if the
   * write can be allowed without an API read, for example because the pod is not in a StatefulSet.
   */
  judge(write: GuardedWrite): Promise<void> | null {
    const { object, kind, user } = write;
    if (kind === 'create') {
      const { client, clock, informers } = this.#options;
      const cached = informers?.informer(DATA_POLICIES).list(object.metadata.namespace);
      return cached?.length === 0 ? null : admitWorkload(client, clock, write);
    }
    if (kind === 'update') return this.#mayHavePolicy(keyOf(object)) ? this.#judgeChange(write) : null;
    if (kind === 'remove') {
      const isCleanup = CLEANERS.test(user) || user === CONTROLLER_MANAGER;
      return this.#mayHavePolicy(keyOf(object)) && !isCleanup ? this.#judgeRemoval(write) : null;
    }
    const owner = controllerOf(object);
    if (owner?.kind !== 'StatefulSet' || NODES.test(user)) return null;
    const key = objectKey(object.metadata.namespace, owner.name);
    if (this.#mayHavePolicy(key)) return this.#judgeStop(write, owner.name);
    const set = this.#options.informers?.informer(STATEFUL_SETS).byKey(key);
    return set !== undefined && isPartitionManaged(set) ? this.#judgeOrphan(write, owner.name) : null;
  }

  async #judgeOrphan(write: GuardedWrite, setName: string): Promise<void> {
    const { namespace = '', name = '', deletionTimestamp } = write.object.metadata;
    if (deletionTimestamp !== undefined || CLEANERS.test(write.user)) return;
    const set = await this.#reader.set(namespace, setName);
    if (set !== null && holdsRemoval(set, name)) throw new Refusal(write, gate.PolicyDeleted({}), continueCommand(set));
  }

  async #queried(found: PolicyTarget, { onQuery }: ReviewContext): Promise<PolicySnapshot> {
    const { policy, set, pods, snapshot } = found;
    const { action, history } = snapshot.status;
    const leaderEvent = lastLeaderEvent(snapshot.status);
    const state = [
      policy.metadata.generation,
      set.metadata.generation,
      action?.name,
      action?.done,
      leaderEvent?.reason,
      leaderEvent?.time,
      history?.flatMap(({ lost }) => lost?.leader ?? []),
      ...pods.map(stateOf),
    ];
    const { clock } = this.#options;
    const startedAt = clock.monotonic();
    const { data, history: before = [] } = await this.#slow.ask(keyOf(set), state.join(), async () => ({
      data: await this.#database.query(found),
      ...(history && { history }),
    }));
    onQuery?.(clock.monotonic() - startedAt);
    const now = clock.now();
    if (history === undefined || deepEqual(before, history)) return withAnswers(snapshot, data, now);
    // Against a history that was stored after the query began, a reused answer would look like lost writes.
    const queried = withAnswers({ ...snapshot, status: { ...snapshot.status, history: before } }, data, now);
    return { ...queried, status: { ...queried.status, history } };
  }

  async #judgeStop(write: GuardedWrite, setName: string): Promise<void> {
    const { metadata } = write.object;
    const request: StopRequest = { byController: CONTROLLERS.test(write.user), force: write.force };
    const given = write.object as unknown as Pod;
    if (request.byController && isTaintEviction(given) && (await isLost(given, this.#options.client))) return;
    for (let attempt = 1; ; attempt++) {
      const target = await this.#reader.find(
        metadata.namespace ?? '',
        setName,
        attempt === 1 ? write.policy : undefined,
      );
      if (target === null) return this.#judgeOrphan(write, setName);
      const pod = target.pods.find((each) => each.metadata.uid === metadata.uid);
      if (pod === undefined) return;
      if (write.kind === 'delete' && (await isStoppedByPromotion(this.#options.client, pod, target.snapshot))) return;
      // A terminating PVC disappears with its pod, so `withClaimsOf` reports it as a risk. Skip that check if a user
      // deletes the pod directly. Deleting a PVC and then its pod is how users discard a volume on purpose.
      const isDeliberate = write.kind === 'delete' && !request.byController;
      const found = isDeliberate ? target : await this.#reader.withClaimsOf(pod, target);
      const early = judgeWithoutQuery(pod, found.snapshot, request);
      const queried = early === null ? await this.#queried(found, write) : undefined;
      const snapshot = queried ?? found.snapshot;
      let verdict = early ?? (await this.#verdictOn(pod, { ...found, snapshot: queried! }, request, write));
      if (verdict.kind === 'allowed') verdict = await this.#prepareRestart(pod, found, queried, verdict, write);
      if (queried !== undefined && (await this.#reader.hasChanged(found, metadata.name))) {
        if (attempt < MAX_TRIES) continue;
        verdict = { kind: 'refused', why: gate.ChangingTooFast({}) };
      }
      try {
        if (verdict.kind === 'prepare' && !write.dryRun) await this.#prepare(found, verdict.action);
        if (verdict.kind === 'switchover' && !write.dryRun)
          await this.#switchOver(
            write.kind === 'evict' ? withFailedSwitchoverHeld(found, pod, write.user) : found,
            verdict.switchover,
          );
        if (verdict.kind === 'refused' && write.kind === 'evict' && !write.dryRun)
          await this.#recordHold(found, pod, write.user, verdict.why);
        if (verdict.kind !== 'allowed') throw this.#refuseStop(write, { ...found, snapshot }, verdict);
        if (write.dryRun || (verdict.permit === undefined && verdict.overrideUsed !== true)) return;
        await this.#grant({ ...found, snapshot }, verdict, write);
        return;
      } catch (error) {
        // After a Conflict, judge the request again, because another member may have been granted the permit in the
        // meantime.
        if (!isStatus(error, 'Conflict')) throw error;
        // `kubectl drain` retries a refusal, but gives up on any other error.
        if (attempt === MAX_TRIES) throw refusalOf(write, gate.ChangingTooFast({}), snapshot);
      }
    }
  }

  /** Judges a stop by the members' reports, and then reads the further facts that its verdict depends on. */
  async #verdictOn(pod: Pod, found: Observation, request: StopRequest, write: GuardedWrite): Promise<Verdict> {
    const { snapshot } = found;
    const draft = judgeStop(pod, snapshot, request);
    if (draft.kind === 'switchover') {
      const placed = await this.#reader.withCordons(snapshot);
      const verdict = judgeStop(pod, placed, request);
      const member =
        write.kind === 'evict' && verdict.kind === 'switchover' && followerToEvictFirst(verdict.switchover, placed);
      return member ? { kind: 'refused', why: gate.FollowerOnCordonedNode({ member }) } : verdict;
    }
    const isDrained = draft.kind === 'allowed' && write.kind === 'evict';
    const why = isDrained ? await whySwitchesFirst(this.#database, found, pod) : null;
    return why === null ? draft : { kind: 'refused', why };
  }

  /**
   * Makes the last checks of a stop that the gates allow, and keeps a leader's copy. An override and a recent permit of
   * the controller need no query, so `queried` may be missing.
   */
  async #prepareRestart(
    pod: Pod,
    target: PolicyTarget,
    queried: PolicySnapshot | undefined,
    verdict: Allowed,
    write: GuardedWrite,
  ): Promise<Allowed | Refused> {
    const { client, clock } = this.#options;
    const { name = '', uid = '' } = pod.metadata;
    const { facts, profile, status } = target.snapshot;
    const isOverridden = verdict.overrideUsed === true;
    const mayKeepCopy = isOverridden && isReady(pod) && restartOf(profile?.name).copies !== undefined;
    if ((queried === undefined && !mayKeepCopy) || facts.condemned.includes(pod)) return verdict;
    if (profile === undefined || !driverOf(profile).runsScripts) return verdict;
    if (await isStoppedByChange(client, name, target.snapshot)) return verdict;
    const found = { ...target, snapshot: queried ?? (await this.#queried(target, write)) };
    const state = [
      target.set.metadata.generation,
      target.policy.metadata.generation,
      write.kind,
      write.dryRun,
      isOverridden,
    ];
    const startedAt = clock.monotonic();
    const begun = await this.#slowStarts.ask(uid, state.join(), async () => {
      const isRollout = write.kind === 'delete' && getsOtherRevision(pod, facts);
      const unsafe = isOverridden ? null : await whyRestartUnsafe(this.#database, found, name, isRollout);
      if (unsafe !== null) return { restart: undefined, refusal: unsafe };
      if (write.dryRun || !needsCopy(this.#database, found, name)) return undefined;
      const refusal = write.kind === 'evict' ? await whyBudgetRefuses(client, pod) : null;
      if (refusal !== null) return { restart: undefined, refusal };
      return beginRestart(this.#database, found, name, { isOverridden, pausesWrites: status.restart?.uid !== uid });
    });
    write.onQuery?.(clock.monotonic() - startedAt);
    return begun?.refusal === undefined ? { ...verdict, begun } : { kind: 'refused', why: begun.refusal };
  }

  /** Stores the permit (the approval to disrupt this one member) in the policy's status, before the pod is deleted. */
  #grant({ policy, snapshot }: PolicyTarget, verdict: Allowed, write: GuardedWrite): Promise<void> {
    const { permit, begun, overrideUsed = false } = verdict;
    const { history } = snapshot.status;
    const { status = {} } = policy;
    const { name: member = '' } = write.object.metadata;
    const now = this.#options.clock.now();
    const action = write.kind === 'evict' ? 'Evict' : 'Delete';
    const event = about(
      member,
      progress.DisruptionAllowed({ member, action, user: write.user, overridden: overrideUsed }),
    );
    const waiting = about(member, progress.AwaitingDisruption({ member }));
    const next: PolicyStatus = {
      ...(status.phase === 'Settled' ? withPhase(status, 'Waiting', waiting, now) : status),
      ...(permit === undefined ? {} : { permit, approval: approvalOf(permit, snapshot) }),
      // Store the data history now, so that a loss during the restart can be detected. Never record a loss here:
      // `#queried` may have reused old answers, which can look like lost data. If the loss is real, the policy
      // controller records it.
      ...(history?.every(({ lost }) => lost === undefined) && { history }),
      timeline: withEvents(status, [event], now),
    };
    return storeStatus(this.#options.client, policy, begun ? withRestart(next, begun, now) : next, overrideUsed);
  }

  /**
   * Stores an action for the policy controller to run. If the action is already stored, renews its `wantedAt`
   * timestamp, so that the action does not expire.
   */
  async #prepare({ policy, snapshot }: PolicyTarget, action: ActionStatus): Promise<void> {
    const { status = {} } = policy;
    const now = this.#options.clock.now();
    const { uid, wantedAt = '' } = status.action ?? {};
    if (uid === action.uid && now - parseTime(wantedAt) < RENEWAL_MS) return;
    const started = actionEvent(progress.ActionStarted, action, snapshot);
    const next: PolicyStatus = {
      ...(status.phase === 'Settled' ? withPhase(status, 'Waiting', started, now) : status),
      action,
      timeline: withEvents(status, status.action?.uid === action.uid ? [] : [started], now),
    };
    return storeStatus(this.#options.client, policy, next, false);
  }

  /** A failure does not change the answer. The client's next attempt is recorded instead. */
  async #recordHold({ policy }: PolicyTarget, pod: Pod, user: string, why: Reason): Promise<void> {
    const { client, clock, onError } = this.#options;
    await storeStatus(client, policy, withHold(policy.status ?? {}, pod, user, why, clock.now()), false).catch(
      (error: unknown) => isStatus(error, 'Conflict') || onError?.(keyOf(policy), error),
    );
  }

  #refuseStop(write: GuardedWrite, found: PolicyTarget, verdict: Exclude<Verdict, { kind: 'allowed' }>): Refusal {
    if (verdict.kind === 'refused') return refusalOf(write, verdict.why, found.snapshot);
    if (verdict.kind === 'prepare') {
      const { progress: cause, error } = verdict.action;
      return refusalOf(
        write,
        gate.PreparingToStop({ ...(cause && { cause }), ...(error && { error }) }),
        found.snapshot,
      );
    }
    const { from, to } = verdict.switchover;
    return refusalOf(write, gate.SwitchoverPending({ from, to }), found.snapshot);
  }

  /** Stores a switchover, and then requests it without waiting for the result. */
  async #switchOver(found: PolicyTarget, switchover: Switchover): Promise<void> {
    const { client, clock, onError } = this.#options;
    await storeSwitchover(client, found.policy, switchover, clock.now());
    void this.#database
      .requestSwitchover(found, switchover)
      .then(async (error) => {
        if (error !== undefined)
          await storeEvent(client, found.policy, switchoverFailed(switchover, error), clock.now());
      })
      .catch((error: unknown) => onError?.(keyOf(found.set), error));
  }

  async #judgeChange(write: GuardedWrite): Promise<void> {
    const { object, next } = write;
    if (next === undefined) return;
    if (restartsHeld(object, next, this.#options.clock.now()))
      return this.#judgeSet(write, async () => gate.BeingHeld({}));
    if (!mayBeRejected(object, next)) return;
    const { client } = this.#options;
    await this.#judgeSet(
      write,
      async (snapshot, query) =>
        (await whyChangeRejected(object, next, snapshot, query)) ??
        (await whyStartsWithoutData(client, next, snapshot)) ??
        (await whyStopLosesData(client, next, snapshot, query)) ??
        (await whyAddsEmptyServer(client, next, snapshot)) ??
        whyCannotRejoin(client, next, snapshot),
    );
  }

  #judgeRemoval(write: GuardedWrite): Promise<void> {
    return this.#judgeSet(write, (snapshot, query) => whyDeletionLosesData(this.#options.client, snapshot, query));
  }

  async #judgeSet(
    write: GuardedWrite,
    objection: (snapshot: ObjectSnapshot, query: () => Promise<PolicySnapshot>) => Promise<Reason | null>,
  ): Promise<void> {
    const { namespace = '', name = '' } = write.object.metadata;
    const found = await this.#reader.find(namespace, name, write.policy);
    if (found === null) return;
    const why = await objection(found.snapshot, () => this.#queried(found, write));
    if (why === null) return;
    if (found.snapshot.override !== name) throw refusalOf(write, why, found.snapshot);
    if (!write.dryRun) await storeStatus(this.#options.client, found.policy, found.policy.status ?? {}, true);
  }
}
