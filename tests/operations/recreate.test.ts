// What `recreate` refuses, on the real control plane with simulated nodes and time.

import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { recreate } from '../../src/operations/index.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { intercepted } from '../rig/simulated/interrupt.ts';

const namespace = 'default';
const PODS = { ...resources.PODS, namespace };
const SETS = { ...resources.STATEFUL_SETS, namespace };

let cluster: TestCluster;
/** The files in every container. */
let files: string[];

beforeEach(async () => {
  cluster = await startCluster({ nodes: 2 });
  files = [];
});
afterEach(() => cluster.stop());

/** Each of `mounts` maps a path to a volume source, or to `claim` for a volumeClaimTemplate. */
function workload({ mounts = {}, labels = { app: 'db' }, container = {}, pod = {}, ...spec } = {}) {
  const all = Object.entries(mounts).map(([mountPath, source]) => ({
    name: `v${mountPath.replaceAll('/', '-')}`,
    mountPath,
    source,
  }));
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const volumeMounts = all.map(({ name, mountPath }) => ({ name, mountPath }));
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: {
      serviceName: 'db',
      replicas: 2,
      selector: { matchLabels: labels },
      volumeClaimTemplates: all.flatMap(({ name, source }) =>
        source === 'claim' ? { metadata: { name }, spec: claim } : [],
      ),
      template: {
        metadata: { labels },
        spec: {
          containers: [{ name: 'db', image: 'app:1', volumeMounts, ...container }],
          volumes: all.flatMap(({ name, source }) => (source === 'claim' ? [] : { name, ...source })),
          ...pod,
        },
      },
      ...spec,
    },
  };
}

async function install(settings = {}) {
  await cluster.apply(workload(settings));
  await cluster.waitFor(SETS, 'db', ({ spec, status }) => status.readyReplicas === spec.replicas);
}

/** Answers as find-file.sh does. */
const withFiles = intercepted(async (call, verb, [request, streams]) => {
  if (verb !== 'exec') return call();
  const [path, ...skipped] = request.command.slice(4);
  const file = files.find((each) => each.startsWith(`${path}/`) && !skipped.some((at) => each.startsWith(`${at}/`)));
  if (file === undefined) return undefined;
  streams.output.write(file);
  throw new Error('exit code 1');
});

const run = (settings, options = {}, members = withFiles) =>
  cluster.operate((context) =>
    recreate({ namespace, name: 'db', manifest: workload(settings), ...options }, members(context)),
  );
const plan = (settings, options = {}, members = withFiles) => run(settings, { dryRun: true, ...options }, members);

const RESTART = { podManagementPolicy: 'Parallel', container: { env: [{ name: 'EDITION', value: '2' }] } };

describe('files that are not on a claim', () => {
  const emptyDir = { emptyDir: {} };
  const hostPath = { hostPath: { path: '/srv/db' } };
  const nfs = (path) => ({ nfs: { server: 'files', path } });

  it.each([
    ['an emptyDir becomes a claim', { '/data': emptyDir }, { '/data': 'claim' }],
    ['a claim is mounted in an emptyDir', { '/data': emptyDir }, { '/data': emptyDir, '/data/a': 'claim' }],
    ['a claim is mounted above an emptyDir', { '/data/a': emptyDir }, { '/data': 'claim' }],
    ["a claim covers the container's files", {}, { '/data': 'claim' }],
    ['an emptyDir is removed', { '/data': emptyDir }, {}],
    ['an emptyDir stays', { '/data': emptyDir, '/other': 'claim' }, { '/data': emptyDir, '/other': 'claim' }],
    ['a hostPath becomes a claim', { '/data': hostPath }, { '/data': 'claim' }],
    ['the pod may leave its hostPath behind', { '/data': hostPath }, { '/data': hostPath }],
    ['another export is mounted', { '/data': nfs('/a') }, { '/data': nfs('/b') }],
  ])('are protected if %s', async (_, before, mounts) => {
    await install({ mounts: before });
    files = ['/data/a/file'];
    await expect(plan({ ...RESTART, mounts })).rejects.toThrow(
      /nothing was changed.* at \/data.*--accept (dropped|unmounted)-files/,
    );
    await plan({ ...RESTART, mounts }, { accept: ['unmounted-files', 'dropped-files'] });
  });

  it('do not block if they are temporary, on another volume, or stay in their pod', async () => {
    const mounts = { '/tmp': emptyDir, '/var/cache/app': emptyDir, '/data': emptyDir, '/data/a': 'claim' };
    await install({ mounts });
    files = ['/tmp/file', '/var/cache/app/file', '/data/a/file'];
    await plan({ mounts: { ...mounts, '/new': 'claim' } });
    files.push('/data/file');
    await plan({ mounts, podManagementPolicy: 'Parallel' });
  });

  it('are assumed to exist if they cannot be listed', async () => {
    await install();
    const noShell = intercepted((call, verb) => (verb === 'exec' ? Promise.reject(new Error('no sh')) : call()));
    await expect(plan({ mounts: { '/data': 'claim' } }, {}, noShell)).rejects.toThrow('could not be listed: no sh');
  });

  it('are protected if they appear after the plan, also in the next run', async () => {
    await install({ mounts: { '/data': emptyDir } });
    const { uid } = (await cluster.client.get(PODS, 'db-0')).metadata;
    const confirm = async () => files.push('/data/file') > 0;
    const next = { mounts: { '/data': 'claim' } };
    await expect(run(next, { confirm })).rejects.toThrow('such as /data/file');
    await expect(run(next)).rejects.toThrow('such as /data/file');
    expect((await cluster.client.get(PODS, 'db-0')).metadata.uid).toBe(uid);
    expect((await run(next, { accept: ['dropped-files'] })).restarts).toHaveLength(2);
  });
});

describe('connections', () => {
  const add = (apiVersion, kind, name, rest) => cluster.apply({ apiVersion, kind, metadata: { name }, ...rest });
  const service = (name, selector, targetPort = 80) =>
    add('v1', 'Service', name, { spec: { clusterIP: 'None', selector, ports: [{ port: 80, targetPort }] } });
  const networkPolicy = (name, spec) => add('networking.k8s.io/v1', 'NetworkPolicy', name, { spec });
  const ACCEPTED = { accept: ['broken-connections'] };
  const RENAMED = { labels: { name: 'db' } };
  const listening = (name, containerPort) => ({ container: { ports: [{ name, containerPort }] } });

  it('through a Service are kept, unless the outage is accepted or the Service is updated first', async () => {
    await install();
    await service('db', { app: 'db' });
    await service('unrelated', { app: 'db', component: 'proxy' });
    await expect(plan(RENAMED)).rejects.toThrow('nothing was changed: Service db does not select the new labels');
    expect((await plan(RENAMED, ACCEPTED)).downtime).toBe('all');
    for (const name of ['db-0', 'db-1']) await cluster.client.patch(PODS, name, 'merge', { metadata: RENAMED });
    await cluster.client.patch({ ...resources.SERVICES, namespace }, 'db', 'merge', {
      spec: { selector: { app: null, name: 'db' } },
    });
    expect(await run(RENAMED)).toMatchObject({ downtime: 'none', risks: [] });
  });

  it.each([
    ['sql', listening('tcp-sql', 80)],
    [80, listening('sql', 81)],
  ])('to the port %s are kept', async (targetPort, settings) => {
    await install(listening('sql', 80));
    await service('db', { app: 'db' }, targetPort);
    await expect(plan({ ...settings, podManagementPolicy: 'Parallel' })).rejects.toThrow(`targets port ${targetPort}`);
    await plan({ ...listening('sql', 80), podManagementPolicy: 'Parallel' });
  });

  const shop = { matchLabels: { 'kubernetes.io/metadata.name': 'shop' } };
  const db = { matchLabels: { app: 'db' } };
  it.each([
    ['db-1', { podSelector: {}, ingress: [{ from: [{ podSelector: db }] }] }],
    ['its clients', { podSelector: db, ingress: [{ from: [{ namespaceSelector: shop }] }] }],
    ['DNS', { podSelector: db, egress: [{}] }],
  ])('with %s that a NetworkPolicy allows are kept', async (peer, spec) => {
    await install();
    await networkPolicy('deny', { podSelector: {}, policyTypes: [spec.egress ? 'Egress' : 'Ingress'] });
    await networkPolicy('allow', spec);
    await expect(plan(RENAMED)).rejects.toThrow(`cut off from ${peer}`);
    await plan({ labels: { app: 'db', name: 'db' } });
  });

  it.each([
    ['a command', { container: { args: ['--replicaof', 'db-0.db'] } }],
    ['a ConfigMap', { container: { envFrom: [{ configMapRef: { name: 'peers' } }] } }],
  ])('by a DNS name in %s are kept', async (_, settings) => {
    await add('v1', 'ConfigMap', 'peers', { data: { start: 'join\ndb-$i.db.default.svc' } });
    await install(settings);
    await service('headless', { app: 'db' });
    for (const next of [settings, {}])
      await expect(plan({ ...next, serviceName: 'headless' })).rejects.toThrow('loses that DNS name');
    await plan({ ...settings, serviceName: 'headless' }, ACCEPTED);
  });

  it('by the name of the Service itself do not block a new serviceName', async () => {
    const settings = { container: { args: ['--join', 'db.default.svc', 'db-0.db-peers'] } };
    await install(settings);
    await service('headless', { app: 'db' });
    await plan({ ...settings, serviceName: 'headless' });
  });
});

it('says that OnDelete remains after a failure, also when the next run is refused', async () => {
  await install({ mounts: { '/data': { emptyDir: {} } } });
  for (const options of [{ confirm: async () => files.push('/data/file') > 0 }, {}]) {
    const said = [];
    const listening = (context) => ({ ...withFiles(context), onProgress: (each) => said.push(each) });
    await expect(run({ mounts: { '/data': 'claim' } }, options, listening)).rejects.toThrow('/data/file');
    expect(JSON.stringify(said)).toContain('sts/db stays OnDelete');
  }
  expect((await cluster.client.get(SETS, 'db')).metadata.annotations).toMatchObject({
    'perdure.dev/recreating': 'true',
  });
});
