import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { HttpClient } from '../../client/http.ts';
import { parseKubeconfig } from '../../client/kubeconfig.ts';
import { NAMESPACES, PODS, SERVICE_ACCOUNTS, STATEFUL_SETS } from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import { startCluster } from '../../testing/index.ts';
import { BACKUP_SCHEDULES } from '../base/backup-schedule.ts';
import { contextOf } from '../base/context.ts';
import { explainWithChecks } from '../check/findings.ts';
import { CRDS, OPERATOR_CRDS } from '../crds/index.ts';
import { DATA_POLICIES } from '../policy/index.ts';
import { firstBackup } from '../protect/first-backup.ts';
import { inspect } from '../why/index.ts';
import { MUTATING, VALIDATING, WEBHOOK } from './configuration.ts';
import { reviewedBy, withFailClosed } from './fail-closed.ts';
import { accessBinding } from './install/access.ts';
import { operatorObjects } from './install/objects.ts';
import { resolveValues } from './install/values.ts';
import { probeWebhook } from './probe.ts';
import { runOperator } from './run.ts';

const DRY_RUN = { dryRun: true };
const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Applies the operator's objects, and a StatefulSet db in default and kube-system. No operator runs. */
async function installed(values: object) {
  const cluster = await startCluster({ listen: true });
  cleanups.push(() => cluster.stop());
  const admin = cluster.client;
  await admin.create(NAMESPACES, { metadata: { name: 'home' } });
  for (const namespace of ['default', 'kube-system']) {
    const labels = { app: 'db' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'app' }] } };
    await admin.create(
      { ...STATEFUL_SETS, namespace },
      { metadata: { name: 'db' }, spec: { selector: { matchLabels: labels }, template } },
    );
    await cluster.waitFor({ ...PODS, namespace }, 'db-0', ({ status }) => status.phase === 'Running');
  }
  for (const object of operatorObjects({ namespace: 'home', image: 'perdure', values: resolveValues(values) }))
    if (object.kind !== 'Deployment') await admin.create(targetOf(object)!, object);
  const { status } = await admin.createSub({ ...SERVICE_ACCOUNTS, namespace: 'home' }, WEBHOOK, 'token', { spec: {} });
  const { server, certificateAuthority } = await parseKubeconfig(cluster.kubeconfig!);
  const operator = new HttpClient({ server, certificateAuthority, token: status.token });
  cleanups.push(() => operator.close());
  return { cluster, admin, operator };
}

it.each([
  { namespaces: ['default'] },
  { allNamespaces: true },
])('can neither change kube-system nor widen its webhooks with %j', async (values) => {
  const { operator } = await installed(values);
  for (const write of [
    (namespace: string) => operator.patch({ ...STATEFUL_SETS, namespace }, 'db', 'merge', { spec: { replicas: 2 } }),
    (namespace: string) =>
      operator.patch({ ...PODS, namespace }, 'db-0', 'merge', { metadata: { labels: { a: 'b' } } }),
    (namespace: string) => operator.delete({ ...PODS, namespace }, 'db-0', DRY_RUN),
  ]) {
    await write('default');
    await expect(write('kube-system')).rejects.toMatchObject({ code: 403 });
  }
  for (const resource of [VALIDATING, MUTATING]) {
    const set = (path: string, value: unknown) =>
      operator.patch(resource, WEBHOOK, 'json', [{ op: 'add', path: `/webhooks/0/${path}`, value }]);
    await set('clientConfig/service/path', '/other');
    for (const [path, value] of Object.entries({
      namespaceSelector: {},
      matchConditions: [],
      'rules/0/resources': ['configmaps'],
      'clientConfig/service/namespace': 'default',
      'clientConfig/service/name': 'other',
    }))
      await expect(set(path, value)).rejects.toThrow('may not change the rules');
  }
});

it.each([
  true,
  false,
])('is called only for sets with a policy, with failClosedWithPolicy %s', async (failClosedWithPolicy) => {
  const { admin } = await installed({ allNamespaces: true, webhook: { failClosedWithPolicy } });
  const configuration = await admin.get(VALIDATING, WEBHOOK);
  const pods = { ...PODS, namespace: 'default' };
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'db-0' } };
  const many = Array.from({ length: 2000 }, (_, index) => `default/${'a'.repeat(40)}${index}`);
  for (const [sets, isCalled] of [
    [[], false],
    [['default/other'], false],
    [['default/db'], true],
    [many, true],
  ] as const) {
    // With Fail, each call shows as an error.
    const webhooks = withFailClosed(configuration, sets).map((each) => ({ ...each, failurePolicy: 'Fail' }));
    expect(reviewedBy(await admin.patch(VALIDATING, WEBHOOK, 'merge', { webhooks }))('default/db')).toBe(isCalled);
    for (const result of await Promise.allSettled([
      admin.delete(pods, 'db-0', DRY_RUN),
      admin.createSub(pods, 'db-0', 'eviction', eviction, DRY_RUN),
      admin.patch(
        { ...STATEFUL_SETS, namespace: 'default' },
        'db',
        'merge',
        { spec: { replicas: 2 } },
        'scale',
        DRY_RUN,
      ),
    ]))
      expect(result.reason?.message ?? 'admitted').toContain(isCalled ? 'failed calling webhook' : 'admitted');
    expect((await probeWebhook(admin, 'default')).why).toContain('failed calling webhook');
  }
});

it('by default changes and reviews nothing in a namespace, until that is added', async () => {
  const { cluster, admin, operator } = await installed({ webhook: { failurePolicy: 'Fail' } });
  await cluster.apply(OPERATOR_CRDS);
  const sets = { ...STATEFUL_SETS, namespace: 'default' };
  const scale = (client: typeof admin | HttpClient) =>
    client.patch(sets, 'db', 'merge', { spec: { replicas: 2 } }, undefined, DRY_RUN);
  await expect(scale(operator)).rejects.toMatchObject({ code: 403 });
  await scale(admin);
  expect((await probeWebhook(admin, 'default')).why).toContain('failed calling webhook');

  const stop = new AbortController();
  const running = runOperator({ client: operator, signal: stop.signal, namespace: 'home', webhookPort: 0 });
  cleanups.push(
    () => running,
    () => stop.abort(),
  );
  const policies = { ...DATA_POLICIES, namespace: 'default' };
  const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} };
  await admin.create(policies, policy);
  const reason = async () => (await admin.get(policies, 'db')).status?.reason;
  await expect.poll(reason).toBe('NamespaceNotServed');

  await cluster.apply([accessBinding('home', 'default')]);
  // No request can reach this operator's webhook, so each call shows as an error.
  await expect(scale(admin)).rejects.toThrow('failed calling webhook');
  await admin.patch(policies, 'db', 'merge', { metadata: { annotations: { look: 'now' } } });
  await expect.poll(reason).not.toBe('NamespaceNotServed');
});

it('says which policies it does not gate, or not yet', async () => {
  const { cluster, admin, operator } = await installed({ namespaces: ['default'] });
  await cluster.apply(OPERATOR_CRDS);
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  const stop = new AbortController();
  const running = runOperator({
    client: operator,
    signal: stop.signal,
    namespace: 'home',
    webhookPort: 0,
    metricsPort: port,
  });
  cleanups.push(
    () => running,
    () => stop.abort(),
  );
  const isReviewed = async () => reviewedBy(await admin.get(VALIDATING, WEBHOOK))('default/db');
  await expect.poll(isReviewed).toBe(false);

  let resume = (): void => {};
  const paused = new Promise<void>((resolve) => {
    resume = resolve;
  });
  const patch = operator.patch.bind(operator);
  operator.patch = async (target, ...rest) => {
    if (target === VALIDATING) await paused;
    return patch(target, ...rest);
  };
  const conditions = (namespace: string) => async () =>
    (await admin.get({ ...DATA_POLICIES, namespace }, 'db')).status?.conditions.map(
      ({ type, reason }) => `${type} ${reason}`,
    );
  const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} };
  for (const namespace of ['default', 'kube-system']) await admin.create({ ...DATA_POLICIES, namespace }, policy);
  await expect.poll(conditions('kube-system')).toContain('Stalled NamespaceNotServed');
  await expect.poll(conditions('default')).toContain('Guarded WebhookPending');
  await expect
    .poll(async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text())
    .toMatch(/^perdure_policy_unguarded.*kube-system.*NamespaceNotServed.* 1$/m);
  resume();
  await expect.poll(conditions('default')).not.toContain('Guarded WebhookPending');
  expect(await isReviewed()).toBe(true);
});

it('says that it runs no schedule outside its namespaces, until it serves them', async () => {
  const { cluster, admin, operator } = await installed({ namespaces: ['default'] });
  await cluster.apply(CRDS);
  const stop = new AbortController();
  const running = runOperator({ client: operator, signal: stop.signal, namespace: 'home', webhookPort: 0 });
  cleanups.push(
    () => running,
    () => stop.abort(),
  );
  const namespace = 'kube-system';
  const schedules = { ...BACKUP_SCHEDULES, namespace };
  const spec = { store: 's3://b', serviceAccountName: 'default', backup: { schedule: '0 2 * * *' } };
  await admin.create(schedules, {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'BackupSchedule',
    metadata: { name: 'db' },
    spec,
  });
  const reason = async () =>
    (await admin.get(schedules, 'db')).status?.conditions.find(({ type }) => type === 'Ready').reason;
  await expect.poll(reason).toBe('NamespaceNotServed');
  const context = contextOf({ client: admin });
  const subject = { kind: 'StatefulSet', namespace, name: 'db' } as const;
  const explained = explainWithChecks(subject, await inspect(admin, subject, context.clock), cluster.now());
  for (const result of [explained, await firstBackup(context, subject, 'db', false)])
    expect(JSON.stringify(result)).toContain('does not serve namespace kube-system');

  const wider = operatorObjects({
    namespace: 'home',
    image: 'perdure',
    values: resolveValues({ namespaces: [namespace] }),
  });
  await cluster.apply(wider.filter(({ kind }) => kind === 'RoleBinding'));
  await admin.patch(VALIDATING, WEBHOOK, 'json', [{ op: 'remove', path: '/webhooks/0/namespaceSelector' }]);
  await expect.poll(reason).not.toBe('NamespaceNotServed');
});
