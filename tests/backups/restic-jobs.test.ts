// A restic store behind a private CA, from the README's installation.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, minioPath, resticPath, S3_KEYS, Site } from '../rig/backups/site.ts';
import { installStockOperator } from '../rig/backups/stock-operator.ts';
import { psqlIn } from '../rig/databases/commands.ts';

const [restic, minio] = canRun ? [resticPath(), minioPath()] : [];

describe.skipIf(!restic || !minio || !hasPostgres)('restic in Jobs', () => {
  const site = new Site();
  const kube = site.in('shop');
  let store: string;
  beforeAll(async () => {
    await site.start({ 'restic/restic': restic, minio });
    store = `restic:s3:${await site.startS3()}/backups/shop`;
    await installStockOperator(site);
    const stringData = { ...S3_KEYS, RESTIC_PASSWORD_FILE: site.env.RESTIC_PASSWORD };
    const objects = [
      { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' }, stringData },
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'ca' }, data: { 'ca.crt': site.ca.certificate } },
    ];
    await site.install('shop', [...objects, ...postgres('db')], { quota: 'a Job and its mover run at the same time' });
    await psqlIn(kube, 'db-0', 'create table t as select 7 n');
  });
  afterAll(() => site.remove());

  it('protects a database and its log', async () => {
    const flags = ['--credentials-secret=store', '--store-ca=configmap/ca', '--log-schedule=0 0 1 1 *', '--yes'];
    const { stdout, stderr } = await site.spawn('protect', 'sts/db', '-n', 'shop', '--store', store, ...flags).done;
    expect(stdout, stderr).toMatch(/backup +verified.*shipped and replayed/s);
  });

  it("backs up in a Job with the schedule's credentials", async () => {
    const flags = ['--in-cluster', '--credentials-from=db'];
    const { databaseFiles } = (await site.run('backup', 'sts/db', store, '-n', 'shop', ...flags)).status;
    expect(databaseFiles.addedBytes).toBeLessThan(databaseFiles.fileBytes / 20);
  });

  it("restores in a Job with the command's credentials", async () => {
    const { warnings } = await site.run('restore', `${store}/db`, '-n', 'copy', '--in-cluster');
    expect(await psqlIn(site.in('copy'), 'db-0', 'table t')).toContain('7');
    expect(warnings.join()).not.toContain('archive_mode');
  });

  it('brings back the database and its schedule after the loss of their namespace', async () => {
    await kube.ok(['delete', 'namespace', 'shop'], { timeoutMs: 300_000 });
    const { protection } = await site.run(
      'restore',
      `${store}/db`,
      '--protect',
      '--source-is-gone',
      '--accept=own-credentials',
    );
    expect(protection.backup.state).toBe('verified');
  });

  it("has never run the host's older restic, which the stand-in for the Node.js image could see", async () => {
    const env = { ...site.env, RESTIC_REPOSITORY: store.slice('restic:'.length) };
    const { stdout } = await promisify(execFile)(restic, ['snapshots', '--json'], { env });
    expect(new Set(JSON.parse(stdout).map((each) => each.program_version?.split(' ')[1]))).toEqual(new Set(['0.18.1']));
  });
});
