import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { canRun } from '../rig/backups/site.ts';
import { imagesFile, startCluster } from '../rig/cluster.ts';
import { readManifests } from '../rig/database.ts';
import { backUp, psqlIn, restore } from '../rig/databases/commands.ts';
import { QUOTA } from '../rig/harsh.ts';
import { install } from '../rig/install.ts';
import { root } from '../rig/paths.ts';
import { until } from '../rig/waiting.ts';

const [PATRONI, PROGRAMS] = ['/usr/bin/patroni', '/usr/lib/postgresql/15/bin'];

it.skipIf(!canRun || ![PATRONI, PROGRAMS].every(existsSync))(
  'elects no stale member of a safety copy, even if it starts first',
  async () => {
    const store = mkdtempSync(join(tmpdir(), 'perdure-patroni-'));
    const images = imagesFile('patroni-safety-copy', [
      { match: 'example/patroni:15.17', command: [PATRONI], path: [PROGRAMS] },
    ]);
    const { kube, perdure, remove } = await startCluster({ images });
    onTestFinished(() => remove().finally(() => rmSync(store, { recursive: true })));
    const leader = () => kube.ok(['get', 'configmap', 'pg-leader', '-o', 'jsonpath={.metadata.annotations.leader}']);
    const sql = async (text: string) => (await psqlIn(kube, await leader(), text)).trim();
    const streams = () =>
      until(
        'both standbys stream',
        async () =>
          (await sql(
            "select count(*), bool_or(sync_state = 'sync') from pg_stat_replication where state = 'streaming'",
          )) === '2|t',
      );
    await install(kube, readManifests(join(root, 'examples/patroni/patroni.yaml')), {
      writer: 'it must know exactly which rows the cut-off standby lacks',
    });
    await kube.ok(['delete', 'datapolicy', 'pg']);
    await streams();
    await until('pg-0 is an asynchronous standby', async () => {
      if ((await sql("select sync_state from pg_stat_replication where application_name = 'pg-0'")) === 'async')
        return true;
      await kube.ok(['delete', 'pod', 'pg-0']);
      await streams();
      return false;
    });
    await sql('create table t (n int)');
    const { path } = await backUp(kube, 'sts/pg', store);
    for (const other of ['pod/pg-1', 'pod/pg-2'])
      await perdure.command(['fault', 'inject', 'partition', 'pod/pg-0', '--from', other]);
    await sql("select pg_terminate_backend(pid) from pg_stat_replication where application_name = 'pg-0'");
    await sql('insert into t select generate_series(1, 1000)');
    expect((await psqlIn(kube, 'pg-0', 'select count(*) from t')).trim()).toBe('0');
    const { safetyCopy } = await restore(kube, path, '--in-place', '--no-verify');
    await perdure.command(['fault', 'heal', '--all']);

    // A restore of volumes runs one mover for each member at once.
    await kube.ok(['patch', 'quota', QUOTA, '-p', '{"spec":{"hard":{"pods":"6"}}}']);
    const restoring = restore(kube, safetyCopy, '--in-place', '--no-safety-copy', '--pending-timeout', '5m');
    await kube.ok(['wait', 'sts/pg', '--for=jsonpath={.spec.replicas}=0', '--timeout=200s']);
    await kube.ok(['create', 'quota', 'one', '--hard=pods=1']);
    await until('the restored set exists', async () => (await kube.json(['get', 'sts', 'pg'])).spec.replicas === 3);
    await until('pg-0 has tried to lead', async () =>
      /not the healthiest|promoted self/.test(await kube.ok(['logs', 'pg-0'])),
    );
    await kube.ok(['delete', 'quota', 'one']);
    await restoring;
    await streams();
    expect(await sql('select count(*) from t')).toBe('1000');
  },
);
