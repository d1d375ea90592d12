import { sleep } from '../../base/clock.ts';
import type { EventRecorder, EventRecorders } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import type { InformerFactory } from '../../client/informer-factory.ts';
import { keyOf, splitKey } from '../../client/meta.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import { WorkQueue } from '../../client/work-queue.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { KnownLeader } from '../base/data-policy.ts';
import { DATA_POLICIES, type DataPolicy, OVERRIDE_ANNOTATION } from '../base/data-policy.ts';
import type { SetDataFacts } from '../members/index.ts';
import { decide, needsAnswers } from './decide.ts';
import { type Decision, type HandOver, HELD } from './decision.ts';
import { areMembersNews } from './members.ts';
import {
  isPartitionManaged,
  ownsPartitionField,
  recordedPartition,
  releasePartition,
  writePartition,
} from './partition.ts';
import { type Found, Look, type LookOptions } from './reader.ts';
import { ROLE_LABEL, rolesDue } from './roles.ts';
import { keepServices } from './services.ts';
import { isObserved, leadersOf, type Seen } from './snapshot.ts';
import { hasServices, phaseOf, statusAfter, withAnswers, withServices } from './status.ts';
import { storeNews, storeStatus } from './store.ts';

const WORKERS = 8;
const LONGEST_RETRY_MS = 30_000;
/** What a database gets to change its leader; less when it has answered that it can't. */
const HAND_OVER_MS = 60_000;
const REFUSED_HAND_OVER_MS = 15_000;

export interface DataPoliciesOptions extends LookOptions {
  readonly informers: InformerFactory;
  /** What is news in a timeline is an event of the set as well, where `kubectl describe` shows it. */
  readonly events: EventRecorders;
  readonly onError?: ((key: string, error: unknown) => void) | undefined;
}

/**
 * Carries out DataPolicies: a client like any other, on any cluster. Objects are read anew before each decision, and every write
 * names the version it rests on, so that two of us, or one with an old memory, cannot both let a member go.
 */
export class DataPolicies {
  readonly #options: DataPoliciesOptions;
  readonly #policies: Informer<DataPolicy>;
  readonly #queue: WorkQueue;
  readonly #look: Look;
  readonly #recorder: EventRecorder;
  /** When the members of a set were asked last: never more often than its policy says. */
  readonly #asked = new Map<string, number>();
  #stopped = false;

  constructor(options: DataPoliciesOptions) {
    this.#options = options;
    this.#look = new Look(options);
    this.#recorder = options.events.recorder({ component: 'data-policy' });
    this.#policies = options.informers.informer<DataPolicy>(DATA_POLICIES);
    this.#queue = new WorkQueue({
      clock: options.clock,
      workers: WORKERS,
      handle: (key) => this.#handle(key),
      maxDelayMs: LONGEST_RETRY_MS,
    });
  }

  async start(): Promise<void> {
    const sets = this.#options.informers.informer(STATEFUL_SETS);
    const add = (object: KubeObject): void => this.#queue.add(keyOf(object));
    await Promise.all([this.#policies.start(), sets.start()]);
    this.#policies.on({
      add,
      delete: add,
      update: (policy, before) => {
        if (isNews(policy, before)) add(policy);
      },
    });
    const ofPolicy = (set: KubeObject): void => {
      if (this.#policies.byKey(keyOf(set)) !== undefined || isPartitionManaged(set)) add(set);
    };
    sets.on({ add: ofPolicy, update: ofPolicy, delete: ofPolicy });
    this.#queue.start();
  }

  stop(): void {
    this.#stopped = true;
    this.#queue.stop();
  }

  async #handle(key: string): Promise<void> {
    try {
      const againMs = await this.#pass(key);
      this.#queue.forget(key);
      if (againMs !== undefined) this.#queue.addAfter(key, againMs);
    } catch (error) {
      this.#queue.addRateLimited(key);
      // Somebody else wrote in between: nothing is wrong.
      if (!isStatus(error, 'Conflict')) this.#options.onError?.(key, error);
    }
  }

  async #pass(key: string): Promise<number | undefined> {
    const { client, clock } = this.#options;
    const { namespace, name } = splitKey(key);
    const [policy, set] = await Promise.all([this.#look.policy(namespace, name), this.#look.set(namespace, name)]);
    if (policy === null) {
      this.#asked.delete(key);
      if (set !== null && isPartitionManaged(set)) await releasePartition(client, set);
      return undefined;
    }
    if (set === null) {
      const message = `there is no StatefulSet ${name} in ${namespace}: a policy has the name of its set`;
      const { status = {} } = policy;
      await storeStatus(client, policy, { ...status, ...phaseOf(status, 'Waiting', message, clock.now()) }, false);
      return undefined;
    }
    return this.#step(key, await this.#look.at(policy, set));
  }

  /** Asks, decides, stores, acts. Returns when to do so again though nothing was heard. */
  async #step(key: string, found: Found): Promise<number | undefined> {
    const { client, clock } = this.#options;
    const { policy, set } = found;
    const { labelRoles, observeMs } = found.seen.spec;
    const needs = needsAnswers(found.seen);
    const asks = needs || labelRoles || areMembersNews(found.seen);
    // Less than a millisecond is no time to wait for.
    const restMs = Math.floor((this.#asked.get(key) ?? Number.NEGATIVE_INFINITY) + observeMs - clock.monotonic());
    if (needs && found.seen.status.phase === 'Settled') {
      // Before members are asked, which takes its time: `kubectl wait` follows `kubectl set image` at once.
      const { status, now } = found.seen;
      await storeStatus(
        client,
        policy,
        { ...status, ...phaseOf(status, 'Updating', 'the members are asked', now) },
        false,
      );
      return 1;
    }
    if (needs && restMs > 0) return restMs;
    const problems = hasServices(found.seen)
      ? await keepServices(client, found).catch((error: Error) => [error.message])
      : [];
    const data = asks && restMs <= 0 ? await this.#ask(found) : null;
    const seen = withAnswers(found.seen, data, clock.now());
    if (needs && (await this.#look.isOvertaken(found, seen.status.permit?.member))) {
      await this.#note(found, seen);
      return 1;
    }
    const decision = decide(seen);
    const status = withServices(statusAfter(seen, decision), problems, seen);
    // Stored before anything is done: after a restart we know who is away by our will, and who led last.
    await storeStatus(client, policy, status, decision.letGone === true);
    await this.#label(found, data, status.leader);
    for (const says of decision.tells)
      this.#recorder.event(set, says.startsWith(HELD) ? 'Warning' : 'Normal', 'DataPolicy', says);
    await this.#act(found, decision);
    if (asks && restMs > 0) return restMs;
    return labelRoles ? Math.min(decision.againMs ?? observeMs, observeMs) : decision.againMs;
  }

  #ask(found: Found): Promise<SetDataFacts | null> {
    this.#asked.set(keyOf(found.set), this.#options.clock.monotonic());
    return this.#look.ask(found);
  }

  /** Keeps what the members said, and decides nothing. */
  async #note(found: Found, { status, data }: Seen): Promise<void> {
    await storeStatus(this.#options.client, found.policy, status, false);
    await this.#label(found, data, status.leader);
  }

  async #label({ pods, seen }: Found, data: SetDataFacts | null, leader: KnownLeader | undefined): Promise<void> {
    if (data === null || !seen.spec.labelRoles) return;
    for (const { member, uid, role } of rolesDue(pods, data, leader)) {
      const metadata = { uid, labels: { [ROLE_LABEL]: role } };
      await this.#options.client.patch({ ...PODS, namespace: data.namespace }, member, 'merge', { metadata });
    }
  }

  async #act(found: Found, { partition, remove, handOver, strikeOff, forget }: Decision): Promise<void> {
    const { client } = this.#options;
    const wanted = partition ?? (needsAdoption(found) ? found.seen.facts.partition : undefined);
    if (wanted !== undefined) await writePartition(client, found.set, wanted);
    if (remove !== undefined) {
      const { namespace = '' } = found.set.metadata;
      await client.delete({ ...PODS, namespace }, remove.member, { preconditions: { uid: remove.uid } });
    }
    if (strikeOff !== undefined) {
      const { member, id, by } = strikeOff;
      const failure = await this.#look.queryMember(found, 'leave', by, { leaving: member, id });
      if (failure !== undefined) await this.#warn(found, `${by} has not struck off ${member}: ${failure}`);
    }
    if (forget !== undefined) {
      const { member, by } = forget;
      const failure = await this.#look.queryMember(found, 'forget', by, { leaving: member });
      if (failure !== undefined) await this.#warn(found, `${by} has not forgotten ${member}: ${failure}`);
    }
    if (handOver !== undefined) await this.#handOver(found, handOver);
  }

  #warn({ set, policy }: Found, says: string): Promise<void> {
    this.#recorder.event(set, 'Warning', 'DataPolicy', says);
    return storeNews(this.#options.client, policy, says, this.#options.clock.now());
  }

  /** Until another leads. Its label follows at once: clients that go by it cannot write before. */
  async #handOver(before: Found, handOver: HandOver): Promise<void> {
    const { clock } = this.#options;
    const { facts, spec } = before.seen;
    const failure = await this.#look.askToHandOver(before, handOver);
    const end = clock.monotonic() + (failure === undefined ? HAND_OVER_MS : REFUSED_HAND_OVER_MS);
    while (clock.monotonic() < end) {
      const found = this.#stopped ? null : await this.#look.find(facts.namespace, facts.name);
      if (found === null) return;
      const seen = withAnswers(found.seen, await this.#ask(found), clock.now());
      const leaders = leadersOf(seen);
      if (leaders.length === 1 && leaders[0] !== handOver.from) return this.#note(found, seen);
      await sleep(clock, spec.observeMs);
    }
    await this.#warn(before, `${handOver.from} has not handed over${failure === undefined ? '' : `: ${failure}`}`);
  }
}

/** Whether the partition lacks its annotation or still has us as its field manager, as after an upgrade of the operator. */
const needsAdoption = ({ set, seen: { spec, facts } }: Found): boolean =>
  !spec.paused &&
  !facts.onDelete &&
  (recordedPartition(set) === undefined || ownsPartitionField(set)) &&
  isObserved(facts);

/** Our own words in the status are none; that somebody has leave to go is. */
const isNews = (policy: DataPolicy, before: DataPolicy): boolean =>
  policy.metadata.generation !== before.metadata.generation ||
  policy.metadata.annotations?.[OVERRIDE_ANNOTATION] !== before.metadata.annotations?.[OVERRIDE_ANNOTATION] ||
  policy.status?.permit?.uid !== before.status?.permit?.uid;
