// Models the operator's failover. Simulated members run no steps, so this makes the same decisions from what the model
// knows, records them in the DataPolicy's status, and moves the volumes.
import { sleep } from '../../../base/clock.ts';
import { parseTime, rfc3339 } from '../../../base/time.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import { type Context, contextOf, type OperationContext } from '../../../operations/base/context.ts';
import { type DataPolicy, type PolicyStatus, policySpec } from '../../../operations/base/data-policy.ts';
import { isCordoned, ZONE_LABEL } from '../../../operations/base/facts/node-facts.ts';
import { conditionOf } from '../../../operations/base/facts/pod-facts.ts';
import { type FailoverStatus, failoverCondition } from '../../../operations/base/failover.ts';
import { nullIfMissing } from '../../../operations/base/reads.ts';
import type { Reason } from '../../../operations/base/reason.ts';
import { avoidNodeOf, isStillAvoiding } from '../../../operations/failover/avoid-node.ts';
import type { PlacedMember } from '../../../operations/failover/database.ts';
import { TROUBLES } from '../../../operations/failover/notice.ts';
import { whyCannotSucceed } from '../../../operations/failover/placement.ts';
import { failover, unfit } from '../../../operations/failover/reasons.ts';
import { updateStatus, withVerdict } from '../../../operations/failover/record.ts';
import type { DataProfile } from '../../../operations/members/index.ts';
import { currentHolds } from '../../../operations/policy/held-evictions.ts';
import { notFound } from '../../../schema/status.ts';
import type { Database } from '../../database/database.ts';
import type { World } from '../../world/world.ts';
import { addStandbys } from './database-sets.ts';
import { databaseEvent } from './events.ts';
import type { DataEvent } from './report.ts';
import { swapVolumes } from './volume-swap.ts';

const LOOK_MS = 1000;
const RENEWAL_MS = 60_000;

type Trouble = 'unreachable' | 'unschedulable';

interface PromotionsOptions {
  readonly world: World;
  readonly database: Database;
  readonly profile: DataProfile | undefined;
  /** Undefined unless the database was read from a live cluster. */
  readonly found: PolicyStatus | undefined;
  /** Why the real database could not be armed, if that is known. */
  readonly obstacle: string | undefined;
  /** Null once the policy is gone. */
  policy(): DataPolicy | null;
  members(): readonly PlacedMember[];
  record(kind: DataEvent['kind'], why: Reason, subject?: string): void;
}

const zoneOf = ({ node }: PlacedMember): string | undefined => node?.metadata.labels?.[ZONE_LABEL];

/** Any directory on the member's claim will do, because simulated members all have the same layout. */
function directoryOf({ pod, container }: PlacedMember): string {
  const volume = pod?.spec.volumes?.find(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined);
  return container?.volumeMounts?.find(({ name }) => name === volume?.name)?.mountPath ?? '/';
}

/** The copies of a live cluster's ConfigMaps are empty, which must not count as a sign that no script clones the leader. */
function withoutConfigMaps(context: Context): Context {
  const { client } = context;
  const get: typeof client.get = (target, name) =>
    target.resource === CONFIG_MAPS.resource ? Promise.reject(notFound(target, name)) : client.get(target, name);
  return { ...context, client: { ...({ list: client.list.bind(client) } as typeof client), get } };
}

export class Promotions {
  /** While it is set, the deletion of a claim loses no data. */
  isSwapping = false;
  readonly #o: PromotionsOptions;
  readonly #context: Context;
  /** The standbys that commits wait for. A failover needs every one of them. */
  #standbys: readonly string[] = [];
  #trouble: { readonly kind: Trouble; readonly sinceMs: number; isReported: boolean } | undefined;
  #isAvoiding = false;

  constructor(options: PromotionsOptions) {
    this.#o = options;
    const { client, clock } = options.world;
    this.#context = contextOf({ client: client as OperationContext['client'], clock });
    void this.#run();
  }

  get isArmed(): boolean {
    return this.#standbys.length > 0;
  }

  async #run(): Promise<void> {
    for (;;) {
      await sleep(this.#context.clock, LOOK_MS);
      // A step may delete the policy or a StatefulSet at any time.
      await this.#look().catch(nullIfMissing);
    }
  }

  async #look(): Promise<void> {
    const { database } = this.#o;
    const policy = this.#o.policy();
    const [leader, ...others] = this.#o.members();
    if (policy === null || leader?.name !== database.leader) return this.#waitFor([]);
    if (this.#isAvoiding) this.#isAvoiding = await isStillAvoiding(this.#context, this.#described(policy), leader.name);
    if (database.runs(leader.name)) return this.#arm(policy, leader, others);
    const kind = this.#troubleOf(leader);
    const nowMs = this.#context.clock.monotonic();
    if (kind !== this.#trouble?.kind) this.#trouble = kind && { kind, sinceMs: nowMs, isReported: false };
    if (kind !== undefined && nowMs - this.#trouble!.sinceMs > TROUBLES[kind].afterMs)
      await this.#replace(policy, leader, others, kind);
  }

  #described(policy: DataPolicy) {
    const { namespace = '' } = policy.metadata;
    return { policy, namespace, profile: undefined, driver: undefined, members: this.#o.members() };
  }

  #troubleOf({ pod }: PlacedMember): Trouble | undefined {
    if (pod === null) return undefined;
    if (conditionOf(pod, 'PodScheduled')?.reason === 'Unschedulable') return 'unschedulable';
    const machine = this.#o.world.machines.get(pod.spec.nodeName ?? '');
    return machine !== undefined && (!machine.on || machine.link.cut !== 'none') ? 'unreachable' : undefined;
  }

  #waitFor(standbys: readonly string[]): void {
    const { database } = this.#o;
    const wasArmed = this.isArmed;
    this.#standbys = standbys;
    if (wasArmed === this.isArmed) return;
    database.failover = { ...database.failover, synchronous: this.isArmed };
    database.look();
  }

  /** Those of the standbys that could take over, and why the others cannot. */
  async #judge(leader: PlacedMember, standbys: readonly PlacedMember[]) {
    const { database, found } = this.#o;
    const leaderDirectory = database.runs(leader.name) ? directoryOf(leader) : undefined;
    const context = found === undefined ? this.#context : withoutConfigMaps(this.#context);
    const fit: PlacedMember[] = [];
    const causes: Reason[] = [];
    for (const standby of standbys) {
      const directories = { leader: leaderDirectory, standby: directoryOf(standby) };
      const cause = database.followers().includes(standby.name)
        ? await whyCannotSucceed(context, leader, standby, directories)
        : unfit.NotFollowing({});
      if (cause === null) fit.push(standby);
      else causes.push(failover.MemberUnfit({ member: standby.name, cause }));
    }
    return { fit, whyNone: failover.NoStandby({ causes }) };
  }

  async #arm(policy: DataPolicy, leader: PlacedMember, others: readonly PlacedMember[]): Promise<void> {
    const { obstacle, world, profile } = this.#o;
    this.#trouble = undefined;
    if (obstacle !== undefined) return;
    const { standbys: wanted } = policySpec(policy);
    if (wanted > 0 && others.length === 0) await addStandbys(world, leader, profile!, wanted);
    const { fit, whyNone } = await this.#judge(leader, others);
    const remote = fit.filter((each) => zoneOf(each) !== zoneOf(leader));
    const chosen = remote.length >= 2 ? remote : fit;
    const standbys = chosen.map(({ name }) => name);
    this.#waitFor(standbys);
    await this.#report(policy, this.isArmed, this.isArmed ? failover.Armed({ standbys }) : whyNone);
    const [hold] = currentHolds(policy.status ?? {}, [leader.pod!], this.#context.clock.now());
    const isDrained = hold?.reason === 'SwitchingVolumes' && leader.node !== null && isCordoned(leader.node);
    if (isDrained && this.isArmed) await this.#promote(leader, chosen[0]!, `had to leave node ${hold.node}`, true);
  }

  async #replace(policy: DataPolicy, leader: PlacedMember, others: readonly PlacedMember[], kind: Trouble) {
    const { database, record } = this.#o;
    const { text: trouble } = TROUBLES[kind];
    const absent = this.#standbys.find((name) => !database.runs(name));
    const recorded = others.filter(({ name }) => this.#standbys.includes(name));
    const { fit, whyNone } = await this.#judge(leader, recorded);
    if (absent === undefined && fit.length > 0) {
      if (kind === 'unreachable') await avoidNodeOf(this.#context, this.#described(policy), leader);
      this.#isAvoiding ||= kind === 'unreachable';
      return this.#promote(leader, fit[0]!, trouble, false);
    }
    const unconfirmed = absent && failover.StandbyUnconfirmed({ member: absent, error: 'it is down' });
    const cause = this.isArmed ? unconfirmed || whyNone : failover.NotArmed({});
    const why = failover.LeaderLost({ member: leader.name, trouble, cause });
    if (!this.#trouble!.isReported) record('database', why, leader.name);
    this.#trouble!.isReported = true;
    await this.#report(policy, false, why);
  }

  async #promote(leader: PlacedMember, successor: PlacedMember, cause: string, isPlanned: boolean): Promise<void> {
    const { database, record } = this.#o;
    record('database', databaseEvent.FailedOver({ from: leader.name, to: successor.name, cause }), leader.name);
    this.isSwapping = true;
    await swapVolumes(this.#context, leader, successor, isPlanned);
    database.giveToLeader(successor.name, isPlanned);
    this.isSwapping = false;
    this.#trouble = undefined;
    this.#waitFor([]);
  }

  /** The policy's guard and `why` read this condition. */
  async #report(policy: DataPolicy, holds: boolean, why: Reason): Promise<void> {
    const { status = {} } = policy;
    const now = this.#context.clock.now();
    const isFresh = now - parseTime(status.failover?.observedAt) < RENEWAL_MS;
    if (isFresh && failoverCondition(status, now)?.message === why.message) return;
    const record: FailoverStatus = {
      term: 1,
      firstTerm: 1,
      identity: '',
      timeline: 1,
      port: 0,
      directory: '',
      revision: '',
      podUid: '',
      restarts: 0,
      standbys: [],
      leader: this.#o.database.leader ?? '',
      armed: this.isArmed,
      observedAt: rfc3339(now),
    };
    await updateStatus(this.#context, policy, (old) => withVerdict({ ...old, failover: record }, { holds, why }, now));
  }
}
