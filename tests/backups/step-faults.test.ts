// At each step of a restore in place, a move and a major upgrade of PostgreSQL, a node dies, a disk stalls or a disk
// fills. No acknowledged write may be lost, and the database must take writes again without another command.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { PERSISTENT_VOLUME_CLAIMS as CLAIMS, NAMESPACES, PODS } from '../../src/client/resources.ts';
import { connectFaults } from '../../src/cluster/faults/remote.ts';
import * as operations from '../../src/operations/index.ts';
import { postgres } from '../rig/backups/postgres.ts';
import { canRun } from '../rig/backups/site.ts';
import { kubectl } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { harshNamespace, layoutFlag } from '../rig/harsh.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { Kube } from '../rig/kubectl.ts';
import { Perdure } from '../rig/perdure.ts';
import { retry, until } from '../rig/waiting.ts';

const IMAGES = ['postgres:16', 'postgres:17'];
const LANES = Number(process.env.PERDURE_AT_ONCE ?? 5);
/** How long a fault of the member's own node or volume lasts. Any other lasts until the command has ended. */
const FAULT_MS = 60_000;
const LOGIN =
  'host=db-0.db user=postgres password=test connect_timeout=2 tcp_user_timeout=3000 keepalives_idle=2 keepalives_interval=1';
/** A server that hangs on its disk keeps its connections open, so each has a limited life, as in a pool. */
const WRITE = `while :; do printf '%s\\n' 'insert into times values (1000 * extract(epoch from clock_timestamp())) returning ms \\watch 0.5' |
  timeout 30 psql -XAtq '${LOGIN}' 2>/dev/null; [ $? = 124 ] || sleep 1; done`;

const step = (name) => [name, [`step ${name}$`]];
const [STOP, EVICT, REBIND] = [
  'patch statefulsets.*"replicas":0',
  'createSub pods(?!.*dryRun":true)',
  'delete persistentvolumeclaims(?!.*dryRun)',
];
/** For each operation, its steps. The fault comes before the last of these requests or progress reports. */
const STEPS = {
  restore: [
    ...['prepare', 'start-loader', 'load', 'check-files', 'recover', 'swap'].map(step),
    ['stop', [STOP]],
    ['rebind', [REBIND]],
    ...['start', 'check', 'finish', 'check-members', 'safety-copy'].map(step),
  ],
  move: [
    ['copy', ['exec .*-mover']],
    ['stop', [EVICT]],
    ['last pass', [EVICT, 'exec .*-mover']],
    ['rebind', [REBIND]],
    ['start', [REBIND, 'exec db-0']],
  ],
  upgrade: [
    ['copy', ['step convert', 'exec .*-mover']],
    ['stop', [STOP]],
    ['last pass', [STOP, 'exec .*-mover']],
    ['convert', [STOP, 'exec .*-upgrade']],
    ['rebind', [REBIND]],
    ['compare', [REBIND, 'exec .*-mover']],
    ['start', [REBIND, 'create statefulsets']],
    ['check', ['step check', 'exec db-0']],
  ],
};
const CASES = Object.entries(STEPS).flatMap(([operation, steps]) =>
  steps.flatMap(([at, signs]) =>
    ['power-off', 'disk-stall', 'disk-full'].map((kind) => ({ operation, at, signs, kind })),
  ),
);

const home = mkdtempSync(join(tmpdir(), 'perdure-steps-'));
const results = [];
/** Each case has two nodes to itself. The first node has the writers. */
const lanes = [];
let [perdure, api, firstNode] = [null, null, ''];

const numbersIn = (text) => text.match(/^\d+$/gm)?.map(Number) ?? [];
const isRunning = ({ status }) => status.containerStatuses?.some(({ state }) => state.running);
const claimsOf = ({ spec }) => spec.volumes.flatMap((each) => each.persistentVolumeClaim?.claimName ?? []);

class Trial {
  log = [];

  constructor(namespace, nodes) {
    Object.assign(this, { namespace, nodes, kube: new Kube(kubectl, perdure.kubeconfig, namespace) });
    this.db = { namespace, name: 'db' };
  }

  list = async (resource) => (await api.list({ ...resource, namespace: this.namespace })).items;
  sql = (query) =>
    this.kube.ok(['exec', 'db-0', '--', 'psql', '-XAtq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query]);
  stored = async () => numbersIn(await retry('it answers', () => this.sql('select ms from times')));
  acknowledged = async () => numbersIn(await api.logs({ namespace: this.namespace, pod: this.writer }));

  async untilWritten() {
    const now = Date.now();
    await until('it takes writes', async () => (await this.acknowledged()).at(-1) > now, 300_000);
  }

  async install() {
    const [service, set] = postgres('db');
    const { spec } = set.spec.template;
    const terms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: this.nodes }] }];
    spec.affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } } };
    spec.terminationGracePeriodSeconds = 30;
    Object.assign(spec.containers[0], {
      image: IMAGES[0],
      args: ['-c', 'shared_buffers=8MB'],
      readinessProbe: { tcpSocket: { port: 5432 }, periodSeconds: 1 },
    });
    spec.containers[0].env.push({ name: 'POSTGRES_INITDB_ARGS', value: '--wal-segsize=1' });
    const labels = { app: 'writer' };
    const containers = [{ name: 'writer', image: IMAGES[0], command: ['sh', '-c', WRITE] }];
    const template = {
      metadata: { labels },
      spec: { containers, nodeName: firstNode, terminationGracePeriodSeconds: 0 },
    };
    const writer = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'writer' },
      spec: { selector: { matchLabels: labels }, template },
    };
    await retry('it is installed', () => this.kube.apply(...harshNamespace(this.namespace, [service, set, writer])));
    await this.kube.ok(['rollout', 'status', 'sts/db'], { timeoutMs: 300_000 });
    await retry('the table is created', () => this.sql('create table times (ms bigint)'));
    // The entrypoint edits pg_hba.conf without fsync, and that must survive a power cut.
    await this.kube.ok(['exec', 'db-0', '--', 'sync', '-f', '/data']);
    this.volume = (await this.list(CLAIMS))[0].spec.volumeName;
    const pods = await this.list(PODS);
    this.writer = pods.find(({ metadata }) => metadata.name.startsWith('writer')).metadata.name;
    this.node = pods.find(({ metadata }) => metadata.name === 'db-0').spec.nodeName;
    await this.untilWritten();
  }

  async operationOf(name) {
    const { db, namespace } = this;
    if (name === 'upgrade') return (context) => operations.upgrade({ ...db, image: IMAGES[1], store: false }, context);
    const node = this.nodes.find((each) => each !== this.node);
    if (name === 'move') return (context) => operations.move({ ...db, member: 'db-0', node }, context);
    const { path } = await operations.backup({ ...db, store: join(home, namespace) }, { client: api });
    return (context) => operations.restore({ backup: path, namespace, inPlace: true }, context);
  }

  /** Hits the helper that has a new volume, or else the member or another helper. Returns false if no pod runs. */
  async inject(kind) {
    const pods = (await this.list(PODS)).filter((pod) => isRunning(pod) && claimsOf(pod).length > 0);
    const pod =
      pods.find((each) => claimsOf(each).some((name) => name.endsWith('-new'))) ??
      pods.find(({ metadata }) => metadata.name === 'db-0') ??
      pods[0];
    if (pod === undefined && kind !== 'power-off') return false;
    const node = pod?.spec.nodeName ?? this.node;
    const claims = (await this.list(CLAIMS)).filter(({ metadata }) => pod && claimsOf(pod).includes(metadata.name));
    const target = kind === 'power-off' ? { nodes: [node] } : { pods: [`${this.namespace}/${pod.metadata.name}`] };
    const result = await connectFaults(perdure.dataDir).inject({ kind, target });
    this.log.push(
      `${kind} of ${JSON.stringify(target)}: ${result.status} ${result.reason?.message ?? result.message ?? ''}`,
    );
    if (result.status !== 'injected') return false;
    this.fault = result;
    this.hitsFirstVolume = claims.some(({ spec }) => spec.volumeName === this.volume);
    this.hitsMember = async () => {
      const own = (await this.list(CLAIMS)).find(({ metadata }) => metadata.name === 'data-db-0');
      return (
        (kind === 'power-off' && node === this.node) ||
        claims.some(({ spec }) => spec.volumeName === own?.spec.volumeName)
      );
    };
    return true;
  }

  /** A disk fault needs a pod, so one that finds none comes before the next request that does. */
  context(signs, kind) {
    const left = signs.map((each) => new RegExp(`^${each}`));
    const see = (text) => left[0]?.test(text) && left.shift();
    let injected = Promise.resolve(false);
    const call = async (verb, args) => {
      const [{ resource, pod }, ...rest] = args;
      see(verb === 'exec' ? `exec ${pod}` : `${verb} ${resource} ${JSON.stringify(rest)}`);
      if (left.length === 0 && resource !== 'configmaps') {
        injected = injected.then((isDone) => isDone || this.inject(kind));
        await injected;
      }
      return api[verb](...args);
    };
    const verbs = ['get', 'list', 'create', 'createSub', 'update', 'patch', 'delete', 'exec', 'logs'];
    const client = {
      ...Object.fromEntries(verbs.map((verb) => [verb, (...args) => call(verb, args)])),
      watch: api.watch.bind(api),
    };
    const onProgress = ({ step: name, message }) => {
      if (name) see(`step ${name}`);
      if (name ?? message) this.log.push(name ?? message);
    };
    return { client, onProgress };
  }

  async heal() {
    const { fault } = this;
    this.fault = undefined;
    if (fault) await connectFaults(perdure.dataDir).heal(fault.id);
  }

  /** Resolves with whether the fault hit the member, and whether the command completed. */
  async run(operation, { signs, kind, operation: name }) {
    let outcome = null;
    const running = operation(this.context(signs, kind)).then(
      () => (outcome = 'completed'),
      ({ message }) => {
        this.log.push(message);
        outcome = 'failed';
      },
    );
    // A restore can still leave a new volume once that is in service.
    const mayLeave = () => name === 'restore' && kind !== 'power-off' && !this.hitsFirstVolume;
    while (!outcome && (!this.fault || mayLeave() || !(await this.hitsMember()))) await pause(1000);
    if (this.fault === undefined) throw new Error('the fault was not injected');
    const isOwn = await this.hitsMember();
    await (isOwn ? pause(FAULT_MS) : this.untilWritten());
    await this.heal();
    await running;
    await this.untilWritten();
    return { hit: isOwn ? 'member' : 'helper', outcome };
  }

  /** A restore leaves the later writes on kept volumes, which are read by going back to them. */
  async lostOf(acknowledged, readsKept) {
    const found = new Set(await this.stored());
    const lost = () => acknowledged.filter((each) => !found.has(each));
    for (const { name } of readsKept ? await operations.listKeptVolumes(this.db, { client: api }) : []) {
      if (lost().length === 0) break;
      await operations.useVolumes({ ...this.db, name }, { client: api });
      for (const each of await this.stored()) found.add(each);
    }
    return lost().length;
  }
}

describe.skipIf(!canRun || !IMAGES.every(canBuild))('PostgreSQL', () => {
  beforeAll(async () => {
    perdure = new Perdure();
    await perdure.up('--nodes', `${1 + 2 * LANES}`, layoutFlag(), '--loop-volumes');
    for (const image of IMAGES) await importImage(perdure, image);
    api = await connect(perdure);
    const nodes = (await new Kube(kubectl, perdure.kubeconfig).json(['get', 'nodes'])).items.map(
      ({ metadata }) => metadata.name,
    );
    firstNode = nodes.shift();
    while (nodes.length > 0) lanes.push(nodes.splice(0, 2));
  });

  afterAll(async () => {
    console.table(results);
    await perdure?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it.concurrent.for(CASES)('$operation, at $at, meets $kind', { timeout: 25 * 60_000 }, async (given, test) => {
    const { operation, at, kind } = given;
    const nodes = await until('two nodes are free', () => lanes.pop(), 15 * 60_000);
    const trial = new Trial(`steps-${CASES.indexOf(given)}`, nodes);
    // After a timeout, healing lets the command end, which frees the nodes.
    test.signal.addEventListener('abort', () => void trial.heal());
    try {
      await trial.install();
      const ending = await trial.run(await trial.operationOf(operation), given);
      const times = await trial.acknowledged();
      const downSeconds = Math.round(Math.max(...times.slice(1).map((each, index) => each - times[index])) / 1000);
      const lost = await trial.lostOf(times, operation === 'restore');
      results.push({ operation, at, kind, ...ending, downSeconds, writes: times.length, lost });
      trial.log.unshift(JSON.stringify(results.at(-1)));
      test.expect(lost).toBe(0);
    } catch (error) {
      for (const args of [
        ['get', 'pods,sts,pvc'],
        ['logs', 'db-0', '--tail=5'],
      ])
        trial.log.push(await trial.kube.ok(args).catch(String));
      throw error;
    } finally {
      console.log(trial.log.join(' | '));
      await trial.heal();
      await api.delete(NAMESPACES, trial.namespace);
      lanes.push(trial.nodes);
    }
  });
});
