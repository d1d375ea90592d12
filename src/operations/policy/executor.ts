import { sleep } from '../../base/clock.ts';
import type { EventRecorder } from '../../client/events.ts';
import { PODS } from '../../client/resources.ts';
import { type ActionStatus, POLICY_ANNOTATION, type PolicyStatus } from '../base/data-policy.ts';
import type { SetFacts } from '../base/facts/set-facts.ts';
import { DatabaseClient, type DatabaseClientOptions } from './database-client.ts';
import { type Decision, type Switchover, switchoverFailed } from './decision.ts';
import { type VolumeKeeper, withVolumeStep } from './departing-volumes.ts';
import { followRestart, withRestart } from './leader-restart.ts';
import { ownsPartitionField, recordedPartition, writePartition } from './partition.ts';
import { objectOf, PolicyReader, type PolicyTarget } from './reader.ts';
import { about, certificates, progress, type Statement } from './reasons.ts';
import { ROLE_LABEL, roleChanges } from './roles.ts';
import { type KeepClaims, runScaleUpStep } from './scale-up/run.ts';
import { focusOn, governedSets, standbySetIn, waitingPartition } from './sets.ts';
import { isObserved, leadersOf, type PolicySnapshot } from './snapshot.ts';
import { storeAction, storeDecision, storeEvent } from './store.ts';
import { FAILED_SWITCHOVER_TIMEOUT_MS, SWITCHOVER_TIMEOUT_MS } from './switchovers.ts';

/** A policy with its StatefulSets and pods. If the members were queried, the snapshot also has their answers. */
export interface Observation extends PolicyTarget {
  readonly snapshot: PolicySnapshot;
}

interface ExecutorOptions extends DatabaseClientOptions {
  readonly recorder: EventRecorder;
  readonly observe: (target: PolicyTarget) => Promise<Observation>;
  readonly isStopped: () => boolean;
  readonly keepClaims?: KeepClaims | undefined;
  readonly volumeKeeper?: VolumeKeeper | undefined;
}

/** Stores a decision and carries it out. */
export class Executor {
  readonly #options: ExecutorOptions;
  readonly #reader: PolicyReader;
  readonly #database: DatabaseClient;

  constructor(options: ExecutorOptions) {
    this.#options = options;
    this.#reader = new PolicyReader(options);
    this.#database = new DatabaseClient(options);
  }

  /** Records what the members reported, without deciding anything. */
  record(found: Observation): Promise<void> {
    return this.#store(found, found.snapshot.status, [], false);
  }

  /**
   * Stores the decision in the policy's status, and then acts on it. Storing comes first, so that a restart of the
   * controller does not lose the permit, the action or the last known leader.
   */
  async carryOut(found: Observation, decision: Decision, status: PolicyStatus): Promise<void> {
    const { remove, switchover, removeVoter, forget, action, step } = decision;
    const next = decision.begun ? withRestart(status, decision.begun, found.snapshot.now) : status;
    await this.#store(found, next, decision.events, decision.overrideUsed === true);
    await this.#writePartitions(found, decision.partition);
    if (remove !== undefined) {
      const target = { ...PODS, namespace: found.snapshot.facts.namespace };
      await this.#options.client.delete(target, remove.member, { preconditions: { uid: remove.uid } });
    }
    if (removeVoter !== undefined) {
      const { member, id, by } = removeVoter;
      const error = await this.#database.request(found, 'leave', by, { leaving: member, id });
      if (error !== undefined)
        await this.#warn(found, about(member, progress.VoterRemovalFailed({ member, by, error })));
    }
    if (forget !== undefined) {
      const { member, by } = forget;
      const error = await this.#database.request(found, 'forget', by, { leaving: member });
      if (error !== undefined) await this.#warn(found, about(member, progress.ForgetFailed({ member, by, error })));
    }
    for (const member of decision.reload ?? []) {
      const error = await this.#database.reloadCertificate(found, member);
      if (error !== undefined)
        await this.#warn(found, about(member, certificates.CertificateReloadFailed({ member, error })));
    }
    if (step === true && action !== undefined) await this.#step(found, action);
    if (decision.scaleUpStep === true) await this.#scaleUpStep(found, next);
    if (switchover !== undefined) await this.#switchOver(found, switchover);
  }

  /** Advances the restart of a leader. Returns true if that has changed the status, which must then be read again. */
  async followRestart(found: Observation): Promise<boolean> {
    const { status, now } = found.snapshot;
    if (status.restart === undefined) return false;
    return followRestart(this.#database, found, status.restart, async (outcome) => {
      await this.#store(found, withRestart(status, outcome, now), [], false);
      if (outcome.why) this.#options.recorder.event(found.set, 'Warning', 'DataPolicy', outcome.why.message);
    });
  }

  async #store(found: Observation, status: PolicyStatus, events: readonly Statement[], overrideUsed: boolean) {
    const { client, recorder } = this.#options;
    await storeDecision(client, found.policy, status, overrideUsed);
    await this.#label(found, status);
    for (const { reason, params, message, override } of [...(found.snapshot.changes ?? []), ...events]) {
      if (reason === 'Failover') recorder.event(found.set, params.afterStop ? 'Normal' : 'Warning', reason, message);
      else recorder.event(found.set, override === undefined ? 'Normal' : 'Warning', 'DataPolicy', message);
    }
  }

  async #label({ snapshot }: Observation, { leader }: PolicyStatus): Promise<void> {
    const { data, spec } = snapshot;
    if (data === null || !spec.labelRoles) return;
    const pods = [governedSets(snapshot), standbySetIn(snapshot) ?? []]
      .flat()
      .flatMap(({ members, condemned }) => [...members.flatMap(({ pod }) => pod ?? []), ...condemned]);
    for (const { member, uid, role } of roleChanges(pods, data, leader, spec.maxLag)) {
      const metadata = { uid, labels: { [ROLE_LABEL]: role } };
      await this.#options.client.patch({ ...PODS, namespace: data.namespace }, member, 'merge', { metadata });
    }
  }

  /**
   * Writes `partition` to the StatefulSet that the policy is working on. The partitions of the policy's other
   * StatefulSets are raised first, so that those sets are held back before this set may update a pod.
   */
  async #writePartitions({ snapshot }: Observation, partition: number | undefined): Promise<void> {
    const [active, ...waiting] = governedSets(snapshot);
    const isManaged = (facts: SetFacts): boolean => !snapshot.spec.paused && !facts.onDelete && isObserved(facts);
    const write = (facts: SetFacts, wanted: number) =>
      writePartition(this.#options.client, objectOf(facts), wanted, snapshot.policy);
    for (const facts of waiting.filter(isManaged))
      if (waitingPartition(facts) !== facts.partition || needsAdoption(facts, snapshot.policy))
        await write(facts, waitingPartition(facts));
    if (partition !== undefined) await write(active!, partition);
    else if (isManaged(active!) && needsAdoption(active!, snapshot.policy)) await write(active!, active!.partition);
  }

  async #step(found: Observation, action: ActionStatus): Promise<void> {
    if (this.#options.isStopped()) return;
    const snapshot = focusOn(action.member, found.snapshot);
    const step = () => this.#database.step(found, action);
    const result = await withVolumeStep(this.#options.volumeKeeper, snapshot, action, step);
    await storeAction(this.#options.client, found.policy, action, result);
  }

  async #scaleUpStep(found: Observation, status: PolicyStatus): Promise<void> {
    const action = status.scaleUp?.action;
    if (action === undefined || this.#options.isStopped()) return;
    const target = { ...found, snapshot: { ...found.snapshot, status } };
    const result = await runScaleUpStep({ ...this.#options, database: this.#database }, target, action);
    await storeAction(this.#options.client, found.policy, action, result);
  }

  #warn({ set, policy }: PolicyTarget, event: Statement): Promise<void> {
    const { client, clock, recorder } = this.#options;
    recorder.event(set, 'Warning', 'DataPolicy', event.message);
    return storeEvent(client, policy, event, clock.now());
  }

  /**
   * Requests a switchover, waits for the new leader, and gives its pod the leader label immediately. Clients of the
   * leader Service cannot write until that label is set.
   */
  async #switchOver(before: Observation, switchover: Switchover): Promise<void> {
    const { clock, observe, isStopped } = this.#options;
    const { facts, spec } = before.snapshot;
    const error = await this.#database.requestSwitchover(before, switchover);
    const end = clock.monotonic() + (error === undefined ? SWITCHOVER_TIMEOUT_MS : FAILED_SWITCHOVER_TIMEOUT_MS);
    while (clock.monotonic() < end) {
      const target = isStopped() ? null : await this.#reader.find(facts.namespace, facts.name);
      if (target === null) return;
      const found = await observe(target);
      const leaders = leadersOf(found.snapshot);
      if (leaders.length === 1 && leaders[0] !== switchover.from) return this.record(found);
      await sleep(clock, spec.observeMs);
    }
    await this.#warn(before, switchoverFailed(switchover, error));
  }
}

/**
 * Whether `writePartition` must run to adopt the StatefulSet, even if the partition is already correct. True if:
 * - The set lacks the partition annotation.
 * - The set is annotated as belonging to another policy.
 * - Our controller still owns the partition in `managedFields`, as after an upgrade of Perdure. `writePartition` gives
 *   up that ownership, so that a user's server-side apply does not conflict.
 */
function needsAdoption(facts: SetFacts, policy = facts.name): boolean {
  const set = objectOf(facts);
  const named = set.metadata.annotations?.[POLICY_ANNOTATION] ?? facts.name;
  return recordedPartition(set) === undefined || named !== policy || ownsPartitionField(set);
}
