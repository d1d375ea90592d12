import { isReady } from '../../../api/shared/pod-state.ts';
import { outlivesPod } from '../../../operations/base/facts/lasting.ts';
import type { StatefulSet } from '../../../operations/base/observed.ts';
import type { Reason } from '../../../operations/base/reason.ts';
import { namesOf } from '../../../operations/base/text.ts';
import { containerFor, type DataProfile } from '../../../operations/members/index.ts';
import type { DataPolicy, PolicyStatus } from '../../../operations/policy/index.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { Database } from '../../database/database.ts';
import { standInDialect, unitsPerWrite } from '../../database/stand-in.ts';
import type { ContainerFact, JournalEntry } from '../../observe/journal.ts';
import type { World } from '../../world/world.ts';
import { CRASHING, NEVER_READY, type PodBehavior, REVISION } from '../pod-behavior.ts';
import { setOfMember } from '../sets.ts';
import { assumedPromotions, assumedText, assumptionsFor } from './assumptions.ts';
import { placedMembers } from './database-sets.ts';
import { databaseEvent, writesStopped } from './events.ts';
import { Formats } from './formats.ts';
import { IsolatedLeader } from './isolated-leader.ts';
import { Promotions } from './promotions.ts';
import type { DataEvent, DataReport } from './report.ts';
import { WriteHistory } from './writes.ts';

interface SimulatedSetOptions {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  /** The known state of a set imported from a live cluster. Undefined for a new set. */
  readonly found: PolicyStatus | undefined;
  /** Set if the DataPolicy turns failover on. The database may then have further StatefulSets. */
  readonly failover?:
    | {
        readonly obstacle: string | undefined;
        policy(): DataPolicy | null;
        sets(): readonly StatefulSet[];
      }
    | undefined;
  readonly world: World;
  readonly podBehavior: PodBehavior;
  /** Adds an event to the report. `subject` names the affected object, and defaults to the StatefulSet. */
  record(kind: DataEvent['kind'], why: Reason, subject?: string): void;
}

interface Process extends ContainerFact {
  readonly image: string;
  wasReady: boolean;
}

/**
 * Connects a simulated database to the pods of a user's StatefulSet. A database member:
 * - joins when its pod becomes Ready;
 * - drops out when its container exits or its node is partitioned;
 * - loses its data when its PVC is deleted or, if it has no PVC, when its pod is deleted.
 */
export class SimulatedSet {
  readonly database: Database;
  readonly formats: Formats;
  /** Name of the container that runs the database. */
  readonly container: string;
  readonly #o: SimulatedSetOptions;
  readonly #namespace: string;
  readonly #processes = new Map<string, Process>();
  readonly #writes = new WriteHistory();
  readonly #isolated = new IsolatedLeader();
  readonly #promotions: Promotions | undefined;
  /** The database's other StatefulSets. */
  #partners: readonly StatefulSet[] = [];
  #lost = 0;
  #isLossUnknown = false;

  constructor(options: SimulatedSetOptions) {
    this.#o = options;
    const { set, profile, found, world } = options;
    const { name = '', namespace = '' } = set.metadata;
    const reported = found?.members ?? [];
    this.#namespace = namespace;
    this.container = containerFor(set, profile)?.name ?? '';
    this.formats = new Formats(
      reported.flatMap(({ format }) => format ?? []),
      found?.formats ?? [],
    );
    const { failover, ...traits } = assumptionsFor(set, profile, reported);
    const dialect = standInDialect({ profile, ...traits, formatName: this.formats.nameOf });
    this.database = new Database(
      name,
      dialect,
      world.clock,
      {
        versionOf: (member) => this.formats.readBy(this.#processes.get(member)?.image ?? ''),
        isKnown: (member, uid) => this.#pod(member)?.metadata.uid === uid,
        replicas: () => this.replicas,
        partners: () => namesOf(this.#partners),
        recordEvent: (what, detail) => this.#onDatabaseEvent(what, detail),
        judged: (database) => this.#trackWrites(database),
      },
      failover,
    );
    this.#begin();
    const members = () => (options.failover?.sets() ?? []).flatMap((each) => placedMembers(world, each, profile));
    this.#promotions =
      options.failover && new Promotions({ ...options, ...options.failover, database: this.database, members });
  }

  #setOf(member: string): StatefulSet {
    return this.#partners.find(({ metadata }) => metadata.name === setOfMember(member)) ?? this.#o.set;
  }

  #containerOf(member: string): string {
    return containerFor(this.#setOf(member), this.#o.profile)?.name ?? '';
  }

  get replicas(): number {
    const set = this.#o.world.history.now(`apps/statefulsets/${this.#namespace}/${this.#o.set.metadata.name}`);
    return set === null || set.metadata.deletionTimestamp !== undefined ? 0 : set.spec.replicas;
  }

  #begin(): void {
    const { set, profile, found } = this.#o;
    const nameAt = (index: number): string => `${set.metadata.name}-${(set.spec.ordinals?.start ?? 0) + index}`;
    const reported = found?.members ?? [];
    const lags = new Map(
      Array.from({ length: found === undefined ? 0 : this.replicas }, (_, index) => [nameAt(index), 0]),
    );
    for (const { name, lagReceived = 0 } of reported) lags.set(name, Math.ceil(lagReceived / unitsPerWrite(profile)));
    this.database.begin({
      leader: found?.leader?.member ?? nameAt(0),
      term: found?.leader?.term ?? 1,
      format: this.formats.found,
      voters: Math.max(0, ...reported.map(({ voters = 0 }) => voters)),
      lags,
    });
  }

  #pod(member: string): KubeObject | null {
    return this.#o.world.history.now(`core/pods/${this.#namespace}/${member}`);
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'started' || entry.kind === 'exited') {
      const { namespace, pod, container, id } = entry.container;
      if (namespace !== this.#namespace || !this.database.isMember(pod) || container !== this.#containerOf(pod)) return;
      if (entry.kind === 'exited') this.#isolated.exited(entry.container.podUid);
      if (entry.kind === 'started') this.#started(entry.container);
      else if (this.#processes.get(pod)?.id === id) this.#exited(entry.container, entry.why);
    } else if (entry.kind === 'write') {
      const { kind, metadata } = entry.event.entry.value;
      if (metadata.namespace !== this.#namespace) return;
      if (kind === 'StatefulSet') this.#partners = this.#o.failover?.sets().slice(1) ?? [];
      else if (entry.event.type === 'delete') this.#deleted(kind, metadata.name ?? '');
      else if (kind === 'Pod') this.refresh();
    }
  }

  #started(fact: ContainerFact): void {
    const pod = this.#pod(fact.pod);
    if (pod === null || pod.metadata.uid !== fact.podUid) return;
    const before = this.#processes.get(fact.pod);
    if (before !== undefined) this.#ended(fact.pod, before.podUid);
    const image: string = pod.spec.containers.find(({ name }: { name: string }) => name === fact.container).image;
    const { format } = this.database.facts(fact.pod);
    if (this.formats.readBy(image) >= format) {
      this.#processes.set(fact.pod, { ...fact, image, wasReady: false });
      this.refresh();
    } else if (fact.attempt === 0) {
      const params = { member: fact.pod, image, format: this.formats.nameOf(format) };
      this.#o.record('database', databaseEvent.FormatUnreadable(params), fact.pod);
      this.#o.podBehavior.misbehave({
        set: `${this.#namespace}/${setOfMember(fact.pod)}`,
        ordinal: Number(fact.pod.split('-').at(-1)),
        of: { revision: pod.metadata.labels?.[REVISION] ?? '' },
        annotations: { ...CRASHING, ...NEVER_READY },
      });
    }
  }

  #exited({ pod, podUid }: ContainerFact, why: string): void {
    if (why !== 'power lost' && this.#pod(pod)?.metadata.deletionTimestamp !== undefined) this.database.stopping(pod);
    this.#ended(pod, podUid);
  }

  #ended(member: string, podUid: string): void {
    this.#processes.delete(member);
    this.database.ended(member, podUid);
  }

  #deleted(kind: string, name: string): void {
    if (this.#promotions?.isSwapping) return;
    for (const set of [this.#o.set, ...this.#partners]) this.#deletedOf(set, kind, name);
  }

  #deletedOf(set: StatefulSet, kind: string, name: string): void {
    const prefixes = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => `${metadata.name}-`);
    const lasts =
      prefixes.length > 0 || set.spec.template.spec.volumes?.some((volume) => outlivesPod(volume.name, set));
    if (kind !== (lasts ? 'PersistentVolumeClaim' : 'Pod')) return;
    const members = lasts
      ? prefixes.filter((prefix) => name.startsWith(prefix)).map(({ length }) => name.slice(length))
      : [name];
    for (const member of members.filter((each) => setOfMember(each) === set.metadata.name)) {
      this.#ended(member, this.#processes.get(member)?.podUid ?? '');
      this.database.wipe(member);
    }
  }

  /** Tells the database which members are up: those that have become Ready and whose node is not partitioned. */
  refresh(): void {
    const { database } = this;
    for (const [member, process] of this.#processes) {
      const { podUid, node } = process;
      const pod = this.#pod(member);
      process.wasReady ||= pod !== null && pod.metadata.uid === podUid && isReady(pod);
      const takesPart = process.wasReady && this.#o.world.machines.get(node)?.link.cut === 'none';
      if (!takesPart && this.#writesAlone(member, process)) this.#isolated.isolate({ member, podUid });
      if (!takesPart) database.ended(member, podUid);
      else if (!database.runsAs(member, podUid)) {
        database.started(member, podUid);
        database.look();
      }
    }
  }

  /** Whether the member is the leader and could acknowledge writes using only the members on its own node. */
  #writesAlone(member: string, { podUid, node }: Process): boolean {
    const { database } = this;
    if (database.leader !== member || !database.runsAs(member, podUid) || database.dialect.votes) return false;
    if (this.#promotions?.isArmed) return false;
    return (
      !database.failover.synchronous ||
      [...this.#processes].some(([name, other]) => name !== member && other.node === node)
    );
  }

  #noteSecondLeader(leader: string): void {
    const isolated = this.#isolated.replacedBy({ member: leader, podUid: this.#processes.get(leader)?.podUid ?? '' });
    if (isolated === null) return;
    this.#isLossUnknown = true;
    this.#o.record('at-risk', databaseEvent.SecondLeader({ isolated, leader }), isolated);
  }

  #onDatabaseEvent(what: string, detail: string): void {
    const { record } = this.#o;
    const { leader } = this.database;
    if (what === 'leads' && leader !== null) record('database', databaseEvent.LeaderChanged({ leader }), leader);
    if (what === 'converted')
      record('database', databaseEvent.FormatUpgraded({ format: this.formats.nameOf(Number(detail)) }));
  }

  #trackWrites(database: Database): void {
    const { world, record } = this.#o;
    if (database.lost > this.#lost) record('lost', databaseEvent.WritesLost({ count: database.lost - this.#lost }));
    this.#lost = database.lost;
    const why = database.whyNoWrites();
    if (why === null && database.leader !== null) this.#noteSecondLeader(database.leader);
    const transition = this.#writes.add({ fromMs: world.clock.monotonic(), writer: why ?? database.leader ?? '' });
    if (transition === 'resumed') record('database', databaseEvent.WritesResumed({}));
    else if (transition !== null && why !== null) record('stopped', writesStopped(why, transition === 'stopped'));
  }

  report(originMs: number): Omit<DataReport, 'set' | 'policy'> {
    const { database } = this;
    const { profile, world, found, failover } = this.#o;
    return {
      assumed:
        failover === undefined
          ? assumedText(profile, database.dialect, database.failover)
          : assumedPromotions(profile, failover.obstacle),
      ...this.#writes.spans(originMs, world.clock.monotonic(), found === undefined),
      lostWrites: database.lost,
      lossUnknown: this.#isLossUnknown,
      strandedWrites: database.stranded(),
    };
  }
}
