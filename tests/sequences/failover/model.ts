// Answers the steps of the failover driver from the model in database.ts, and loses or delays them.
import { sleep } from '../../../src/base/clock.ts';
import { restartOf } from '../../../src/operations/databases/day-two.ts';
import { NO_STANDBY } from '../../../src/operations/databases/standby-driver.ts';
import { model } from '../containers.ts';
import { resumesAt, SEGMENT, Standbys, TICK_MS } from './database.ts';
import { MoreContainers, useMoreDrivers } from './more-drivers.ts';

const WITNESS_MS = 2000;
const DIAL_MS = 30_000;
const NEW_MS = 600_000;
/** How long `silence` waits for a server to start. */
const START_MS = 3000;
const READS = ['report', 'prove', 'flush', 'hasSeenShutdown', 'startsEmpty', 'readLog'];
/** These refuse an older term, but store none. */
const TERMLESS = ['silence', 'copySettings', 'markOverwritten'];

/** The driver's steps, as its scripts carry them out. */
const STEPS = {
  report(database, server, { met, mark }) {
    const { id, term, rows, timeline, waitsFor, name, isDetached, settings = null, createdAt } = server.data;
    const common = { identity: id, term, position: rows.length, directory: '/data', obstacle: null };
    const isStreaming = server.source !== undefined && database.reaches(server, server.source);
    if (server.data.isStandby) {
      const link = {
        isAttached: !isDetached,
        isStreaming,
        silentMs: isStreaming ? 0 : null,
        leader: met,
        resumesAt: resumesAt(server.data),
        isOverwritten: server.volume.markedAt === rows.length,
        hasUnreplayedLog: server.hasUnreplayedLog === true,
      };
      return { ...common, ...link, role: 'follower', name, ownName: 'own', settings, slot: null, freeBytes: 2 ** 30 };
    }
    const followers = database
      .followersOf(server)
      .map(({ data }) => ({ name: data.name ?? 'own', position: data.rows.length }));
    const isNew = database.world.clock.now() - createdAt < NEW_MS;
    if (server.hasCommitted && !server.isInitializing) database.historyOf(server.data).wasReported = true;
    database.reportedPosition = rows.length;
    const isSameLog = mark?.identity === id && mark.timeline === timeline;
    const isRewritten = isSameLog && String(rows[mark.position - 1]) !== mark.digest;
    const quiet = { isWritingLog: false, retainsLog: false, unloadedFile: null, ownWait: [], port: 5432 };
    const hasWaitingCommits = waitsFor.length > 0 && server.pending.length > 0;
    return {
      ...common,
      ...quiet,
      role: 'leader',
      settings: 'same',
      timeline,
      digest: String(rows.at(-1)),
      rewrittenBefore: isRewritten ? mark.position : null,
      waitsFor,
      followers,
      isNew,
      createdAt,
      hasCommitted: server.hasCommitted === true,
      hasWaitingCommits,
    };
  },
  startsEmpty: (_, { data }, { identity, since }) => data.id !== identity && (data.createdAt >= since || null),
  /** A standby that has fetched its last segment again has its source's version of it. */
  readLog(_, { data, refetched }, { since = data.rows.length }) {
    const positions = [since, since - (since % SEGMENT)];
    const rowsAt = (position) => (position > resumesAt(data) && refetched) || data.rows;
    return { position: since, writes: positions.map((position) => rowsAt(position)[position - 1] ?? null) };
  },
  markOverwritten: (_, { data, volume }) => void Object.assign(volume, { markedAt: data.rows.length }),
  silence: (_, { data }) => void Object.assign(data, { waitsFor: [NO_STANDBY] }),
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
    if (avoid && database.addressOf(resolved) === avoid) throw new Error('it still resolves');
    if (name === null && !server.data.isDetached) server.data.settings = null;
    Object.assign(server.data, { name, isDetached: false, isForced: false, waitsFor: [] });
  },
  detach(_, server, { name, isForced }) {
    if (server.data.name !== name || !server.data.isStandby) throw new Error(`it is not the standby ${name}`);
    Object.assign(server.data, { isDetached: true, isForced: server.data.isForced || isForced });
    server.source = undefined;
    return server.data.rows.length;
  },
  copySettings: (_, { data }) => void Object.assign(data, { settings: 'same', wasArmed: true }),
  promote(database, server, { term }) {
    const { isStandby, isDetached, settings } = server.data;
    if (!isDetached && server.volume.promotedIn !== term) throw new Error('it is not detached');
    if (isDetached && server.data.term !== term) throw new Error('it is not detached in this term');
    if (isDetached && !settings) throw new Error('it has no copy of the settings');
    if (isStandby) database.promote(server);
    server.volume.promotedIn = term;
  },
  demote: (_, { data }) => void Object.assign(data, { startsAsStandby: true }),
  resume(database, server) {
    server.data.startsAsStandby = false;
    if (server.data.isStandby) database.promote(server);
  },
  flush() {},
  stop: (database, server) => database.stop(server, true),
  hasSeenShutdown: ({ shutdowns }, { data }, { since }) => shutdowns.has(data.rows.at(-1)) && data.rows.length > since,
};

class StandbyContainers extends MoreContainers {
  /** The nodes whose kubelet the API server cannot reach, although they work. */
  hidden = new Set();
  /** The next step that changes a server takes this long to arrive. */
  delayMs = 0;
  /** How many such steps are on their way. */
  delayed = 0;
  afterStep = () => {};

  member({ metadata: { uid } }) {
    const server = this.database.running.get(uid);
    if (!server?.isUpAt(this.database.world.clock.now())) throw new Error('connection refused');
    return server;
  }

  async #witness(server, { address }) {
    const { database } = this;
    const leader = [...database.running.values()].find((each) => each.data && database.addressOf(each) === address);
    if (leader !== undefined && database.reaches(server, leader)) return 'answers';
    await sleep(database.world.clock, WITNESS_MS);
    return 'silent';
  }

  /** Two steps work on the files, before the server answers. */
  async #serverFor(pod, verb) {
    const { running, world } = this.database;
    const server = running.get(pod.metadata.uid);
    if (verb === 'startsEmpty' && server?.data) return server;
    const isAwaited = () => verb === 'silence' && server?.isUpAt(world.clock.now()) === false;
    for (let waitedMs = 0; waitedMs < START_MS && isAwaited(); waitedMs += 100) await sleep(world.clock, 100);
    return this.member(pod);
  }

  #isInReach(node) {
    const { cutOff, world } = this.database;
    return world.machines.get(node)?.on !== false && !cutOff.has(node) && !this.hidden.has(node);
  }

  async #step(pod, verb, step) {
    const { database } = this;
    const isWrite = !READS.includes(verb);
    const delayMs = isWrite ? this.delayMs : 0;
    if (isWrite) this.delayMs = 0;
    this.delayed += Math.sign(delayMs);
    await sleep(database.world.clock, 50 + delayMs);
    this.delayed -= Math.sign(delayMs);
    const met = step.address && (await this.#witness(this.member(pod), step));
    const server = await this.#serverFor(pod, verb);
    server.hasAnswered = true;
    if (step.term < server.data.term) throw new Error('the step has an older term');
    const result = await STEPS[verb](database, server, { ...step, met });
    if (!isWrite) return result;
    if (!TERMLESS.includes(verb)) server.data.term = step.term ?? server.data.term;
    this.afterStep(`${verb} on ${server.name} ${JSON.stringify(step)}`);
    return result;
  }

  async #dial(node) {
    if (this.#isInReach(node)) return;
    await sleep(this.database.world.clock, DIAL_MS);
    throw new Error('error dialing backend: i/o timeout');
  }

  /** The converter drops the wait, and keeps the other settings. */
  answer(pod, words, input, process) {
    const printed = super.answer(pod, words, input, process);
    if (pod.metadata.name.endsWith('-upgrade') && printed?.startsWith('identity'))
      Object.assign(this.database.volumeOf(pod, 'data').data, { history: undefined, timeline: 1, waitsFor: [] });
    return printed;
  }

  async exec(request, streams = {}, process = undefined) {
    const { database } = this;
    const pod = database.object('core/pods', request.pod);
    const node = pod?.spec.nodeName;
    const [verb, step] = request.command.slice(-2);
    // A shell that the operator keeps open may outlast a partition that refuses new connections.
    const isKept =
      database.setup.keepsStream &&
      process?.step.command === 'operator' &&
      verb === 'report' &&
      database.world.machines.get(node)?.on;
    if (!isKept) await this.#dial(node);
    if (request.command.join() === 'true') return;
    while (database.running.get(pod?.metadata.uid)?.isHung) await sleep(database.world.clock, 5000);
    if (!Object.hasOwn(STEPS, verb)) return super.exec(request, streams, process);
    const result = await this.#step(pod, verb, { ...JSON.parse(step), isForced: process?.step.isForced });
    if (!isKept) await this.#dial(node);
    streams.output.write(JSON.stringify(result ?? null));
  }
}

function useModelDriver(setup) {
  useMoreDrivers(setup);
  const driver = restartOf('postgresql');
  const call = async (exec, verb, step) => {
    const fields = typeof step === 'object' ? step : {};
    const { term, name, names, avoid, since, identity, leader, mark } = fields;
    const ofReads = { startsEmpty: { identity, since }, report: { address: leader?.address, mark } };
    const given = ofReads[verb] ?? { term, name, names, avoid, since };
    const options = ['promote', 'stop', 'flush'].includes(verb) ? { timeoutMs: 660_000 } : {};
    return JSON.parse(await exec(model(verb, JSON.stringify(given)), options));
  };
  driver.unreplicated = undefined;
  driver.standbys = {
    ...Object.fromEntries(Object.keys(STEPS).map((verb) => [verb, (exec, step) => call(exec, verb, step)])),
    startsEmpty: async (exec, step) => (await call(exec, 'startsEmpty', step)) ?? undefined,
    copySettings: (_leader, standby, step) => call(standby, 'copySettings', step),
    async hasDiverged(leader, standby) {
      const { position, writes } = await call(standby, 'readLog');
      const { writes: written } = await call(leader, 'readLog', { since: position });
      return written.some((write, index) => write !== null && write !== (writes[index] ?? write));
    },
    demote: (leader, _standby, step) => call(leader, 'demote', step),
  };
}

export const standbys = { useModelProfile: useModelDriver, Database: Standbys, Containers: StandbyContainers };
