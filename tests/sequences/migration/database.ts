// Servers under any name. A volume has directories, and a server that does not find its chart's directory starts empty.
// Clients write through every Service. A read replica mirrors its primary, and never counts as a copy.
// One that the user has promoted stays a primary, and its volume has a write of its own.
import { copyOf, Database, versionOf } from '../database.ts';
import { EXTERNAL, settingOf } from './charts.ts';

const SIMULATE = 'simulate.perdure.dev/';
const WRITE_MS = 1000;

class Volume {
  directories = {};

  get data() {
    return Object.values(this.directories)[0] ?? null;
  }
}

export class MigratingDatabase extends Database {
  /** For each chart that the user has applied without its data, the circumstances that the oracle asks about. */
  misapplied = new Map();
  #lastWrite = 0;

  podOverrides = {
    annotations: () => ({ [`${SIMULATE}exit-after`]: 'never', [`${SIMULATE}stop-delay`]: '300ms' }),
    onChange: () => () => {},
  };

  attach(world, oracle) {
    Object.assign(this, { world, oracle });
    world.journal.on(({ kind, container, exitCode }) => {
      if (!container || container.init) return;
      if (kind === 'started') this.#started(container);
      else this.#exited(container, exitCode);
    });
    const tick = () => {
      this.write();
      world.clock.setTimer(WRITE_MS, tick);
    };
    tick();
  }

  all = (resource) => [...this.world.history.all(resource).values()];
  volumeIn = (claim) => this.volumes.get(this.object('core/persistentvolumeclaims', claim)?.spec.volumeName);

  /** The volume and the directory that a pod has at this path. */
  locate(pod, path) {
    const { initContainers = [], containers, volumes } = pod.spec;
    const mounts = [...containers, ...initContainers].flatMap((each) => each.volumeMounts ?? []);
    const mount = mounts.find(({ mountPath }) => `${path}/`.startsWith(`${mountPath}/`) || mountPath.endsWith(path));
    const { claimName } = volumes.find(({ name }) => name === mount.name).persistentVolumeClaim;
    const key = this.object('core/persistentvolumeclaims', claimName)?.spec.volumeName;
    if (!this.volumes.has(key)) this.volumes.set(key, Object.assign(new Volume(), { key }));
    return { volume: this.volumes.get(key), directory: path.slice(mount.mountPath.length + 1) };
  }

  volumeOf(pod) {
    return this.locate(pod, '/data').volume;
  }

  #started({ pod: name, podUid: uid }) {
    const pod = this.podOf(name, uid);
    const chart = settingOf(pod.spec, 'CHART');
    const isServer = chart && (pod.metadata.ownerReferences || name.endsWith('-migrate'));
    if (!isServer || this.servers.get(name)?.uid === uid) return;
    const [volume, primary] = [this.volumeOf(pod), settingOf(pod.spec, 'PRIMARY_HOST')];
    const stray = this.#lastWrite > 0 || chart === EXTERNAL ? { ...this.misapplied.get(chart) } : undefined;
    const format = this.isInMemory ? null : '16';
    const empty = { id: this.newId(), files: this.newId(), format, rows: [], offset: 0, password: 'first', stray };
    if (!primary) volume.directories[chart] ??= empty;
    let data = volume.directories[chart] ?? empty;
    if (this.isInMemory)
      data = { ...copyOf(data), stream: this.newId(), parent: data.stream && { id: data.stream, until: data.offset } };
    this.servers.set(name, {
      ...{ name, uid, chart, volume, primary, data, layout: chart, given: 'first', accepted: ['first'] },
      ...{ labels: pod.metadata.labels ?? {}, node: pod.spec.nodeName },
      version: versionOf(pod.spec.containers[0].image),
      role: primary ? 'follower' : 'leader',
    });
  }

  #exited({ pod: name, podUid: uid }, exitCode) {
    const server = this.servers.get(name);
    if (server?.uid !== uid) return;
    this.servers.delete(name);
    if (!this.isInMemory) return;
    if (exitCode === 0) this.persist(server);
    if (server.hasLostPower) this.oracle.excuse({ isQuiet: true });
    else this.oracle.destroyed(`the memory of ${name}`);
  }

  losePower(node) {
    for (const server of this.servers.values()) server.hasLostPower ||= server.node === node;
  }

  persist({ volume, chart, data, primary }) {
    if (this.isInMemory && !primary) volume.directories[chart] = copyOf(data);
  }

  save(server) {
    this.persist(server);
    server.pausedUntil = this.world.clock.now() + 30_000;
  }

  /** Copies within a volume belong to restarts, which the main model covers. */
  keepCopy() {
    return false;
  }

  /** The primaries that take a write through this Service. Clients use the external server's only once it has data. */
  behind(service) {
    const wanted = Object.entries(service?.spec.selector ?? {});
    return [...this.servers.values()].filter(
      ({ primary, labels, data }) =>
        wanted.length > 0 &&
        !primary &&
        !data.isClosed &&
        !(data.stray && service.metadata.name === EXTERNAL) &&
        wanted.every(([key, value]) => labels[key] === value),
    );
  }

  get writable() {
    return [...new Set(this.all('core/services').flatMap((each) => this.behind(each)))];
  }

  get serving() {
    return this.writable.find(({ data }) => !data.stray);
  }

  promoteReplica() {
    this.sync();
    const replica = [...this.servers.values()].find(({ isLinked }) => isLinked);
    if (replica === undefined) return;
    const { data, volume } = replica;
    volume.promoted = { ...data, rows: [++this.#lastWrite], offset: data.offset + 1 };
    this.oracle.acknowledged(this.#lastWrite, { isStray: true });
  }

  sync() {
    for (const server of this.servers.values()) {
      const { promoted } = server.volume;
      if (promoted) Object.assign(server, { role: 'leader', data: promoted, isLinked: false, upstream: undefined });
      if (!server.primary || promoted) continue;
      const [leader] = this.behind(this.object('core/services', server.primary));
      Object.assign(server, { isLinked: leader !== undefined, upstream: leader?.name });
      if (leader) server.data = { ...leader.data };
    }
  }

  write() {
    const servers = this.writable.filter(({ pausedUntil }) => !(pausedUntil > this.world.clock.now()));
    this.oracle.takeWrites(servers.map(({ name, data }) => ({ name, ...data.stray })));
    for (const { name, data, volume } of servers) {
      if (data.stray) this.oracle.strayServes(name, data.stray);
      data.rows.push(++this.#lastWrite);
      data.offset++;
      this.oracle.acknowledged(this.#lastWrite, { isDoomed: volume.isDoomed, isStray: Boolean(data.stray) });
    }
  }

  *copies() {
    for (const { promoted, isDoomed } of this.volumes.values()) if (promoted && !isDoomed) yield promoted.rows;
    for (const { directories, isDoomed, isUnverified } of this.volumes.values())
      if (!isDoomed && !isUnverified) for (const { rows } of Object.values(directories)) yield rows;
    for (const { data, volume, primary } of this.servers.values()) if (!primary && !volume.isDoomed) yield data.rows;
  }

  report(server) {
    const report = super.report(server);
    return { ...report, link: { ...report.link, source: server.primary, upstream: server.upstream } };
  }
}
