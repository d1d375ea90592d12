import { afterEach, beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { listLines } from '../../src/cli/backup-text.ts';
import { ensureSnapshotKinds } from '../../src/cluster/snapshot-kinds.ts';
import {
  backup,
  backupApplication,
  listBackups,
  planRestore,
  planRetention,
  releaseVolumes,
  restore,
} from '../../src/operations/index.ts';
import { forbidden } from '../../src/schema/status.ts';
import { SIMULATED_PROFILE } from '../../src/simulator/backup/rows.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';

const ROWS = Array.from({ length: 50 }, (_, n) => `row ${n}`);
const manifests = ({ annotations = {}, pod = {}, claim = {} } = {}) => [
  { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: { clusterIP: 'None', selector: { app: 'db' } } },
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db', annotations: { 'perdure.dev/data-profile': 'simulated' } },
    spec: {
      serviceName: 'db',
      replicas: 2,
      selector: { matchLabels: { app: 'db' } },
      template: {
        metadata: { labels: { app: 'db' }, annotations },
        spec: {
          containers: [{ name: 'db', image: 'db:1', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
          ...pod,
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...claim },
        },
      ],
    },
  },
];

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startCluster();
});
afterEach(() => cluster.stop());

const sets = (namespace: string) => ({ ...resources.STATEFUL_SETS, namespace });
const ready = (namespace: string) => cluster.waitFor(sets(namespace), 'db', (set) => set.status.readyReplicas === 2);
async function source(options?: object): Promise<void> {
  await cluster.apply(manifests(options));
  await ready('default');
  (await cluster.pod('db-0').rows()).push(...ROWS);
}
const save = (options = {}, change = (context) => context) =>
  cluster.operate((context) =>
    backup({ namespace: 'default', name: 'db', store: cluster.store, ...options }, change(context)),
  );
const request = (options: object) => ({ backup: { store: cluster.store, name: 'db' }, ...options });
const load = (options: object, change = (context) => context) =>
  cluster.operate((context) => restore(request(options), change(context)));
/** The result, with the kinds of its warnings and harms. */
async function loadWithKinds(options: object, change = (context) => context) {
  const kinds: string[] = [];
  const result = await load(options, (context) => {
    const changed = change(context);
    const onProgress = (progress) => {
      if (progress.kind === 'warning') kinds.push(progress.category);
      return changed.onProgress?.(progress);
    };
    return { ...changed, onProgress };
  });
  return { ...result, kinds };
}
const states = async () => (await listBackups(cluster.store)).map(({ state }) => state);

/** Edits the stored manifests, as a user might, so that the restored pods behave otherwise than the source's. */
function edit(from: string, to: string): void {
  for (const [name, bytes] of cluster.store.files)
    if (name.endsWith('manifests.yaml'))
      cluster.store.files.set(name, Buffer.from(bytes.toString().replaceAll(from, to)));
}

async function objectsIn(namespace: string): Promise<string[]> {
  const { STATEFUL_SETS, PODS, PERSISTENT_VOLUME_CLAIMS, SERVICES, CONFIG_MAPS } = resources;
  const found: string[] = [];
  for (const resource of [STATEFUL_SETS, PODS, PERSISTENT_VOLUME_CLAIMS, SERVICES, CONFIG_MAPS])
    for (const { metadata } of (await cluster.client.list({ ...resource, namespace })).items)
      if (metadata.name !== 'kube-root-ca.crt') found.push(`${resource.resource}/${metadata.name}`);
  return found;
}
const RESTORED = [
  'statefulsets/db',
  'pods/db-0',
  'pods/db-1',
  'persistentvolumeclaims/data-db-0',
  'persistentvolumeclaims/data-db-1',
  'services/db',
];
async function testNamespaces(): Promise<string[]> {
  await cluster.advance(60_000);
  const { items } = await cluster.client.list(resources.NAMESPACES);
  return items.map(({ metadata }) => metadata.name!).filter((name) => name.startsWith('restore-test'));
}

/** A context whose client calls `at` before its request number `count`; if that returns true, the process is dead from then on. */
const interrupted = (count: number, at: () => boolean) => (context) => {
  let [made, isDead] = [0, false];
  const wrapped = Object.entries(context.client).map(([name, call]) => [
    name,
    (...args) => {
      if (++made === count) isDead = at();
      return isDead ? new Promise(() => {}) : call(...args);
    },
  ]);
  return { ...context, client: Object.fromEntries(wrapped) };
};
/** Resolves with false if the operation ends before that request. */
function killedAt(count: number, options: object): Promise<boolean> {
  return cluster.operate(
    (context) =>
      new Promise((resolve, reject) => {
        const kill = interrupted(count, () => {
          resolve(true);
          return true;
        });
        restore(request(options), kill(context)).then(() => resolve(false), reject);
      }),
  );
}

const APART = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'db' } } };

it.each([
  ['anti-affinity', { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [APART] } }, []],
  ['a spread constraint', {}, [{ ...APART, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }]],
])('puts the volumes of loaded members where %s lets them run', async (_, rules, topologySpreadConstraints) => {
  await cluster.stop();
  cluster = await startCluster({ nodes: 3 });
  const { backup: commands } = SIMULATED_PROFILE.spec;
  commands.loadsEveryMember = true;
  onTestFinished(() => void delete commands.loadsEveryMember);
  // Every loader would go to this node if it ignored the other members.
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: ['node-1'] }] };
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
  await source({ pod: { affinity: { ...rules, nodeAffinity }, topologySpreadConstraints } });
  await save();
  for (const inPlace of [false, true]) {
    await load({ namespace: 'copy', inPlace });
    await ready('copy');
    const { items } = await cluster.client.list({ ...resources.PODS, namespace: 'copy' });
    expect(items.map(({ metadata }) => metadata.name)).toEqual(['db-0', 'db-1']);
    expect(items[0].spec.nodeName).not.toBe(items[1].spec.nodeName);
  }
});

it('backs up, tests and restores in virtual time', async () => {
  await source();
  expect((await save()).status).toMatchObject({
    readBack: true,
    inventory: { complete: true },
    contents: { total: 50 },
  });
  expect(await states()).toEqual(['Stored']);
  expect((await load({ test: true })).text).toMatch(/^verified: .* with all data until/);
  expect([await states(), await testNamespaces()]).toEqual([['Verified'], []]);

  const plan = await cluster.operate((context) => planRestore(request({ namespace: 'copy' }), context));
  expect(await objectsIn('copy')).toEqual([]);
  const steps: string[] = [];
  const onProgress = (progress) => progress.kind === 'step' && steps.push(progress.step);
  await cluster.advance(3_600_000);
  const { rtoSeconds } = await load({ namespace: 'copy' }, (context) => ({ ...context, onProgress }));
  expect(steps).toEqual(plan.steps.map(({ name }) => name));
  expect(rtoSeconds).toBeLessThan(60);
  await ready('copy');
  expect([await cluster.pod('db-0', 'copy').rows(), await objectsIn('copy')]).toEqual([ROWS, RESTORED]);
});

it('refuses a time that no log reaches, and otherwise warns of nothing', async () => {
  await source();
  const { status } = await save();
  await cluster.advance(60_000);
  const at = new Date(Date.parse(status.endedAt) + 30_000).toISOString();
  await expect(load({ namespace: 'copy', at })).rejects.toThrow(/no log reaches.*--accept other-data/);
  expect(await objectsIn('copy')).toEqual([]);
  expect((await loadWithKinds({ namespace: 'copy', at, accept: ['other-data'] })).kinds).toEqual(['accepted']);
  for (const options of [{ test: true, sourceIsGone: true }, { namespace: 'other' }])
    expect((await load(options)).warnings).toEqual([]);
});

it('asks for volumes like real disks in a test, and only there', async () => {
  await source();
  await save();
  const layouts = async (options) => {
    const seen = new Set();
    const spy = (context) => ({
      ...context,
      client: {
        ...context.client,
        create: (target, object, ...rest) => {
          if (object.kind === 'PersistentVolumeClaim')
            seen.add(object.metadata.annotations?.['perdure.dev/volume-layout']);
          return context.client.create(target, object, ...rest);
        },
      },
    });
    await load(options, spy);
    return [...seen];
  };
  expect(await layouts({ test: true })).toEqual(['disk']);
  expect(await layouts({ test: true, volumeLayout: 'open' })).toEqual(['open']);
  expect(await layouts({ namespace: 'copy' })).toEqual([undefined]);
});

it('names a volume that it does not save, at backup and at restore', async () => {
  await source({ pod: { volumes: [{ name: 'uploads', emptyDir: {} }] } });
  const { notSaved } = (await save()).status.inventory!;
  expect(notSaved).toMatchObject([{ name: 'volume uploads (emptyDir)' }]);
  const { text, notRestored } = await load({ test: true });
  expect(notRestored).toEqual(notSaved);
  expect(text).not.toContain('all data');
});

describe('a backup that is not whole', () => {
  const withExec = (change) => (context) => ({
    ...context,
    client: { ...context.client, exec: (where, streams) => context.client.exec(where, change(streams)) },
  });
  /** Changes the rows on their way out of the container. */
  const relay = (change: (chunk: Buffer) => Buffer) =>
    withExec((streams) => ({
      ...streams,
      output: { write: (chunk, done) => streams.output.write(chunk.includes('row 0') ? change(chunk) : chunk, done) },
    }));

  it.for([
    ['cut short', relay((chunk) => chunk.subarray(0, -9)), 'bytes were sent, but'],
    ['changed', relay((chunk) => Buffer.from(chunk.toString().replace('row 7', 'row 8'))), 'SHA-256 mismatch'],
  ] as const)('fails if it is %s on the way, and deletes no older one', async ([, fault, message]) => {
    await source();
    const { metadata } = await save();
    await expect(save({ keep: 1 }, fault)).rejects.toThrow(message);
    expect([...(await cluster.store.list('')).keys()]).toEqual([metadata.name]);
  });

  it('fails if the store does not return it', async () => {
    await source();
    const { files } = cluster.store;
    const set = files.set.bind(files);
    files.set = (name, bytes) => set(name, name.endsWith('/data') ? bytes.subarray(1) : bytes);
    await expect(save()).rejects.toThrow('the store does not hold data as it was written');
    expect(files.size).toBe(0);
  });

  it('no longer counts once a real restore has found it corrupt', async () => {
    await source();
    await save();
    for (const [name, bytes] of cluster.store.files) if (name.endsWith('/data')) bytes[20] ^= 1;
    await expect(load({ namespace: 'copy' })).rejects.toThrow('is corrupt');
    expect(await states()).toEqual(['TestFailed']);
    const options = { namespace: 'default', name: 'db', store: cluster.store, keep: 1 };
    expect((await cluster.operate((context) => planRetention(options, context))).backups).toMatchObject([
      { reason: 'Outdated' },
    ]);
  });

  it('fails its test if the restored database lacks rows, and no longer counts', async () => {
    await source();
    await save();
    const loseRows = (context) => ({
      ...context,
      onProgress: ({ step }) =>
        step === 'check' &&
        cluster
          .pod('db-0', 'tests')
          .rows()
          .then((rows) => rows.pop()),
    });
    await cluster.apply({
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'tests', labels: { 'perdure.dev/restore-test': 'true' } },
    });
    await expect(load({ testIn: 'tests' }, loseRows)).rejects.toThrow('rows has 49, expected at least 50');
    expect([await states(), await objectsIn('tests')]).toEqual([['TestFailed'], []]);
    await expect(load({ namespace: 'copy' })).rejects.toThrow(/failed its test.*--accept other-data/);
    await load({ testIn: 'tests' });
    expect(await states()).toEqual(['Verified']);
  });

  it('is called counted if only counts were compared', async () => {
    const { backup: commands } = SIMULATED_PROFILE.spec;
    commands.verbatim = false;
    onTestFinished(() => void Object.assign(commands, { verbatim: true }));
    await source();
    await save();
    expect(await loadWithKinds({ test: true })).toMatchObject({
      kinds: expect.arrayContaining(['wrong-result']),
      verified: false,
      evidence: 'counted',
      text: expect.stringMatching(/^counted: /),
    });
    expect(await states()).not.toContain('Verified');
  });

  it('is not called verified if nothing was compared', async () => {
    await source();
    await save({ counts: false });
    expect(await loadWithKinds({ test: true })).toMatchObject({
      kinds: expect.arrayContaining(['wrong-result']),
      verified: false,
      text: expect.stringMatching(/^contents unknown/),
    });
    expect(await states()).toEqual(['Stored']);
  });
});

describe('a restore whose clients delete rows', () => {
  const rows = () => cluster.pod('db-0').rows();
  const at = (name: string, act) => (context) => ({ ...context, onProgress: ({ step }) => step === name && act() });
  const deleting = (count: number) => at('check', async () => (await rows()).splice(0, count));
  const IN_PLACE = { inPlace: true, safetyCopy: false };
  const UNVERIFIED = { verified: false, warnings: expect.arrayContaining([expect.stringContaining('rows has 49')]) };
  beforeEach(async () => {
    await source();
    await save();
  });

  it('is undone until the backup has passed a test, and is then unverified', async () => {
    await expect(load(IN_PLACE, deleting(1))).rejects.toThrow('rows has 49');
    await ready('default');
    await load({ test: true });
    const result = await loadWithKinds(IN_PLACE, deleting(1));
    expect(result.kinds).toContain('wrong-result');
    expect(result).toMatchObject(UNVERIFIED);
    const release = (context) => releaseVolumes({ namespace: 'default', name: result.keptVolumes }, context);
    await expect(cluster.operate(release)).rejects.toThrow('may have data');
    expect(await rows()).toEqual(ROWS.slice(1));
  });

  it('fails if most rows are missing, even after a test', async () => {
    await load({ test: true });
    await expect(load(IN_PLACE, deleting(49))).rejects.toThrow('rows has 1,');
  });

  it('can be resumed if its first run passed the check', async () => {
    await expect(
      load(
        IN_PLACE,
        at('finish', () => expect.fail('planted')),
      ),
    ).rejects.toThrow('planted');
    (await rows()).pop();
    expect(await load(IN_PLACE)).toMatchObject(UNVERIFIED);
  });
});

describe('a restore that cannot succeed ends within a minute', () => {
  const fails = async (message: RegExp): Promise<void> => {
    const began = cluster.now();
    await expect(load({ namespace: 'copy' })).rejects.toThrow(message);
    expect(cluster.now() - began).toBeLessThan(60_000);
  };

  it('if its pod is unschedulable', async () => {
    await source({ pod: { nodeSelector: { 'kubernetes.io/os': 'linux' } } });
    await save();
    edit('linux', 'plan9');
    await fails(
      inject('renderCodes') ? /Cause: pod\/db-restore: NodeAffinityMismatch/ : /Cause: pod\/db-restore: .*plan9/,
    );
    expect(await objectsIn('copy')).toEqual([]);
  });

  it('if no provisioner serves its class', async () => {
    const { provisioner } = (await cluster.client.list(resources.STORAGE_CLASSES)).items[0]!;
    await cluster.apply({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'fast' },
      provisioner,
    });
    await source({ claim: { storageClassName: 'fast' } });
    await save();
    await cluster.client.delete(resources.STORAGE_CLASSES, 'fast');
    edit(provisioner, 'disk.example.com');
    await fails(
      inject('renderCodes') ? /ProvisionerNotAliased.*--storage-class/s : /disk\.example\.com.*--storage-class/s,
    );
    await expect(cluster.client.get(resources.STORAGE_CLASSES, 'fast')).rejects.toThrow('not found');
  });

  it('if its member is in a crash loop', async () => {
    await source({ annotations: { 'simulate.perdure.dev/crash-loop.db': 'false' } });
    await save();
    edit('crash-loop.db: "false"', 'crash-loop.db: "true"');
    await fails(/container db is in a crash loop/);
  });
});

describe('an interrupted restore', () => {
  beforeEach(async () => {
    await source();
    await save();
  });

  it('does not present its earlier checks as current once the data has served', async () => {
    const onProgress = ({ step }) => expect(step).not.toBe('check');
    await expect(load({ namespace: 'copy' }, (context) => ({ ...context, onProgress }))).rejects.toThrow();
    await cluster.advance(3 * 3_600_000);
    const { warnings, checks, text } = await load({ namespace: 'copy' });
    expect(text).toMatch(/answered after \d+ s in an interrupted run, but the restore was complete only after 3h/);
    expect(warnings.join()).toContain('nothing is loaded now');
    expect(checks[0].detail).toContain('earlier run');
  });

  it('is finished by the next one, at whichever request it was killed', async () => {
    let count = 1;
    for (; await killedAt(count, { namespace: `copy-${count}` }); count++) {
      const namespace = `copy-${count}`;
      const objects = await objectsIn(namespace);
      const hadFinished = objects.includes('statefulsets/db') && !objects.includes('configmaps/perdure-restore-db');
      if (!hadFinished) expect((await load({ namespace })).verified, namespace).toBe(true);
      await ready(namespace);
      expect([await cluster.pod('db-0', namespace).rows(), await objectsIn(namespace)], namespace).toEqual([
        ROWS,
        RESTORED,
      ]);
      await cluster.client.delete(resources.NAMESPACES, namespace);
    }
    expect(count).toBeGreaterThan(30);
  });

  it('leaves nothing of a test that was killed, once another has run', async () => {
    for (let count = 1; await killedAt(count, { test: true }); count += 3) {
      await load({ test: true });
      expect(await testNamespaces(), `request ${count}`).toEqual([]);
    }
  });

  it('deletes what it created when it is cancelled, unless the database has started', async () => {
    const outcomes = new Set<string>();
    for (let count = 1; !outcomes.has('finished'); count += 2) {
      const namespace = `copy-${count}`;
      const cancel = new AbortController();
      const abort = interrupted(count, () => !!void cancel.abort(new Error('cancelled')));
      const error = await load({ namespace }, (context) => ({ ...abort(context), signal: cancel.signal })).then(
        () => null,
        (caught) => caught,
      );
      const objects = await objectsIn(namespace);
      outcomes.add(error === null ? 'finished' : objects.length === 0 ? 'deleted' : 'kept');
      if (error === null) continue;
      expect(error.message).toBe('cancelled');
      if (objects.length > 0) expect(objects, namespace).toContain('statefulsets/db');
      await load({ namespace });
      expect(await cluster.pod('db-0', namespace).rows()).toEqual(ROWS);
      await cluster.client.delete(resources.NAMESPACES, namespace);
    }
    expect([...outcomes]).toEqual(['deleted', 'kept', 'finished']);
  });

  it('keeps its claims after an hour, since they may hold real data by then', async () => {
    let count = 1;
    do await killedAt(++count, { namespace: `copy-${count}` });
    while (!(await objectsIn(`copy-${count}`)).includes('persistentvolumeclaims/data-db-0'));
    await cluster.advance(2 * 3_600_000);
    await expect(load({ namespace: `copy-${count}` })).rejects.toThrow('has pvc data-db-0');
  });

  it('keeps its claims if a workload has run on them since', async () => {
    let count = 1;
    do await killedAt(++count, { namespace: `copy-${count}` });
    while (!(await objectsIn(`copy-${count}`)).includes('persistentvolumeclaims/data-db-0'));
    const namespace = `copy-${count}`;
    await cluster.advance(5000);
    const { spec } = manifests().find(({ kind }) => kind === 'StatefulSet');
    await cluster.client.create(sets(namespace), { metadata: { name: 'db' }, spec });
    await cluster.advance(20_000);
    await cluster.client.delete(sets(namespace), 'db');
    await cluster.advance(60_000);
    await expect(load({ namespace })).rejects.toThrow('has pvc data-db-0');
  });

  it('is not taken over while it runs', async () => {
    edit(
      'labels:\n        app: db',
      'labels:\n        app: db\n      annotations: {simulate.perdure.dev/ready-after.db: 60s}',
    );
    const first = load({ namespace: 'copy' });
    await cluster.waitFor(sets('copy'), 'db', () => true);
    await expect(load({ namespace: 'copy' })).rejects.toThrow('another restore of copy/db is running');
    expect((await first).verified).toBe(true);
  });
});

describe('server-side apply after a restore', () => {
  const applyAsHelm = async (objects: ReturnType<typeof manifests>, namespace: string) => {
    for (const object of objects) {
      const resource = object.kind === 'Service' ? resources.SERVICES : resources.STATEFUL_SETS;
      await cluster.client.patch({ ...resource, namespace }, 'db', 'apply', object, undefined, {
        fieldManager: 'helm',
      });
    }
  };
  beforeEach(async () => {
    await applyAsHelm(manifests({ annotations: { changed: '1', removed: '1' } }), 'default');
    await ready('default');
    (await cluster.pod('db-0').rows()).push(...ROWS);
    await save();
  });
  async function upgrade(namespace: string): Promise<void> {
    const [service, set] = manifests({ annotations: { changed: '2' } });
    service.spec.selector = { app: 'other' };
    set.spec.replicas = 3;
    await applyAsHelm([service, set], namespace);
    const { metadata, spec } = await cluster.client.get(sets(namespace), 'db');
    expect(spec.template.metadata.annotations).toEqual({ changed: '2' });
    expect(metadata.annotations).not.toHaveProperty(['perdure.dev/managed-fields']);
  }

  it('changes and removes fields without a conflict', async () => {
    await load({ namespace: 'copy' });
    await upgrade('copy');
  });

  it('does so too for an object that was there before the restore', async () => {
    await cluster.client.create(resources.NAMESPACES, { metadata: { name: 'copy' } });
    await applyAsHelm(manifests().slice(0, 1), 'copy');
    await load({ namespace: 'copy' });
    await upgrade('copy');
  });
});

describe.each([
  ['an emptyDir', { emptyDir: {} }],
  ['a claim', { persistentVolumeClaim: { claimName: 'data' } }],
])('a Deployment with its data on %s', (_, volume) => {
  // A simulated init container ends by itself, so the loader needs enough time.
  const annotations = { 'simulate.perdure.dev/init-duration': '30s' };
  const deployments = (namespace: string) => ({ ...resources.DEPLOYMENTS, namespace });
  const list = async (resource, namespace: string) => (await cluster.client.list({ ...resource, namespace })).items;
  beforeEach(async () => {
    const [service, { metadata, spec }] = manifests({ annotations, pod: { volumes: [{ name: 'data', ...volume }] } });
    const { selector, template, volumeClaimTemplates } = spec;
    await cluster.apply([
      service,
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...volumeClaimTemplates[0] },
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { replicas: 1, selector, template } },
    ]);
    await cluster.waitFor(deployments('default'), 'db', ({ status }) => status.readyReplicas === 1);
    const [pod] = await list(resources.PODS, 'default');
    (await cluster.pod(pod.metadata.name).rows()).push(...ROWS);
  });

  it('is restored as a Deployment whose only pod has the data', async () => {
    await save({ kind: 'Deployment' });
    expect(await load({ namespace: 'copy' })).toMatchObject({ verified: true });
    const { metadata } = await cluster.waitFor(
      deployments('copy'),
      'db',
      ({ status }) => status.updatedReplicas === 1 && status.readyReplicas === 1,
    );
    await cluster.advance(600_000);
    expect(await list(resources.REPLICA_SETS, 'copy')).toMatchObject([
      { metadata: { ownerReferences: [{ uid: metadata.uid }] } },
    ]);
    expect(await list(resources.PODS, 'copy')).toMatchObject([{ metadata: { name: 'db-0' } }]);
    expect(await cluster.pod('db-0', 'copy').rows()).toEqual(ROWS);
    await expect(load({ namespace: 'copy' })).rejects.toThrow('deployment db');
    expect(await save({ kind: 'Deployment', namespace: 'copy' })).toMatchObject({ spec: { member: 'db-0' } });
  });

  it('leaves nothing behind after a test', async () => {
    await save({ kind: 'Deployment' });
    const labels = { 'perdure.dev/restore-test': 'true' };
    await cluster.apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'tests', labels } }]);
    expect(await load({ testIn: 'tests' })).toMatchObject({ verified: true });
    const left = [
      await objectsIn('tests'),
      await list(resources.REPLICA_SETS, 'tests'),
      await list(resources.DEPLOYMENTS, 'tests'),
    ];
    expect(left.flat()).toEqual([]);
  });

  it('is refused with more than one replica', async () => {
    await cluster.client.patch(deployments('default'), 'db', 'merge', { spec: { replicas: 2 } });
    await expect(save({ kind: 'Deployment' })).rejects.toThrow('2 replicas');
  });
});

it('does not count a claim as saved for a workload that shares it with a database', async () => {
  const [, db] = manifests({ pod: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] } });
  const [claim] = db.spec.volumeClaimTemplates.splice(0);
  const labels = { part: 'shop' };
  const spec = { ...db.spec, replicas: 1 };
  await cluster.apply([
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim },
    { ...db, metadata: { ...db.metadata, labels }, spec },
    { ...db, metadata: { name: 'web', labels }, spec: { ...spec, replicas: 0 } },
  ]);
  await cluster.waitFor(sets('default'), 'db', ({ status }) => status.readyReplicas === 1);
  await cluster.operate((context) =>
    backupApplication({ namespace: 'default', name: 'db', selector: 'part=shop', store: cluster.store }, context),
  );
  const { verified, notRestored } = await load({ namespace: 'copy' });
  expect([verified, notRestored[0].name]).toEqual([false, 'sts/web: volume data (claim data)']);
});

it('does not let a backup from the future stand in for a new one', async () => {
  await source();
  const ahead = (clock) =>
    new Proxy(clock, { get: (_, key) => (key === 'now' ? () => clock.now() + 1e10 : clock[key].bind(clock)) });
  await save({}, (context) => ({ ...context, clock: ahead(context.clock) }));
  const { existed, warnings } = await save({ keep: 1, unlessSince: new Date(cluster.now()).toISOString() });
  expect([existed, warnings, await states()]).toEqual([
    undefined,
    [expect.stringContaining('future')],
    ['Stored', 'Stored'],
  ]);
});

/** A context whose client calls `see` with each object before it is created or applied. */
const watching = (see) => (context) => ({
  ...context,
  client: {
    ...context.client,
    create: async (...args) => {
      see(args[1]);
      return context.client.create(...args);
    },
    patch: async (...args) => {
      see(args[3]);
      return context.client.patch(...args);
    },
  },
});

describe('a restore test', () => {
  it('shares neither network nor volumes with its source, and starts only the database', async () => {
    const volumeMounts = ['data', 'archive'].map((name) => ({ name, mountPath: `/${name}` }));
    const containers = [
      { name: 'db', image: 'db:1', volumeMounts, lifecycle: { postStart: { exec: { command: ['true'] } } } },
      { name: 'outbox', image: 'outbox:1' },
    ];
    await source({ pod: { containers, volumes: [{ name: 'archive', hostPath: { path: '/archive' } }] } });
    const spec = { podSelector: { matchLabels: { app: 'db' } }, egress: [{}] };
    await cluster.apply({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: { name: 'open' },
      spec,
    });
    await save();
    const written = [];
    await load(
      { test: true },
      watching((object) => written.push(object)),
    );
    expect(written.filter(({ kind }) => kind === 'NetworkPolicy')).toMatchObject([
      { metadata: { name: 'perdure-restore-test' } },
    ]);
    expect(JSON.stringify(written.find(({ kind }) => kind === 'StatefulSet').spec)).not.toMatch(
      /hostPath|outbox|postStart/,
    );
  });

  it('does not take a spare volume', async () => {
    await source();
    await save();
    const { storageClassName, capacity, accessModes } = (await cluster.client.list(resources.PERSISTENT_VOLUMES))
      .items[0].spec;
    const spec = { storageClassName, capacity, accessModes, hostPath: { path: '/spare' } };
    await cluster.apply({ apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'spare' }, spec });
    await expect(load({ test: true })).rejects.toThrow('existing PersistentVolume spare');
  });
});

it('sets a copy apart when it is restored in place in another namespace', async () => {
  const lifecycle = { preStop: { exec: { command: ['leave', 'db-0.db.default.svc'] } } };
  await source({ pod: { containers: [{ ...manifests()[1].spec.template.spec.containers[0], lifecycle }] } });
  await save();
  await load({ namespace: 'copy', inPlace: true });
  expect(JSON.stringify((await cluster.client.get(sets('copy'), 'db')).spec)).toContain('db-0.db.copy.svc');
});

describe('a restore in place', () => {
  const LATER = [...ROWS, 'later'];
  beforeEach(async () => {
    const annotations = { 'simulate.perdure.dev/init-duration': '30s' };
    const [service, set] = manifests({ annotations, pod: { volumes: [{ name: 'data', emptyDir: {} }] } });
    await cluster.apply([service, { ...set, spec: { ...set.spec, volumeClaimTemplates: [] } }]);
    await ready('default');
    (await cluster.pod('db-0').rows()).push(...ROWS);
    await save();
    (await cluster.pod('db-0').rows()).push('later');
  });

  it('stops nothing if an object would be rejected, or the manifests are damaged', async () => {
    const before = await cluster.client.get(sets('default'), 'db');
    const reject = watching(({ kind }) => {
      if (kind === 'Service') throw new Error('denied');
    });
    await expect(load({ inPlace: true }, reject)).rejects.toThrow('Service db would be rejected');
    edit('db:1', 'db:?');
    await expect(load({ inPlace: true })).rejects.toThrow('edited or damaged');
    expect(await cluster.client.get(sets('default'), 'db')).toEqual(before);
  });

  it('foresees in a dry run that the running database cannot be saved', async () => {
    const plan = (change) => cluster.operate((context) => planRestore(request({ inPlace: true }), change(context)));
    const exec = () => Promise.reject(new Error('no response'));
    const silent = (context) => ({ ...context, client: { ...context.client, exec } });
    await expect(load({ inPlace: true }, silent)).rejects.toThrow('the running database could not be saved');
    await expect(plan(silent)).rejects.toThrow('the running database could not be saved');
    await plan((context) => context);
  });

  it.for(['clear', 'load', 'check'])('returns to the previous data if step %s fails', async (failing) => {
    let hasFailed = false;
    const onProgress = ({ step }) => {
      if (step !== failing || hasFailed) return;
      hasFailed = true;
      throw new Error('planted');
    };
    await expect(load({ inPlace: true }, (context) => ({ ...context, onProgress }))).rejects.toThrow('planted');
    await ready('default');
    expect(await cluster.pod('db-0').rows()).toEqual(LATER);
  });

  it('names a safety copy with the previous data, wherever a first run was killed', { timeout: 900_000 }, async () => {
    // The run without messages repeats this test, and needs only a sample.
    const stride = inject('renderCodes') ? 28 : 7;
    for (let count = 1; await killedAt(count, { inPlace: true }); count += stride) {
      const hasJournal = (await objectsIn('default')).includes('configmaps/perdure-restore-db');
      // It was killed after it had finished.
      if (!hasJournal && (await cluster.pod('db-0').rows()).length === ROWS.length) break;
      const { safetyCopy } = await load({ inPlace: true });
      expect(await cluster.pod('db-0').rows()).toEqual(ROWS);
      const name = safetyCopy.match(/db-before.*/)[0];
      expect([...(await cluster.store.list('db-before')).keys()].sort().at(-1)).toBe(name);
      await load({ backup: { store: cluster.store, name }, inPlace: true });
      await ready('default');
      expect(await cluster.pod('db-0').rows(), `request ${count}`).toEqual(LATER);
    }
  });
});

it('backs up without permission to read the StorageClass', async () => {
  await source({ claim: { storageClassName: 'standard' } });
  const denying = (context) => {
    const get = (target, name) =>
      target.resource === 'storageclasses'
        ? Promise.reject(forbidden(target, name, 'denied'))
        : context.client.get(target, name);
    return { ...context, client: { ...context.client, get } };
  };
  expect((await save({}, denying)).status.inventory.notSaved).toMatchObject([{ name: 'storageclasses' }]);
});

it('marks the backups that follow a loss in the list', async () => {
  await source();
  for (const rows of [[], ROWS, [], [], ROWS]) {
    (await cluster.pod('db-0').rows()).splice(0, ROWS.length, ...rows);
    await save();
    await cluster.advance(60_000);
  }
  const listed = await listBackups(cluster.store);
  const full = listed[3].metadata.name;
  expect(listed.map(({ shrunkSince }) => shrunkSince)).toEqual([undefined, full, full, undefined, undefined]);
  const lines = listLines('store', listed);
  expect(lines.filter((line) => line.includes('Stored (shrunk)'))).toHaveLength(2);
  expect(lines.at(-1)).toContain(`after ${full}`);
});

it.each([
  false,
  true,
])("copies a cluster's claims instead of using its driver, if it has snapshots: %s", async (has) => {
  if (has) await cluster.operate(({ client, clock }) => ensureSnapshotKinds(client, clock));
  const [service, set] = manifests();
  set.metadata.annotations['perdure.dev/data-profile'] = 'zookeeper';
  await cluster.apply([service, set]);
  await ready('default');
  const steps: string[] = [];
  const onProgress = ({ step }) => step && steps.push(step);
  // Simulated pods run neither ZooKeeper nor a mover, so the backup fails after it has chosen a method.
  await expect(save({}, (context) => ({ ...context, onProgress }))).rejects.toThrow();
  expect(steps[1]).toBe(has ? 'snapshot' : 'copy');
});
