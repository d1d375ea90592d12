import { execFileSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, minioPath, resticPath, SHELL_LESS, Site, statefulSet } from '../rig/backups/site.ts';
import { kubectl } from '../rig/cluster.ts';
import { psqlIn } from '../rig/databases/commands.ts';
import type { Kube } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';

const [restic, minio] = canRun ? [resticPath(), minioPath()] : [];
const FILES = statefulSet('files', { container: { image: SHELL_LESS, command: ['/sleep', '100000'] } });

describe.skipIf(!restic || !minio)('a restic repository', () => {
  const site = new Site();
  let [kube, original, repository, store, saved]: [Kube, unknown[], string, string, any] = [];
  const shell = (script: string, env = {}): string =>
    execFileSync('bash', ['-euo', 'pipefail', '-c', script], {
      cwd: site.home,
      encoding: 'utf8',
      env: { ...process.env, ...site.env, KUBECONFIG: site.perdure.kubeconfig, RESTIC_REPOSITORY: repository, ...env },
    });

  beforeAll(async () => {
    await site.start({ 'restic/restic': restic, minio });
    repository = `s3:${await site.startS3()}/backups/shop`;
    store = `restic:${repository}`;
    kube = await site.deploy('shop', FILES);
    await site.fill(kube);
    original = await site.witness(kube);
  });
  afterAll(() => site.remove());

  it('gets volumes straight from a mover, and only what has changed', async () => {
    const first = await site.run('backup', 'sts/files', store, '-n', 'shop');
    const { stdout, stderr } = await site.spawn('backup', 'sts/files', store, '-n', 'shop', '--keep', '1', '-o', 'json')
      .done;
    expect(stderr).toContain('read the new data back');
    expect(stderr).not.toContain('reused data');
    saved = JSON.parse(stdout);
    expect(saved).toMatchObject({ deleted: [first.path], status: { readBack: true } });
    expect(saved.status.volumes[0].restic.addedBytes).toBeLessThan(first.status.volumes[0].restic.addedBytes / 20);
    expect(shell('restic check --read-data; restic snapshots')).not.toContain(basename(first.path));
  });

  it('restores them equal, file by file', async () => {
    expect(await site.run('restore', `${store}/files`, '-n', 'copy')).toMatchObject({ verified: false });
    expect(await site.witness(site.in('copy'))).toEqual(original);
    const { restored } = await site.run(
      'restore',
      saved.path,
      '--path',
      '/data/uploads/*',
      '--to',
      join(site.home, 'out'),
    );
    expect(
      readFileSync(restored).equals(readFileSync(join(await site.directoryOf(kube, 'data-files-0'), 'uploads/*'))),
    ).toBe(true);
  });

  it('is restored with restic and kubectl alone, as the manual says', async () => {
    const page = readFileSync(join(root, 'docs/backup-stores.md'), 'utf8');
    const [, script] = /## Restore without Perdure.*?```bash\n(.*?)```/s.exec(page);
    shell(script.replace(/^BACKUP=\S+/m, `BACKUP=${basename(saved.path)}`), {
      PATH: `${dirname(kubectl.path)}:${site.env.PATH}`,
    });
    expect(await site.witness(site.in('recovered'))).toEqual(original);
  });

  it.skipIf(!hasPostgres)(
    'copies PostgreSQL incrementally under writes, and recovers it to a point in time',
    async () => {
      const db = await site.install('db', postgres('pg'));
      const sql = (text: string, where = db) => psqlIn(where, 'pg-0', text);
      await sql(
        'create table ballast as select n, md5(n::text) from generate_series(1, 300000) n; create table rows (n int primary key); vacuum freeze',
      );
      const backup = (...more) => site.run('backup', 'sts/pg', store, '-n', 'db', ...more);
      const first = await backup();
      let [written, isDone] = [0, false];
      const writing = (async () => {
        while (!isDone) await sql(`insert into rows values (${++written}); checkpoint`);
      })();
      const second = await backup().finally(() => {
        isDone = true;
      });
      await writing;
      expect(second.status.databaseFiles.addedBytes).toBeLessThan(first.status.databaseFiles.addedBytes / 5);
      expect(await sql('select count(*) from pg_replication_slots')).toBe('0');
      expect(await site.run('restore', second.path, '--test')).toMatchObject({ verified: true });
      const moment = await sql('select clock_timestamp()');
      await sql('drop table rows');
      await backup('--log');
      await site.run('restore', `${store}/pg`, '--at', moment, '-n', 'db-copy');
      expect(await sql('select count(*) from rows', site.in('db-copy'))).toBe(`${written}`);
    },
  );

  it('names a pack that a mover finds damaged or missing, and neither restores nor reuses it', async () => {
    const own = `${repository}-damaged`;
    const { path } = await site.run('backup', 'sts/files', `restic:${own}`, '-n', 'shop');
    const curl =
      'curl -fsS --cacert "$RESTIC_CACERT" --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H "x-amz-content-sha256: UNSIGNED-PAYLOAD"';
    const packs = shell('for id in $(restic list index); do restic cat index $id; echo; done', {
      RESTIC_REPOSITORY: own,
    })
      .split(/\n+/)
      .flatMap((line) => (line === '' ? [] : JSON.parse(line).packs));
    const [{ id }] = packs
      .filter(({ blobs }) => blobs[0].type === 'data')
      .sort((a, b) => b.blobs.length - a.blobs.length);
    const [url, file] = [`${own.slice('s3:'.length)}/data/${id.slice(0, 2)}/${id}`, join(site.home, 'pack')];
    shell(`${curl} -o pack ${url}`);
    writeFileSync(
      file,
      readFileSync(file).map((byte, at) => (at === 20 ? byte ^ 1 : byte)),
    );
    for (const change of ['-X DELETE', '-T pack']) {
      shell(`${curl} ${change} ${url}`);
      await expect(site.run('restore', path, '-n', 'broken')).rejects.toThrow(id.slice(0, 8));
      expect(await site.in('broken').ok(['get', 'sts', '-o', 'name'])).toBe('');
    }

    // A safety copy must not rely on the damaged pack, although a finished backup of the claim has it.
    await site.deploy('other', FILES);
    const empty = await site.run('backup', 'sts/files', `restic:${own}`, '-n', 'other');
    await expect(site.run('restore', empty.path, '-n', 'shop', '--in-place', '--overwrite')).rejects.toThrow(
      /no claim was changed.*restic check/s,
    );
    expect(await site.witness(kube)).toEqual(original);

    // A run that fails its read-back leaves its packs, and no snapshot. The retry must not rely on them either.
    shell(`restic forget --tag backup=${basename(path)} --unsafe-allow-remove-all`, { RESTIC_REPOSITORY: own });
    await expect(site.run('backup', 'sts/files', `restic:${own}`, '-n', 'shop')).rejects.toThrow('restic check');
  });

  it('says that it is full when a mover cannot write, and keeps its backups', async () => {
    const small = `restic:s3:${await site.startS3('small', '100Mi')}/backups/shop`;
    const big = await site.deploy('big', statefulSet('big'));
    const first = await site.run('backup', 'sts/big', small, '-n', 'big');
    await big.ok(['exec', 'big-0', '--', 'sh', '-c', 'head -c 150M /dev/urandom >/data/random']);
    await expect(site.run('backup', 'sts/big', small, '-n', 'big', '--keep', '1')).rejects.toThrow(
      /free drive threshold|no space/i,
    );
    expect((await site.run('backup', 'list', small)).backups).toMatchObject([{ path: first.path, state: 'Stored' }]);
  });

  it('in a directory takes an archive through this process, and names a damaged one', async () => {
    const directory = join(site.home, 'repository');
    const { path, status } = await site.run('backup', 'sts/files', `restic:${directory}`, '-n', 'shop');
    expect(status.volumes[0].archive.file).toBe('volume.data-files-0.tar');
    const packs = readdirSync(join(directory, 'data'), { recursive: true }).map((name) =>
      join(directory, 'data', name),
    );
    const [largest] = packs.sort((a, b) => statSync(b).size - statSync(a).size);
    chmodSync(largest, 0o600);
    writeFileSync(
      largest,
      readFileSync(largest).map((byte, at) => (at === 100 ? byte ^ 1 : byte)),
    );
    await expect(site.run('restore', path, '-n', 'damaged')).rejects.toThrow(
      /volume\.data-files-0\.tar cannot be read: restic: /,
    );
    expect(await kube.ok(['get', 'namespaces', '-o', 'name'])).not.toContain('damaged');
  });
});
