// `restore --protect` up to the objects that it asks for. tests/backups/stories.test.ts runs their Jobs too.

import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { findBackup } from '../../src/operations/backup/restore/find.ts';
import { BACKUP_SCHEDULES } from '../../src/operations/base/backup-schedule.ts';
import { contextOf, pause } from '../../src/operations/base/context.ts';
import { CRDS } from '../../src/operations/crds/index.ts';
import { accepting } from '../../src/operations/custody/risks.ts';
import { backup, check, planRecover, recover, restore, withStore } from '../../src/operations/index.ts';
import { planRecovery } from '../../src/operations/protect/recovery-plan.ts';
import { confirmSilence, lastWriteOf, nextWriteBy } from '../../src/operations/protect/source-silence.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { keyFileWith } from '../rig/backups/keys.ts';
import { KEY_FILE } from '../rig/backups/site.ts';
import { statefulSet } from '../rig/simulated/scenario.ts';

vi.mock('../../src/operations/protect/first-backup.ts', () => ({ firstBackup: async () => ({ gaps: [] }) }));
vi.mock('../../src/operations/protect/gates.ts', async (original) => ({
  ...(await original()),
  readGates: async () => ({ gaps: [] }),
}));
vi.mock('../../src/operations/protect/preflight.ts', async (original) => ({
  ...(await original()),
  checkOperator: async () => ({ gaps: [], access: [] }),
}));

const SETTINGS = {
  store: 's3://b',
  credentialsSecret: 's3',
  encryptionKey: { secret: 'age' },
  backup: { schedule: '0 5 * * *' },
  retention: { age: '90d' },
  target: { statefulSet: 'db' },
};
let source: TestCluster;
let target: TestCluster;
const list = async (resource) => (await target.client.list({ ...resource, namespace: 'default' })).items;
const choice = () => ({ backup: { store: source.store, name: 'db' }, keyFile: KEY_FILE });
const save = (cluster = source, options = {}) =>
  cluster.operate((context) =>
    backup({ namespace: 'default', name: 'db', store: source.store, keyFile: KEY_FILE, ...options }, context),
  );
const run = (options = {}, operation = recover) =>
  target.operate((context) => operation({ ...choice(), accept: ['own-credentials'], ...options }, context));

let manifests: object[];
async function deploy(cluster: TestCluster) {
  await cluster.apply(manifests);
  await cluster.waitFor(
    { ...resources.STATEFUL_SETS, namespace: 'default' },
    'db',
    ({ status }) => status.readyReplicas === 1,
  );
}

beforeEach(async () => {
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(name, 'mine');
  for (const name of ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE']) vi.stubEnv(name, '/dev/null');
  for (const name of ['AWS_SESSION_TOKEN', 'AWS_CA_BUNDLE']) vi.stubEnv(name, '');
  // Virtual time does not wait for a module to load.
  await import('../../src/operations/backup/stores/aws-credentials.ts');
  [source, target] = [await startCluster({ seed: 1 }), await startCluster({ seed: 2 })];
  for (const cluster of [source, target]) await cluster.apply(CRDS);
  source.store.address = (name) => `s3://b/${name}`;
  const container = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
  const [service, set] = statefulSet({ replicas: 1, storage: null, container, pod: { serviceAccountName: 'shared' } });
  manifests = [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'shared' } },
    service,
    { ...set, metadata: { name: 'db', annotations: { 'perdure.dev/data-profile': 'simulated' } } },
    {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'BackupSchedule',
      metadata: { name: 'nightly' },
      spec: { ...SETTINGS, serviceAccountName: 'old', suspend: true },
    },
  ];
  await deploy(source);
  await save();
});
afterEach(() => Promise.all([source.stop(), target.stop()]));

it("brings the schedule back with the command's Secrets, also after a plain restore", async () => {
  expect((await run({}, restore)).warnings.join()).toContain('--protect');
  expect(await list(BACKUP_SCHEDULES)).toEqual([]);
  expect(JSON.stringify(await list(resources.STATEFUL_SETS))).not.toContain('nightly');
  const findings = async () =>
    (await target.operate((context) => check({ namespace: 'default' }, context))).findings.map((each) => each.check);
  expect(await findings()).toContain('restored-unprotected');
  expect((await run({ sourceIsGone: true })).restored).toBeNull();
  expect(await findings()).not.toContain('restored-unprotected');
  const [{ metadata, spec }] = await list(BACKUP_SCHEDULES);
  expect(spec).toMatchObject({ ...SETTINGS, serviceAccountName: 'perdure-backup-db' });
  expect([metadata.name, spec.suspend ?? false]).toEqual(['nightly', false]);
  expect((await list(resources.SECRETS)).map(({ data }) => data)).toMatchObject([
    { key: readFileSync(KEY_FILE, 'base64') },
    { AWS_SECRET_ACCESS_KEY: btoa('mine') },
  ]);
});

it("does not copy the user's own credentials unasked", async () => {
  await expect(run({ sourceIsGone: true, accept: [] })).rejects.toThrow('--accept own-credentials');
  expect([await list(resources.STATEFUL_SETS), await list(resources.SECRETS)]).toEqual([[], []]);
  await target.apply([{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 's3' }, stringData: { A: 'theirs' } }]);
  await run({ sourceIsGone: true, accept: [] });
  expect(JSON.stringify(await list(resources.SECRETS))).not.toContain(btoa('mine'));
});

it('changes nothing if it is refused or a dry run, and gives a rehearsal its own store', async () => {
  await expect(run()).rejects.toThrow('--source-is-gone');
  await expect(run({ protectStore: 's3://b/' })).rejects.toThrow('--source-is-gone');
  for (const copy of [{ name: 'copy' }, { namespace: 'copy' }, { test: true }])
    await expect(run({ ...copy, sourceIsGone: true })).rejects.toThrow('Omit it for a copy');
  vi.stubEnv('AWS_SESSION_TOKEN', 'a');
  await expect(run({ sourceIsGone: true })).rejects.toThrow('expire');
  vi.stubEnv('AWS_SESSION_TOKEN', '');
  expect((await run({ sourceIsGone: true }, planRecover)).steps.at(-1).name).toBe('protect');
  expect([...(await list(resources.STATEFUL_SETS)), ...(await list(resources.SECRETS))]).toEqual([]);
  expect((await run({ protectStore: 's3://other' })).warnings.join()).not.toContain('--protect');
  expect(await list(BACKUP_SCHEDULES)).toMatchObject([{ spec: { store: 's3://other' } }]);
  await save();
});

it('leaves one writer, which a source that returns can become again', async () => {
  await run({ sourceIsGone: true });
  await expect(save()).rejects.toThrow('--take-over');
  await save(target);
  await save(source, { takeOver: true });
  await expect(save(target)).rejects.toThrow('--take-over');
  await save();
});

it('replaces a database that Git has installed only with --in-place, and only once', async () => {
  await deploy(target);
  await expect(run({ sourceIsGone: true })).rejects.toThrow('add --in-place');
  const options = { inPlace: true, safetyCopy: false };
  expect((await run(options)).warnings.join()).toContain('--source-is-gone');
  expect((await run({ ...options, sourceIsGone: true })).restored).toBeNull();
  await expect(save()).rejects.toThrow('--take-over');
});

it('warns if the new backups would have fewer recipients', async () => {
  await save(source, { keyFile: keyFileWith(0, 1) });
  const { warnings } = await run({ sourceIsGone: true, keyFile: keyFileWith(0) }, planRecover);
  expect(warnings.join()).toContain('other recipients');
});

it('does not let an earlier copy replace a source that went on, until it has the later data', async () => {
  await run({}, restore);
  await source.operate((context) => pause(contextOf(context), 60_000));
  await target.operate((context) => pause(contextOf(context), 120_000));
  await save();
  const [, history] = await run({ sourceIsGone: true }).catch(({ message }) => /--history (\w+)/.exec(message));
  await run({ inPlace: true, safetyCopy: false, history }, restore);
  await run({ sourceIsGone: true });
  await expect(save()).rejects.toThrow('--take-over');
});

it('does not take a database for lost because one read of it fails', async () => {
  const recovering = source.operate((context) => {
    const get = context.client.get.bind(context.client);
    const spy = vi.spyOn(context.client, 'get').mockImplementation((target, ...rest) => {
      if (target.resource !== 'statefulsets') return get(target, ...rest);
      spy.mockRestore();
      return Promise.reject(new Error('connection reset'));
    });
    return recover({ ...choice(), inPlace: true }, context);
  });
  await expect(recovering).rejects.toThrow('nothing was changed: connection reset');
});

it('does not take a running database for a lost one', async () => {
  await expect(source.operate((context) => recover({ ...choice(), inPlace: true }, context))).rejects.toThrow(
    'not lost',
  );
});

/** This file passes for a CA, because it has the line -----BEGIN CERTIFICATE-----. */
const trustCa = () => vi.stubEnv('AWS_CA_BUNDLE', import.meta.filename);

it("does not drop the schedule's CA", async () => {
  const spec = { storeCA: { configMap: 'company' } };
  await source.client.patch({ ...BACKUP_SCHEDULES, namespace: 'default' }, 'nightly', 'merge', { spec });
  await save();
  await expect(run({ sourceIsGone: true })).rejects.toThrow(/nothing was changed.*ConfigMap company/);
  trustCa();
  await run({ sourceIsGone: true });
  expect((await list(BACKUP_SCHEDULES))[0].spec.credentialFiles).toEqual(['AWS_CA_BUNDLE']);
});

it('gives the schedule an identity in place of temporary keys', async () => {
  vi.stubEnv('AWS_SESSION_TOKEN', 'a');
  trustCa();
  await expect(run({ sourceIsGone: true, identity: 'backups' })).rejects.toThrow(/nothing was changed.*ARN/);
  const identity = 'arn:aws:iam::000000000000:role/backups';
  expect((await run({ sourceIsGone: true, identity })).protection.grants[0]).toContain(identity);
  const [{ spec }] = await list(BACKUP_SCHEDULES);
  expect([spec.credentialsSecret, spec.storeCA]).toEqual([undefined, { secret: 'perdure-backup-db-ca' }]);
  expect(JSON.stringify(await list(resources.SERVICE_ACCOUNTS))).toContain(identity);
});

it('deletes no backup if the earlier retention is unknown', async () => {
  await source.client.delete({ ...BACKUP_SCHEDULES, namespace: 'default' }, 'nightly');
  await save();
  await run({ sourceIsGone: true });
  expect((await list(BACKUP_SCHEDULES))[0].spec.retention).toBeUndefined();
});

it('waits for one run of the log, and notices a source that still writes', async () => {
  const by = (schedule: string, time: number, logTime?: number) =>
    nextWriteBy({ time, logTime }, { log: { schedule } }, time + 1000);
  expect(by('*/3 * * * *', 5000, 5000)).toBe(300_000);
  expect(by('*/3 * * * *', 290_000, 5000)).toBe(480_000);
  expect(by('0 * * * *', 5000, 5000), 'too long to wait').toBeNull();
  expect(by('*/3 * * * *', 5000), 'no log').toBeNull();
  expect(by('*/3 * * * *', 310_000, 5000), 'a backup while the log was overdue').toBeNull();
  const { stored } = await findBackup(choice());
  const before = await lastWriteOf(stored);
  await save();
  await expect(confirmSilence(contextOf({}), stored, before, 0, { isServing: true })).rejects.toThrow('still running');
});

it('promotes no standby beside an existing schedule unless the source is seen or said to be gone', async () => {
  await target.apply(manifests.at(-1));
  const { stored } = await findBackup(choice());
  const plan = (options, context) =>
    planRecovery(accepting(contextOf(context), options), options, { stored, choice: {} });
  await expect(run({}, plan)).rejects.toThrow('If it is gone, pass --source-is-gone');
  expect((await run({ sourceIsGone: true }, plan)).silence.deadline).toBe(0);
});

it('labels a copy, but not what it shares, and gives it no schedule', async () => {
  const { copy } = await source.operate((context) => restore({ ...choice(), name: 'before' }, context));
  expect(copy.kinds.toSorted()).toEqual(['networkpolicy', 'pvc', 'service', 'statefulset']);
  for (const resource of ['STATEFUL_SETS', 'SERVICES', 'PERSISTENT_VOLUME_CLAIMS', 'NETWORK_POLICIES']) {
    const { items } = await source.client.list(resources[resource], { labelSelector: copy.selector });
    expect(items.map(({ metadata }) => metadata.name)).toEqual([expect.stringContaining('before')]);
  }
  await run({ name: 'before' }, restore);
  expect(JSON.stringify(await list(resources.SERVICE_ACCOUNTS))).not.toContain('perdure.dev/copy');
  expect(await list(BACKUP_SCHEDULES)).toEqual([]);
});

it('extends the deadline of the Job that mounts a claim, and deletes the Job after a failure', async () => {
  const opening = source.operate((context) =>
    withStore('pvc:data-db-0', { namespace: 'default' }, context, async () => {
      await pause(contextOf(context), 300_000);
      const { items } = await context.client.list(resources.JOBS);
      throw new Error(`${items[0]?.status.active} pod is active`);
    }),
  );
  await expect(opening).rejects.toThrow('1 pod is active');
  expect((await source.client.list(resources.JOBS)).items).toEqual([]);
});
