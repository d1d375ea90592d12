// The code of Argo CD and Flux judges objects that the real controllers wrote. Needs Go; PERDURE_JUDGE names a built judge/.

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { NO_EVENTS } from '../../src/client/events.ts';
import { InformerFactory } from '../../src/client/informer-factory.ts';
import { SERVICES, STATEFUL_SETS } from '../../src/client/resources.ts';
import { BACKUP_SCHEDULES } from '../../src/operations/base/backup-schedule.ts';
import { BACKUP_SCHEDULE_CRD } from '../../src/operations/crds/backup-schedule.ts';
import { amendSizes } from '../../src/operations/growth/amend.ts';
import { startGrowth } from '../../src/operations/growth/controller.ts';
import { BackupSchedules } from '../../src/operations/schedules/controller.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';
import { statefulSet } from '../rig/simulated/scenario.ts';

const SETS = { ...STATEFUL_SETS, namespace: 'default' };
const SCHEDULES = { ...BACKUP_SCHEDULES, namespace: 'default' };
const MINUTE = 60_000;
const example = (name: string) => parse(readFileSync(join(import.meta.dirname, '../../examples/gitops', name), 'utf8'));
const config = example('argocd-cm.yaml').data;
const { ignoreDifferences } = example('application.yaml').spec;

const folder = mkdtempSync(join(tmpdir(), 'perdure-gitops-'));
const program = process.env.PERDURE_JUDGE ?? join(folder, 'judge');
let db: DataWorld;

beforeAll(() => {
  if (process.env.PERDURE_JUDGE === undefined)
    execFileSync('go', ['build', '-o', program, '.'], { cwd: join(import.meta.dirname, 'judge'), stdio: 'inherit' });
});
afterEach(() => db.stop());
afterAll(() => rmSync(folder, { recursive: true }));

const judge = (request: object) =>
  JSON.parse(execFileSync(program, { input: JSON.stringify({ config, ...request }), encoding: 'utf8' }));

async function verdictOn(object: Promise<object>): Promise<string> {
  const { argo, flux } = judge({ live: await db.settle(object) });
  return `${argo} ${flux}`;
}

const both = async () => [await verdictOn(db.set()), await verdictOn(db.policy())];
const [DONE, BUSY, BROKEN] = ['Healthy Current', 'Progressing InProgress', 'Degraded Failed'];

describe('a StatefulSet and its DataPolicy', () => {
  it('are in progress after every write of a held rollout, and healthy once it has finished', async () => {
    db = await DataWorld.start({ guard: true });
    await db.pass(MINUTE);
    expect(await both()).toEqual([DONE, DONE]);
    const written: object[] = [];
    db.world.journal.on((entry) => {
      if (entry.kind === 'write' && entry.event.key === 'apps/statefulsets/default/db')
        written.push(db.world.history.now(entry.event.key)!);
    });
    db.dataOf('db-1').lag = 5000;
    await db.setImage(2);
    await db.phase('Held');
    await db.pass(10 * MINUTE);
    expect(await both()).toEqual([BUSY, BUSY]);
    expect(new Set(written.map((live) => judge({ live })).map(({ argo, flux }) => `${argo} ${flux}`))).toEqual(
      new Set([BUSY]),
    );
    expect(new Set(written.map((live) => judge({ live, config: {} }).argo))).toEqual(new Set(['Progressing']));
    db.dataOf('db-1').lag = 0;
    await db.settled(2);
    await db.pass(MINUTE);
    expect(await both()).toEqual([DONE, DONE]);
  });

  it('are in progress while a scale-down is held', async () => {
    db = await DataWorld.start({ guard: true });
    db.dataOf('db-1').lag = 5000;
    await db.scale(2);
    await db.phase('Held');
    expect(await both()).toEqual([BUSY, BUSY]);
    db.dataOf('db-1').lag = 0;
    await db.settled(1, 2);
    await db.pass(MINUTE);
    expect(await both()).toEqual([DONE, DONE]);
  });

  it('show a database that stays without a leader as degraded', async () => {
    db = await DataWorld.start();
    db.leader = 'none';
    await db.pass(2 * MINUTE);
    expect(await verdictOn(db.policy())).toBe(BUSY);
    await db.pass(6 * MINUTE);
    expect(await verdictOn(db.policy())).toBe(BROKEN);
  });

  it('are not healthy while no operator has seen the spec, or the policy is paused', async () => {
    db = await DataWorld.start();
    await db.pass(MINUTE);
    db.stopController();
    await db.configure({ paused: true });
    expect(await verdictOn(db.policy())).toBe(BUSY);
    await db.deletePolicy();
    await db.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} });
    expect(await verdictOn(db.policy())).toBe(BUSY);
    await db.configure({ paused: true });
    db.startController();
    await db.phase('Paused');
    expect(await verdictOn(db.policy())).toBe('Suspended InProgress');
  });
});

it.each([
  { type: 'RollingUpdate' },
  { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
  { type: 'RollingUpdate', rollingUpdate: { partition: 2 } },
  { type: 'OnDelete' },
])('judges a StatefulSet without a policy as the built-in check does: %j', async (updateStrategy) => {
  db = await DataWorld.start();
  const written: object[] = [];
  db.world.journal.on((entry) => {
    if (entry.kind === 'write' && entry.event.key === 'apps/statefulsets/default/web')
      written.push(db.world.history.now(entry.event.key)!);
  });
  for (const [replicas, image] of [
    [3, 'app:1'],
    [3, 'app:2'],
    [2, 'app:2'],
  ] as const) {
    await db.apply(statefulSet({ name: 'web', replicas, image, storage: null, spec: { updateStrategy } }));
    await db.pass(2 * MINUTE);
  }
  const ours = written.map((live) => judge({ live }).argo);
  expect(ours).toEqual(written.map((live) => judge({ live, config: {} }).argo));
  expect(new Set(ours)).toEqual(new Set(['Healthy', 'Progressing']));
});

it('shows a BackupSchedule as in progress, then healthy, then degraded when a run fails', async () => {
  db = await DataWorld.start();
  const { client, clock } = db.world;
  await db.apply(BACKUP_SCHEDULE_CRD);
  await db.pass(MINUTE);
  const spec = {
    ...{ target: { statefulSet: 'db' }, store: 's3://backups', serviceAccountName: 'default' },
    backup: { schedule: '0 * * * *' },
  };
  await db.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'BackupSchedule', metadata: { name: 'db' }, spec });
  const schedule = () => client.get(SCHEDULES, 'db');
  expect(await verdictOn(schedule())).toBe(BUSY);
  const informers = new InformerFactory(client, clock);
  await db.settle(new BackupSchedules({ client, clock, informers, events: NO_EVENTS, jobImage: 'perdure:1' }).start());
  await db.pass(1000);
  expect(await verdictOn(schedule())).toBe(BUSY);
  await db.until('a backup has succeeded', async () => (await schedule()).status.lastBackup !== undefined);
  expect(await verdictOn(schedule())).toBe(DONE);
  const metadata = { annotations: { 'perdure.dev/run-now': '1' } };
  await db.settle(client.patch(SCHEDULES, 'db', 'merge', { metadata, spec: { serviceAccountName: 'not a name' } }));
  await db.until('a run has failed', async () => (await schedule()).status.tasks.backup.failed > 0);
  expect(await verdictOn(schedule())).toBe(BROKEN);
});

describe('drift', () => {
  const manifest = (spec: object, more: object = {}) => {
    const set = statefulSet({ replicas: 3, image: 'ledger-store:1', storage: null, spec, ...more }).find(
      ({ kind }) => kind === 'StatefulSet',
    );
    return { ...set, metadata: { ...set.metadata, namespace: 'default' } };
  };
  const serverSideApply = (desired: { metadata: { name: string } }, dryRun = false) =>
    db.settle(
      db.world.client.patch(SETS, desired.metadata.name, 'apply', desired, '', {
        ...{ fieldManager: 'kustomize-controller', force: true, dryRun },
      }),
    );

  /** Argo CD compares the manifest with the object. Flux compares the result of a dry run with it. */
  async function driftOf(desired: { metadata: { name: string } }, rules: readonly object[] = []) {
    const live = await db.settle(db.world.client.get(SETS, desired.metadata.name));
    const compared = ({ spec, metadata: { labels, annotations } }) => JSON.stringify([spec, labels, annotations]);
    return {
      argo: judge({ live, desired, ignoreDifferences: rules }).outOfSync,
      flux: compared(await serverSideApply(desired, true)) !== compared(live),
    };
  }
  const NONE = { argo: false, flux: false };

  it.each([
    {},
    { updateStrategy: { type: 'RollingUpdate' } },
    { updateStrategy: { rollingUpdate: {} } },
  ])('does not come from the partition, the annotations or a held scale-down: %j', async (spec) => {
    db = await DataWorld.start({ guard: true });
    await serverSideApply(manifest(spec));
    expect(await driftOf(manifest(spec))).toEqual(NONE);
    db.dataOf('db-1').lag = 5000;
    const smaller = manifest(spec, { replicas: 2, image: 'ledger-store:2' });
    expect(await driftOf(smaller)).toEqual({ argo: true, flux: true });
    await serverSideApply(smaller);
    await db.phase('Held');
    expect(await driftOf(smaller)).toEqual(NONE);
  });

  it('needs the ignore rule in Argo CD if the manifest sets the partition', async () => {
    db = await DataWorld.start({ guard: true });
    const desired = manifest({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } } });
    await serverSideApply(desired);
    expect(await driftOf(desired)).toEqual({ argo: true, flux: false });
    expect(await driftOf(desired, ignoreDifferences)).toEqual(NONE);
  });

  it('does not come from role Services, which the policy owns, or from a failover', async () => {
    db = await DataWorld.start({ guard: true });
    const target = { ...SERVICES, namespace: 'default' };
    const { serviceName, selector } = (await db.settle(db.set())).spec;
    const desired = {
      ...{ apiVersion: 'v1', kind: 'Service', metadata: { name: serviceName, namespace: 'default' } },
      spec: { selector: selector.matchLabels, ports: [{ port: 8080 }] },
    };
    await db.apply(desired);
    const before = await db.settle(db.world.client.get(target, serviceName));
    await db.configure({ services: { leader: 'db-leader' } });
    await db.pass(MINUTE);
    db.leader = 'db-1';
    await db.pass(MINUTE);
    expect(await db.settle(db.world.client.get(target, serviceName))).toEqual(before);
    const { metadata } = await db.settle(db.world.client.get(target, 'db-leader'));
    expect([metadata.labels, metadata.annotations, metadata.ownerReferences?.[0]?.kind]).toEqual([
      ...[undefined, undefined, 'DataPolicy'],
    ]);
  });

  it('ends once a larger claim template has reached the claims', async () => {
    db = await DataWorld.start();
    const { client, clock } = db.world;
    const sized = (storage: string) => {
      const set = manifest({}, { name: 'files', image: 'app:1' });
      set.spec.volumeClaimTemplates[0].spec.resources.requests.storage = storage;
      return { ...set, metadata: { ...set.metadata, annotations: { 'perdure.dev/resize': 'true' } } };
    };
    const old = await serverSideApply(sized('1Gi'));
    const next = structuredClone(old);
    next.spec.volumeClaimTemplates[0].spec.resources.requests.storage = '2Gi';
    for (const { section, field, value } of amendSizes({ old, next, subresource: '', fieldManager: 'argo' })!.changes)
      next[section][field] = value;
    await db.settle(client.patch(SETS, 'files', 'merge', { metadata: { annotations: next.metadata.annotations } }));
    expect(judge({ live: await db.settle(client.get(SETS, 'files')), desired: sized('2Gi') }).outOfSync).toBe(true);
    const informers = new InformerFactory(client, clock);
    const { signal } = new AbortController();
    const context = { client, clock, signal, random: db.world.random, progress: () => {} };
    startGrowth({ ...context, informers, events: NO_EVENTS, namespace: 'kube-system' });
    await db.pass(10 * MINUTE);
    expect(await driftOf(sized('2Gi'))).toEqual(NONE);
  });
});
