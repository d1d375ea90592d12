import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { binding, role, serviceAccount } from '../../src/operations/operator/install/rbac.ts';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, Site, statefulSet } from '../rig/backups/site.ts';
import { psqlIn } from '../rig/databases/commands.ts';

describe.skipIf(!canRun || !hasPostgres).concurrent('perdure protect', () => {
  const site = new Site();
  const reasons = ({ unprotected }) => unprotected.map(({ reason }) => reason);
  beforeAll(() => site.start());
  afterAll(() => site.remove());

  it('gates a database, and ends with a tested backup', async () => {
    const objects = postgres('db');
    objects[1].spec.template.spec.serviceAccountName = 'db';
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
    expect(reasons(first)).toEqual(expect.arrayContaining(['SingleMember', 'StoreInCluster', 'NoLogShipping']));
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

  it('ships and replays the log, or names the setting that prevents it', async () => {
    const objects = postgres('db');
    objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0].args = ['postgres'];
    const kube = await site.install('logged', objects);
    const command = ['protect', 'sts/db', '-n', 'logged', '--store=pvc:backups', '--yes'];
    const refused = await site.spawn(...command, '--log-schedule=0 0 1 1 *', '-o', 'json').done;
    expect([refused.code, reasons(JSON.parse(refused.stdout))]).toEqual([1, ['NoLogShipping']]);
    expect(refused.stderr).toContain('wal_keep_size');
    expect(await kube.ok(['get', 'backupschedules', '-o', 'name'])).toBe('');
    await psqlIn(kube, 'db-0', "alter system set wal_keep_size = '64MB'; select pg_reload_conf()");
    const { backup } = await site.run(...command);
    expect(backup).toMatchObject({ state: 'verified', logSchedule: '*/3 * * * *' });
    const { backups } = await site.run('backup', 'list', 'pvc:backups', '-n', 'logged');
    expect(backups).toContainEqual(expect.objectContaining({ path: backup.address, state: 'Verified' }));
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
