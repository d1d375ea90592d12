import type { Manifest } from '../../../client/manifests/index.ts';
import { STATEFUL_SETS } from '../../../client/resources.ts';
import { ALL_THE_SAME, DATA_POLICIES, type DataPolicy, policySpec } from '../../../operations/base/data-policy.ts';
import type { StatefulSet } from '../../../operations/base/observed.ts';
import { type DataProfile, profileFor } from '../../../operations/members/index.ts';
import { HELD } from '../../../operations/policy/decision.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { DatabaseOfPod } from '../../database/in-world.ts';
import type { JournalEntry } from '../../observe/journal.ts';
import type { World } from '../../world/world.ts';
import type { Conduct } from '../conduct.ts';
import type { Scenario } from '../scenario.ts';
import { POLICIES, setKey, setOfMember, setsOf } from '../sets.ts';
import type { Stage } from '../stage.ts';
import { installPolicy, installProfiles } from './install.ts';
import { PlayedSet } from './played-set.ts';
import type { DataEvent, DataReport } from './report.ts';
import { speaksOfData } from './steps.ts';

export interface DataOptions {
  readonly stage: Stage;
  readonly scenario: Scenario;
  /** The CustomResourceDefinitions of DataPolicy and DataProfile; needed where data are played. */
  readonly definitions?: readonly Manifest[];
  /** Plays the members of sets that have a policy, and leaves the policy out. */
  readonly withoutPolicies?: boolean;
}

export const playsData = ({ stage, scenario }: DataOptions): boolean =>
  stage.data.policies.length > 0 || speaksOfData(scenario);

/** Numbers in reasons grow while the reason stays; those in names do not. */
const gistOf = (text: string): string => text.replace(/ \d+/g, '');
const reasonIn = (message: string): string => message.split(`.${ALL_THE_SAME}`)[0]!;

/** The data of a what-if: a database for each set that has a policy or that the scenario speaks of, and all that is told of them. */
export class DataPlay {
  readonly sets = new Map<string, PlayedSet>();
  /** Called whenever something is told: the world is not at rest. */
  onNews: () => void = () => {};
  readonly #o: DataOptions;
  readonly #withPolicy: ReadonlySet<string>;
  #world!: World;
  #conduct!: Conduct;
  #profiles: readonly DataProfile[] = [];
  #events: DataEvent[] = [];

  constructor(options: DataOptions) {
    this.#o = options;
    this.#withPolicy = new Set(
      options.stage.data.policies.map(
        ({ object: { metadata } }) => `${metadata.namespace ?? 'default'}/${metadata.name}`,
      ),
    );
  }

  readonly databaseOf: DatabaseOfPod = (namespace, pod) => this.sets.get(`${namespace}/${setOfMember(pod)}`)?.database;

  /** Prepares the stage, with profiles before it and policies after it. */
  async prepare(world: World, conduct: Conduct): Promise<void> {
    const { stage, definitions = [] } = this.#o;
    this.#world = world;
    this.#conduct = conduct;
    this.#profiles = await installProfiles(world, definitions, stage.data.profiles);
    world.journal.on((entry) => this.#on(entry));
    await stage.prepare(world, conduct);
    for (const policy of stage.data.policies) await installPolicy(world, policy, stage.data.live?.pods);
    if (stage.data.live !== undefined) await this.release();
  }

  /** Where policies are left out, takes them away with their partitions. New sets start with them, so that pods are placed alike in both runs. */
  async release(): Promise<void> {
    if (!this.#o.withoutPolicies) return;
    for (const key of this.#withPolicy) {
      const [namespace = '', name = ''] = key.split('/');
      await this.#world.client.delete({ ...DATA_POLICIES, namespace }, name);
    }
    for (const set of setsOf(this.#world)) {
      if (!this.#withPolicy.has(setKey(set)) || !set.spec.updateStrategy?.rollingUpdate?.partition) continue;
      const { namespace = '', name = '' } = set.metadata;
      const spec = { updateStrategy: { rollingUpdate: { partition: 0 } } };
      await this.#world.client.patch({ ...STATEFUL_SETS, namespace }, name, 'merge', { spec });
    }
  }

  #on(entry: JournalEntry): void {
    if (entry.kind === 'write' && entry.event.type === 'put') {
      const { key, entry: now, previous } = entry.event;
      if (key.startsWith('apps/statefulsets/') && previous === null) this.#add(now.value);
      if (key.startsWith(POLICIES)) this.#policyWritten(now.value, previous?.value);
    }
    for (const played of this.sets.values()) played.on(entry);
  }

  #add(object: KubeObject): void {
    const key = setKey(object);
    const set = object as unknown as StatefulSet;
    const profile = profileFor(set, this.#profiles);
    if (!(this.#withPolicy.has(key) && profile !== undefined) && !speaksOfData(this.#o.scenario, object)) return;
    const { live } = this.#o.stage.data;
    const found = live && (live.found.get(key) ?? {});
    const tell = (kind: DataEvent['kind'], says: string): void => this.#tell(key, kind, says);
    this.sets.set(key, new PlayedSet({ set, profile, found, world: this.#world, conduct: this.#conduct, tell }));
  }

  #policyWritten(policy: DataPolicy, before: DataPolicy | undefined): void {
    const { timeline = [], phase, message = '' } = policy.status ?? {};
    const old = before?.status ?? {};
    const told = new Set(old.timeline?.map(({ time, says }) => time + says));
    for (const { time, says } of timeline)
      if (!told.has(time + says) && !says.startsWith(HELD)) this.#tell(setKey(policy), 'policy', says);
    // Its timeline has the first reason of a hold only.
    if (phase === 'Held' && gistOf(message) !== gistOf(old.message ?? ''))
      this.#tell(setKey(policy), 'held', HELD + reasonIn(message));
  }

  #tell(set: string, kind: DataEvent['kind'], says: string): void {
    this.#events.push({ atMs: this.#world.clock.monotonic(), set, kind, says });
    this.onNews();
  }

  /** Tells an answer of the API, once a step, if it is a refusal by the guard; false for any other. */
  refused(set: string, what: string, { message }: Error): boolean {
    if (!message.includes(ALL_THE_SAME)) return false;
    const says = `refused to ${what}: ${reasonIn(message).replace(/^.*?: /, '')}`;
    if (!this.#events.some((event) => event.set === set && gistOf(event.says) === gistOf(says)))
      this.#tell(set, 'refused', says);
    return true;
  }

  /** What was told since the last call. */
  takeEvents(originMs: number): readonly DataEvent[] {
    const events = this.#events.map((event) => ({ ...event, atMs: Math.round(event.atMs - originMs) }));
    this.#events = [];
    return events;
  }

  /** Sets that are to run and take no writes. */
  unwritable(): readonly string[] {
    return [...this.sets]
      .filter(([, set]) => set.replicas > 0 && set.database.whyNoWrites() !== null)
      .map(([key]) => key);
  }

  /** How long policies and databases may be silent before they go on. */
  slownessMs(): number {
    const policies = this.#o.stage.data.policies.map(({ object }) => policySpec(object));
    const elections = [...this.sets.values()].map(({ database }) => database.nature.electAfterMs);
    return Math.max(
      0,
      ...policies.map(({ soakMs, observeMs }) => soakMs + 2 * observeMs),
      ...elections.filter(Number.isFinite),
    );
  }

  /** Policies that had nothing to operate. */
  notes(): readonly string[] {
    return [...this.#withPolicy]
      .filter((key) => !this.sets.has(key))
      .map((key) =>
        this.#world.history.versions(`apps/statefulsets/${key}`).length === 0
          ? `DataPolicy ${key} does nothing: there is no StatefulSet of that name`
          : `no DataProfile fits ${key}: its writes are not played`,
      );
  }

  report(originMs: number): readonly DataReport[] {
    return [...this.sets].map(([set, played]) => ({
      set,
      policy: this.#withPolicy.has(set) && !this.#o.withoutPolicies,
      ...played.report(originMs),
    }));
  }
}
