// PostgreSQL with synchronous standbys. The pod db-0 starts as the leader, and the others clone it and follow its DNS
// name, which goes on resolving to a former pod for a while. Every server that leads as db-0 takes writes from a client
// beside it, even if it has been deposed. With `setsRoles`, the entrypoint makes each pod's data fit its role.
import { sleep } from '../../../src/base/clock.ts';
import { restartOf } from '../../../src/operations/databases/day-two.ts';
import { Containers, model, useModelProfile } from '../containers.ts';
import { Database, isMember } from '../database.ts';

const TICK_MS = 400;
const DNS_MS = 10_000;
const WITNESS_MS = 2000;
const NEVER = new Promise(() => {});
const READS = ['report', 'prove', 'flush', 'hasSeenShutdown'];

const isPrefix = (rows, of) => rows.length <= of.length && rows.at(-1) === of[rows.length - 1];

class Standbys extends Database {
  /** By the UID of the pod, because a deposed leader may run beside its successor. */
  running = new Map();
  /** The nodes that reach no other, and those whose pods reach no other pod. */
  cutOff = new Set();
  isolated = new Set();
  /** The acknowledged writes, by the identity of the database. */
  acknowledged = new Map();
  /** The newest timeline of each identity. */
  timelines = new Map();
  promotions = 0;
  lastAcknowledgedAt = 0;
  #lastWrite = 0;
  #formerLeader;

  attach(world, oracle) {
    Object.assign(this, { world, oracle, random: world.random.fork('standbys') });
    world.journal.on(({ kind, container, exitCode }) => {
      if (!container || !isMember(container.pod) || container.init) return;
      if (kind === 'started') this.#started(container);
      else this.#exited(container, exitCode);
    });
    const tick = () => {
      this.#tick();
      world.clock.setTimer(TICK_MS, tick);
    };
    tick();
  }

  get leader() {
    const server = this.servers.get('db-0');
    return server && !server.data.isStandby ? server : undefined;
  }

  #started({ pod: name, podUid: uid }) {
    const pod = this.podOf(name, uid);
    const volume = this.volumeOf(pod, 'data');
    const isFirst = name === 'db-0';
    const now = this.world.clock.now();
    if (isFirst) volume.data ??= { id: this.newId(), format: '16', rows: [], createdAt: now };
    const { data } = volume;
    if (data) Object.assign(data, { timeline: 1, term: 0, waitsFor: [], name: null, ...data });
    if (data && this.setup.setsRoles) data.isStandby = !isFirst;
    if ([...this.running.values()].some((each) => each.volume === volume))
      this.oracle.fail('two-servers', `${name} started on a volume that another server has open`);
    if (data?.timeline < this.timelines.get(data?.id) && !data.isStandby && isFirst)
      this.oracle.fail('deposed-serves', `${name} leads on a deposed volume`);
    if (!isFirst && data?.wasLeader && !data.isClean && data.timeline < this.timelines.get(data.id))
      this.oracle.fail('deposed-serves', `${name} serves a deposed volume that may have other writes`);
    const server = { name, uid, volume, data, node: pod.spec.nodeName, version: '16.1', pending: [] };
    this.running.set(uid, server);
    this.servers.set(name, server);
    if (!isFirst) return;
    Object.assign(data, { wasLeader: !data.isStandby, isClean: false });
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
    if (isClean && data && !data.isStandby) {
      data.rows.push(-++this.#lastWrite);
      const followers = this.followersOf(server);
      for (const each of followers) each.data.rows = [...data.rows];
      data.isClean = followers.length > 0;
    }
    if (data?.startsAsStandby) Object.assign(data, { isStandby: true, startsAsStandby: false });
    this.running.delete(server.uid);
  }

  reaches(one, other) {
    const isApart = [one, other].some(({ node }) => this.cutOff.has(node) || this.isolated.has(node));
    const areUp = [one, other].every((each) => this.running.get(each.uid) === each && !each.isHung);
    return areUp && (one.node === other.node || !isApart);
  }

  followersOf = (leader) =>
    [...this.running.values()].filter((each) => each.source === leader && this.reaches(each, leader));

  get resolved() {
    const { server, until } = this.#formerLeader ?? {};
    return server && this.world.clock.now() < until ? server : this.lastLeader;
  }

  #connect(standby) {
    const { resolved: source } = this;
    if (standby.source && !this.reaches(standby, standby.source)) standby.source = undefined;
    if (standby.source || !source || source.data.isStandby || !this.reaches(standby, source)) return;
    if (standby.data === null) {
      standby.data = { ...structuredClone(source.data), isStandby: true, wasLeader: false, startsAsStandby: false };
      standby.volume.data = standby.data;
      this.notify();
    }
    const { id, rows, timeline, isDetached } = standby.data;
    const continues = id === source.data.id && timeline <= source.data.timeline && isPrefix(rows, source.data.rows);
    if (!continues || isDetached) return;
    standby.source = source;
    standby.data.timeline = source.data.timeline;
  }

  #acknowledge(leader) {
    const { data, pending } = leader;
    const named = this.followersOf(leader).filter((each) => data.waitsFor.includes(each.data.name));
    const durable = data.waitsFor.length === 0 ? Infinity : Math.max(0, ...named.map((each) => each.data.rows.length));
    while (pending[0]?.position <= durable) {
      const { write } = pending.shift();
      if (data.timeline < this.timelines.get(data.id))
        this.oracle.fail('two-leaders', `a deposed leader acknowledged write ${write}`);
      this.acknowledged.set(data.id, this.acknowledged.get(data.id) ?? []).get(data.id).push(write);
      if (!this.cutOff.has(leader.node) && leader === this.leader) this.lastAcknowledgedAt = this.world.clock.now();
    }
  }

  #tick() {
    for (const server of this.running.values()) {
      const { data, name, isHung, isSlow, pending } = server;
      if (isHung) continue;
      if (data === null || data.isStandby) {
        if (name !== 'db-0') this.#connect(server);
        if (server.source && !isSlow && this.random.chance(0.7)) server.data.rows = [...server.source.data.rows];
      } else if (name === 'db-0') {
        this.#acknowledge(server);
        if (pending.length < 20) pending.push({ write: ++this.#lastWrite, position: data.rows.push(this.#lastWrite) });
      }
    }
  }

  promote(server) {
    const { data } = server;
    const rows = new Set(data.rows);
    const lost = (this.acknowledged.get(data.id) ?? []).filter((write) => !rows.has(write));
    if (lost.length > 0) this.oracle.fail('lost-commit', `${server.name} was promoted without ${lost.length} commits`);
    const timeline = Math.max(data.timeline, this.timelines.get(data.id) ?? 1) + 1;
    this.timelines.set(data.id, timeline);
    Object.assign(data, { timeline, isStandby: false, isDetached: false, name: null, waitsFor: [] });
    server.source = undefined;
    this.promotions++;
  }

  write() {}
  fill() {}
  sync() {}

  whyNotWhole() {
    const { replicas } = this.object('apps/statefulsets', 'db').spec;
    const wanted = replicas - 1 + Number(Boolean(this.setup.hasReaders));
    return this.leader && this.followersOf(this.leader).length === wanted ? null : 'a member does not follow';
  }

  report(server) {
    const { data, source, version } = server;
    const position = data.rows.length;
    const receiving = source !== undefined;
    return {
      role: data.isStandby ? 'follower' : 'leader',
      version,
      format: data.format,
      term: data.timeline,
      received: position,
      applied: position,
      identity: { id: data.id, position },
      link: { source: 'db-0.db', receiving, applying: receiving, ...(receiving && { upstream: 'db-0' }) },
      writes: { refusal: null },
      soleCopies: { count: 0, examples: [] },
    };
  }
}

/** The driver's steps, as its scripts carry them out. */
const STEPS = {
  report(database, server, { met }) {
    const { id, term, rows, timeline, waitsFor, name, isDetached, settings = null, createdAt } = server.data;
    const common = { identity: id, term, position: rows.length, directory: '/data', obstacle: null };
    const isStreaming = server.source !== undefined && database.reaches(server, server.source);
    if (server.data.isStandby) {
      const link = { isAttached: !isDetached, isStreaming, silentMs: isStreaming ? 0 : null, leader: met };
      return { ...common, ...link, role: 'follower', name, ownName: 'own', settings, slot: null, freeBytes: 2 ** 30 };
    }
    const followers = database.followersOf(server).map(({ data }) => ({ name: data.name ?? 'own', position: data.rows.length }));
    const isNew = database.world.clock.now() - createdAt < 600_000;
    const quiet = { isWritingLog: false, retainsLog: false, unloadedFile: null, ownWait: [], port: 5432 };
    const hasWaitingCommits = waitsFor.length > 0 && server.pending.length > 0;
    return { ...common, ...quiet, role: 'leader', settings: 'same', timeline, waitsFor, followers, isNew, hasWaitingCommits };
  },
  waitFor(_, { data }, { names }) {
    if (data.isStandby) throw new Error('it is a standby');
    data.waitsFor = names;
  },
  async prove(database, server, { names }) {
    const position = server.data.rows.length;
    const has = ({ data }) => names.includes(data.name) && data.rows.length >= position;
    const isProved = () => server.data.waitsFor.join() === names.join() && database.followersOf(server).some(has);
    for (let tries = 0; tries < 4 && !isProved(); tries++) await sleep(database.world.clock, TICK_MS);
    return isProved();
  },
  attach(database, server, { name, avoid }) {
    const { resolved } = database;
    if (!server.data.isStandby) throw new Error('it is not a standby');
    if (avoid && database.podOf(resolved.name, resolved.uid).status.podIP === avoid) throw new Error('it still resolves');
    Object.assign(server.data, { name, isDetached: false, waitsFor: [] });
  },
  detach(_, server, { name }) {
    if (server.data.name !== name || !server.data.isStandby) throw new Error(`it is not the standby ${name}`);
    server.data.isDetached = true;
    server.source = undefined;
    return server.data.rows.length;
  },
  copySettings: (_, { data }) => void Object.assign(data, { settings: 'same' }),
  promote(database, server) {
    if (server.data.isStandby && !server.data.isDetached) throw new Error('it is not detached');
    if (server.data.isStandby) database.promote(server);
  },
  demote: (_, { data }) => void Object.assign(data, { startsAsStandby: true }),
  resume(database, server) {
    server.data.startsAsStandby = false;
    if (server.data.isStandby) database.promote(server);
  },
  flush() {},
  stop: (database, server) => database.stop(server, true),
  hasSeenShutdown: (_, { data }, { since }) => data.rows.at(-1) < 0 && data.rows.length > since,
};

class StandbyContainers extends Containers {
  /** The nodes whose kubelet the API server cannot reach, although they work. */
  hidden = new Set();
  /** The next step that changes a server takes this long to arrive. */
  delayMs = 0;
  afterStep = () => {};

  member({ metadata: { uid } }) {
    const server = this.database.running.get(uid);
    if (!server?.data) throw new Error('connection refused');
    return server;
  }

  async #witness(server, { address }) {
    const { database } = this;
    const leader = [...database.running.values()].find(({ name, uid }) => database.podOf(name, uid).status.podIP === address);
    if (leader !== undefined && database.reaches(server, leader)) return 'answers';
    await sleep(database.world.clock, WITNESS_MS);
    return 'silent';
  }

  async #step(pod, verb, step) {
    const { database } = this;
    const isWrite = !READS.includes(verb);
    const delayMs = isWrite ? this.delayMs : 0;
    if (isWrite) this.delayMs = 0;
    await sleep(database.world.clock, 50 + delayMs);
    const met = step.address && (await this.#witness(this.member(pod), step));
    const server = this.member(pod);
    if (step.term < server.data.term) throw new Error('the step has an older term');
    const result = await STEPS[verb](database, server, { ...step, met });
    if (!isWrite) return result;
    server.data.term = step.term ?? server.data.term;
    this.afterStep(`${verb} on ${server.name} ${JSON.stringify(step)}`);
    return result;
  }

  async exec(request, streams = {}, process = undefined) {
    const { database } = this;
    const pod = database.object('core/pods', request.pod);
    const node = pod?.spec.nodeName;
    const isDead = database.world.machines.get(node)?.on === false;
    if (isDead || database.cutOff.has(node) || this.hidden.has(node)) {
      await sleep(database.world.clock, 30_000);
      throw new Error('error dialing backend: i/o timeout');
    }
    if (request.command.join() === 'true') return;
    if (database.running.get(pod?.metadata.uid)?.isHung) await NEVER;
    const [verb, step] = request.command.slice(-2);
    if (!Object.hasOwn(STEPS, verb)) return super.exec(request, streams, process);
    streams.output.write(JSON.stringify((await this.#step(pod, verb, JSON.parse(step))) ?? null));
  }
}

function useModelDriver(setup) {
  useModelProfile(setup);
  const driver = restartOf('postgresql');
  const call = async (exec, verb, step) => {
    const fields = typeof step === 'object' ? step : {};
    const { term, name, names, avoid, since, address } = fields;
    const options = ['promote', 'stop', 'flush'].includes(verb) ? { timeoutMs: 660_000 } : {};
    return JSON.parse(await exec(model(verb, JSON.stringify({ term, name, names, avoid, since, address })), options));
  };
  driver.unreplicated = undefined;
  driver.standbys = {
    ...Object.fromEntries(Object.keys(STEPS).map((verb) => [verb, (exec, step) => call(exec, verb, step)])),
    copySettings: (_leader, standby, step) => call(standby, 'copySettings', step),
    demote: (leader, _standby, step) => call(leader, 'demote', step),
  };
}

export const standbys = { useModelProfile: useModelDriver, Database: Standbys, Containers: StandbyContainers };
