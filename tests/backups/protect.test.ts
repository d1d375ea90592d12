import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { binding, role, serviceAccount } from '../../src/operations/operator/install/rbac.ts';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, Site, statefulSet } from '../rig/backups/site.ts';
import { psqlIn } from '../rig/databases/commands.ts';

describe.skipIf(!canRun || !hasPostgres).concurrent('perdure protect', () => {
  const site = new Site();
  const reasons = ({ unprotected }) => unprotected.map(({ reason }) => reason);
  const keys = mkdtempSync(join(tmpdir(), 'perdure-keys-'));
  afterAll(() => rmSync(keys, { recursive: true }));
  beforeAll(() => site.start());
  afterAll(() => site.remove());

  it('gates a database, and ends with a tested backup', async () => {
    const objects = postgres('db');
    objects[1].spec.template.spec.serviceAccountName = 'db';
    objects[1].spec.volumeClaimTemplates[0].spec.storageClassName = 'standard-retain';
    // The restore test may not grant this Role, and must pass without it.
    const own = role(
      'db',
      [{ apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: ['get'] }],
      'shop',
    );
    const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'db' } };
    const kube = await site.install('shop', [account, own, binding(own, serviceAccount('shop', 'db')), ...objects]);
    const command = ['protect', 'sts/db', '-n', 'shop', '--store', 'pvc:backups', '--no-log'];
    const printed = await site.spawn(...command, '-o', 'yaml').done;
    await expect(site.run(...command)).rejects.toThrow('Pass --yes');
    await expect(site.run(...command, '--store', 'pvc:data-db-0', '--yes')).rejects.toThrow('holds the data of db-0');
    expect(await kube.ok(['get', 'datapolicies,backupschedules,pdb', '-o', 'name'])).toBe('');

    const first = await site.run(...command, '--yes');
    expect(first).toMatchObject({ gatesRollouts: true, gatesDrains: true, backup: { state: 'verified' } });
    expect(first.create).toEqual(parseAllDocuments(printed.stdout).map((each) => each.toJS()));
    expect(reasons(first)).toEqual(expect.arrayContaining(['SingleMember', 'StoreInCluster', 'LogDeclined']));
    const { items: volumes } = await kube.json(['get', 'persistentvolumes']);
    const retained = volumes.filter(({ spec }) => spec.persistentVolumeReclaimPolicy === 'Retain');
    expect(retained.map(({ spec }) => spec.claimRef.namespace)).toEqual(['shop']);
    const names = (text: string) =>
      parseAllDocuments(text).map((each) => `${each.get('kind')}/${each.getIn(['metadata', 'name'])}`);
    expect(names((await site.spawn(...command, '-o', 'yaml').done).stdout)).toEqual(names(printed.stdout));

    await expect(site.run(...command, '--schedule', '0 * * * *', '--yes')).rejects.toThrow('--schedule differs');

    await kube.ok(['delete', 'pods', '--field-selector=status.phase=Succeeded']);
    await kube.ok(['delete', 'pvc/backups', 'serviceaccount/perdure-backup-db']);
    const second = await site.run(...command, '--yes');
    expect(second.create.map(({ kind }) => kind)).toEqual(['ServiceAccount', 'PersistentVolumeClaim']);
    expect(second.backup).toMatchObject({ state: 'verified', path: expect.not.stringContaining(first.backup.path) });
  });

  const withArgs = (...args: string[]) => {
    const objects = postgres('db');
    objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0].args = ['postgres', ...args];
    return objects;
  };

  it('gives a stock server the log and a key, and takes its setting back if it fails', async () => {
    const stringData = { NODE_OPTIONS: '--no-such-option' };
    const broken = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'broken' }, stringData };
    const kube = await site.install('logged', [broken, ...withArgs()]);
    const kept = async () => (await psqlIn(kube, 'db-0', 'show wal_keep_size')).trim();
    const key = ['--key-file', join(keys, 'logged.key')];
    const command = ['protect', 'sts/db', '-n', 'logged', '--store=pvc:backups', ...key];
    const { settings } = await site.run(...command, '--dry-run');
    expect([settings, await kept(), readdirSync(keys)]).toMatchObject([[{ name: 'wal_keep_size' }], '0', []]);
    const failed = await site.spawn(...command, '--yes', '--credentials-secret=broken', '-o', 'json').done;
    expect([failed.code, JSON.parse(failed.stdout).undone, await kept()]).toEqual([1, true, '0']);

    const { backup, settings: made } = await site.run(...command, '--yes');
    expect(backup).toMatchObject({ state: 'verified', logSchedule: '*/3 * * * *' });
    expect(
      await psqlIn(
        kube,
        'db-0',
        `select pg_size_bytes(current_setting('wal_keep_size')) = pg_size_bytes('${made[0].value}')`,
      ),
    ).toContain('t');
    const { backups } = await site.run('backup', 'list', 'pvc:backups', '-n', 'logged');
    expect(backups).toContainEqual(expect.objectContaining({ path: backup.address, state: 'Verified' }));
    await expect(site.run('restore', backup.address, '--dry-run', '--name=copy')).rejects.toThrow('--key-file');
    await site.run('restore', backup.address, '--dry-run', '--name=copy', ...key);
  });

  it('exits with 2 if the log needs a restart, and names the change', async () => {
    const kube = await site.install('unlogged', withArgs('-c', 'wal_keep_size=0'));
    const command = ['protect', 'sts/db', '-n', 'unlogged', '--store=pvc:backups', '--yes', '-o', 'json'];
    const refused = await site.spawn(...command, '--log-schedule=0 0 1 1 *').done;
    expect([refused.code, reasons(JSON.parse(refused.stdout))]).toEqual([1, ['NoLogShipping']]);
    expect(await kube.ok(['get', 'backupschedules', '-o', 'name'])).toBe('');
    const { code, stdout } = await site.spawn(...command).done;
    const { backup, unprotected } = JSON.parse(stdout);
    expect([code, backup.state]).toEqual([2, 'verified']);
    expect(unprotected.at(-1).message).toMatch(/change that argument to wal_keep_size=\d+MB/);
  });

  it('fails if the backup does, and gives a workload without a profile no policy', async () => {
    const stringData = { NODE_OPTIONS: '--no-such-option' };
    const broken = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'broken' }, stringData };
    await site.deploy('files', [broken, ...statefulSet('files')]);
    const { code, stdout } = await site.spawn(
      'protect',
      'sts/files',
      '-n',
      'files',
      '--store',
      'pvc:backups',
      '--credentials-secret',
      'broken',
      '-y',
      '-o',
      'json',
    ).done;
    const result = JSON.parse(stdout);
    expect([code, result.policy, result.gatesRollouts, result.backup.state]).toEqual([1, null, false, 'failed']);
    expect(reasons(result)).toEqual(expect.arrayContaining(['RunFailed', 'NoProfile']));
    expect(
      await site
        .in('files')
        .ok(['get', 'backupschedules,pdb,pvc,roles', '-l', 'app.kubernetes.io/created-by', '-o', 'name']),
    ).toBe('');
  });
});
