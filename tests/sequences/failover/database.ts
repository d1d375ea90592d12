// PostgreSQL with synchronous standbys. The pod db-0 starts as the leader, and the others clone it and follow its DNS
// name, which goes on resolving to a former pod for a while. Every server that leads as db-0 takes writes from a client
// beside it, even if it has been deposed. With `setsRoles`, the entrypoint makes each pod's data fit its role.
// A `history` is one line of commits. A restore begins another, although it keeps the database's identity.
import { rfc3339 } from '../../../src/base/time.ts';
import { EVENTS } from '../../../src/client/resources.ts';
import { NO_STANDBY } from '../../../src/operations/databases/standby-driver.ts';
import { Database, isMember, versionOf } from '../database.ts';

export const TICK_MS = 400;
const DNS_MS = 10_000;
const CLIENTS = 3;
const FIRST_ROWS = 30;
const ROLLED_BACK = 20;
/** An entrypoint runs initdb, then its init scripts on a server without network, and then the server for clients. */
const INITDB_MS = 1500;
const INITIALIZATION_MS = 5000;
/** With `hasLateProbe`, a leader that has lost data serves its address for this long before its pod is Ready. */
const LATE_PROBE_MS = 20_000;

export const SEGMENT = 16;

/** A standby fetches the log again from the start of the segment in which its own ends. */
export const resumesAt = ({ rows }) => rows.length - (rows.length % SEGMENT);
const isPrefix = (rows, of) => rows.length <= of.length && rows.at(-1) === of[rows.length - 1];
const catchUp = ({ data }, source) => data.rows.push(...source.data.rows.slice(data.rows.length));

/** A stray history began when a fault took the leader's data. */
class History {
  acknowledged = [];

  constructor(timeline, isStray) {
    Object.assign(this, { timeline, isStray });
  }

  lackedBy({ rows }) {
    const present = new Set(rows);
    return this.acknowledged.filter((write) => !present.has(write)).length;
  }
}

class Server {
  pending = [];

  get role() {
    return this.data && !this.data.isStandby ? 'leader' : 'follower';
  }

  /** It has a postmaster, which may not be open to clients yet. */
  isUpAt(now) {
    return Boolean(this.data) && !(this.isInitializing && now - this.startedAt < INITDB_MS);
  }

  get isUnready() {
    return this.isInitializing || this.isUnprobed;
  }

  get isLinked() {
    return this.source !== undefined;
  }
}

export class Standbys extends Database {
  /** By the UID of the pod, because a deposed leader may run beside its successor. */
  running = new Map();
  /** The nodes that reach no other, and those whose pods reach no other pod. */
  cutOff = new Set();
  isolated = new Set();
  /** The records in the log that are the checkpoint of a shutdown. */
  shutdowns = new Set();
  promotions = 0;
  lastAcknowledgedAt = 0;
  /** The user has asked for kept volumes, which may have older data. */
  mayGoBack = false;
  /** The server that was last promoted. */
  successor;
  /** A standby was promoted with `--accept lost-commits`. */
  wasForced = false;
  /** The end of the leader's log in its latest report. */
  reportedPosition = 0;
  /** How often in a row the leader has started without all of its data. */
  strayStarts = 0;
  #histories = [];
  /** The history of the latest commit. */
  #inService;
  /** The servers that were promoted since the leader last started. */
  #promoted = [];
  /** A standby that is rolled back before it is detached may have been the only one with these writes. */
  #takenFromStandbys = new Set();
  #lastWrite = 0;
  #formerLeader;

  constructor(setup) {
    super(setup);
    const { annotations } = this.podOverrides;
    this.podOverrides.annotations = (pod) => ({
      ...annotations(pod),
      ...(this.running.get(pod.metadata.uid)?.isUnready && { 'simulate.perdure.dev/never-ready': 'true' }),
    });
  }

  attach(world, oracle) {
    Object.assign(this, { world, oracle, random: world.random.fork('standbys') });
    world.journal.on(({ kind, container, exitCode }) => {
      if (!container || !isMember(container.pod) || container.init) return;
      if (kind === 'started') this.#started(container);
      else this.#exited(container, exitCode);
    });
    const tick = () => {
      for (const server of this.running.values()) if (!server.isHung) this.#tick(server);
      world.clock.setTimer(TICK_MS, tick);
    };
    tick();
  }

  historyOf = (data) => this.#histories[data.history];

  #beginHistory(data, isStray) {
    data.history = this.#histories.push(new History(data.timeline, isStray)) - 1;
  }

  #isDeposed = (data) => data.isAbandoned || data.timeline < this.historyOf(data).timeline;

  #isClaimed = ({ volume: { key } }) =>
    [...this.world.history.all('core/persistentvolumeclaims').values()].some(
      ({ metadata, spec }) => spec.volumeName === key && isMember(metadata.name.slice('data-'.length)),
    );

  /** Promoted volumes that have left their claims before they led depose nothing, and are deposed themselves. */
  #forgetAbandoned(data) {
    const promoted = this.#promoted.splice(0).filter((server) => server.data !== data);
    for (const server of promoted) server.data.isAbandoned = true;
    const isFormerLeader = data === this.lastLeader?.data;
    if (isFormerLeader && promoted.length > 0 && !promoted.some(this.#isClaimed))
      this.historyOf(data).timeline = data.timeline;
  }

  #startLeader(data) {
    const history = this.historyOf(data);
    this.#forgetAbandoned(data);
    const lacking = history.lackedBy(data);
    if (this.#isDeposed(data) || lacking > 0) {
      if (!this.mayGoBack) this.oracle.fail(lacking > 0 ? 'lost-commit' : 'deposed-serves', 'db-0 has an older volume');
      this.#beginHistory(data, false);
    }
    Object.assign(data, { wasLeader: !data.isStandby, isClean: false });
    this.strayStarts = this.historyOf(data).isStray ? this.strayStarts + 1 : 0;
  }

  /** The simulated kubelets record no events. */
  #recordStart({ metadata: { name, namespace, uid } }) {
    const { client, clock } = this.world;
    const event = {
      metadata: { generateName: `${name}.` },
      involvedObject: { kind: 'Pod', name, namespace, uid },
      reason: 'Started',
      lastTimestamp: rfc3339(clock.now()),
    };
    void client.create({ ...EVENTS, namespace }, event);
  }

  #started({ pod: name, podUid: uid }) {
    const pod = this.podOf(name, uid);
    const volume = this.volumeOf(pod, 'data');
    const version = versionOf(pod.spec.containers[0].image);
    const [format] = version.split('.');
    const given = this.secret();
    const isFirst = name === 'db-0';
    const now = this.world.clock.now();
    const isNew = isFirst && volume.data === null;
    if (isNew)
      volume.data = { id: this.newId(), files: this.newId(), format, rows: [], password: given, createdAt: now };
    const isBroken = volume.data !== null && volume.data.format !== format;
    const data = isBroken ? null : volume.data;
    if ([...this.running.values()].some((each) => each.volume === volume))
      this.oracle.fail('two-servers', `${name} started on a volume that another server has open`);
    this.abandonStaged(name, volume);
    const place = { name, uid, volume, node: pod.spec.nodeName };
    const server = Object.assign(new Server(), place, { data, version, format, given, isBroken, startedAt: now });
    if (isNew && this.#histories.length > 0)
      Object.assign(server, { isInitializing: true, hasInitScripts: this.random.chance(0.5) });
    this.running.set(uid, server);
    this.servers.set(name, server);
    const isStray = data && (this.historyOf(data)?.isStray ?? server.isInitializing);
    server.isUnprobed = isFirst && isStray && this.setup.hasLateProbe;
    this.notify();
    if (data === null) return;
    Object.assign(data, { timeline: 1, term: 0, waitsFor: [], name: null, ...data });
    if (data.history === undefined) this.#beginHistory(data, isNew && this.#histories.length > 0);
    if (this.setup.setsRoles) data.isStandby = !isFirst;
    const mayHaveForked = data.isAbandoned || (data.wasLeader && !data.isClean && this.#isDeposed(data));
    if (!isFirst && mayHaveForked && !this.mayGoBack)
      this.oracle.fail('deposed-serves', `${name} serves a deposed volume that may have other writes`);
    if (!isFirst) return;
    this.#startLeader(data);
    if (!this.cutOff.has(server.node)) this.#recordStart(pod);
    this.#formerLeader = { server: this.lastLeader, until: now + DNS_MS };
    this.lastLeader = server;
  }

  #exited({ pod: name, podUid: uid }, exitCode) {
    const server = this.running.get(uid);
    if (server !== undefined) this.stop(server, exitCode === 0 && !server.isHung);
    if (this.servers.get(name)?.uid === uid) this.servers.delete(name);
  }

  /** A leader that stops cleanly ends its log with a checkpoint, and sends that to its connected standbys. */
  stop(server, isClean) {
    const { data } = server;
    if (isClean && server.role === 'leader') {
      data.offset = data.rows.push(++this.#lastWrite);
      this.shutdowns.add(this.#lastWrite);
      const followers = this.followersOf(server);
      for (const each of followers) catchUp(each, server);
      data.isClean = followers.length > 0;
    }
    if (data?.startsAsStandby) Object.assign(data, { isStandby: true, startsAsStandby: false });
    this.running.delete(server.uid);
  }

  /** Call it once the server has crashed. A snapshot is from before the database was armed. */
  damage({ name, volume }, { action, isWithinSegment }) {
    const { data } = volume;
    if (action === 'come-back-empty' || data === null) volume.data = null;
    else {
      const acknowledged = data.rows.indexOf(this.historyOf(data).acknowledged.at(-1)) + 1;
      const taken = data.rows.splice(
        isWithinSegment && acknowledged > resumesAt(data) ? resumesAt(data) : -ROLLED_BACK,
      );
      const isStandby = name !== 'db-0' && data.isStandby;
      if (isStandby && !data.isDetached) for (const write of taken) this.#takenFromStandbys.add(write);
      // The settings are on the same volume, and a standby gets no log after it has been detached.
      data.isDetached = false;
      if (action === 'restore-snapshot')
        Object.assign(data, { waitsFor: [], term: 0, name: null, settings: null, wasArmed: false });
      if (!isStandby) {
        this.#beginHistory(data, true);
        const lacksReported = this.reportedPosition > data.rows.length && this.reportedPosition <= acknowledged;
        Object.assign(this.historyOf(data), { lacksReported });
      }
    }
    this.oracle.excuse();
  }

  reaches(one, other) {
    const isApart = [one, other].some(({ node }) => this.cutOff.has(node) || this.isolated.has(node));
    const areUp = [one, other].every(
      (each) => this.running.get(each.uid) === each && !each.isHung && !each.isInitializing,
    );
    return areUp && (one.node === other.node || !isApart);
  }

  followersOf = (leader) =>
    [...this.running.values()].filter((each) => each.source === leader && this.reaches(each, leader));

  addressOf = ({ name, uid }) => this.podOf(name, uid).status.podIP;

  /** The server to which the leader's DNS name leads. */
  get resolved() {
    const { server, until } = this.#formerLeader ?? {};
    return server && this.world.clock.now() < until ? server : this.lastLeader;
  }

  #connect(standby) {
    const { resolved: source } = this;
    if (standby.source && !this.reaches(standby, standby.source)) standby.source = undefined;
    if (standby.source || standby.isBroken || source?.role !== 'leader' || !this.reaches(standby, source)) return;
    if (standby.format !== source.format) return;
    if (standby.data === null) {
      const copy = { ...structuredClone(source.data), files: this.newId() };
      standby.data = { ...copy, isStandby: true, wasLeader: false, startsAsStandby: false };
      standby.volume.data = standby.data;
      this.notify();
    }
    const { data } = standby;
    const { id, timeline, rows, history } = source.data;
    if (data.isDetached || data.id !== id || data.timeline > timeline) return;
    const isOfOtherHistory = !isPrefix(data.rows, rows);
    data.isOverwritten ||= isOfOtherHistory && data.timeline === timeline && rows.length > resumesAt(data);
    if (data.isOverwritten && isOfOtherHistory) standby.refetched = rows;
    standby.hasUnreplayedLog ||= data.isOverwritten && rows.length > data.rows.length;
    if (isOfOtherHistory) return;
    standby.source = source;
    Object.assign(data, { timeline, history, wasLeader: false });
  }

  /** Whether a standby has log of an earlier timeline that the leader lacks, so that only a new copy can follow. */
  hasForked({ data }) {
    const { id, timeline, rows } = this.leader?.data ?? {};
    return Boolean(data) && data.id === id && data.timeline < timeline && !isPrefix(data.rows, rows);
  }

  logOf(name) {
    const server = this.servers.get(name);
    return server && this.hasForked(server) ? 'new timeline 2 forked off current database system timeline 1' : '';
  }

  /** Whether the record would allow a failover to standbys that all lack this much of the leader's log. */
  #isRecordFalse({ history }, position) {
    const { armed, standbys, term } = this.object('perdure.dev/datapolicies', 'db')?.status?.failover ?? {};
    const lacks = ({ member, name }) => {
      const { data } = this.servers.get(member) ?? {};
      return data?.name === name && data.history === history && data.term <= term && data.rows.length < position;
    };
    return armed && standbys.every(lacks);
  }

  /** Whether the API server knows of this start of the server. */
  #isPublished({ name, uid, startedAt }) {
    const { metadata, status } = this.object('core/pods', name) ?? {};
    const isThisStart = ({ state }) => Date.parse(state.running?.startedAt) > startedAt - 1000;
    return metadata?.uid === uid && status.containerStatuses?.some(isThisStart);
  }

  #acknowledge(leader) {
    const { data, pending, volume } = leader;
    const history = this.historyOf(data);
    const named = this.followersOf(leader).filter((each) => data.waitsFor.includes(each.data.name));
    const durable = data.waitsFor.length === 0 ? Infinity : Math.max(0, ...named.map((each) => each.data.rows.length));
    while (pending[0]?.position <= durable) {
      const { write, position } = pending.shift();
      if (this.#isDeposed(data) && !history.isForcedOut)
        this.oracle.fail('two-leaders', `a deposed leader acknowledged write ${write}`);
      if (this.#isRecordFalse(data, position))
        this.oracle.fail('false-record', `no recorded standby has write ${write}`);
      history.acknowledged.push(write);
      history.wasPublished ||= history.isStray && this.#isPublished(leader);
      leader.hasCommitted = true;
      this.oracle.acknowledged(write, { isDoomed: volume.isDoomed, isStray: history.isStray });
      if (leader !== this.leader) continue;
      this.#inService = history;
      if (!this.cutOff.has(leader.node)) this.lastAcknowledgedAt = this.world.clock.now();
    }
  }

  /** The commit of an init script waits like any other, and the last restart forgets it. */
  #initialize(server) {
    const now = this.world.clock.now();
    const isBlocked = server.hasInitScripts && server.data.waitsFor.length > 0;
    const isDone = now - server.startedAt >= INITIALIZATION_MS && !isBlocked;
    if (!isBlocked) server.hasCommitted = server.hasInitScripts && server.isUpAt(now) && !isDone;
    server.isInitializing = !isDone;
    if (isDone) this.notify();
  }

  #tick(server) {
    const { name, role, isSlow, pending } = server;
    if (server.isUnprobed && this.world.clock.now() - server.startedAt >= LATE_PROBE_MS) {
      server.isUnprobed = false;
      this.notify();
    }
    if (server.isInitializing) this.#initialize(server);
    else if (role === 'follower' && name !== 'db-0') {
      this.#connect(server);
      if (server.source && !isSlow && this.random.chance(0.7)) catchUp(server, server.source);
    } else if (role === 'leader' && name === 'db-0') {
      const history = this.historyOf(server.data);
      history.ranUnchecked ||= history.isStray && !server.hasAnswered && this.#isPublished(server);
      this.#acknowledge(server);
      const { rows } = server.data;
      if (pending.length < CLIENTS) pending.push({ write: ++this.#lastWrite, position: rows.push(this.#lastWrite) });
    }
    if (server.data) server.data.offset = server.data.rows.length;
  }

  /** Whether a stray leader has left no trace: its kubelet reported no start, and it reported no commit. */
  #isUnseen = ({ isStray, wasPublished, wasReported }) => isStray && !wasPublished && !wasReported;

  /** The user has accepted that commits are lost, and that the old leader may go on. */
  #forceOut(data) {
    const former = this.historyOf(data);
    Object.assign(former, { isForcedOut: true, isStray: true, timeline: former.timeline + 1 });
    const present = new Set(data.rows);
    this.#beginHistory(data, false);
    this.#inService = this.historyOf(data);
    Object.assign(this.#inService, {
      timeline: former.timeline - 1,
      acknowledged: former.acknowledged.filter((write) => present.has(write)),
    });
    for (const each of this.running.values())
      if (each.data?.isForced) Object.assign(each.data, { history: data.history });
    this.wasForced = true;
    this.oracle.expect('accident');
  }

  promote(server) {
    const { data, name } = server;
    // A step that arrives after its successor was abandoned promotes a server that stays silent.
    if (!this.#isClaimed(server) && name !== 'db-0') {
      Object.assign(data, { isStandby: false, isDetached: false, isAbandoned: true, waitsFor: [NO_STANDBY] });
      return;
    }
    if (data.isOverwritten) this.oracle.fail('lost-commit', `${name} was promoted although its log was overwritten`);
    if (data.isForced) this.#forceOut(data);
    const history = this.historyOf(data);
    const isOwed = (write) => !this.#takenFromStandbys.has(write) || data.rows.includes(write);
    history.acknowledged = history.acknowledged.filter(isOwed);
    const lost = history.lackedBy(data);
    if (lost > 0) this.oracle.fail('lost-commit', `${name} was promoted without ${lost} commits`);
    if (history !== this.#inService && !this.#isUnseen(this.#inService) && name !== 'db-0')
      this.oracle.fail('lost-commit', `${name} was promoted without the commits of a leader that had other data`);
    history.timeline = Math.max(data.timeline, history.timeline) + 1;
    Object.assign(data, { timeline: history.timeline, isStandby: false, isDetached: false, isForced: false });
    server.source = undefined;
    if (name === 'db-0') return;
    Object.assign(data, { name: null, waitsFor: [NO_STANDBY], settings: null, wasArmed: false });
    this.#promoted.push(server);
    this.successor = server;
    this.promotions++;
  }

  /** The clients write by the clock. */
  write() {}

  fill() {
    for (let count = 0; count < FIRST_ROWS; count++) this.leader.data.rows.push(++this.#lastWrite);
  }

  sync() {
    for (const { data, source } of this.running.values()) if (source) data.password = source.data.password;
  }

  report(server) {
    return { ...super.report(server), term: server.data.timeline };
  }
}
