import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { backup, restore } from '../../src/operations/index.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { rolledOut, statefulSet } from '../rig/simulated/scenario.ts';

const { CONFIG_MAPS, NAMESPACES, NETWORK_POLICIES, SECRETS, SERVICES, STATEFUL_SETS, PERSISTENT_VOLUME_CLAIMS } =
  resources;
const object = (kind: string, name: string, fields: object, namespace = 'default') => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, namespace },
  ...fields,
});
const pod = (name: string, labels: object, namespace: string) => ({
  ...object('Pod', name, { spec: { containers: [{ name: 'app', image: 'app:1' }] } }),
  metadata: { name, namespace, labels },
});

let cluster: TestCluster;
const get = (resource, name: string, namespace = 'copy') => cluster.client.get({ ...resource, namespace }, name);
const list = async (resource, namespace = 'copy') => (await cluster.client.list({ ...resource, namespace })).items;
const save = (namespace = 'default') =>
  cluster.operate((context) => backup({ namespace, name: 'db', store: cluster.store, withSecrets: true }, context));
const load = (options: object) =>
  cluster.operate((context) => restore({ backup: { store: cluster.store, name: 'db' }, ...options }, context));

async function changePods(spec: object): Promise<void> {
  await cluster.client.patch({ ...STATEFUL_SETS, namespace: 'default' }, 'db', 'strategic', {
    spec: { template: { spec } },
  });
  await rolledOut(cluster);
}

beforeEach(async () => {
  cluster = await startCluster();
  const container = {
    envFrom: [{ secretRef: { name: 'db' } }, { configMapRef: { name: 'db' } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  };
  const [service, set] = statefulSet({
    replicas: 1,
    storage: null,
    container,
    pod: { imagePullSecrets: [{ name: 'pull' }] },
  });
  await cluster.apply([
    object('Secret', 'db', { stringData: { payments: 'live' } }),
    object('Secret', 'pull', { type: 'kubernetes.io/dockercfg', stringData: { '.dockercfg': '{}' } }),
    object('ConfigMap', 'db', { data: { mode: 'live' } }),
    service,
    { ...set, metadata: { name: 'db', annotations: { 'perdure.dev/data-profile': 'simulated' } } },
  ]);
  await cluster.client.create(NAMESPACES, { metadata: { name: 'copy' } });
  await cluster.waitFor({ ...STATEFUL_SETS, namespace: 'default' }, 'db', ({ status }) => status.readyReplicas === 1);
});
afterEach(() => cluster.stop());

describe('the objects of the target namespace', () => {
  it.each([
    ['ConfigMap', CONFIG_MAPS, { data: { mode: 'sandbox' }, immutable: true }],
    ['Service', SERVICES, { spec: { clusterIP: 'None', selector: { app: 'other' } } }],
  ])('a copy does not replace a %s', async (kind, resource, fields) => {
    await save();
    await cluster.apply(object(kind, 'db', fields, 'copy'));
    const before = await get(resource, 'db');
    await expect(load({ namespace: 'copy' })).rejects.toThrow(`copy already has a different ${kind} db`);
    expect(await get(resource, 'db')).toEqual(before);
    await load({ namespace: 'copy', name: 'second' });
  });

  it("a copy uses the namespace's Secrets as they are", async () => {
    await save();
    await cluster.apply([
      object('Secret', 'db', { stringData: { payments: 'sandbox', more: 'own' } }, 'copy'),
      object('Secret', 'pull', { type: 'kubernetes.io/dockercfg', stringData: { '.dockercfg': '{"a":{}}' } }, 'copy'),
    ]);
    const before = await list(SECRETS);
    await load({ namespace: 'copy' });
    expect(await list(SECRETS)).toEqual(before);
  });

  it('a copy does not take the clients of another workload', async () => {
    await save();
    await cluster.advance(1000);
    await cluster.apply([
      object('Service', 'theirs', { spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] } }, 'copy'),
      pod('theirs', { app: 'db' }, 'copy'),
    ]);
    await expect(load({ namespace: 'copy' })).rejects.toThrow('Service theirs in copy serves pod theirs');
    await load({ namespace: 'copy', name: 'second' });
  });

  it.each([
    ['after the workload was deleted', { namespace: 'default' }],
    ['in place, where there is no workload', { namespace: 'copy', inPlace: true }],
  ])('a restore %s keeps what it replaces', async (_, options) => {
    const { namespace } = options;
    await save();
    await cluster.client.delete({ ...STATEFUL_SETS, namespace: 'default' }, 'db');
    await cluster.client.delete({ ...PERSISTENT_VOLUME_CLAIMS, namespace: 'default' }, 'data-db-0');
    await cluster.advance(60_000);
    await cluster.apply([
      object('Secret', 'db', { stringData: { payments: 'newer' } }, namespace),
      object('Service', 'db', { spec: { clusterIP: 'None', selector: { app: 'newer' } } }, namespace),
    ]);
    await load(options);
    const kept = async (resource) =>
      (await list(resource, namespace)).flatMap(({ metadata, data }) =>
        /before-restore/.test(metadata.name) ? data : [],
      );
    expect((await get(SECRETS, 'db', namespace)).data).toEqual({ payments: btoa('newer') });
    expect(await kept(SECRETS)).toEqual([]);
    expect(await kept(CONFIG_MAPS)).toEqual([{ 'manifest.json': expect.stringContaining('"app":"newer"') }]);
  });
});

it('a restore in place brings back no password of an earlier pod template', async () => {
  const change = (container: object) => changePods({ containers: [{ name: 'db', ...container }] });
  const env = (value: string) => ['API_TOKEN', 'MODE'].map((name) => ({ name, value }));
  await change({ env: env('old'), args: ['--requirepass', 'old'] });
  await save();
  await change({ env: env('new'), args: ['--requirepass', 'new'] });
  await expect(load({ inPlace: true })).rejects.toThrow('would make it valid again');
  await load({ inPlace: true, accept: ['locked-accounts'] });
  const [container] = (await get(STATEFUL_SETS, 'db', 'default')).spec.template.spec.containers;
  expect(container.env).toEqual([env('new')[0], env('old')[1]]);
});

it("a copy does not take its source's public addresses", async () => {
  const internal = { 'service.beta.kubernetes.io/aws-load-balancer-internal': 'true' };
  const annotations = { ...internal, 'external-dns.alpha.kubernetes.io/hostname': 'db.example.com' };
  const ports = [{ port: 5432, nodePort: 30432 }];
  const spec = {
    type: 'LoadBalancer',
    loadBalancerIP: '192.0.2.7',
    selector: { app: 'db' },
    externalIPs: ['192.0.2.7'],
    ports,
  };
  await cluster.apply({ ...object('Service', 'public', { spec }), metadata: { name: 'public', annotations } });
  await save();
  await load({ namespace: 'copy' });
  const copy = await get(SERVICES, 'public');
  expect(copy.metadata.annotations).toMatchObject(internal);
  expect(JSON.stringify([copy.metadata.annotations, copy.spec])).not.toMatch(/db\.example\.com|192\.0\.2\.7|30432/);
});

describe('the isolation of a copy', () => {
  const unreachable = async (name = 'db', namespace = 'copy') =>
    ((await get(STATEFUL_SETS, name, namespace)).spec.template.spec.hostAliases ?? []).flatMap(
      ({ hostnames }) => hostnames,
    );
  const policies = async (namespace = 'copy') =>
    (await list(NETWORK_POLICIES, namespace)).map(({ metadata }) => metadata.name);
  const policy = (namespace: string, podSelector: object, egress: object[]) => ({
    ...object('NetworkPolicy', 'egress', { spec: { podSelector, policyTypes: ['Egress'], egress } }, namespace),
    apiVersion: 'networking.k8s.io/v1',
  });

  it('covers the short names beside the source, and Services that are newer than the backup', async () => {
    await save();
    await cluster.apply(object('Service', 'later', { spec: { selector: { app: 'db' }, ports: [{ port: 1 }] } }));
    await load({ name: 'second' });
    const names = await unreachable('second', 'default');
    expect(names).toEqual(expect.arrayContaining(['db', 'db-0.db', 'db-0.db.default.svc.cluster.local', 'later']));
    expect(names.join()).not.toContain('second');
    expect(await policies('default')).toEqual(['perdure-copy-second']);
  });

  it('is left out if the source is gone', async () => {
    await save();
    await load({ namespace: 'copy', sourceIsGone: true });
    expect([await unreachable(), await policies()]).toEqual([[], []]);
  });

  it("does not follow the copy's backup to the original namespace", async () => {
    await save();
    await load({ namespace: 'copy' });
    const { metadata } = await save('copy');
    await load({
      backup: { store: cluster.store, name: metadata.name },
      namespace: 'default',
      inPlace: true,
      sourceIsGone: true,
    });
    expect([await unreachable('db', 'default'), await policies('default')]).toEqual([[], []]);
  });

  it('narrows a saved policy that allows every destination', async () => {
    await cluster.apply(policy('default', { matchLabels: { app: 'db' } }, [{ ports: [{ port: 5432 }] }]));
    await save();
    await load({ namespace: 'copy' });
    const [{ spec }, ...others] = await list(NETWORK_POLICIES);
    expect([spec.egress, others]).toMatchObject([[{ ports: [{ port: 5432 }], to: expect.any(Array) }], []]);
  });

  it.each([false, true])('warns of a saved policy without DNS, unless the namespace allows it: %s', async (allows) => {
    await cluster.apply(policy('default', { matchLabels: { app: 'db' } }, [{ ports: [{ port: 5432 }] }]));
    await save();
    const dns = policy('copy', {}, [{ ports: [{ port: 53, protocol: 'UDP' }] }]);
    if (allows) await cluster.apply({ ...dns, metadata: { namespace: 'copy', name: 'dns' } });
    const { warnings } = await load({ namespace: 'copy' });
    expect(warnings.some((each) => each.includes('from DNS'))).toBe(!allows);
  });

  it('allows only its namespace and DNS, unless the user accepts more', async () => {
    await save();
    await load({ namespace: 'copy' });
    const { egress } = (await get(NETWORK_POLICIES, 'perdure-copy-db')).spec;
    expect(egress).toEqual([
      { to: [{ podSelector: {} }] },
      { ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })) },
    ]);
    await load({ namespace: 'open', accept: ['open-network'] });
    expect(await policies('open')).toEqual([]);
  });

  it("drops a saved rule for its source's bucket", async () => {
    const bucket = { to: [{ ipBlock: { cidr: '192.0.2.0/24' } }], ports: [{ port: 443 }] };
    await cluster.apply(policy('default', { matchLabels: { app: 'db' } }, [bucket]));
    await save();
    await load({ namespace: 'copy' });
    expect((await get(NETWORK_POLICIES, 'egress')).spec.egress ?? []).toEqual([]);
  });

  it('lets pods with a role reach the API server, and nothing else on its ports', async () => {
    const subsets = [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 443 }] }];
    await cluster.apply([
      object('Endpoints', 'kubernetes', { subsets }),
      {
        ...object('RoleBinding', 'db', { roleRef: { kind: 'Role', name: 'db' } }),
        apiVersion: 'rbac.authorization.k8s.io/v1',
        subjects: [{ kind: 'ServiceAccount', name: 'db', namespace: 'default' }],
      },
      object('ServiceAccount', 'db', {}),
    ]);
    await changePods({ serviceAccountName: 'db' });
    await save();
    await load({ namespace: 'copy' });
    const { egress } = (await get(NETWORK_POLICIES, 'perdure-copy-db')).spec;
    expect(egress.filter(({ ports = [] }) => ports.some(({ port }) => port === 443))).toMatchObject([
      { to: expect.arrayContaining([{ ipBlock: { cidr: '192.0.2.1/32' } }]) },
    ]);
  });

  it("is refused with its source's store credentials, where no policy is enforced", async () => {
    await cluster.apply(object('Secret', 'db', { stringData: { AWS_SECRET_ACCESS_KEY: 'key' } }));
    await save();
    await load({ namespace: 'copy' });
    const [node] = (await cluster.client.list(resources.NODES)).items;
    const conditions = [...node.status.conditions, { type: 'NetworkPolicyEnforced', status: 'False' }];
    await cluster.client.update(resources.NODES, { ...node, status: { ...node.status, conditions } }, 'status');
    await expect(load({ namespace: 'open' })).rejects.toThrow('AWS_SECRET_ACCESS_KEY. To go on anyway');
  });

  it('allows nothing that the target namespace denies', async () => {
    await save();
    await cluster.apply(policy('copy', {}, []));
    await load({ namespace: 'copy' });
    expect(await policies()).toEqual(['egress']);
  });
});

describe('the network rules of a restored database', () => {
  const admitting = (app: string, podSelector = {}, namespace = 'default') => ({
    ...object(
      'NetworkPolicy',
      app,
      { spec: { podSelector, ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }] } },
      namespace,
    ),
    apiVersion: 'networking.k8s.io/v1',
  });
  const admitted = async (namespace: string) =>
    (await list(NETWORK_POLICIES, namespace))
      .flatMap(({ spec }) => spec.ingress ?? [])
      .map(({ from }) => from[0].podSelector.matchLabels.app);
  const revoke = (name: string) => cluster.client.delete({ ...NETWORK_POLICIES, namespace: 'default' }, name);

  it('are as closed as those of its whole namespace, unless the target has its own', async () => {
    await cluster.apply([admitting('web'), admitting('theirs', {}, 'copy')]);
    await save();
    await load({ namespace: 'new', sourceIsGone: true });
    await load({ namespace: 'copy', sourceIsGone: true });
    expect([await admitted('new'), await admitted('copy')]).toEqual([['db', 'web'], ['theirs']]);
  });

  it('stay as they are now, in place and from an older backup', async () => {
    const own = { matchLabels: { app: 'db' } };
    await cluster.apply([admitting('former', own), admitting('web', own)]);
    const older = { store: cluster.store, name: (await save()).metadata.name };
    await revoke('former');
    await cluster.advance(5000);
    await save();
    await load({ backup: older, namespace: 'new', sourceIsGone: true });
    await load({ backup: older, inPlace: true });
    expect([await admitted('new'), await admitted('default')]).toEqual([['web'], ['web']]);
  });
});
