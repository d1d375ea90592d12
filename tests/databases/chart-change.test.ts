// Real Helm on a release whose PostgreSQL has a DataPolicy.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { startCli } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { fromConda } from '../rig/images/releases.ts';
import { start, stdoutOf } from '../rig/process.ts';
import { retry } from '../rig/waiting.ts';

const HELM = fromConda('kubernetes-helm=4.2.0', 'helm');
const CHART = join(import.meta.dirname, 'shop-chart');

describe.skipIf(!kubectl || !HELM || !hasPostgres)('a protected release', { concurrent: true }, () => {
  const store = mkdtempSync(join(tmpdir(), 'perdure-chart-change-'));
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterAll(async () => {
    await cluster?.remove();
    rmSync(store, { recursive: true, force: true });
  });

  async function install(namespace: string) {
    const kube = cluster.kube.in(namespace);
    const where = ['--kubeconfig', cluster.kubeconfig, '-n', namespace];
    const helm = (...words: string[]) => stdoutOf(start([HELM, ...words, ...where]));
    const upgrade = (...words: string[]) =>
      helm(
        'upgrade',
        '--install',
        '--create-namespace',
        '--reuse-values',
        '--history-max=0',
        '--wait',
        'r',
        CHART,
        ...words,
      );
    const perdure = async (...words: string[]) =>
      JSON.parse((await startCli([...words, ...where, '-o', 'json']).done).stdout);
    const sql = async (query: string, pod = 'r-db-0') =>
      (await kube.ok(['exec', pod, '--', 'psql', '-U', 'postgres', '-d', 'shop', '-qAtc', query])).trim();
    const status = async () => (await kube.json(['get', 'datapolicy', 'r-db'])).status;
    const servesItsData = () =>
      retry('the policy has seen the data in the present pod', async () => {
        const { metadata } = await kube.json(['get', 'pod', 'r-db-0']);
        expect(await status()).toMatchObject({
          phase: 'Settled',
          health: { state: 'healthy' },
          locations: [{ podUid: metadata.uid }],
        });
        expect(await sql('select count(*) from orders')).toBe('5073');
      });
    await upgrade();
    await sql('create table orders as select generate_series(1, 5073) n');
    const spec = { observeSeconds: 1, rollout: { soakSeconds: 0, allowDowntime: true } };
    await kube.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'r-db' }, spec });
    await servesItsData();
    return { kube, helm, upgrade, perdure, sql, status, servesItsData };
  }

  it('meets no refusal in twenty ordinary actions', async () => {
    const { kube, helm, upgrade, sql, servesItsData } = await install('ordinary');
    const set = (values: string) => upgrade(`--set=${values}`);
    const deleteSet = (cascade: string) => kube.ok(['delete', 'sts', 'r-db', `--cascade=${cascade}`]);
    await kube.ok(['exec', 'r-db-0', '--', 'sh', '-c', 'echo host replication all all md5 >>$PGDATA/pg_hba.conf']);
    await sql('select pg_reload_conf()');
    const actions = {
      'add a read replica': () => set('servers.reports.primary=r-db'),
      'add another': () => set('servers.reports.replicas=2'),
      'remove them': () => set('servers.reports.disabled=true'),
      'upgrade without a change': () => upgrade(),
      'make a dry run on the server': () => upgrade('--dry-run=server', '--set=servers.db.round=9'),
      'upgrade the application': () => set('deployments.app.image=debian:13'),
      'rename the application': () => set('deployments.app.disabled=true,deployments.web.image=debian:12'),
      "add a toolbox with the database's image": () => set('deployments.tools.image=postgres:15'),
      "run a hook with the database's image": () => set('hook=true'),
      "change the database's pod template": () => set('hook=false,servers.db.round=1'),
      'roll back': () => helm('rollback', 'r', '--history-max=0', '--wait'),
      'stop and start the database': () =>
        set('hook=false,servers.db.replicas=0').then(() => set('servers.db.replicas=1')),
      'enlarge the claim template': () => deleteSet('orphan').then(() => set('servers.db.size=2Gi')),
      'change the selector': () => deleteSet('foreground').then(() => set('servers.db.label=name')),
      'add a server for another application': () => set('servers.auth.database=keycloak'),
      'disable and enable the database': () =>
        set('servers.db.disabled=true').then(() => set('servers.db.disabled=false')),
      'install a second release': () => helm('install', 'second', CHART, '--wait'),
      'uninstall it': () => helm('uninstall', 'second', '--wait'),
      'uninstall and roll back': () =>
        helm('uninstall', 'r', '--keep-history', '--wait').then(() => helm('rollback', 'r', '1', '--wait')),
      'uninstall and install again': () => helm('uninstall', 'r', '--wait').then(() => upgrade()),
    };
    for (const [name, act] of Object.entries(actions))
      await expect(act().then(servesItsData), name).resolves.toBeUndefined();
    await cluster.kube.ok(['delete', 'namespace', 'ordinary']);
  });

  it('keeps serving if its subchart is swapped, until the user overrides that', async () => {
    const { kube, helm, upgrade, perdure, servesItsData } = await install('swapped');
    const swap = () => upgrade('--set=servers.db.disabled=true,servers.postgres.directory=pgdata');
    await expect(swap()).rejects.toThrow(/data-r-db-0.*let-go=r-postgres/);
    await servesItsData();
    expect(await kube.ok(['get', 'sts,pvc', '-o', 'name'])).not.toContain('r-postgres');
    await helm('rollback', 'r', '--wait');
    await servesItsData();

    await kube.ok(['annotate', 'datapolicy', 'r-db', 'perdure.dev/let-go=r-postgres']);
    await swap();
    await kube.ok(['wait', '--for=delete', 'pod/r-db-0']);
    const named = expect.objectContaining({
      reason: 'DataLeftBehind',
      params: expect.objectContaining({ claim: 'data-r-db-0' }),
    });
    expect((await perdure('why', 'sts/r-postgres')).findings).toContainEqual(named);
    expect((await perdure('why', 'pvc/data-r-db-0')).findings).toEqual([named]);
    expect(JSON.stringify(await perdure('check'))).toContain('DataLeftBehind');
    await helm('rollback', 'r', '--wait');
    await servesItsData();
  });

  it('can be restored beside itself and over itself, and reports a collation mismatch', async () => {
    const { perdure, sql, status, servesItsData } = await install('restored');
    await sql("create database sorted template template0 encoding 'UTF8' locale_provider icu icu_locale 'en'");
    await sql("update pg_database set datcollversion = '1.0' where datname = 'sorted'");
    const mismatch = expect.objectContaining({
      reason: 'CollationMismatch',
      params: expect.objectContaining({ database: 'sorted' }),
    });
    expect((await perdure('why', 'sts/r-db')).findings).toContainEqual(mismatch);
    const { path } = await perdure('backup', 'sts/r-db', store);
    const { warnings } = await perdure('restore', path, '--name', 'twin');
    expect(warnings.join()).toContain('database sorted has a collation version mismatch');
    await retry('the policy reports it', async () => expect((await status()).health.problems).toContainEqual(mismatch));

    await sql('delete from orders');
    await perdure('restore', path, '--in-place', '--overwrite', '--yes');
    await sql('alter database sorted refresh collation version');
    await servesItsData();
  });
});
