import type { StatefulSet } from '../../api/generated/types/apps.ts';
import type { Client } from '../../client/client.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { ActionStatus, DataPolicy } from '../base/data-policy.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import type { SetFacts } from '../base/facts/set-facts.ts';
import type { MemberFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import type { ScaleUpActionName } from '../base/scale-up.ts';
import { listed, shortened } from '../base/text.ts';
import { restartOf } from '../databases/day-two.ts';
import type { Session, Step } from '../databases/driver.ts';
import type { ScaleUpDriver, ScaleUpStep, ScaleUpTask } from '../databases/scale-up-driver.ts';
import { tlsDriverOf } from '../members/certificates/read.ts';
import { NOT_RUNNING, UNKNOWN } from '../members/facts.ts';
import { managerOf, managerProfileOf, whyManagerFails } from '../members/failover-manager.ts';
import {
  credentialsIn,
  type DataProfile,
  type MemberTransport,
  queryDatabase,
  runAction,
  runningOf,
  runStep,
  type SetDataFacts,
} from '../members/index.ts';
import { queryMembers } from '../members/query.ts';
import { type DatabaseAccess, openSession, withSession } from '../members/session.ts';
import type { Switchover } from './decision.ts';
import type { PolicyTarget, ReaderOptions } from './reader.ts';
import { PolicyReader, readPolicyOf } from './reader.ts';
import { allMembers } from './sets.ts';
import type { PolicySnapshot } from './snapshot.ts';
import { withPartnersOf } from './snapshot.ts';

export interface DatabaseClientOptions extends ReaderOptions {
  readonly client: Client;
  readonly transport: MemberTransport;
}

type Target = Pick<PolicyTarget, 'pods' | 'snapshot'>;

/** Queries the members of a policy, and sends them its profile's actions. */
export class DatabaseClient {
  readonly #options: DatabaseClientOptions;

  constructor(options: DatabaseClientOptions) {
    this.#options = options;
  }

  get client(): Client {
    return this.#options.client;
  }

  get transport(): MemberTransport {
    return this.#options.transport;
  }

  #access({ pods, snapshot: { facts, partners = [], spec } }: Target, profile: DataProfile): DatabaseAccess {
    const { client, transport } = this.#options;
    const running = ({ set }: SetFacts) => ({ set, pods: runningOf(set, pods) });
    return {
      sets: [running(facts), ...partners.map((each) => ({ ...running(each.facts), discovered: !each.governed }))],
      ...{ profile, transport, maxLag: spec.maxLag },
      credentials: () => credentialsIn(client, facts.namespace, spec.connection),
    };
  }

  /** Queries all members of the policy's database. Returns null if there is no profile, or no pod is running. */
  async query(target: Target): Promise<SetDataFacts | null> {
    const { snapshot } = target;
    const access = snapshot.profile && this.#access(target, snapshot.profile);
    if (access === undefined || access.sets.every(({ pods }) => pods.length === 0)) return null;
    const { clock } = this.#options;
    const data = await queryDatabase(access, () => clock.now(), snapshot.profiles);
    const queried = new Set(data.members.map(({ name }) => name));
    // Members that are not running have an unknown state, just like running members that do not respond.
    const down = allMembers(withPartnersOf(data, snapshot))
      .filter(({ name }) => !queried.has(name))
      .map(({ name }) => ({ ...UNKNOWN, name, at: clock.now(), silent: NOT_RUNNING }));
    return { ...data, members: [...data.members, ...down] };
  }

  /** The role of a server that is no member. It gets none of the policy's credentials. Null if it does not answer. */
  async roleOf({ snapshot }: Target, set: StatefulSet, pod: Pod): Promise<MemberFacts['role']> {
    const { transport, clock } = this.#options;
    const profile = { ...snapshot.profile!, connection: {} };
    const { members } = await queryMembers(set, [pod], profile, transport, () => clock.now());
    return members[0]?.role ?? null;
  }

  /**
   * Sends one of the profile's requests to the member named `by`. Returns the error message, if any. Even without an
   * error, query the members again to confirm that the request took effect.
   *
   * A request may define a fallback (`otherwise`) for when it is rejected. Set `exact` to skip that fallback.
   */
  async request(
    target: Target,
    action: 'handOver' | 'leave' | 'forget',
    by: string,
    names: Readonly<Record<string, string>>,
    exact = false,
  ): Promise<string | undefined> {
    const { profile } = target.snapshot;
    if (profile?.[action] === undefined) return undefined;
    const { otherwise: _, ...first } = profile[action];
    return runAction(exact ? first : profile[action], names, by, this.#access(target, profile)).then(
      () => undefined,
      (error: Error) => shortened(error.message),
    );
  }

  /** Why a failover manager in another StatefulSet could not replace the leader. Undefined if it may not be looked for. */
  async whyNotManaged({
    facts: { namespace, set },
    profile,
    data,
  }: PolicySnapshot): Promise<Reason | null | undefined> {
    const { client, clock } = this.#options;
    if (managerProfileOf(profile?.name) === undefined || data === null) return null;
    const sets = await client.list<KubeObject>({ ...STATEFUL_SETS, namespace }).catch(unlessForbidden);
    if (sets === null) return undefined;
    const found = managerOf(set, sets.items as unknown as readonly StatefulSet[]);
    if (found === undefined) return null;
    const { name = '' } = found.set.metadata;
    const stored = await readPolicyOf(client, namespace, name).catch(unlessForbidden);
    const policy = (stored ?? { metadata: { namespace, name } }) as DataPolicy;
    const own = sets.items.filter(({ metadata }) => metadata.name === name);
    const answers = await this.query(await new PolicyReader({ client, clock, asUser: true }).at(policy, own));
    return whyManagerFails(data, { name, data: answers ?? undefined, isGuess: found.isGuess });
  }

  /** What a command prints in a member's database container. */
  async exec(target: Target, member: string, command: readonly string[], timeoutMs?: number): Promise<string> {
    const session = await openSession(this.#access(target, target.snapshot.profile!), 'action');
    const peer = session.members.find(({ name }) => name === member);
    if (peer === undefined) throw new Error(`${member} is not running`);
    return session.exec(peer, command, timeoutMs === undefined ? {} : { timeoutMs });
  }

  /** Returns the error message, if any. Only a handshake shows whether it took effect. */
  async reloadCertificate(target: Target, member: string): Promise<string | undefined> {
    const profile = target.snapshot.profile!;
    const session = await openSession(this.#access(target, profile), 'action');
    const peer = session.members.find(({ name }) => name === member);
    const reloaded = peer && tlsDriverOf(profile.name)?.reload?.(session, peer);
    return reloaded?.then(
      () => undefined,
      (error: Error) => shortened(error.message),
    );
  }

  /** What a switchover from `leader` would lose, unless the user allows that. A server that is down has lost it already. */
  async lossInSwitchover(target: Target, leader: string): Promise<string | undefined> {
    const { profile, spec } = target.snapshot;
    const { unreplicated } = restartOf(profile?.name);
    if (unreplicated === undefined || spec.allowDataLoss) return undefined;
    const printed = await this.exec(target, leader, unreplicated).catch((error: Error) => error);
    if (printed instanceof Error) {
      const isDown = !target.pods.some((pod) => pod.metadata.name === leader && isReady(pod));
      if (isDown || spec.allowUnchecked) return undefined;
      return `it is not known whether a switchover from ${leader} empties unlogged tables: ${shortened(printed.message)}`;
    }
    const tables = printed.split('\n').filter(Boolean);
    if (tables.length === 0) return undefined;
    return `a switchover from ${leader} empties its unlogged tables: ${listed(tables)}. Make them logged, or allow that with --accept volatile-data or the DataPolicy's rollout.allowDataLoss`;
  }

  async requestSwitchover(target: Target, { from, to, id = to, exact }: Switchover): Promise<string | undefined> {
    const loss = await this.lossInSwitchover(target, from);
    return loss ?? this.request(target, 'handOver', from, { leader: from, candidate: to, id }, exact);
  }

  async #scalingUp<T>(target: Target, work: (driver: ScaleUpDriver, session: Session) => Promise<T>): Promise<T> {
    const { profile } = target.snapshot;
    const driver = profile?.scaleUp;
    if (profile === undefined || driver === undefined) throw new Error('no member has reported its kind of database');
    return withSession(this.#access(target, profile), 'action', (session) => work(driver, session));
  }

  /** Whether the database may rely on a member's vote or data. Rejects if that is unknown. */
  counts(target: Target, member: string): Promise<boolean> {
    return this.#scalingUp(target, (driver, session) => driver.counts(session, member));
  }

  scaleUpStep(target: Target, name: Exclude<ScaleUpActionName, 'setAside'>, task: ScaleUpTask): Promise<ScaleUpStep> {
    return this.#scalingUp(target, async (driver, session) => driver[name]?.(session, task) ?? { done: true });
  }

  async step(target: Target, { name, member = '', id, state }: ActionStatus): Promise<Step | Error> {
    const { profile } = target.snapshot;
    if (profile === undefined) return new Error('its DataProfile no longer exists');
    const task = { member, ...(id !== undefined && { id }), ...(state !== undefined && { state }) };
    return runStep(name, task, this.#access(target, profile)).catch((error: unknown) =>
      error instanceof Error ? error : new Error(String(error)),
    );
  }
}
