import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import * as resources from '../../../src/client/resources.ts';
import { startCli } from '../cli.ts';
import { type Cluster, startCluster } from '../cluster.ts';
import { connect, Database } from '../database.ts';
import { CLIENTS, type Excuses, harshNamespace } from '../harsh.ts';
import { manifestOf } from '../kubectl.ts';
import { stdoutOf } from '../process.ts';
import { retry, until } from '../waiting.ts';
import { postgres } from './postgres.ts';

const { NAMESPACES, PODS, PERSISTENT_VOLUME_CLAIMS } = resources;
/** Kills after every write if 1, and after every tenth if 10. */
export const STRIDE = Number(process.env.PERDURE_KILL_STRIDE ?? 1);
export const LANES = Number(process.env.PERDURE_AT_ONCE ?? 4);
const DIGEST = "select count(*), md5(string_agg(value, '' order by value)) from witness";
const ADD = 'insert into witness select md5(random()::text) from generate_series(1, 1000)';
const BUSY =
  "create role writer login password 'writer'; create table busy (n bigserial primary key); grant all on busy, busy_n_seq to writer";
const WRITE = `trap exit TERM; while :; do printf '%s\\n' 'insert into busy default values \\watch 0.1' | psql -Xq >/dev/null & wait $!; sleep 1; done`;

export const home = mkdtempSync(join(tmpdir(), 'perdure-shop-'));
export let cluster: Cluster;
export async function start(options = {}) {
  cluster = await startCluster(options);
}
afterAll(async () => {
  await cluster?.remove();
  rmSync(home, { recursive: true, force: true });
});

class Shop extends Database {
  readonly store = join(home, this.kube.namespace);
  #hasWriter = false;

  sql = (query: string) => this.exec('db-0', ['psql', '-XAtq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query]);
  digest = () => until('the database answers', async () => (await this.changing()).length === 0 && this.sql(DIGEST));
  write = () => this.sql(`${ADD}; ${DIGEST}`);
  names = async (resource) => (await this.api.list(this.in(resource))).items.map(({ metadata }) => metadata.name);

  start = (args: readonly string[], killAfter = 0) =>
    startCli([...args, '-n', this.kube.namespace, '-o', 'json'], {
      preload: 'tests/rig/kill-after-write.mjs',
      env: { KUBECONFIG: cluster.kubeconfig, KILL_AFTER_WRITE: `${killAfter}` },
    });

  /** The command's result, or null if it was killed. */
  async run(args: readonly string[], killAfter = 0) {
    const running = this.start(args, killAfter);
    return (await running.done).signal === 'SIGKILL' ? null : JSON.parse(await stdoutOf(running));
  }

  restore = (more: readonly string[] = [], killAfter = 0) =>
    this.run(['restore', join(this.store, 'db'), '--in-place', ...more], killAfter);

  async save(...more: string[]) {
    await this.run(['backup', 'sts/db', this.store, ...more]);
    return this.digest();
  }

  /** Starts a client in another namespace, which writes ten rows a second and connects again after any failure. */
  async startWriter(namespace: string) {
    await this.sql(BUSY);
    const login = { PGHOST: `db-0.db.${this.kube.namespace}.svc`, PGUSER: 'writer', PGPASSWORD: 'writer' };
    const env = Object.entries({ ...login, PGDATABASE: 'postgres', PGCONNECT_TIMEOUT: '5' }).map(([name, value]) => ({
      name,
      value,
    }));
    const containers = [{ name: 'writer', image: 'postgres:15', command: ['sh', '-c', WRITE], env }];
    await this.api.create(
      { ...PODS, namespace },
      { metadata: { name: 'writer' }, spec: { containers, terminationGracePeriodSeconds: 1 } },
    );
    this.#hasWriter = true;
    await this.expectWrites();
  }

  async expectWrites() {
    const count = async () => Number(await this.sql('select count(*) from busy'));
    const before = await retry('the database answers', count);
    await until("the writer's rows arrive", async () => (await count()) > before);
  }

  async expectTidy() {
    if (this.#hasWriter) await this.expectWrites();
    for (const { name, reason } of (await this.run(['volumes', 'kept'])).kept) {
      const isFromUndo = name.endsWith('-new') || reason.endsWith('undone') || reason.startsWith('replaced by db-');
      await this.run(['volumes', 'release', name, ...(isFromUndo ? ['--accept=only-copy'] : [])]);
    }
    expect([await this.names(PERSISTENT_VOLUME_CLAIMS), await this.names(PODS)]).toEqual([['data-db-0'], ['db-0']]);
  }
}

export async function install(name: string, { onTestFinished }, change = (_spec) => {}, excuses: Excuses = {}) {
  const namespace = `shop-${name}-${process.pid}`;
  const api = await connect(cluster);
  const shop = new Shop(cluster, api, { namespace, policy: 'db', set: 'db' });
  const [service, set] = postgres('db');
  Object.assign(set.spec.template.spec, { terminationGracePeriodSeconds: 30 });
  const [container] = set.spec.template.spec.containers;
  container.readinessProbe = { tcpSocket: { port: 5432 }, periodSeconds: 1 };
  container.env.push({ name: 'POSTGRES_INITDB_ARGS', value: '--wal-segsize=1 --no-sync' });
  change(set.spec);
  const clients = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: `${namespace}-clients`, labels: CLIENTS } };
  const input = manifestOf([clients, ...harshNamespace(namespace, [service, set], excuses)]);
  await shop.kube.ok(['create', '--validate=false', '-f', '-'], { input });
  onTestFinished(() => Promise.all([namespace, clients.metadata.name].map((each) => api.delete(NAMESPACES, each))));
  await retry('the table is created', () => shop.sql(`create table witness (value text); ${ADD}`));
  if (!excuses.writer) await shop.startWriter(clients.metadata.name);
  return shop;
}
