import { expect, it } from 'vitest';
import { container, over, pod } from '../base/testing/objects.ts';
import { redis } from '../databases/redis/profile.ts';
import { restartGate } from './data-gates.ts';
import { updateGate } from './gates.ts';
import { lossByTemplate } from './template-loss.ts';
import { outcomeOf, snapshotOf } from './testing/scene.ts';

const withTemplate = (snapshot, next) =>
  over(snapshot, { facts: { set: { spec: { template: { spec: { containers: [container(next)] } } } } } });
const pgdata = (value) => ({ env: [{ name: 'PGDATA', value }] });
const mount = (more) => ({ volumeMounts: [{ name: 'data', mountPath: '/data', ...more }] });

it.each([
  ['another directory on the claim', pgdata('/data/other'), 'TemplateMovesData'],
  ['a directory outside it', pgdata('/tmp/db'), 'TemplateMovesData'],
  ['another mount path', mount({ mountPath: '/mnt' }), 'TemplateMovesData'],
  ['a subPath', mount({ subPath: 'pg' }), 'TemplateMovesData'],
  ['the same files at another path', { ...pgdata('/mnt'), ...mount({ mountPath: '/mnt', subPath: 'db' }) }, undefined],
])('judges a template with %s', (_, next, expected) => {
  const snapshot = withTemplate(snapshotOf({}, 'update'), next);
  expect(updateGate(snapshot.facts.members[2], snapshot)?.reason).toBe(expected);
});

const VOLUMES = [
  { name: 'scratch', emptyDir: {} },
  { name: 'settings', configMap: { name: 'settings' } },
  { name: 'wal', persistentVolumeClaim: { claimName: 'wal' } },
];

it.each([
  ['', 'scratch:/data/db/pg_wal', 'TemplateMovesData'],
  ['', 'wal:/data/db/pg_wal', 'TemplateMovesData'],
  ['', 'settings:/data/db/global', 'TemplateMovesData'],
  ['wal:/data/db/pg_wal', '', 'TemplateMovesData'],
  ['wal:/wal', 'scratch:/wal', 'TemplateMovesData'],
  ['wal:/data/db/pg_wal', 'wal:/data/db/pg_wal', undefined],
  ['scratch:/data/db/pg_stat_tmp', '', undefined],
  ['', 'settings:/data/db/pg_hba.conf', undefined],
  ['', 'scratch:/data/tmp', undefined],
])('judges a template that replaces the mount "%s" with "%s"', (before, after, expected) => {
  const specWith = (text) => {
    const [name, mountPath] = text.split(':');
    const volumeMounts = [...mount().volumeMounts, ...(text ? [{ name, mountPath }] : [])];
    const env = [...pgdata('/data/db').env, { name: 'POSTGRES_INITDB_WALDIR', value: '/wal' }];
    return { containers: [container({ env, volumeMounts })], volumes: [...pod(0).spec.volumes, ...VOLUMES] };
  };
  const snapshot = over(snapshotOf({}), { facts: { set: { spec: { template: { spec: specWith(after) } } } } });
  expect(lossByTemplate(pod(0, { spec: specWith(before) }), snapshot)?.reason).toBe(expected);
});

it.each([
  ['--appendonly no', '--appendonly yes', { appends: false }, 'TemplateEnablesAof'],
  ['--appendonly no', '--appendonly yes', { appends: true }, undefined],
  ['--appendonly no', '--appendonly yes', { appends: false, term: 1 }, undefined],
  ['--appendonly yes', '', { appends: true }, 'TemplateChangesFile'],
  ['', '--dbfilename new.rdb', { appends: false }, 'TemplateChangesFile'],
  ['--dir /data', '--dir /tmp', {}, 'TemplateMovesData'],
])('judges a Redis master that goes from "%s" to "%s" with %j', (before, after, report, expected) => {
  const server = (line) => ({ image: 'redis:7', args: [], command: ['sh', '-c', `exec redis-server ${line}`] });
  const snapshot = withTemplate(
    snapshotOf({ profile: redis, reports: { 0: { term: null, ...report } } }),
    server(after),
  );
  expect(lossByTemplate(pod(0, { spec: { containers: [container(server(before))] } }), snapshot)?.reason).toBe(
    expected,
  );
});

it.each([
  [{ limit: 99e6 }, '--maxmemory 3mb', 'MaxMemoryBelowUse'],
  [{ limit: 0, configured: '6M' }, '', 'MaxMemoryBelowUse'],
  [{ limit: 0, configured: '6M' }, '--maxmemory 6mb', undefined],
  [{ limit: 6e6 }, '--maxmemory 6m', undefined],
  [{ limit: 99e6 }, '--maxmemory 0 --maxmemory-samples 5', undefined],
])('judges the update of a Redis of 6.1 MB with %j, to start with %j', (memory, line, expected) => {
  const scene = { profile: redis, reports: { 2: { memory: { used: 6.1e6, ...memory } } } };
  const snapshot = withTemplate(snapshotOf(scene, 'update'), { image: 'redis:7', args: line.split(' ') });
  expect(restartGate(snapshot.facts.members[2].pod, snapshot, true)?.reason).toBe(expected);
});

it.each(['evict', 'update'])('holds a paused follower against: %s', (action) => {
  const reports = { 2: { link: { applying: false } } };
  expect(outcomeOf({ reports }, action)).toBe('RestartResumesReplay');
  expect(outcomeOf({ reports, rollout: { allowDataLoss: true } }, action)).toBe('yes');
});
