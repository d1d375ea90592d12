import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import { NODES, PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { isStatus } from '../../schema/status.ts';
import { DATA_POLICIES, type DataPolicy, policyFor, policySpec, setsOf } from '../base/data-policy.ts';
import { isOwnedBy } from '../base/facts/owner.ts';
import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import { type SetFacts, setFacts } from '../base/facts/set-facts.ts';
import { isMarkedForFailover } from '../base/failover.ts';
import { NOTHING_OBSERVED, type Pod, type StatefulSet } from '../base/observed.ts';
import { standbyOf, standbySetName } from '../base/standby-set.ts';
import { shortened } from '../base/text.ts';
import { World } from '../base/world.ts';
import { type DataProfile, discoverPartners, profileFor, profilesIn } from '../members/index.ts';
import { installationLabels } from '../members/partners.ts';
import { readVerifiedUntil } from './backup-gate.ts';
import type { Reads } from './cached-reads.ts';
import { overrideIn } from './override.ts';
import { gate } from './reasons.ts';
import { activeSet, allMembers, governedSets } from './sets.ts';
import type { ObjectSnapshot } from './snapshot.ts';
import { withSuccessors } from './succession/locations.ts';

export interface ReaderOptions {
  readonly client: Reads;
  readonly clock: Clock;
  /** Set for CLI commands, whose user may lack permission to list DataProfiles. */
  readonly asUser?: boolean;
}

/** A policy with its StatefulSets and their pods, just read from the API server. */
export interface PolicyTarget {
  readonly policy: DataPolicy;
  /** The StatefulSet that the snapshot is about. */
  readonly set: StatefulSet;
  /** The pods of all StatefulSets in the snapshot. */
  readonly pods: readonly Pod[];
  /** Holds only what the API server knows. The database members are queried separately, and only when needed. */
  readonly snapshot: ObjectSnapshot;
}

export const objectOf = ({ set }: SetFacts): KubeObject => set as unknown as KubeObject;

/** The policy of a StatefulSet, read from the API server. */
export async function readPolicyOf(client: Reads, namespace: string, set: string): Promise<DataPolicy | null> {
  const target = { ...DATA_POLICIES, namespace };
  const named = await orNull(client.get<DataPolicy>(target, set));
  if (named !== null && setsOf(named).includes(set)) return named;
  return policyFor(namespace, set, (await orNull(client.list<DataPolicy>(target)))?.items ?? []) ?? null;
}

/** The claims that a member has from its StatefulSet's templates. */
export async function claimsOfMember(client: Reads, facts: SetFacts, member: string): Promise<readonly KubeObject[]> {
  const target = { ...PERSISTENT_VOLUME_CLAIMS, namespace: facts.namespace };
  const reads = (facts.set.spec.volumeClaimTemplates ?? []).map(({ metadata }) =>
    orNull(client.get<KubeObject>(target, `${metadata.name}-${member}`)),
  );
  return (await Promise.all(reads)).filter((claim) => claim !== null);
}

/** Reads the inputs of decisions. A decision may disrupt a member, so its client must not be a cache. */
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

  /** Reads the policy's StatefulSets in the order in which the policy lists them, omitting any that do not exist. */
  async sets(policy: DataPolicy): Promise<readonly KubeObject[]> {
    const sets = await Promise.all(setsOf(policy).map((name) => this.set(policy.metadata.namespace ?? '', name)));
    return sets.filter((set) => set !== null);
  }

  /** The snapshot about one StatefulSet. Null if it or its policy does not exist. `known` saves reading the policy. */
  async find(namespace: string, name: string, known?: DataPolicy): Promise<PolicyTarget | null> {
    const policy =
      known && setsOf(known).includes(name) ? known : await readPolicyOf(this.#options.client, namespace, name);
    const sets = policy === null ? [] : await this.sets(policy);
    return policy !== null && sets.some(({ metadata }) => metadata.name === name) ? this.at(policy, sets, name) : null;
  }

  /** Reads the snapshot for the named StatefulSet. The default is the set that the policy works on next. */
  async at(policy: DataPolicy, objects: readonly KubeObject[], name?: string): Promise<PolicyTarget> {
    const { client, clock } = this.#options;
    const sets = objects as unknown as readonly StatefulSet[];
    const [own, profiles] = await Promise.all([
      this.#podsOf(sets),
      profilesIn(client, { strictly: !this.#options.asUser }),
    ]);
    const discovered = await this.#partnersOf(sets, profiles, policy);
    const pods = [...own, ...(await this.#podsOf(discovered))];
    const now = clock.now();
    const world = new World({ ...NOTHING_OBSERVED, statefulSets: [...sets, ...discovered], pods }, now);
    const governed = sets.map((set) => setFacts(set, world));
    const status = await withSuccessors(client, policy, sets);
    const facts = governed.find((each) => each.name === name) ?? activeSet(governed, status);
    const partners = [
      ...governed.filter((each) => each !== facts).map((each) => ({ facts: each, governed: true })),
      ...discovered.map((set) => ({ facts: setFacts(set, world), governed: false })),
    ];
    const spec = policySpec(policy);
    // An action must be finished by the profile that began it. Detecting that profile again may need answers from
    // members that are now down, so use the profile name that is stored with the action.
    const profile =
      status.action === undefined
        ? profileFor(facts.set, profiles, spec.connection.container)
        : profiles.find((each) => each.name === status.action?.profile);
    const snapshot: ObjectSnapshot = {
      ...{ policy: policy.metadata.name ?? '', spec, status, facts, partners, profiles, now },
      profile: profile && { ...profile, connection: spec.connection },
      override: overrideIn(policy, now),
      ...(spec.requireBackupMs !== undefined && { verifiedUntil: await readVerifiedUntil(client, sets) }),
    };
    return { policy, set: facts.set, pods, snapshot };
  }

  /**
   * Adds the pod to the snapshot's `claimsAtRisk` if one of its claims is terminating, missing or unreadable. A
   * terminating claim disappears as soon as its pod is gone.
   */
  async withClaimsOf(pod: Pod | null | undefined, target: PolicyTarget): Promise<PolicyTarget> {
    if (pod == null || pod.spec.nodeName === undefined) return target;
    const { namespace = '', name = '' } = pod.metadata;
    const claims = (pod.spec.volumes ?? []).flatMap(
      ({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [],
    );
    const risks = claims.map((claim) =>
      orNull(this.#options.client.get({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim)).then(
        (found) =>
          found === null || found.metadata.deletionTimestamp !== undefined ? gate.ClaimTerminating({ claim }) : [],
        (error: Error) => gate.ClaimUnknown({ claim, error: shortened(error.message) }),
      ),
    );
    const [why] = (await Promise.all(risks)).flat();
    return why === undefined
      ? target
      : { ...target, snapshot: { ...target.snapshot, claimsAtRisk: { ...target.snapshot.claimsAtRisk, [name]: why } } };
  }

  /** Adds the members' cordoned nodes to a snapshot. A node that cannot be read is omitted, because this only ranks. */
  async withCordons<Snapshot extends ObjectSnapshot>(snapshot: Snapshot): Promise<Snapshot> {
    const names = [...new Set(allMembers(snapshot).flatMap(({ pod }) => pod?.spec.nodeName ?? []))];
    const nodes = await Promise.all(names.map((name) => this.#options.client.get(NODES, name).catch(() => null)));
    return { ...snapshot, cordoned: names.filter((_, index) => isBeingDrained(nodes[index])) };
  }

  async #podsOf(sets: readonly StatefulSet[]): Promise<readonly Pod[]> {
    const lists = sets.map(async (set) => {
      const labelSelector = labelSelectorMatcher(set.spec.selector).toString();
      const target = { ...PODS, namespace: set.metadata.namespace ?? '' };
      const { items } = await this.#options.client.list<KubeObject>(target, { labelSelector });
      return (items as unknown as readonly Pod[]).filter((pod) => isOwnedBy(pod, set));
    });
    return (await Promise.all(lists)).flat();
  }

  async #partnersOf(sets: readonly StatefulSet[], profiles: readonly DataProfile[], policy: DataPolicy) {
    const [first] = sets;
    if (first === undefined) return [];
    const { namespace = '', name = '' } = first.metadata;
    const mayHaveStandbys = policySpec(policy).standbys > 0 || isMarkedForFailover(first);
    const named = standbyOf(first) ?? (mayHaveStandbys ? standbySetName(name) : undefined);
    const [ofName, listed] = await Promise.all([
      named === undefined ? null : this.set(namespace, named),
      this.#listCandidates(first, policy),
    ]);
    const candidates = [...listed.filter(({ metadata }) => metadata.name !== named), ...(ofName ? [ofName] : [])];
    const others = candidates.filter(({ metadata }) => !sets.some((set) => set.metadata.name === metadata.name));
    return discoverPartners(first, others as unknown as readonly StatefulSet[], profiles);
  }

  async #listCandidates(first: StatefulSet, { status }: DataPolicy): Promise<readonly KubeObject[]> {
    const matchLabels = installationLabels(first);
    const roles = status?.members?.map(({ role }) => role) ?? [];
    // Without labels that identify the installation, finding the database's other StatefulSets means listing the whole
    // namespace. Do that only if there are followers but no leader, which suggests that the leader is in another set.
    if (!matchLabels && (roles.includes('leader') || !roles.includes('follower'))) return [];
    const { items } = await this.#options.client.list<KubeObject>(
      { ...STATEFUL_SETS, namespace: first.metadata.namespace ?? '' },
      matchLabels ? { labelSelector: labelSelectorMatcher({ matchLabels }).toString() } : {},
    );
    return items;
  }

  /**
   * Refreshes our copy of the policy if `status.action.wantedAt` is the only change.
   *
   * This avoids a race with the admission guard, which renews that timestamp while a client retries an eviction. A slow
   * query of the members would always overlap a renewal. Storing the decision would then fail with a Conflict.
   */
  async withRenewal(target: PolicyTarget): Promise<PolicyTarget> {
    const { metadata, status } = target.policy;
    const policy =
      status?.action?.name === 'beforeStop' ? await this.policy(metadata.namespace ?? '', metadata.name ?? '') : null;
    const gist = ({ metadata: { uid, generation, annotations }, status: each }: DataPolicy) => ({
      uid,
      generation,
      annotations,
      ...each,
      action: { ...each?.action, wantedAt: '' },
    });
    if (policy === null || !deepEqual(gist(policy), gist(target.policy))) return target;
    return { ...target, policy, snapshot: { ...target.snapshot, status: policy.status ?? {} } };
  }

  /**
   * Whether a StatefulSet's spec or this member's pod has changed since the snapshot was read. Either can change while
   * the database is being queried, because a query that times out takes seconds.
   */
  async hasChanged({ snapshot, pods }: PolicyTarget, member: string | undefined): Promise<boolean> {
    const { namespace } = snapshot.facts;
    const hasNewSpec = async ({ name, set: { metadata } }: SetFacts): Promise<boolean> => {
      const now = await this.set(namespace, name);
      return now === null || now.metadata.uid !== metadata.uid || now.metadata.generation !== metadata.generation;
    };
    const [specs, pod] = await Promise.all([
      Promise.all(governedSets(snapshot).map(hasNewSpec)),
      member === undefined ? null : orNull(this.#options.client.get<KubeObject>({ ...PODS, namespace }, member)),
    ]);
    if (specs.includes(true)) return true;
    const before = pods.find(({ metadata }) => metadata.name === member);
    return before !== undefined && (pod === null || stateOf(pod as unknown as Pod) !== stateOf(before));
  }
}

/** The cluster autoscaler and Karpenter taint a node that they drain, and may not cordon it. */
const DRAIN_TAINTS = ['ToBeDeletedByClusterAutoscaler', 'karpenter.sh/disrupted', 'karpenter.sh/disruption'];

const isBeingDrained = (node: KubeObject | null | undefined): boolean =>
  node?.spec?.unschedulable === true ||
  (node?.spec?.taints ?? []).some(({ key }: { readonly key: string }) => DRAIN_TAINTS.includes(key));

export const stateOf = (pod: Pod): string => `${pod.metadata.uid} ${isReady(pod)} ${isTerminating(pod)}`;

const orNull = <T>(answer: Promise<T>): Promise<T | null> =>
  answer.catch((error: unknown) => {
    if (isStatus(error, 'NotFound')) return null;
    throw error;
  });
