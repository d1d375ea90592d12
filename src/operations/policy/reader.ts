import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { isStatus } from '../../schema/status.ts';
import { DATA_POLICIES, type DataPolicy, OVERRIDE_ANNOTATION, policySpec } from '../base/data-policy.ts';
import { isOwnedBy } from '../base/facts/owner.ts';
import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { NOTHING_OBSERVED, type Pod, type StatefulSet } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import { World } from '../base/world.ts';
import {
  type MemberTransport,
  profileFor,
  profilesIn,
  queryMembers,
  runAction,
  type SetDataFacts,
} from '../members/index.ts';
import type { Switchover } from './decision.ts';
import type { ObjectSnapshot } from './snapshot.ts';

export interface ReaderOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly transport: MemberTransport;
}

const UNKNOWN = { role: null, term: null, received: null, applied: null, version: null, format: null, voters: null };

/** A StatefulSet with its policy and pods, just read from the API server. */
export interface PolicyTarget {
  readonly policy: DataPolicy;
  readonly set: KubeObject;
  readonly pods: readonly Pod[];
  /** The members are queried separately, and only when needed. */
  readonly snapshot: ObjectSnapshot;
}

/** Reads the inputs of decisions. It never uses a cache, because any decision may disrupt a member. */
export class PolicyReader {
  readonly #options: ReaderOptions;

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  policy(namespace: string, name: string): Promise<DataPolicy | null> {
    return orNull(this.#options.client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name));
  }

  set(namespace: string, name: string): Promise<KubeObject | null> {
    return orNull(this.#options.client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name));
  }

  /** Null if the policy or its StatefulSet does not exist. */
  async find(namespace: string, name: string): Promise<PolicyTarget | null> {
    const [policy, set] = await Promise.all([this.policy(namespace, name), this.set(namespace, name)]);
    return policy === null || set === null ? null : this.at(policy, set);
  }

  async at(policy: DataPolicy, set: KubeObject): Promise<PolicyTarget> {
    const { client, clock } = this.#options;
    const { namespace = '' } = set.metadata;
    const typed = set as unknown as StatefulSet;
    const [{ items }, profiles] = await Promise.all([
      client.list<KubeObject>(
        { ...PODS, namespace },
        { labelSelector: labelSelectorMatcher(set.spec?.selector).toString() },
      ),
      profilesIn(client, { strictly: true }),
    ]);
    const pods = (items as unknown as readonly Pod[]).filter((pod) => isOwnedBy(pod, typed));
    const now = clock.now();
    const facts = setFacts(typed, new World({ ...NOTHING_OBSERVED, statefulSets: [typed], pods }, now));
    const override = policy.metadata.annotations?.[OVERRIDE_ANNOTATION];
    return {
      policy,
      set,
      pods,
      snapshot: {
        spec: policySpec(policy),
        status: policy.status ?? {},
        facts,
        profile: profileFor(typed, profiles),
        override,
        now,
      },
    };
  }

  /** Queries the members. Null if there is no profile, or no pod is running. */
  async query({ pods, snapshot }: Pick<PolicyTarget, 'pods' | 'snapshot'>): Promise<SetDataFacts | null> {
    const running = pods.filter(({ status }) => status.phase === 'Running');
    if (snapshot.profile === undefined || running.length === 0) return null;
    const { transport, clock } = this.#options;
    const data = await queryMembers(snapshot.facts.set, running, snapshot.profile, transport, () => clock.now());
    const queried = new Set(data.members.map(({ name }) => name));
    // Their state is as unknown as that of a running member that does not respond.
    const down = snapshot.facts.members
      .filter(({ name }) => !queried.has(name))
      .map(({ name }) => ({ ...UNKNOWN, name, at: clock.now(), silent: 'the pod is not running' }));
    return { ...data, members: [...data.members, ...down] };
  }

  /** Whether the StatefulSet's spec or this member's pod has changed since it was read. A query that times out takes seconds. */
  async hasChanged({ set, pods }: PolicyTarget, member: string | undefined): Promise<boolean> {
    const { namespace = '', name = '', uid, generation } = set.metadata;
    const [now, pod] = await Promise.all([
      this.set(namespace, name),
      member === undefined ? null : orNull(this.#options.client.get<KubeObject>({ ...PODS, namespace }, member)),
    ]);
    if (now === null || now.metadata.uid !== uid || now.metadata.generation !== generation) return true;
    const before = pods.find(({ metadata }) => metadata.name === member);
    return before !== undefined && (pod === null || stateOf(pod as unknown as Pod) !== stateOf(before));
  }

  /** Runs one of the profile's actions on a member, and returns its error, if any. Only the members' next reports prove success. */
  async runAction(
    { pods, snapshot }: PolicyTarget,
    action: 'handOver' | 'leave' | 'forget',
    by: string,
    names: Readonly<Record<string, string>>,
  ): Promise<string | undefined> {
    const { profile, facts } = snapshot;
    const pod = pods.find(({ metadata }) => metadata.name === by);
    if (pod === undefined || profile?.[action] === undefined) return undefined;
    return runAction(profile[action], names, facts.set, pod, profile, this.#options.transport).then(
      () => undefined,
      (error: Error) => shortened(error.message),
    );
  }

  requestSwitchover(found: PolicyTarget, { from, to, id = to }: Switchover): Promise<string | undefined> {
    return this.runAction(found, 'handOver', from, { leader: from, candidate: to, id });
  }
}

const stateOf = (pod: Pod): string => `${pod.metadata.uid} ${isReady(pod)} ${isTerminating(pod)}`;

const orNull = <T>(answer: Promise<T>): Promise<T | null> =>
  answer.catch((error: unknown) => {
    if (isStatus(error, 'NotFound')) return null;
    throw error;
  });
