import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { hasPostgres, postgres } from '../rig/backups/postgres.ts';
import { canRun, claimTemplate, Site, statefulSet } from '../rig/backups/site.ts';
import { psqlIn } from '../rig/databases/commands.ts';
import { QUOTA } from '../rig/harsh.ts';
import { steps } from '../rig/steps.ts';
import { until } from '../rig/waiting.ts';

describe.skipIf(!canRun || !hasPostgres)('a store on a claim', () => {
  const step = steps();
  const site = new Site();
  const run = (...args: string[]) => site.run(...args, '-n', 'shop');
  const protect = (...args: string[]) => run('protect', 'deploy/db', '--store=pvc:backups', '--yes', ...args);
  const sql = (text: string, name = 'db') => psqlIn(site.in('shop'), `deploy/${name}`, text);
  const helpers = async () => (await site.in('shop').ok(['get', 'jobs,pods', '-o', 'name'])).match(/perdure-store-.*/g);
  beforeAll(async () => {
    await site.start();
    const [service, { metadata, spec }] = postgres('db');
    const { selector, template } = spec;
    template.spec.containers[0].args = ['postgres'];
    Object.assign(template.spec.containers[0].readinessProbe, { periodSeconds: 5, timeoutSeconds: 5 });
    template.spec.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    await site.install('shop', [
      service,
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claimTemplate('data') },
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector, template } },
      ...statefulSet('files'),
    ]);
    await sql('create table t as select 1 n');
  });
  afterAll(() => site.remove());

  step('protects a Deployment without its log', async () => {
    const { backup, policy, unprotected } = await protect('--no-log');
    expect([backup.state, backup.logSchedule, policy]).toEqual(['verified', undefined, null]);
    expect(unprotected.map(({ reason }) => reason)).toContain('LogDeclined');
  });

  step('shares its files with the Jobs, and adds the log on request', async () => {
    await sql("alter system set wal_keep_size = '256MB'; select pg_reload_conf()");
    await expect(run('backup', 'deploy/db', 'pvc:data')).rejects.toThrow('holds the data of db-');
    expect((await run('backup', 'deploy/db', 'pvc:backups')).path).toMatch(/^pvc:backups@shop\/db-/);
    expect((await protect('--log-schedule=0 0 1 1 *')).backup.logSchedule).toBe('0 0 1 1 *');
    await sql('insert into t values (2)');
    await run('backup', 'deploy/db', 'pvc:backups', '--log');
  });

  step('brings the lost Deployment back with its schedule', async () => {
    await site.in('shop').ok(['delete', 'backupschedule/db', 'deploy/db', 'pvc/data']);
    const { stdout, stderr } = await site.spawn('restore', 'pvc:backups@shop/db', '--protect', '-o', 'json').done;
    expect(JSON.parse(stdout || '{}').protection?.backup, stderr).toMatchObject({
      state: 'verified',
      logSchedule: '0 0 1 1 *',
    });
    expect(await sql('select sum(n) from t')).toBe('3');
  });

  step('needs room for its own pod and a mover to copy volumes', async () => {
    await until('the earlier pods are gone', async () => (await helpers()) === null);
    await expect(run('backup', 'sts/files', 'pvc:backups/more')).rejects.toThrow(`exceeded quota: ${QUOTA}`);
    await site
      .in('shop')
      .ok(['patch', 'quota', QUOTA, '-p', '{"spec":{"hard":{"pods":"4","limits.memory":"8704Mi"}}}']);
  });

  step('extracts a file, and restores in place', async () => {
    const file = async () => join(await site.directoryOf(site.in('shop'), 'data-files-0'), 'note');
    writeFileSync(await file(), 'saved');
    const { path } = await run('backup', 'sts/files', 'pvc:backups/more');
    writeFileSync(await file(), 'later');
    const { safetyCopy } = await site.run('restore', path, '--in-place');
    expect(readFileSync(await file(), 'utf8')).toBe('saved');
    const { restored } = await site.run('restore', safetyCopy, '--path=/data/note', '--to', join(site.home, 'out'));
    expect(readFileSync(restored, 'utf8')).toBe('later');
  });

  step('leaves no pod after kill -9', async () => {
    await until('the earlier pods are gone', async () => (await helpers()) === null);
    const { child, done } = site.spawn('backup', 'deploy/db', 'pvc:backups', '-n', 'shop');
    child.stderr.on('data', (text) => text.includes('find the leader') && child.kill('SIGKILL'));
    await done;
    const [job] = await helpers();
    await site.in('shop').ok(['wait', '--for=delete', `job/${job}`, '--timeout=5m'], { timeoutMs: 0 });
    await until('its pod is gone', async () => (await helpers()) === null);
  });
});
