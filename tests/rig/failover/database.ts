// examples/postgres with failover, on volumes that cannot leave their node. Its clients are processes of the host.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import { systemClock } from '../../../src/base/clock.ts';
import type { Target } from '../../../src/client/client.ts';
import { EVENTS, PODS, SERVICES } from '../../../src/client/resources.ts';
import { packageDirectory } from '../../../src/cluster/package-directory.ts';
import { DATA_POLICIES, type DataPolicy, type PolicyStatus } from '../../../src/operations/base/data-policy.ts';
import { failoverCondition } from '../../../src/operations/base/failover.ts';
import type { Pod } from '../../../src/operations/base/observed.ts';
import { listKeptVolumes, releaseVolumes } from '../../../src/operations/index.ts';
import type { KubeObject } from '../../../src/schema/object.ts';
import { apply, manifestsOf } from '../../../src/testing/apply.ts';
import { start, stdoutOf } from '../process.ts';
import { retry, until } from '../waiting.ts';
import { type FaultyCluster, NODES } from './cluster.ts';
import { LedgerWriter, programOf } from './ledger-writer.ts';

export const LEADER = 'postgres-0';
export const STANDBYS = ['postgres-1', 'postgres-2'];
const SETTLE_MS = 10 * 60_000;
const QUERY_MS = 60_000;
/** A client of the old leader waits for long, so that it sees a late acknowledgement. */
const PATIENCE_MS = { service: 3000, besideLeader: 60_000 };

function objectsIn(namespace: string, size: string, podAnnotations: object): readonly object[] {
  const example = readFileSync(join(packageDirectory(), 'examples/postgres/postgres.yaml'), 'utf8');
  const objects = parseAllDocuments(example, { version: '1.1' })
    .map((document) => document.toJS({ maxAliasCount: -1 }))
    .filter(({ kind }) => kind !== 'StorageClass');
  const { spec } = objects.find(({ kind }) => kind === 'StatefulSet');
  spec.volumeClaimTemplates[0].spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size } } };
  spec.template.metadata.annotations = podAnnotations;
  const term = { labelSelector: spec.selector, topologyKey: 'kubernetes.io/hostname' };
  // All databases start with their leader on the same node, so that one fault hits them all.
  const preferences = NODES.map((node, index) => ({
    weight: 100 - 45 * index,
    preference: { matchExpressions: [{ key: term.topologyKey, operator: 'In', values: [node] }] },
  }));
  spec.template.spec.affinity = {
    nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferences },
    podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] },
  };
  const [container] = spec.template.spec.containers;
  container.args = container.args.filter((word: string) => !word.includes('synchronous_standby_names'));
  // With many databases, a process for each probe would take most of the host's CPU time.
  for (const probe of [container.readinessProbe, container.livenessProbe])
    Object.assign(probe, { exec: undefined, tcpSocket: { port: 5432 } });
  const service = { selector: { 'statefulset.kubernetes.io/pod-name': LEADER }, ports: [{ port: 5432 }] };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    ...[...objects, { apiVersion: 'v1', kind: 'Service', metadata: { name: 'primary' }, spec: service }].map(
      (each) => ({
        ...each,
        metadata: { ...each.metadata, namespace },
      }),
    ),
  ];
}

export class ArmedDatabase {
  readonly namespace: string;
  /** It writes through the Service. */
  writer!: LedgerWriter;
  /** libpq's variables for the Service. */
  readonly env: Record<string, string> = { PGUSER: 'postgres', PGPASSWORD: 'change-me', PGCONNECT_TIMEOUT: '3' };
  readonly #cluster: FaultyCluster;
  readonly #size: string;
  readonly #writers: LedgerWriter[] = [];

  /** `namespace` also names the table, so that a write fails if another database has inherited a pod's address. */
  constructor(cluster: FaultyCluster, namespace: string, size = '1Gi') {
    this.#cluster = cluster;
    this.namespace = namespace;
    this.#size = size;
  }

  in = (resource: Target): Target => ({ ...resource, namespace: this.namespace });
  pod = (name: string): Promise<Pod> => this.#cluster.client.get<Pod>(this.in(PODS), name);
  nodeOf = async (name: string): Promise<string> => (await this.pod(name)).spec.nodeName!;
  perdure = (...args: string[]): Promise<string> => this.#cluster.perdure([...args, '-n', this.namespace]);

  /** Applies the manifests, as a sync does. Other `podAnnotations` than before begin a rollout. */
  async apply(podAnnotations: Readonly<Record<string, string>> = {}): Promise<void> {
    const manifests = await manifestsOf(objectsIn(this.namespace, this.#size, podAnnotations));
    await apply(this.#cluster.client, systemClock, manifests);
  }

  async status(): Promise<PolicyStatus> {
    return (await this.#cluster.client.get<DataPolicy>(this.in(DATA_POLICIES), 'postgres')).status ?? {};
  }

  async start(): Promise<void> {
    await this.apply();
    await this.#cluster.perdure(['up', '--wait']);
    this.env.PGHOST = (await this.#cluster.client.get(this.in(SERVICES), 'primary')).spec!.clusterIP;
    await this.sql(`create table if not exists ${this.namespace} (n bigint primary key)`);
    await this.perdure('protect', 'sts/postgres', '--failover', '--yes');
    this.writer = this.#addWriter(this.env, PATIENCE_MS.service);
    await this.settled();
  }

  #addWriter(env: Readonly<Record<string, string>>, patienceMs: number): LedgerWriter {
    this.#writers.push(new LedgerWriter(this.namespace, env, patienceMs));
    return this.#writers.at(-1)!;
  }

  /** A client that keeps the present leader's address. No partition separates the host from that address. */
  async writeBesideLeader(): Promise<LedgerWriter> {
    const PGHOST = (await this.pod(LEADER)).status.podIP!;
    const writer = this.#addWriter({ ...this.env, PGHOST }, PATIENCE_MS.besideLeader);
    await until(`the leader of ${this.namespace} takes writes`, () => writer.hasWrittenSince(0));
    return writer;
  }

  sql(query: string): Promise<string> {
    const psql = () => start([programOf('psql'), '-XAtqc', query], { env: this.env, timeoutMs: QUERY_MS });
    return retry(`${this.namespace} answers`, async () => (await stdoutOf(psql())).trim());
  }

  /** Waits until a failover is possible with both standbys, and the writer has had a new acknowledgement. */
  async settled(): Promise<void> {
    const since = Date.now();
    const check = async (): Promise<void> => {
      const status = await this.status();
      const condition = failoverCondition(status, Date.now());
      if (condition?.status !== 'True') throw new Error(`${condition?.reason}: ${condition?.message}`);
      if (status.failover?.standbys.length !== STANDBYS.length) throw new Error(condition.message);
      if (status.phase !== 'Settled') throw new Error(`its DataPolicy is ${status.phase}`);
      if (!this.writer.hasWrittenSince(since)) throw new Error('it takes no writes');
      const streams = await this.sql("select count(*) from pg_stat_replication where sync_state = 'quorum'");
      if (Number(streams) !== STANDBYS.length) throw new Error(`${streams} standbys are connected`);
    };
    await retry(`${this.namespace} has settled`, check, SETTLE_MS);
  }

  /** Each promotion begins a new timeline, so this asks the server and not the operator. */
  async failovers(): Promise<number> {
    return Number.parseInt(await this.sql('select left(pg_walfile_name(pg_current_wal_lsn()), 8)'), 16) - 1;
  }

  /** What the operator has said about its last failover. */
  async lastFailover(): Promise<string | undefined> {
    type Event = KubeObject & { readonly message: string; readonly lastTimestamp: string };
    const { items } = await this.#cluster.client.list<Event>(this.in(EVENTS), { fieldSelector: 'reason=FailedOver' });
    return items.toSorted((a, b) => a.lastTimestamp.localeCompare(b.lastTimestamp)).at(-1)?.message;
  }

  /** How many writes were acknowledged, and how many of them the database lacks. */
  async audit(): Promise<{ readonly acknowledged: number; readonly lost: number }> {
    const acknowledged = this.#writers.flatMap(({ writes }) => writes.map(({ n }) => n));
    const rows = new Set((await this.sql(`table ${this.namespace}`)).split('\n').map(Number));
    return { acknowledged: acknowledged.length, lost: acknowledged.filter((n) => !rows.has(n)).length };
  }

  async releaseKeptVolumes(): Promise<void> {
    const { namespace } = this;
    const context = { client: this.#cluster.client };
    for (const { name } of await listKeptVolumes({ namespace }, context))
      await releaseVolumes({ namespace, name, accept: ['only-copy'] }, context);
  }

  stop(): void {
    for (const writer of this.#writers) writer.stop();
  }
}
