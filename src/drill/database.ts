// Tracks the database under test, by watching the Kubernetes API and querying the database's members.
import { Informer } from '../client/informer.ts';
import { PODS, STATEFUL_SETS } from '../client/resources.ts';
import { type Context, OperationError } from '../operations/base/context.ts';
import { DATA_POLICIES, type DataPolicy, policyFor, setsOf } from '../operations/base/data-policy.ts';
import { isOwnedBy } from '../operations/base/facts/owner.ts';
import type { MemberFacts, SetDataFacts } from '../operations/base/member-facts.ts';
import { NOTHING_OBSERVED, type Pod, type StatefulSet } from '../operations/base/observed.ts';
import { standbyOf } from '../operations/base/standby-set.ts';
import { listed } from '../operations/base/text.ts';
import type { Session } from '../operations/databases/driver.ts';
import {
  type DataProfile,
  discoverPartners,
  profileFor,
  profilesIn,
  queryDatabase,
} from '../operations/members/index.ts';
import { accessTo } from '../operations/members/query-set.ts';
import { openSession } from '../operations/members/session.ts';

/**
 * The placeholder profile for a database that matches no profile. Such a database is drilled with the user's own
 * workload.
 */
const NO_PROFILE: DataProfile = { name: 'none', images: [], unit: '', votes: false, observe: [] };
/**
 * The minimum timeout for querying a member. It is long because all members share one host, which can make queries
 * slow. A shorter timeout would only add load, since an abandoned query keeps using CPU.
 */
const QUERY_TIMEOUT_SECONDS = 60;

const keyOf = ({ metadata }: StatefulSet): string => `${metadata.namespace}/${metadata.name}`;

/**
 * Returns the StatefulSet that the user named. Without a name, returns the StatefulSet of the cluster's only database.
 * Throws OperationError.
 */
function chooseSet(
  sets: readonly StatefulSet[],
  profiles: readonly DataProfile[],
  policies: readonly DataPolicy[],
  wanted: string | undefined,
): StatefulSet {
  const named = sets.filter((set) => wanted === set.metadata.name || wanted === keyOf(set));
  const withProfile = sets.filter((set) => ![undefined, 'redis-sentinel'].includes(profileFor(set, profiles)?.name));
  const candidates = wanted === undefined ? (withProfile.length > 0 ? withProfile : sets) : named;
  const [first] = candidates;
  if (first === undefined) {
    const found = sets.length === 0 ? '' : ` They have ${listed(sets.map(keyOf), 8)}.`;
    throw new OperationError(`the manifests have no StatefulSet${wanted === undefined ? '' : ` ${wanted}`}.${found}`);
  }
  const related = partnersOf(first, sets, profiles, policies);
  const isRelated = (set: StatefulSet): boolean =>
    related.includes(set) || partnersOf(set, sets, profiles, policies).includes(first);
  if (candidates.slice(1).every(isRelated)) return first;
  throw new OperationError(
    `the manifests have several databases: ${listed(candidates.map(keyOf), 8)}. Choose one with --set.`,
  );
}

function partnersOf(
  set: StatefulSet,
  sets: readonly StatefulSet[],
  profiles: readonly DataProfile[],
  policies: readonly DataPolicy[],
): readonly StatefulSet[] {
  const { namespace = '', name = '' } = set.metadata;
  const policy = policyFor(namespace, name, policies);
  const declared = policy === undefined ? [] : setsOf(policy);
  const discovered = discoverPartners(set, sets, profiles);
  return sets.filter(
    (other) =>
      other !== set &&
      other.metadata.namespace === namespace &&
      (declared.includes(other.metadata.name ?? '') || discovered.includes(other)),
  );
}

export interface Look {
  readonly session: Session;
  /** The name of the profile that was detected by querying the members. */
  readonly profile: string;
  /** What each member reported about itself. Empty if the database matches no profile. */
  readonly facts: readonly MemberFacts[];
  /** The full result of querying the members. Absent if the database matches no profile. */
  readonly data?: SetDataFacts;
}

export class Database {
  readonly namespace: string;
  readonly name: string;
  readonly pods: Informer<Pod>;
  readonly policies: readonly DataPolicy[];
  readonly #sets: Informer<StatefulSet>;
  readonly #context: Context;
  readonly #profiles: readonly DataProfile[];
  #names: readonly string[];

  /** Finds the database named by `wanted` or, without a name, the only database. Throws OperationError on failure. */
  static async find(context: Context, wanted: string | undefined): Promise<Database> {
    const { client } = context;
    const [{ items: sets }, { items: policies }, profiles] = await Promise.all([
      client.list<StatefulSet>(STATEFUL_SETS),
      client.list<DataPolicy>(DATA_POLICIES),
      profilesIn(client),
    ]);
    const set = chooseSet(sets, profiles, policies, wanted);
    const database = new Database(context, set, partnersOf(set, sets, profiles, policies), profiles, policies);
    await Promise.all([database.pods.start(), database.#sets.start()]);
    return database;
  }

  private constructor(
    context: Context,
    { metadata }: StatefulSet,
    partners: readonly StatefulSet[],
    profiles: readonly DataProfile[],
    policies: readonly DataPolicy[],
  ) {
    const { namespace = '', name = '' } = metadata;
    this.namespace = namespace;
    this.name = name;
    this.policies = policies.filter((policy) => policy.metadata.namespace === namespace);
    this.pods = new Informer(context.client, context.clock, { ...PODS, namespace });
    this.#sets = new Informer(context.client, context.clock, { ...STATEFUL_SETS, namespace });
    this.#context = context;
    this.#profiles = profiles;
    this.#names = [name, ...partners.map((set) => set.metadata.name ?? '')];
  }

  stop(): void {
    this.pods.stop();
    this.#sets.stop();
  }

  /** The database's StatefulSets, with the chosen one first. */
  get sets(): readonly StatefulSet[] {
    // The operator creates the standbys of a single server only once that server runs.
    const standbys = this.#sets.list().filter((set) => this.#names.includes(standbyOf(set) ?? ''));
    return [...new Set([...this.#names.flatMap((name) => this.#sets.get(this.namespace, name) ?? []), ...standbys])];
  }

  /** `sets`, plus all other StatefulSets with a profile, because the database may depend on them (e.g. Sentinels). */
  get setsWithProfile(): readonly StatefulSet[] {
    const own = this.sets;
    return [...own, ...this.#sets.list().filter((set) => !own.includes(set) && profileFor(set, this.#profiles))];
  }

  get members(): readonly Pod[] {
    const byName = this.pods
      .list()
      .toSorted((a, b) => (a.metadata.name ?? '').localeCompare(b.metadata.name ?? '', 'en', { numeric: true }));
    return this.sets.flatMap((set) => byName.filter((pod) => isOwnedBy(pod, set)));
  }

  get profile(): DataProfile | undefined {
    const [set] = this.sets;
    return set && profileFor(set, this.#profiles);
  }

  async #access() {
    const { namespace, name } = this;
    const observed = { ...NOTHING_OBSERVED, statefulSets: this.sets, pods: this.pods.list(), policies: this.policies };
    const chosen = this.profile === undefined ? NO_PROFILE : undefined;
    const found = await accessTo({ kind: 'StatefulSet', namespace, name }, observed, this.#context, chosen);
    if (found === undefined) throw new Error('no member is running');
    const { profile } = found.access;
    const timeoutSeconds = Math.max(profile.timeoutSeconds ?? 0, QUERY_TIMEOUT_SECONDS);
    return { ...found, access: { ...found.access, profile: { ...profile, timeoutSeconds } } };
  }

  /** Queries the members. Rejects if none is running. */
  async look(): Promise<Look> {
    const { access, profiles } = await this.#access();
    if (access.profile.name === NO_PROFILE.name)
      return { session: await openSession(access, 'action'), profile: NO_PROFILE.name, facts: [] };
    const data = await queryDatabase(access, () => this.#context.clock.now(), profiles);
    const { profile, members } = data;
    const { connection = {} } = access.profile;
    const detected = { ...(profiles.find(({ name }) => name === profile) ?? access.profile), connection };
    return { session: await openSession({ ...access, profile: detected }, 'action'), profile, facts: members, data };
  }

  /**
   * Stops tracking StatefulSets that turn out not to belong to the database, because none of their pods appears in
   * `facts`. The facts must have been collected while the database was healthy, or a real member could be missing.
   */
  keepOnly({ facts }: Look): void {
    const reports = (set: StatefulSet): boolean =>
      this.members.some((pod) => isOwnedBy(pod, set) && facts.some(({ name }) => name === pod.metadata.name));
    this.#names = this.sets.filter((set, index) => index === 0 || reports(set)).map((set) => set.metadata.name ?? '');
  }
}
