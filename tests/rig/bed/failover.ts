// PostgreSQL with failover on the bed's nodes n1 to n3, and clients on either side of a fault. The operator and the
// ordinary clients run on n4. A client is a process of the host in a node's network, so its record outlives that node.
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { parseAllDocuments } from 'yaml';
import { LEASES, PODS, SERVICES } from '../../../src/client/resources.ts';
import { DATA_POLICIES } from '../../../src/operations/base/data-policy.ts';
import { isReady } from '../../../src/operations/base/facts/pod-facts.ts';
import { singleServer } from '../failover/single-server.ts';
import { root } from '../paths.ts';
import { run } from '../process.ts';
import { retry, until } from '../waiting.ts';
import { bed, client, cluster, deleteNamespace, kubeIn, newNamespace, perdureOk } from './bed.ts';

export const SAFE_NODE = 'n4';
const SAFE_TAINT = 'bed.test/safe';
export const SAFE_PLACEMENT = {
  tolerations: [{ key: SAFE_TAINT }],
  nodeSelector: { 'kubernetes.io/hostname': SAFE_NODE },
};
const WRITER = join(root, 'tests/rig/writers/write-reconnecting.py');
const SETTLE_MS = 5 * 60_000;

const networkOf = (node: string) => `--net=/run/netns/${process.env.PERDURE_BED ?? 'perdure-bed'}-${node}`;

/** Keeps databases off the safe node, and runs the operator there. */
export async function reserveSafeNode() {
  await bed('power-on', SAFE_NODE);
  await retry('the node is tainted', () =>
    cluster.ok(['taint', '--overwrite', 'node', SAFE_NODE, `${SAFE_TAINT}=:NoSchedule`]),
  );
  const values = Object.entries(SAFE_PLACEMENT).flatMap(([key, value]) => [
    '--set-json',
    `${key}=${JSON.stringify(value)}`,
  ]);
  await bed('install-operator', ...values);
}

/** With the chart's defaults, the operator's replicas run on two of the nodes that have members. */
export const runOperatorAmongMembers = () => bed('install-operator');

/** Waits for exactly two replicas, which are Ready and on different nodes. */
export const nodeOfLeadingOperator = () =>
  until('an operator leads, and another stands by', async () => {
    const namespace = 'perdure';
    const labelSelector = 'app.kubernetes.io/name=perdure-operator';
    const { items } = await client.list({ ...PODS, namespace }, { labelSelector });
    const { spec } = await client.get({ ...LEASES, namespace }, 'perdure-operator');
    const nodes = new Set(items.filter(isReady).map((pod) => pod.spec.nodeName));
    const leader = items.find(({ metadata }) => spec.holderIdentity.startsWith(metadata.name));
    return items.length === 2 && nodes.size === 2 && leader?.spec.nodeName;
  });

export const FAULTS = {
  'power cut': { begin: (node) => bed('power-off', node), end: (node) => bed('power-on', node) },
  // The node's link stays up, and its packets go nowhere.
  partition: {
    begin: (node) => run('ip', 'link', 'set', node, 'nomaster'),
    end: (node) => run('ip', 'link', 'set', node, 'master', 'br0'),
  },
};

let writers = 0;

export class Writer {
  readonly writes: { n: number; sent: number; acknowledged: number }[] = [];
  readonly #child;

  constructor(node: string, env: object) {
    const first = String(++writers * 1_000_000);
    this.#child = spawn('nsenter', [networkOf(node), '/usr/bin/python3', WRITER, first], {
      env: { PATH: process.env.PATH, ...env },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.writes.push(JSON.parse(line)));
  }

  /** Resolves to when the first write that was sent after this time was acknowledged. */
  async untilWritten(since: number): Promise<number> {
    const first = () => this.writes.find(({ sent }) => sent > since);
    await until('a write is acknowledged', () => first() !== undefined, SETTLE_MS);
    return first().acknowledged;
  }

  /** The longest time between two acknowledgements. */
  longestPause(since: number): number {
    const times = this.writes.map(({ acknowledged }) => acknowledged).filter((time) => time > since);
    return Math.max(...times.map((time, index) => time - (times[index - 1] ?? since)));
  }

  /** From the last acknowledgement before a fault at this time, to the first of a write that was sent after it. */
  pauseAround(time: number): number {
    const { acknowledged: next } = this.writes.find(({ sent }) => sent > time);
    const earlier = this.writes.filter(({ acknowledged }) => acknowledged <= time);
    return next - earlier.at(-1).acknowledged;
  }

  stop() {
    this.#child.kill('SIGKILL');
  }
}

/** A database with a table `ledger`, as its clients see it. */
export abstract class Contender {
  abstract readonly service: string;
  abstract readonly selector: string;
  readonly namespace: string;
  readonly #writers: Writer[] = [];
  /** It writes through the Service, from the safe node. */
  writer: Writer;
  #env = {};

  constructor(namespace: string) {
    this.namespace = namespace;
  }

  /** Returns libpq's variables for the login. */
  abstract install(): Promise<object>;
  abstract leaderName(): Promise<string>;
  /** Begins a planned switch to this member. */
  abstract switchOver(to: string): Promise<unknown>;
  /** All three members replicate, and a failover is possible. */
  abstract isSettled(): Promise<boolean>;

  get kube() {
    return kubeIn(this.namespace);
  }
  in = (resource) => ({ ...resource, namespace: this.namespace });
  leader = async () => client.get(this.in(PODS), await this.leaderName());
  members = async () => (await client.list(this.in(PODS), { labelSelector: this.selector })).items;
  settled = (timeoutMs = SETTLE_MS) => until(`${this.namespace} has settled`, () => this.isSettled(), timeoutMs);

  /** Resolves once it has settled with its leader on this node. */
  async leadFrom(node: string, timeoutMs = SETTLE_MS) {
    const isThere = async () => (await this.leader()).spec.nodeName === node;
    const begin = async () => {
      await this.settled(timeoutMs);
      if (await isThere()) return;
      await this.switchOver((await this.members()).find(({ spec }) => spec.nodeName === node).metadata.name);
    };
    await retry(`${this.namespace} switches over`, begin, timeoutMs);
    await until(`${this.namespace} leads from ${node}`, isThere, timeoutMs);
    await this.settled(timeoutMs);
  }

  /** Replaces an earlier installation. */
  async start() {
    this.stop();
    await newNamespace(this.namespace);
    const login = await this.install();
    const { spec } = await client.get(this.in(SERVICES), this.service);
    this.#env = { ...login, PGHOST: spec.clusterIP };
    await this.settled();
    await this.sql('create table ledger (n bigint primary key)');
    this.writer = this.#addWriter(SAFE_NODE, this.#env);
    await this.writer.untilWritten(0);
  }

  #addWriter(node: string, env: object) {
    this.#writers.push(new Writer(node, env));
    return this.#writers.at(-1);
  }

  /** A client on the leader's node, which goes on writing to the leader's address whatever happens. */
  async writeBesideLeader() {
    const { spec, status } = await this.leader();
    const writer = this.#addWriter(spec.nodeName, { ...this.#env, PGHOST: status.podIP });
    await writer.untilWritten(0);
    return writer;
  }

  /** The arguments of `env` that run one of PostgreSQL's programs as a client. */
  asClient = (...command: string[]) => [
    ...Object.entries({ ...this.#env, PGCONNECT_TIMEOUT: 3 }).map((entry) => entry.join('=')),
    ...['nsenter', networkOf(SAFE_NODE), ...command],
  ];

  sql = (query: string) =>
    retry(`${this.namespace} answers`, async () =>
      (await run('env', ...this.asClient('psql', '-XAtqc', query))).trim(),
    );

  /** The acknowledged writes that the database lacks. */
  async lost() {
    const acknowledged = this.#writers.flatMap(({ writes }) => writes.map(({ n }) => n));
    const rows = new Set((await this.sql('table ledger')).split('\n').map(Number));
    return acknowledged.filter((n) => !rows.has(n));
  }

  stop() {
    for (const writer of this.#writers.splice(0)) writer.stop();
  }

  async remove() {
    this.stop();
    await deleteNamespace(this.namespace);
  }
}

export const exampleObjects = (path: string) =>
  parseAllDocuments(readFileSync(join(root, 'examples', path), 'utf8'), { version: '1.1' }).map((each) =>
    each.toJS({ maxAliasCount: -1 }),
  );

/** Gives a StatefulSet volumes that cannot leave their node, and one pod on each node. */
export function onLocalVolumes({ spec }) {
  spec.volumeClaimTemplates[0].spec.storageClassName = 'local';
  const term = { labelSelector: spec.selector, topologyKey: 'kubernetes.io/hostname' };
  spec.template.spec.affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  delete spec.template.spec.topologySpreadConstraints;
}

/** examples/postgres, with the one change that `protect --failover` asks for, and a Service for its leader. */
export class Armed extends Contender {
  readonly service = 'primary';
  readonly selector = 'app.kubernetes.io/name=postgres';

  async install() {
    const objects = exampleObjects('postgres/postgres.yaml').filter(({ kind }) => kind !== 'StorageClass');
    const set = objects.find(({ kind }) => kind === 'StatefulSet');
    onLocalVolumes(set);
    const [container] = set.spec.template.spec.containers;
    container.args = container.args.filter((word) => !word.includes('synchronous_standby_names'));
    const spec = { selector: { 'statefulset.kubernetes.io/pod-name': 'postgres-0' }, ports: [{ port: 5432 }] };
    for (const object of [...objects, { apiVersion: 'v1', kind: 'Service', metadata: { name: this.service }, spec }])
      await this.kube.apply(object);
    await this.kube.ok(['rollout', 'status', 'sts/postgres']);
    await this.perdure('protect', 'sts/postgres', '--failover', '--yes');
    return { PGUSER: 'postgres', PGPASSWORD: 'change-me' };
  }

  perdure = (...args: string[]) => perdureOk(...args, '-n', this.namespace);
  status = async () => (await client.get(this.in(DATA_POLICIES), 'postgres')).status;
  leaderName = async () => 'postgres-0';
  switchOver = (to: string) => this.perdure('switchover', 'sts/postgres', '--to', to, '--yes');

  async isSettled() {
    const { conditions, failover, phase, health } = await this.status();
    const isArmed = conditions.some(({ type, status }) => type === 'CanFailOver' && status === 'True');
    const streams = () => this.sql("select count(*) from pg_stat_replication where sync_state = 'quorum'");
    return (
      isArmed &&
      failover.standbys.length === 2 &&
      phase === 'Settled' &&
      health.state !== 'failing' &&
      (await streams()) === '2'
    );
  }
}

/** A single server of the stock image, for which the operator runs the standbys. */
export class Single extends Armed {
  async install() {
    const [governing, clients, set] = singleServer('postgres', 'postgres:15');
    set.spec.volumeClaimTemplates[0].spec.storageClassName = 'local';
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData: { password: 'test' } };
    await this.kube.apply(secret, governing, { ...clients, metadata: { name: this.service } }, set);
    await this.kube.ok(['rollout', 'status', 'sts/postgres']);
    await this.perdure('protect', 'sts/postgres', '--failover', '--yes');
    return { PGUSER: 'postgres', PGPASSWORD: 'test' };
  }
}
