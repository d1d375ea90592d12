// A server that rejects even the superuser may be restarted and reconfigured under its DataPolicy.
import { PassThrough } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { STATEFUL_SETS } from '../../src/client/resources.ts';
import { kubectl } from '../rig/cluster.ts';
import type { Database } from '../rig/database.ts';
import { until } from '../rig/waiting.ts';
import { sharedCluster } from '../troubles/cluster.ts';
import { postgresql } from '../troubles/databases/postgresql.ts';
import { Stage } from '../troubles/stage.ts';
import { mariadb } from './mysql.ts';

async function untilLockedOut(db: Database, pod: string): Promise<void> {
  await db.configure({ observeSeconds: 2, idleSeconds: 2, rollout: { soakSeconds: 0 } });
  await until('the policy cannot log in', async () =>
    /too many/i.test((await db.status()).members?.find(({ name }) => name === pod)?.silent ?? ''),
  );
  expect((await db.status()).health.state).toBe('failing');
}

const images = [...mariadb.images(), ...postgresql.install()];

describe.skipIf(!kubectl || process.getuid() !== 0 || images.includes(null))('without a free connection', () => {
  const shared = sharedCluster('locked-out', () => images);

  it.concurrent('MariaDB may restart', async () => {
    const db = await mariadb.install(shared.cluster, shared.api, 'mariadb');
    await mariadb.provocations['all-slots'][1](db);
    await untilLockedOut(db, 'db-0');
    expect(await db.delete('db-0')).toEqual([]);
  });

  it.concurrent('a replicated PostgreSQL gets a higher max_connections', async () => {
    const db = new Stage(shared.cluster, shared.api, postgresql);
    await db.install();
    const sql = (text: string) => db.exec('postgres-0', ['psql', '-XAtqU', 'postgres', '-c', text]);
    await sql('create table kept as select 7');
    const container = (await db.pod('postgres-0')).spec.containers[0].name;
    const clients = `for _ in $(seq 101); do (until psql -U postgres -c 'select pg_sleep(900)'; do sleep 1; done) & done; cat`;
    const request = { namespace: db.kube.namespace, pod: 'postgres-0', container, command: ['sh', '-c', clients] };
    shared.api.exec(request, { input: new PassThrough() }).catch(() => undefined);
    await untilLockedOut(db, 'postgres-0');
    const path = '/spec/template/spec/containers/0/args/-';
    await shared.api.patch(db.in(STATEFUL_SETS), db.set, 'json', [{ op: 'add', path, value: '-cmax_connections=150' }]);
    await until('all members are updated', async () => (await db.changing()).length === 0, 300_000);
    expect(await sql("select current_setting('max_connections'), * from kept")).toBe('150|7');
  });
});
