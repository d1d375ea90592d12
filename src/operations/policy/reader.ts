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
  queryMember,
  queryMembers,
  type SetDataFacts,
} from '../members/index.ts';
import type { HandOver } from './decision.ts';
import type { Seen } from './snapshot.ts';

export interface LookOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly door: MemberTransport;
}

const UNKNOWN = { role: null, term: null, received: null, applied: null, version: null, format: null, voters: null };

/** A set with its policy and pods, read just now. */
export interface Found {
  readonly policy: DataPolicy;
  readonly set: KubeObject;
  readonly pods: readonly Pod[];
  /** All but what the members say: they are asked when it matters. */
  readonly seen: Omit<Seen, 'data'>;
}

/** Reads what decisions rest on: always anew, since each of them lets a member go. */
export class Look {
  readonly #options: LookOptions;

  constructor(options: LookOptions) {
    this.#options = options;
  }

  policy(namespace: string, name: string): Promise<DataPolicy | null> {
    return orNull(this.#options.client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, name));
  }

  set(namespace: string, name: string): Promise<KubeObject | null> {
    return orNull(this.#options.client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name));
  }

  /** Null where the policy or its set is not there. */
  async find(namespace: string, name: string): Promise<Found | null> {
    const [policy, set] = await Promise.all([this.policy(namespace, name), this.set(namespace, name)]);
    return policy === null || set === null ? null : this.at(policy, set);
  }

  async at(policy: DataPolicy, set: KubeObject): Promise<Found> {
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
    const letGo = policy.metadata.annotations?.[OVERRIDE_ANNOTATION];
    return {
      policy,
      set,
      pods,
      seen: {
        spec: policySpec(policy),
        status: policy.status ?? {},
        facts,
        profile: profileFor(typed, profiles),
        letGo,
        now,
      },
    };
  }

  /** What the members say of themselves; null when there is nobody to ask. */
  async ask({ pods, seen }: Pick<Found, 'pods' | 'seen'>): Promise<SetDataFacts | null> {
    const running = pods.filter(({ status }) => status.phase === 'Running');
    if (seen.profile === undefined || running.length === 0) return null;
    const { door, clock } = this.#options;
    const data = await queryMembers(seen.facts.set, running, seen.profile, door, () => clock.now());
    const asked = new Set(data.members.map(({ name }) => name));
    // What they have is as unknown as that of a member that runs and is silent.
    const away = seen.facts.members
      .filter(({ name }) => !asked.has(name))
      .map(({ name }) => ({ ...UNKNOWN, name, at: clock.now(), silent: 'it does not run' }));
    return { ...data, members: [...data.members, ...away] };
  }

  /** Whether the spec of the set, or how one of its members is, has changed since: asking a silent member takes seconds. */
  async isOvertaken({ set, pods }: Found, member: string | undefined): Promise<boolean> {
    const { namespace = '', name = '', uid, generation } = set.metadata;
    const [now, pod] = await Promise.all([
      this.set(namespace, name),
      member === undefined ? null : orNull(this.#options.client.get<KubeObject>({ ...PODS, namespace }, member)),
    ]);
    if (now === null || now.metadata.uid !== uid || now.metadata.generation !== generation) return true;
    const before = pods.find(({ metadata }) => metadata.name === member);
    return before !== undefined && (pod === null || stateOf(pod as unknown as Pod) !== stateOf(before));
  }

  /** Asks a member for an act of its profile. Returns what went wrong, if it says so: done is only what the facts show. */
  async queryMember(
    { pods, seen }: Found,
    act: 'handOver' | 'leave' | 'forget',
    by: string,
    names: Readonly<Record<string, string>>,
  ): Promise<string | undefined> {
    const { profile, facts } = seen;
    const pod = pods.find(({ metadata }) => metadata.name === by);
    if (pod === undefined || profile?.[act] === undefined) return undefined;
    return queryMember(profile[act], names, facts.set, pod, profile, this.#options.door).then(
      () => undefined,
      (error: Error) => shortened(error.message),
    );
  }

  askToHandOver(found: Found, { from, to, id = to }: HandOver): Promise<string | undefined> {
    return this.queryMember(found, 'handOver', from, { leader: from, candidate: to, id });
  }
}

const stateOf = (pod: Pod): string => `${pod.metadata.uid} ${isReady(pod)} ${isTerminating(pod)}`;

const orNull = <T>(answer: Promise<T>): Promise<T | null> =>
  answer.catch((error: unknown) => {
    if (isStatus(error, 'NotFound')) return null;
    throw error;
  });
