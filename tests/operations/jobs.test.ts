// The ends of an --in-cluster Job. tests/sequences runs real operations as Jobs.

import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CONFIG_MAPS, JOBS, PODS, SECRETS, SERVICE_ACCOUNTS } from '../../src/client/resources.ts';
import { contextOf } from '../../src/operations/base/context.ts';
import { CRDS } from '../../src/operations/crds/index.ts';
import { follow } from '../../src/operations/jobs/follow.ts';
import { inCluster } from '../../src/operations/jobs/in-cluster.ts';
import { readRecord, revoke } from '../../src/operations/jobs/record.ts';
import { runJob } from '../../src/operations/jobs/run.ts';
import { submit } from '../../src/operations/jobs/submit.ts';
import { startCluster, type TestCluster } from '../../src/testing/index.ts';
import { statefulSet } from '../rig/simulated/scenario.ts';

const jobs = { ...JOBS, namespace: 'perdure-jobs' };
const TERMINAL = {
  confirm: async () => true,
  inputs: async () => ({ archive: Buffer.alloc(1), variables: {}, files: {}, options: {} }),
};
const requestOf = (operation) => ({ operation, namespace: 'default', options: { name: 'db' } });

let cluster: TestCluster;
let warnings: string[];
beforeEach(async () => {
  cluster = await startCluster({ nodes: 2 });
  warnings = [];
});
afterEach(() => cluster.stop());

/** Runs a terminal, which is closed once it follows a Job. Resolves with its result or error. */
const terminal = (operation: string, steps = []) =>
  cluster.operate((context) => {
    const closed = new AbortController();
    const onProgress = ({ step, message }) => (step === 'follow' ? closed.abort() : message && warnings.push(message));
    const own = { ...context, signal: closed.signal, onProgress };
    return inCluster(requestOf(operation), TERMINAL, own, async () => ({ downtime: 'none', steps })).catch(
      (error) => error,
    );
  });

async function submitted(operation: string) {
  await terminal(operation);
  const { namespace, name } = (await cluster.client.list(jobs)).items[0].metadata;
  const work = vi.fn(async () => ({ done: true }));
  return {
    work,
    name,
    run: (pod?: string) =>
      cluster.operate((context) => runJob({ namespace, name, pod }, requestOf(operation), context, work)),
    async remove() {
      await cluster.client.delete(jobs, name, { propagationPolicy: 'Background' });
      await cluster.advance(60_000);
    },
  };
}

it('does no work in a pod that missed its signal', async () => {
  const { run, remove, work } = await submitted('restore');
  expect(await run('a-deleted-pod')).toBe('evicted');
  await remove();
  expect(await run('a-deleted-pod')).toBe('failed');
  expect(work).not.toHaveBeenCalled();
});

it('names the safety copy if it is cancelled after its first pod was killed', async () => {
  const { run, remove, name } = await submitted('restore');
  const data = { state: JSON.stringify({ safetyCopy: 's3://backups/db-before-restore' }) };
  await cluster.apply([{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'perdure-restore-db' }, data }]);
  await cluster.client.patch({ ...CONFIG_MAPS, namespace: jobs.namespace }, name, 'merge', { data: { attempt: '1' } });
  await remove();
  await run();
  expect(await terminal('restore')).toBeInstanceOf(Error);
  expect(warnings.join()).toContain('perdure restore s3://backups/db-before-restore --in-place');
});

it.each([
  ['move', true],
  ['backup', false],
])("returns a finished %s's result instead of starting a new Job: %s", async (operation, returns) => {
  const { run, remove } = await submitted(operation);
  await run();
  await remove();
  expect('done' in (await terminal(operation))).toBe(returns);
  expect((await cluster.client.list(jobs)).items).toHaveLength(returns ? 0 : 1);
});

it("does not pass an earlier restore's success off as its own", async () => {
  const { run, remove } = await submitted('restore');
  await run();
  await remove();
  expect((await terminal('restore')).message).toMatch(/Job succeeded.*Nothing was changed now/);
  expect((await cluster.client.list(jobs)).items).toHaveLength(0);
});

it('does not report the success of a move that has been reversed', async () => {
  const { run, remove } = await submitted('move');
  await run();
  await remove();
  expect(await terminal('move', [{ name: 'move' }])).toBeInstanceOf(Error);
});

it('lowers its limits to fit a quota', async () => {
  const { namespace } = jobs;
  const spec = { hard: { 'limits.memory': '400Mi' } };
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'tight', namespace }, spec },
  ]);
  await cluster.advance(1000);
  const { name } = await submitted('backup');
  expect((await cluster.client.get(jobs, name)).spec.template.spec.containers[0].resources.limits.memory).toBe('384Mi');
});

it('gets another pod as soon as its node counts as dead, and reports its result beside the dead one', async () => {
  const pods = { ...PODS, namespace: jobs.namespace };
  const { run, remove } = await submitted('move');
  await cluster.advance(200);
  const [first] = (await cluster.client.list(pods)).items;
  await cluster.node(first.spec.nodeName).crash();
  await cluster.advance(70_000);
  expect((await cluster.client.list(pods)).items.map(({ spec }) => spec.nodeName === first.spec.nodeName)).toContain(
    false,
  );
  await run();
  await remove();
  expect(await terminal('move')).toMatchObject({ done: true });
});

it.each([
  ['perdure-jobs', 'default.backups', 'clusterrolebindings'],
  ['default', 'backups', 'rolebindings'],
])("in %s, takes a schedule's identity and the workload's placement, but none of their code", async (namespace, account, bindings) => {
  const annotations = { 'azure.workload.identity/client-id': 'client' };
  const podLabels = { 'azure.workload.identity/use': 'true' };
  const toleration = { key: 'databases', operator: 'Exists' };
  const ca = '-----BEGIN CERTIFICATE-----';
  const secret = (name: string, stringData: object) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name },
    stringData,
  });
  const store = 'restic:azure:c:/';
  await cluster.apply(CRDS);
  await cluster.apply([
    ...statefulSet({ replicas: 0, pod: { tolerations: [toleration], imagePullSecrets: [{ name: 'registry' }] } }),
    secret('registry', { login: 'a' }),
    secret('ca', { 'ca.crt': ca }),
    secret('store', { RESTIC_PASSWORD: 'p', NODE_OPTIONS: '--no-warnings', RESTIC_PASSWORD_COMMAND: 'true' }),
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'backups', annotations } },
    {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'BackupSchedule',
      metadata: { name: 'db' },
      spec: {
        store,
        podLabels,
        serviceAccountName: 'backups',
        credentialsSecret: 'store',
        storeCA: { secret: 'ca' },
        resticImage: 'other',
        suspend: true,
        backup: { schedule: '@daily' },
      },
    },
  ]);
  const place = { namespace, name: 'job' };
  const request = { ...requestOf('backup'), options: { store, credentialsFrom: 'db' } };
  const [known, inputs] = [{ workload: { namespace: 'default', name: 'db' } }, await TERMINAL.inputs()];
  await cluster.operate((context) => submit(contextOf(context), place, request, known, inputs));

  const get = (resource, name: string) => cluster.client.get({ ...resource, namespace }, name);
  const grants = async () =>
    (await cluster.client.list({ group: 'rbac.authorization.k8s.io', version: 'v1', resource: bindings })).items.filter(
      ({ subjects }) => subjects?.[0].name === account,
    );
  const { metadata, spec } = (await get(JOBS, 'job')).spec.template;
  expect(metadata.labels).toMatchObject(podLabels);
  expect(spec).toMatchObject({
    serviceAccountName: account,
    initContainers: [{ image: expect.stringContaining('restic/restic') }],
  });
  expect(spec.tolerations).toContainEqual(toleration);
  expect((await get(SECRETS, spec.imagePullSecrets[0].name)).data).toEqual({ login: btoa('a') });
  expect(spec.containers[0].env).toContainEqual({ name: 'RESTIC_CACERT', value: '/job/RESTIC_CACERT' });
  const { data } = await get(SECRETS, spec.volumes[1].secret.secretName);
  expect(data).toMatchObject({ RESTIC_CACERT: btoa(ca), RESTIC_PASSWORD: btoa('p') });
  expect(Object.keys(data).join()).not.toMatch(/NODE_OPTIONS|COMMAND/);
  expect(await grants()).toHaveLength(1);

  await cluster.operate(async (context) => revoke(context, (await readRecord(context, place)).state));
  await cluster.advance(10_000);
  expect(await grants()).toEqual([]);
  expect((await get(SERVICE_ACCOUNTS, account)).metadata.annotations).toMatchObject(annotations);
});

it('brings a harm, a note and the kind of a warning to the terminal, also from a log that has overflowed', async () => {
  await terminal('rotate');
  const [{ metadata }] = (await cluster.client.list(jobs)).items;
  const place = { namespace: jobs.namespace, name: metadata.name };
  const work = async (_options, given) => {
    const context = contextOf(given);
    context.harm('locked-out', 'harm');
    for (let step = 0; step < 300; step++) context.report({ kind: 'step', step: 'copy', description: 'copy' });
    context.note('note');
    context.warn('fallback', 'warning');
    return {};
  };
  await cluster.operate((context) => runJob(place, requestOf('rotate'), context, work));
  await cluster.client.delete(jobs, place.name, { propagationPolicy: 'Background' });
  const told = [];
  await cluster.operate((context) =>
    follow(contextOf({ ...context, onProgress: (each) => told.push(each) }), place, 0),
  );
  expect(told.filter(({ message }) => message)).toEqual([
    { kind: 'warning', category: 'locked-out', message: 'harm' },
    { kind: 'note', message: 'note' },
    { kind: 'warning', category: 'fallback', message: 'warning' },
  ]);
});
