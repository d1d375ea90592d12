import { deepEqual } from '../../../base/json.ts';
import { STATEFUL_SETS } from '../../../client/resources.ts';
import {
  DATA_POLICIES,
  type DataPolicy,
  setsOf as namesIn,
  PARTITION_ANNOTATION,
  policySpec,
  type StoredReason,
  withoutOverrideHint,
} from '../../../operations/base/data-policy.ts';
import type { StatefulSet } from '../../../operations/base/observed.ts';
import type { Reason } from '../../../operations/base/reason.ts';
import { standbyOf } from '../../../operations/base/standby-set.ts';
import { restartOf } from '../../../operations/databases/day-two.ts';
import { failover } from '../../../operations/failover/reasons.ts';
import { type DataProfile, profileFor } from '../../../operations/members/index.ts';
import { refusalReason } from '../../../operations/policy/index.ts';
import { PARTITION_MANAGER } from '../../../operations/policy/partition.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isReady } from '../../checkers/facts.ts';
import type { DatabaseOfPod } from '../../database/in-world.ts';
import { UNSIMULATED_FACTS } from '../../database/stand-in.ts';
import type { JournalEntry } from '../../observe/journal.ts';
import type { World } from '../../world/world.ts';
import type { PodBehavior } from '../pod-behavior.ts';
import type { Scenario } from '../scenario.ts';
import { POLICIES, setKey, setOfMember, setsOf } from '../sets.ts';
import type { Stage } from '../stage.ts';
import { obstacleToFailover } from './assumptions.ts';
import { setsOfDatabase } from './database-sets.ts';
import { type Request, requestRefused } from './events.ts';
import { installPolicy, installProfiles } from './install.ts';
import type { DataEvent, DataReport } from './report.ts';
import { SimulatedSet } from './simulated-set.ts';
import { simulatedSetOf, speaksOfData } from './steps.ts';

export interface DataOptions {
  readonly stage: Stage;
  readonly scenario: Scenario;
  /** If true, the same databases are simulated, but without their DataPolicies. */
  readonly withoutPolicies?: boolean;
}

export const simulatesData = ({ stage, scenario }: DataOptions): boolean =>
  stage.data.policies.length > 0 || speaksOfData(scenario);

/**
 * The DataPolicy reasons that describe a leader change. The report omits policy events with these reasons, because the
 * simulated database already reports each leader change, with its exact time.
 */
const LEADER_CHANGES: readonly (string | undefined)[] = ['Failover', 'SwitchoverComplete'];

/** Identifies a reason while ignoring its numbers, so that a growing lag counts as the same reason. */
const reasonKey = ({ reason, subject, params }: StoredReason): string =>
  JSON.stringify([reason, subject, params], (_, value) => (typeof value === 'number' ? 0 : value));

/**
 * Simulates the databases of a scenario and collects their events. A StatefulSet gets a database if it has a
 * DataPolicy, or if the scenario has a database step for it, such as `lag` or `leader`.
 */
export class DataSimulation {
  readonly sets = new Map<string, SimulatedSet>();
  /** Called for each event. An event means that the cluster has not settled yet. */
  onEvent: () => void = () => {};
  readonly #o: DataOptions;
  readonly #withPolicy: ReadonlySet<string>;
  readonly #inSeveralSets: ReadonlySet<string>;
  /**
   * StatefulSets whose DataPolicy runs, but whose database is not simulated. The simulation supports only databases
   * that have a single leader and consist of a single StatefulSet.
   */
  readonly #unsimulated = new Set<string>();
  #world!: World;
  #podBehavior!: PodBehavior;
  #profiles: readonly DataProfile[] = [];
  #events: DataEvent[] = [];

  constructor(options: DataOptions) {
    this.#o = options;
    const policies = options.stage.data.policies.map(({ object }) =>
      namesIn(object).map((name) => `${object.metadata.namespace ?? 'default'}/${name}`),
    );
    this.#withPolicy = new Set(policies.flat());
    this.#inSeveralSets = new Set(policies.filter((keys) => keys.length > 1).flat());
  }

  readonly databaseOf: DatabaseOfPod = (namespace, pod) => {
    const key = `${namespace}/${setOfMember(pod)}`;
    if (!this.#unsimulated.has(key)) return simulatedSetOf(this.sets, key)?.database;
    const runsAs = (name: string): boolean => {
      const object = this.#world.history.now(`core/pods/${namespace}/${name}`);
      return object !== null && isReady(object);
    };
    return { runsAs, answer: () => UNSIMULATED_FACTS };
  };

  /** Installs the DataProfiles, creates the scenario's initial objects, and then installs the DataPolicies. */
  async prepare(world: World, podBehavior: PodBehavior): Promise<void> {
    const { stage } = this.#o;
    this.#world = world;
    this.#podBehavior = podBehavior;
    this.#profiles = await installProfiles(world, stage.data.profiles);
    world.journal.on((entry) => this.#on(entry));
    await stage.prepare(world, podBehavior);
    for (const policy of stage.data.policies) await installPolicy(world, policy, stage.data.live?.pods);
    if (stage.data.live !== undefined) await this.release();
  }

  /**
   * If `withoutPolicies` is set, deletes the DataPolicies and resets the partitions of their StatefulSets.
   *
   * The setup always installs the policies, so that pods start on the same nodes in every simulation that is compared.
   * A simulation without policies therefore has to remove them afterwards.
   */
  async release(): Promise<void> {
    if (!this.#o.withoutPolicies) return;
    for (const { object } of this.#o.stage.data.policies) {
      const { namespace = 'default', name = '' } = object.metadata;
      await this.#world.client.delete({ ...DATA_POLICIES, namespace }, name);
    }
    for (const set of setsOf(this.#world)) {
      if (!this.#withPolicy.has(setKey(set))) continue;
      const { namespace = '', name = '' } = set.metadata;
      const spec = set.spec.updateStrategy?.rollingUpdate && { updateStrategy: { rollingUpdate: { partition: 0 } } };
      const patch = { metadata: { annotations: { [PARTITION_ANNOTATION]: null } }, ...(spec && { spec }) };
      const options = { fieldManager: PARTITION_MANAGER };
      await this.#world.client.patch({ ...STATEFUL_SETS, namespace }, name, 'merge', patch, '', options);
    }
  }

  #on(entry: JournalEntry): void {
    if (entry.kind === 'write' && entry.event.type === 'put') {
      const { key, entry: now, previous } = entry.event;
      if (key.startsWith('apps/statefulsets/') && previous === null) this.#add(now.value);
      if (key.startsWith(POLICIES)) this.#policyWritten(now.value, previous?.value);
    }
    for (const simulated of this.sets.values()) simulated.on(entry);
  }

  #add(object: KubeObject): void {
    const key = setKey(object);
    const set = object as unknown as StatefulSet;
    const matching = profileFor(set, this.#profiles);
    const policy = this.#failoverPolicyOf(set, matching);
    // Its members join the database of the leader's StatefulSet.
    if (standbyOf(object) !== undefined || (policy && namesIn(policy)[0] !== object.metadata.name)) return;
    if (policy === undefined && matching !== undefined && (matching.verdicts === true || this.#inSeveralSets.has(key)))
      this.#unsimulated.add(key);
    const profile = this.#unsimulated.has(key) ? undefined : matching;
    if (!(this.#withPolicy.has(key) && profile !== undefined) && !speaksOfData(this.#o.scenario, object)) return;
    const { live } = this.#o.stage.data;
    const found = live && (live.found.get(key) ?? {});
    const record = (
      kind: DataEvent['kind'],
      { message: says, ...data }: Reason,
      subject = object.metadata.name ?? '',
    ): void => this.#record({ set: key, kind, ...data, subject, says });
    const failover = policy && this.#failoverOf(policy, set, profile!);
    this.sets.set(
      key,
      new SimulatedSet({ set, profile, found, failover, world: this.#world, podBehavior: this.#podBehavior, record }),
    );
  }

  #failoverPolicyOf({ metadata }: StatefulSet, profile: DataProfile | undefined): DataPolicy | undefined {
    if (restartOf(profile?.name).standbys === undefined) return undefined;
    const policies: readonly DataPolicy[] = this.#o.stage.data.policies.map(({ object }) => object);
    return policies.find(
      (policy) =>
        policySpec(policy).failsOver &&
        (policy.metadata.namespace ?? 'default') === metadata.namespace &&
        namesIn(policy).includes(metadata.name ?? ''),
    );
  }

  #failoverOf(policy: DataPolicy, set: StatefulSet, profile: DataProfile) {
    const { stage, withoutPolicies } = this.#o;
    const world = this.#world;
    const live = stage.data.live && { status: policy.status ?? {}, now: world.clock.now() };
    const paused = policySpec(policy).paused ? failover.PolicyPaused({}).message : undefined;
    const key = `${POLICIES}${set.metadata.namespace}/${policy.metadata.name}`;
    return {
      obstacle: withoutPolicies ? 'it has no DataPolicy' : (paused ?? obstacleToFailover(set, profile, live)),
      policy: () => world.history.now(key) as DataPolicy | null,
      sets: () => setsOfDatabase(world, policy, this.#profiles),
    };
  }

  #policyWritten(policy: DataPolicy, before: DataPolicy | undefined): void {
    const { status = {} } = policy;
    const old = before?.status ?? {};
    const add = (kind: DataEvent['kind'], stored: StoredReason, says: string): void => {
      const { reason = '', subject = policy.metadata.name ?? '', params = {}, override } = stored;
      this.#record({ set: setKey(policy), kind, reason, subject, params, ...(override && { override }), says });
    };
    for (const entry of status.timeline ?? [])
      if (
        entry.override === undefined &&
        !LEADER_CHANGES.includes(entry.reason) &&
        !old.timeline?.some((each) => deepEqual(each, entry))
      )
        add('policy', entry, entry.says);
    // While a DataPolicy stays in phase Held, its timeline records only the first reason. Read the reason from the
    // status, so that later reasons are reported too.
    if (status.phase === 'Held' && (old.phase !== 'Held' || reasonKey(status) !== reasonKey(old)))
      add('held', status, withoutOverrideHint(status));
  }

  #record(event: Omit<DataEvent, 'atMs'>): void {
    this.#events.push({ atMs: this.#world.clock.monotonic(), ...event });
    this.onEvent();
  }

  /**
   * If `error` is a refusal by a DataPolicy, records it as an event and returns its reason code. A refusal that repeats
   * within a scenario step is recorded only once. Returns undefined for any other error.
   */
  refused(set: string, request: Request, subject: string, error: unknown): string | undefined {
    const why = refusalReason(error);
    if (why === undefined) return undefined;
    const { message: says, ...data } = requestRefused(request, subject, why);
    const event = { set, kind: 'refused', ...data, subject, says } as const;
    if (!this.#events.some((each) => each.set === set && reasonKey(each) === reasonKey(event))) this.#record(event);
    return why.reason;
  }

  /** Returns and clears the events since the last call. */
  takeEvents(originMs: number): readonly DataEvent[] {
    const events = this.#events.map((event) => ({ ...event, atMs: Math.round(event.atMs - originMs) }));
    this.#events = [];
    return events;
  }

  /** Sets that should be running but accept no writes. */
  unwritable(): readonly string[] {
    return [...this.sets]
      .filter(([, set]) => set.replicas > 0 && set.database.whyNoWrites() !== null)
      .map(([key]) => key);
  }

  /** The longest time that a policy or database may wait between two visible actions. */
  slownessMs(): number {
    const policies = this.#o.stage.data.policies.map(({ object }) => policySpec(object));
    const elections = [...this.sets.values()].map(({ database }) => database.failover.electAfterMs);
    return Math.max(
      0,
      ...policies.map(({ soakMs, observeMs }) => soakMs + 2 * observeMs),
      ...elections.filter(Number.isFinite),
    );
  }

  /** Returns a warning for each set whose DataPolicy had no effect, or ran without a simulated database. */
  notes(): readonly string[] {
    return [...this.#withPolicy]
      .filter((key) => simulatedSetOf(this.sets, key) === undefined || this.#unsimulated.has(key))
      .map((key) => {
        if (this.#unsimulated.has(key))
          return `the database of ${key} is not simulated, so whether it loses writes is unknown. Its policy assumes that every Ready member is healthy and may stop, and that actions take no time`;
        return this.#world.history.versions(`apps/statefulsets/${key}`).length === 0
          ? `DataPolicy ${key} has no effect: no StatefulSet has that name`
          : `no DataProfile matches ${key}, so its writes are not simulated`;
      });
  }

  report(originMs: number): readonly DataReport[] {
    return [...this.sets].map(([set, simulated]) => ({
      set,
      policy: this.#withPolicy.has(set) && !this.#o.withoutPolicies,
      ...simulated.report(originMs),
    }));
  }
}
