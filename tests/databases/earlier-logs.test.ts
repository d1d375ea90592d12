import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kubectl, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { root } from '../rig/paths.ts';

const hasServers = ['/usr/lib/postgresql/15', '/usr/bin/mariadb-backup'].every((path) => existsSync(path));

describe.skipIf(!kubectl || !hasServers)('the logs of earlier releases', () => {
  let [home, cluster] = [];
  beforeAll(async () => {
    home = mkdtempSync(join(tmpdir(), 'perdure-logs-'));
    execFileSync('tar', ['-xJf', join(root, 'tests/promise/backup-logs/store.tar.xz'), '-C', home]);
    cluster = await startCluster();
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it.each(['2', '3', '4'])('are replayed in format %s', async (format) => {
    const query = ['--query', 'select sum(n) = 6 from s.t'];
    const restored = await restore(cluster.kube, join(home, format, 'db'), '--test', ...query);
    expect(restored).toMatchObject({ logPieces: 2, onlyBaseVerified: true });
  });

  it('go on in a restored MariaDB, but not past a period in which its log was unusable', async () => {
    const [kube, store] = [cluster.kube.in('my'), join(home, '4')];
    const sql = (text) =>
      kube.ok(['exec', 'db-0', '--', 'mariadb', '--no-defaults', '-uroot', '-S/tmp/mysql.sock', '-e', text]);
    const save = (...flags) => backUp(kube, 'sts/db', store, ...flags);
    await restore(kube, join(store, 'db'));
    await sql('set global sql_select_limit = 1');
    await expect(save()).rejects.toThrow('sql_select_limit');
    await sql('set global sql_select_limit = 1000');
    await save();
    await sql('set global binlog_format = STATEMENT');
    await expect(save('--log')).rejects.toThrow('logs statements');
    await sql('set global binlog_format = ROW');
    await expect(save('--log')).rejects.toThrow('kept no usable log');
    const unverified = await restore(kube, join(store, 'db'), '--test').catch((error) => error);
    expect([unverified.code, JSON.parse(unverified.stdout)]).toMatchObject([2, { verified: false, logPieces: 2 }]);
    await save();
    await sql('insert into s.t values (9)');
    await save('--log');
    expect(await restore(kube, join(store, 'db'), '--test')).toMatchObject({ verified: true });
  });
});
