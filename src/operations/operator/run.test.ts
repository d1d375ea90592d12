import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { HttpClient } from '../../client/http.ts';
import { parseKubeconfig } from '../../client/kubeconfig.ts';
import { LEASES, PODS, SERVICE_ACCOUNTS, STATEFUL_SETS } from '../../client/resources.ts';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { startCluster, type TestCluster } from '../../testing/index.ts';
import { withoutOverrideHint } from '../base/data-policy.ts';
import { OPERATOR_CRDS } from '../crds/index.ts';
import { DATA_POLICIES, type DataPolicy, IDLE_PARTITION, OVERRIDE_ANNOTATION } from '../policy/index.ts';
import { isOrphaned } from '../policy/orphaned.ts';
import { refusalReason } from '../policy/refusal.ts';
import { traitsOf } from '../policy/succession/traits.ts';
import { MUTATING, VALIDATING, WEBHOOK } from './configuration.ts';
import { accessBinding } from './install/access.ts';
import { runOperator } from './run.ts';

const EXAMPLES = join(import.meta.dirname, '..', '..', '..', 'examples');
const example = (path: string): string => readFileSync(join(EXAMPLES, path), 'utf8');
const IN_DEFAULT = { namespace: 'default' };
const SETS = { ...STATEFUL_SETS, ...IN_DEFAULT };
const POLICIES = { ...DATA_POLICIES, ...IN_DEFAULT };
const NAME = 'ledger-store';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startCluster({ listen: true });
  await cluster.apply(OPERATOR_CRDS);
  await cluster.apply(example('operator/operator.yaml'));
  await cluster.apply([accessBinding('perdure', 'default')]);
});
afterAll(() => cluster.stop());

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}

const partition = (wanted: number) =>
  cluster.waitFor(SETS, NAME, ({ spec }) => spec.updateStrategy.rollingUpdate?.partition === wanted, 60_000);

it('works on another cluster with the rights of its manifest', async () => {
  const target = { ...SERVICE_ACCOUNTS, namespace: 'perdure' };
  const { status } = await cluster.client.createSub<{ status: { token: string } }>(
    target,
    'perdure-operator',
    'token',
    {
      spec: {},
    },
  );
  const { server, certificateAuthority } = await parseKubeconfig(cluster.kubeconfig!);
  const connection = { server, certificateAuthority: certificateAuthority!, token: status.token, namespace: 'perdure' };
  const client = new HttpClient(connection);
  const told: string[] = [];
  const pointWebhooksAt = async (address: string) => {
    for (const [resource, path] of [
      [VALIDATING, ''],
      [MUTATING, 'mutate'],
    ] as const) {
      const { webhooks } = await cluster.client.get(resource, WEBHOOK);
      const url = `https://${address}/${path}`;
      const moved = webhooks.map((hook) => ({ ...hook, clientConfig: { url, caBundle: hook.clientConfig.caBundle } }));
      await cluster.client.patch(resource, WEBHOOK, 'merge', { webhooks: moved });
    }
  };
  const port = await freePort();
  await pointWebhooksAt(`127.0.0.1:${port}`);
  const stop = new AbortController();
  const running = runOperator({
    ...{ client, signal: stop.signal, namespace: 'perdure', webhookPort: port },
    onProgress: (progress) => told.push(progress.description ?? progress.message),
  });
  await vi.waitFor(() => expect(told.join()).toContain('serving webhook'), 20_000);
  await cluster.apply(example('ledger-store/ledger-store.yaml'));
  await cluster.apply(example('data-policy/ledger-store.yaml'));
  await partition(IDLE_PARTITION);
  await cluster.waitFor(SETS, NAME, ({ status }) => status?.readyReplicas === 3, 60_000);

  const pods = { ...PODS, ...IN_DEFAULT };
  const member = `${NAME}-2`;
  const denial = { details: { causes: [{ reason: 'DataPolicy' }, { reason: 'ReadyButStateUnknown' }] } };
  await expect(cluster.client.delete(pods, member)).rejects.toMatchObject({ code: 403, status: denial });
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: member } };
  // `kubectl drain` tries those again.
  const evicted = cluster.client.createSub(pods, member, 'eviction', eviction);
  await expect(evicted).rejects.toMatchObject({ code: 429, reason: 'TooManyRequests', status: denial });
  const annotations = { [OVERRIDE_ANNOTATION]: member };
  await cluster.client.patch(POLICIES, NAME, 'merge', { metadata: { annotations } });
  await cluster.client.delete(pods, member);
  await cluster.waitFor(SETS, NAME, ({ status }) => status?.readyReplicas === 2, 60_000);
  await cluster.waitFor(SETS, NAME, ({ status }) => status?.readyReplicas === 3, 60_000);

  const retain = (whenDeleted: string) =>
    cluster.client.patch(SETS, NAME, 'merge', { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted } } });
  await retain('Delete');
  const refusedDeletion = await cluster.client.delete(SETS, NAME).catch(refusalReason);
  expect(refusedDeletion).toMatchObject({ reason: 'DeletionDeletesVolumes' });
  await cluster.client.delete(SETS, NAME, { dryRun: true, propagationPolicy: 'Orphan' });
  await retain('Retain');

  const image = [
    { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'example/ledger-store:2.9.0' },
    { op: 'replace', path: '/spec/updateStrategy/rollingUpdate/partition', value: 0 },
  ];
  const changed = await cluster.client.patch(SETS, NAME, 'json', image);
  expect(changed.spec.updateStrategy.rollingUpdate.partition).toBe(IDLE_PARTITION);
  const held = await cluster.waitFor<DataPolicy>(POLICIES, NAME, ({ status }) => status?.phase === 'Held', 60_000);
  expect(held.status?.reason).toBe('MemberStateUnknown');

  const events = { group: '', version: 'v1', resource: 'events', ...IN_DEFAULT };
  // Events are written in the background.
  await vi.waitFor(async () => {
    const { items } = await cluster.client.list(events);
    const warnings = items.filter(({ reason, type }) => reason === 'DataPolicy' && type === 'Warning');
    expect(warnings.map(({ message }) => message)).toEqual([withoutOverrideHint(held.status!)]);
  }, 10_000);

  expect((await cluster.client.get(SETS, NAME)).status.conditions).toMatchObject([{ type: 'Reconciling' }]);

  const readiness = (wanted: string) =>
    cluster.waitFor<DataPolicy>(
      POLICIES,
      NAME,
      ({ status }) => status.conditions.some(({ type, reason }) => type === 'Ready' && reason === wanted),
      60_000,
    );
  const registered = await cluster.client.get(VALIDATING, WEBHOOK);
  await cluster.client.delete(VALIDATING, WEBHOOK);
  expect((await readiness('WebhookMissing')).status).toMatchObject({ phase: 'Held', reason: 'MemberStateUnknown' });
  await cluster.client.create(VALIDATING, { ...registered, metadata: { ...registered.metadata, resourceVersion: '' } });
  await readiness('MemberStateUnknown');

  // Simulated members report nothing, so the test records where their data is.
  const claim = await cluster.client.get(
    { ...PODS, ...IN_DEFAULT, resource: 'persistentvolumeclaims' },
    `data-${NAME}-0`,
  );
  const { spec } = await cluster.client.get(SETS, NAME);
  const location = {
    ...traitsOf(changed, spec.template.spec.containers[0]),
    claim: claim.metadata.name,
    claimUid: claim.metadata.uid,
    directory: '/data',
    beside: [],
  };
  await cluster.client.patch(POLICIES, NAME, 'merge', { status: { locations: [location] } }, 'status');
  const deploy = (image: string, namespace = 'default') => {
    const template = { metadata: spec.template.metadata, spec: { containers: [{ name: 'db', image }] } };
    const deployment = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: NAME },
      spec: { selector: spec.selector, template },
    };
    return cluster.client.create({ ...SETS, resource: 'deployments', namespace }, deployment, { dryRun: true });
  };
  expect(await deploy(location.image).catch(refusalReason)).toMatchObject({ reason: 'ReplacesDatabase' });

  // A replica that does not answer: requests about the set with a policy are denied, all others are admitted.
  await cluster.apply(example('ledger-store/ledger-store.yaml').replaceAll(NAME, 'other'));
  await cluster.waitFor(pods, 'other-0', () => true, 60_000);
  stop.abort();
  await running;
  const dryRun = { dryRun: true };
  const failed = 'failed calling webhook "protected.members.perdure.dev"';
  await expect(cluster.client.delete(pods, member, { ...dryRun, gracePeriodSeconds: 0 })).rejects.toThrow(failed);
  await expect(cluster.client.createSub(pods, member, 'eviction', eviction, dryRun)).rejects.toThrow(failed);
  await expect(cluster.client.patch(SETS, NAME, 'merge', { spec: { replicas: 1 } }, 'scale', dryRun)).rejects.toThrow(
    failed,
  );
  await expect(deploy(location.image)).rejects.toThrow('failed calling webhook "protected.workloads.perdure.dev"');
  await deploy(location.image, 'perdure');
  await cluster.client.delete(SETS, NAME, dryRun);
  await deploy('example/postgres-exporter:1');
  await cluster.client.delete(pods, 'other-0', { ...dryRun, gracePeriodSeconds: 0 });
  await cluster.client.patch(SETS, 'other', 'merge', { spec: { replicas: 1 } }, 'scale', dryRun);

  await cluster.client.delete(POLICIES, NAME);
  const again = new AbortController();
  const restarted = runOperator({
    ...{ client, signal: again.signal, namespace: 'perdure', webhookPort: port },
  });
  await cluster.waitFor(SETS, NAME, isOrphaned, 60_000);
  await cluster.client.patch(SETS, NAME, 'merge', { metadata: { annotations: { [OVERRIDE_ANNOTATION]: NAME } } });
  await partition(0);
  await cluster.waitFor(VALIDATING, WEBHOOK, ({ webhooks }) => webhooks.length === 2, 60_000);
  again.abort();
  await restarted;
  client.close();
  expect(told.filter((text) => /forbidden/i.test(text))).toEqual([]);
});

const LEASE = [{ ...LEASES, ...IN_DEFAULT }, 'perdure-operator'] as const;

function startReplica(clock: ManualClock, identity: string, client = cluster.client) {
  const lines: string[] = [];
  const stop = new AbortController();
  const onProgress = (progress) => lines.push(progress.description ?? progress.message);
  const running = runOperator({
    client,
    clock,
    signal: stop.signal,
    ...IN_DEFAULT,
    identity,
    onProgress,
    metricsPort: 0,
  });
  onTestFinished(async () => {
    stop.abort();
    await running;
  });
  const logs = (start: string, count = 1) =>
    vi.waitFor(async () => {
      await clock.advance(2000);
      expect(lines.filter((line) => line.startsWith(start))).toHaveLength(count);
    }, 20_000);
  const metrics = async () => {
    const [port] = lines.find((line) => line.startsWith('serving metrics')).match(/\d+$/);
    return (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  };
  return { lines, logs, metrics };
}

it('waits for a lease that it lost, and leads again', async () => {
  const { logs } = startReplica(new ManualClock(), 'first');
  await logs('managing');
  await cluster.client.patch(...LEASE, 'merge', { spec: { holderIdentity: 'another' } });
  await logs('managing', 2);
});

it('gives the lease to another replica when its watches deliver nothing', async () => {
  const clock = new ManualClock();
  const silentWatches = new Proxy(cluster.client, {
    get: (client, method) => (method === 'watch' ? () => () => {} : client[method].bind(client)),
  });
  const deaf = startReplica(clock, 'deaf', silentWatches);
  await deaf.logs('managing');
  const standby = startReplica(clock, 'standby');
  await cluster.apply(example('data-policy/ledger-store.yaml'));
  await deaf.logs('releasing the Lease: a watch has missed a change of DataPolicy default/ledger-store');
  await standby.logs('managing');
  await vi.waitFor(async () => {
    await clock.advance(200);
    expect(await standby.metrics()).toMatch(
      /^perdure_operator_leader 1$[\s\S]*^perdure_policy_phase\{.*policy="ledger-store"\}/m,
    );
  }, 20_000);
  expect(await deaf.metrics()).toMatch(/^perdure_operator_leader 0\n$/m);
  for (let seconds = 0; seconds < 60; seconds += 2) await clock.advance(2000);
  expect(standby.lines.join()).not.toContain('releasing');
  expect((await cluster.client.get(...LEASE)).spec.holderIdentity).toBe('standby');
});

it('says what is missing', async () => {
  const connection = await parseKubeconfig(cluster.kubeconfig!);
  const client = new HttpClient(connection);
  await cluster.client.delete(
    { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' },
    'datapolicies.perdure.dev',
  );
  // A CRD is served until its objects have been deleted.
  await vi.waitFor(() => expect(client.list(DATA_POLICIES)).rejects.toMatchObject({ code: 404 }), 30_000);
  await expect(runOperator({ client, signal: AbortSignal.abort(), ...IN_DEFAULT })).rejects.toThrow(
    'does not have the DataPolicy CRD',
  );
  client.close();
});
