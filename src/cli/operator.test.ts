import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { HttpClient } from '../client/http.ts';
import { parseKubeconfig } from '../client/kubeconfig.ts';
import { LEASES, PODS, SERVICE_ACCOUNTS, STATEFUL_SETS } from '../client/resources.ts';
import { ManualClock } from '../client/testing/manual-clock.ts';
import { AT_REST, DATA_POLICIES, type DataPolicy, LET_GO_ANNOTATION } from '../operations/policy/index.ts';
import { startCluster, type TestCluster } from '../testing/index.ts';
import { runOperator } from './operator-run.ts';

const EXAMPLES = join(import.meta.dirname, '..', '..', 'examples');
const example = (path: string): string => readFileSync(join(EXAMPLES, path), 'utf8');
const IN_DEFAULT = { namespace: 'default' };
const SETS = { ...STATEFUL_SETS, ...IN_DEFAULT };
const POLICIES = { ...DATA_POLICIES, ...IN_DEFAULT };
const NAME = 'ledger-store';
const CONFIGURATIONS = {
  ...{ group: 'admissionregistration.k8s.io', version: 'v1' },
  resource: 'validatingwebhookconfigurations',
};

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startCluster({ listen: true });
  for (const file of ['data-policy/definition.yaml', 'data-profile/definition.yaml', 'operator/operator.yaml'])
    await cluster.apply(example(file));
});
afterAll(() => cluster.stop());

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
  const webhook = { ...CONFIGURATIONS, name: 'perdure-operator' };
  const at = (port: string) =>
    cluster.client.patch(CONFIGURATIONS, webhook.name, 'json', [
      { op: 'replace', path: '/webhooks/0/clientConfig/url', value: `https://127.0.0.1:${port}/` },
    ]);
  await cluster.client.patch(CONFIGURATIONS, webhook.name, 'json', [
    { op: 'remove', path: '/webhooks/0/clientConfig/service' },
    { op: 'add', path: '/webhooks/0/clientConfig/url', value: 'https://127.0.0.1/' },
  ]);
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  const running = runOperator(client, connection, (text) => told.push(text), { webhook: 0 }, ended);
  await cluster.apply(example('ledger-store/ledger-store.yaml'));
  await cluster.apply(example('data-policy/ledger-store.yaml'));
  await partition(AT_REST);
  await cluster.waitFor(SETS, NAME, ({ status }) => status?.readyReplicas === 3, 60_000);

  await at(await vi.waitFor(() => told.join().match(/on port (\d+)/)![1]!, 10_000));
  const pods = { ...PODS, ...IN_DEFAULT };
  const member = `${NAME}-2`;
  const why = expect.stringContaining('it is Ready and does not say how it is');
  await expect(cluster.client.delete(pods, member)).rejects.toMatchObject({ code: 403, message: why });
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: member } };
  // `kubectl drain` tries those again.
  const evicted = cluster.client.createSub(pods, member, 'eviction', eviction);
  await expect(evicted).rejects.toMatchObject({ code: 429, reason: 'TooManyRequests', message: why });
  const annotations = { [LET_GO_ANNOTATION]: member };
  await cluster.client.patch(POLICIES, NAME, 'merge', { metadata: { annotations } });
  await cluster.client.delete(pods, member);
  await cluster.waitFor(SETS, NAME, ({ status }) => status?.readyReplicas === 2, 60_000);
  await cluster.waitFor(SETS, NAME, ({ status }) => status?.readyReplicas === 3, 60_000);

  const image = [
    { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'example/ledger-store:2.9.0' },
  ];
  await cluster.client.patch(SETS, NAME, 'json', image);
  const held = await cluster.waitFor<DataPolicy>(POLICIES, NAME, ({ status }) => status?.phase === 'Held', 60_000);
  expect(held.status?.message).toContain('does not say how it is');

  const events = { group: '', version: 'v1', resource: 'events', ...IN_DEFAULT };
  // Events are written in the background.
  await vi.waitFor(async () => {
    const { items } = await cluster.client.list(events);
    const said = items.filter(({ reason }) => reason === 'DataPolicy').map(({ message }) => message);
    expect(said.join()).toContain('held: ');
  }, 10_000);

  await cluster.client.delete(POLICIES, NAME);
  await partition(0);
  end();
  await running;
  client.close();
  expect(told.filter((text) => /forbidden/i.test(text))).toEqual([]);
});

it('waits for a lease that it lost, and leads again', async () => {
  const clock = new ManualClock();
  const told: string[] = [];
  const end = new AbortController();
  const connection = await parseKubeconfig(cluster.kubeconfig!);
  const running = runOperator(
    cluster.client,
    connection,
    (text) => told.push(text),
    { clock },
    once(end.signal, 'abort'),
  );
  const terms = (count: number) =>
    vi.waitFor(async () => {
      await clock.advance(2000);
      expect(told.filter((text) => text.startsWith('carries out'))).toHaveLength(count);
    }, 20_000);
  await terms(1);
  await cluster.client.patch({ ...LEASES, ...IN_DEFAULT }, 'perdure-operator', 'merge', {
    spec: { holderIdentity: 'another' },
  });
  await terms(2);
  end.abort();
  await running;
});

it('says what is missing', async () => {
  const connection = await parseKubeconfig(cluster.kubeconfig!);
  const client = new HttpClient(connection);
  await cluster.client.delete(
    { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' },
    'datapolicies.perdure.dev',
  );
  await expect(runOperator(client, connection, () => {}, {}, Promise.resolve())).rejects.toThrow('has no DataPolicies');
  client.close();
});
