import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withStore } from '../../src/operations/backup/claim-store/with-store.ts';
import { moverAccessTo } from '../../src/operations/backup/stores/restic-access.ts';
import { planVolumes } from '../../src/operations/backup/volumes/plan.ts';
import { contextOf } from '../../src/operations/base/context.ts';
import { backup, backupApplication, planRestore, restore } from '../../src/operations/index.ts';
import { Movers } from '../../src/operations/movers/mover.ts';
import { fittedToQuota } from '../../src/operations/protect/job-room.ts';
import { jobFor } from '../../src/operations/schedules/job.ts';
import { readSubject } from '../../src/operations/schedules/subject.ts';
import { CommandFailed } from '../../src/operations/workload/transfer/transfer.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { intercepted } from '../rig/backups/intercepted.ts';
import { ASSIGNED_ID, injection, openShift } from '../rig/simulated/platforms.ts';

const INSTANCE = 'app.kubernetes.io/instance';
const object = (apiVersion: string, kind: string, name: string, rest: object) => ({
  apiVersion,
  kind,
  metadata: { name, labels: { [INSTANCE]: 'shop' } },
  ...rest,
});
const limits = { cpu: '1', memory: '1Gi' };
const tolerations = [{ key: 'databases', operator: 'Exists' }];
const SET = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: {
    name: 'db',
    labels: { [INSTANCE]: 'shop', 'kustomize.toolkit.fluxcd.io/name': 'shop' },
    annotations: {
      'perdure.dev/data-profile': 'simulated',
      'argocd.argoproj.io/tracking-id': 'shop',
      'meta.helm.sh/release-namespace': 'default',
    },
  },
  spec: {
    replicas: 2,
    selector: { matchLabels: { app: 'db', team: 'sales' } },
    template: {
      metadata: { labels: { app: 'db', team: 'sales', tier: 'data', cost: 'eu' } },
      spec: {
        serviceAccountName: 'db',
        tolerations,
        containers: [
          { name: 'db', image: 'db:1', resources: { limits }, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  },
};

let cluster: TestCluster;
const at = (resource, namespace = 'default') => ({ ...resource, namespace });
const get = (resource, name: string, namespace?: string) => cluster.client.get(at(resource, namespace), name);
beforeEach(async () => {
  cluster = await startCluster();
  await cluster.apply([object('v1', 'ServiceAccount', 'db', { imagePullSecrets: [{ name: 'registry' }] }), SET]);
  await cluster.waitFor(at(resources.STATEFUL_SETS), 'db', (set) => set.status.readyReplicas === 2);
  (await cluster.pod('db-0').rows()).push('row');
});
afterEach(() => cluster.stop());

const save = () =>
  cluster.operate((context) => backup({ namespace: 'default', name: 'db', store: cluster.store }, context));
const load = (options: object) =>
  cluster.operate((context) => restore({ backup: { store: cluster.store, name: 'db' }, ...options }, context));

async function given(...objects: object[]): Promise<void> {
  await cluster.apply(objects);
  await cluster.advance(5000);
}

function requiring(expression: string): object[] {
  const version = 'admissionregistration.k8s.io/v1';
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
  return [
    object(version, 'ValidatingAdmissionPolicy', 'pods', {
      spec: { matchConstraints: { resourceRules }, validations: [{ expression }] },
    }),
    object(version, 'ValidatingAdmissionPolicyBinding', 'pods', {
      spec: { policyName: 'pods', validationActions: ['Deny'] },
    }),
  ];
}

async function mover(access = null) {
  const set = await get(resources.STATEFUL_SETS, 'db');
  const journal = { state: { token: 'token', created: [] }, save: async () => {} };
  const { name } = await cluster.operate((context) =>
    new Movers({ context: contextOf(context), journal }, set, {}, access).start({ mounts: [], readOnly: true }),
  );
  await cluster.advance(5000);
  return get(resources.PODS, name);
}

it("gives a mover the pull Secrets of the member's account, and keeps it out of a budget for all pods", async () => {
  await given(object('policy/v1', 'PodDisruptionBudget', 'all', { spec: { minAvailable: 2, selector: {} } }));
  expect((await mover()).spec).toMatchObject({
    imagePullSecrets: [{ name: 'registry' }],
    automountServiceAccountToken: false,
    readinessGates: [{ conditionType: 'perdure.dev/never-ready' }],
  });
  expect((await get(resources.POD_DISRUPTION_BUDGETS, 'all')).status).toMatchObject({
    currentHealthy: 2,
    disruptionsAllowed: 0,
  });
});

it.for([
  [{}, 'perdure-backup-db'],
  [{ PERDURE_MOVER_SERVICE_ACCOUNT: 'backups' }, 'backups'],
])("gives a mover that relies on its pod's identity the backup's account: %j", async ([env, serviceAccountName]) => {
  const keyless = { RESTIC_PASSWORD: 'p', PERDURE_INSTANCE_CREDENTIALS: 'true', PERDURE_RESTIC_IMAGE: 'mirror:1' };
  const { spec } = await mover(await moverAccessTo('gs:b:/', { ...keyless, ...env }));
  expect(spec).toMatchObject({
    serviceAccountName,
    automountServiceAccountToken: false,
    containers: [{ image: 'mirror:1' }],
  });
});

it.for([
  ['a quota on limits', 'ResourceQuota', { hard: { 'limits.memory': '9Gi' } }, '1Gi'],
  ['a quota that is nearly used up', 'ResourceQuota', { hard: { 'limits.memory': '2200Mi' } }, '128Mi'],
  ['a minimum size', 'LimitRange', { limits: [{ type: 'Container', min: { memory: '512Mi' } }] }, '1Gi'],
] as const)('starts a mover under %s', async ([, kind, spec, memory]) => {
  await given(object('v1', kind, 'rule', { spec }));
  expect((await mover()).spec.containers[0].resources.limits.memory).toBe(memory);
});

it.for([
  ['restricted', true],
  ['baseline', false],
])('under the Pod Security level %s, explains what a mover may not read only if it is not root', async ([
  level,
  isExplained,
]) => {
  const labels = { 'pod-security.kubernetes.io/enforce': level };
  await cluster.client.patch(resources.NAMESPACES, 'default', 'merge', { metadata: { labels } });
  const set = await get(resources.STATEFUL_SETS, 'db');
  const journal = { state: { token: 'token', created: [] }, save: async () => {} };
  const exec = () => Promise.reject(new CommandFailed('tar: ./a: Cannot open: Permission denied'));
  const { message } = await cluster.operate(async (context) => {
    const run = { context: contextOf({ ...context, client: { ...context.client, exec } }), journal };
    const started = await new Movers(run, set, {}, null).start({ mounts: [], readOnly: true });
    return started.run(['tar']).catch((error) => error);
  });
  expect([message.includes('Cannot open'), message.includes('fsGroup')]).toEqual([true, isExplained]);
});

it.for([
  [{ 'limits.memory': '9Gi' }, undefined, []],
  [{ 'limits.memory': '2500Mi' }, { cpu: '1', memory: '384Mi' }, [/384Mi of memory/]],
  [{ 'limits.cpu': '2200m' }, { cpu: '100m', memory: '1Gi' }, [/100m of cpu/]],
  [{ pods: '2' }, undefined, [/cannot start.*tight/]],
])("fits a new schedule's Jobs into a quota of %j", async ([hard, limits, expected]) => {
  await given(object('v1', 'ResourceQuota', 'tight', { spec: { hard } }));
  const set = await get(resources.STATEFUL_SETS, 'db');
  const schedule = {
    metadata: { name: 'db', namespace: 'default' },
    spec: { store: 's3://b', serviceAccountName: 'jobs', backup: {} },
  };
  const warnings = [];
  const { spec } = await cluster.operate((context) =>
    fittedToQuota({ ...contextOf(context), warn: (_kind, text) => warnings.push(text) }, set, schedule),
  );
  expect([spec.resources?.limits, warnings]).toEqual([limits, expected.map((each) => expect.stringMatching(each))]);
});

it("waits for a schedule's Job that has the last place in a quota", async () => {
  const metadata = { name: 'job', labels: { 'perdure.dev/backup-schedule': 'uid' } };
  const spec = { activeDeadlineSeconds: 120, containers: [{ name: 'job', image: 'job:1' }] };
  await given({ apiVersion: 'v1', kind: 'Pod', metadata, spec });
  await given(object('v1', 'ResourceQuota', 'tight', { spec: { hard: { pods: '3' } } }));
  expect((await mover()).spec.containers[0].name).toBe('mover');
});

it.for([1, 2, 3, 4, 5, 6])("waits for a schedule's Job that takes the last place after %i dry runs", async (count) => {
  await given(object('v1', 'ResourceQuota', 'tight', { spec: { hard: { pods: '3' } } }));
  const set = await get(resources.STATEFUL_SETS, 'db');
  const journal = { state: { token: 'token', created: [] }, save: async () => {} };
  const metadata = { name: 'job', labels: { 'perdure.dev/backup-schedule': 'uid' } };
  const spec = { activeDeadlineSeconds: 120, containers: [{ name: 'job', image: 'job:1' }] };
  let requests = 0;
  const { name } = await cluster.operate(async (context) => {
    const client = intercepted(context.client, {
      async create(...args) {
        if (requests++ === count) await context.client.create(at(resources.PODS), { metadata, spec });
        return context.client.create(...args);
      },
    });
    const movers = new Movers({ context: contextOf({ ...context, client }), journal }, set, {}, null);
    await movers.pair();
    return movers.start({ mounts: [], readOnly: true });
  });
  const pods = await Promise.all(['job', name].map((each) => get(resources.PODS, each)));
  expect(pods.map(({ status }) => status.phase)).toEqual(['Failed', 'Running']);
});

describe('a restore in place', () => {
  const inPlace = (operation) =>
    cluster.operate((context) =>
      operation({ backup: { store: cluster.store, name: 'db' }, inPlace: true, safetyCopy: false }, context),
    );

  it.for([
    { 'requests.memory': '2560Mi' },
    { 'limits.memory': '2400Mi', 'limits.cpu': '2200m' },
  ])('fits its loader into a quota of %j', async (hard) => {
    await save();
    (await cluster.pod('db-0').rows()).push('later');
    await given(object('v1', 'ResourceQuota', 'tight', { spec: { hard } }));
    await inPlace(restore);
    expect(await cluster.pod('db-0').rows()).toEqual(['row']);
  });

  it.for([
    { pods: '2' },
    { 'requests.storage': '3Gi' },
  ])('is refused, also in a dry run, by a quota of %j', async (hard) => {
    await save();
    await given(object('v1', 'ResourceQuota', 'tight', { spec: { hard } }));
    for (const operation of [planRestore, restore])
      await expect(inPlace(operation)).rejects.toThrow(/^nothing was changed.*tight.*--overwrite/);
  });
});

it('gives movers and loaders the labels that a policy requires, in a form that nothing selects', async () => {
  await save();
  await given(...requiring("object.metadata.labels.team == 'sales' && 'app' in object.metadata.labels"));
  expect((await mover()).metadata.labels).toMatchObject({ team: 'sales', app: 'perdure-helper' });
  expect((await load({ namespace: 'copy' })).verified).toBe(true);
});

it("runs a schedule's Job like a member, outside its Services, and leaves /tmp alone", async () => {
  await given(object('v1', 'Service', 'tier', { spec: { clusterIP: 'None', selector: { tier: 'data' } } }));
  const schedule = {
    metadata: { name: 'db', namespace: 'default', uid: 'u' },
    spec: { store: 's3://b', serviceAccountName: 'jobs', backup: {} },
  };
  const subject = await readSubject(cluster.client, schedule, [await get(resources.STATEFUL_SETS, 'db')]);
  const { metadata, spec } = jobFor(schedule, 'backup', { job: 'j', dueAt: 't' }, 'image', subject).spec.template;
  expect(metadata.labels).toMatchObject({ app: 'perdure-helper', tier: 'perdure-helper', cost: 'eu' });
  expect(spec).toMatchObject({ tolerations, serviceAccountName: 'jobs', readinessGates: [{}] });
  expect(spec.containers[0]).toMatchObject({
    resources: { limits },
    volumeMounts: [{ mountPath: '/scratch' }],
    env: expect.arrayContaining([{ name: 'TMPDIR', value: '/scratch' }]),
    command: expect.arrayContaining(['--pending-timeout=10m']),
  });
});

it("hides a renamed copy from its source's owners, and from a Service that is newer than the backup", async () => {
  await save();
  await given(object('v1', 'Service', 'tier', { spec: { clusterIP: 'None', selector: { tier: 'data' } } }));
  await load({ name: 'copy' });
  const { metadata, spec } = await get(resources.STATEFUL_SETS, 'copy');
  expect(metadata.labels).toEqual({ [INSTANCE]: 'copy-shop', 'perdure.dev/copy': 'copy' });
  expect(Object.keys(metadata.annotations).join()).not.toMatch(/argo|helm/);
  expect(spec.template.metadata.labels).toMatchObject({ tier: 'copy-data', cost: 'eu' });
});

it("hands a copy to Helm in its new namespace, and restores each claim's metadata", async () => {
  const marks = (name: string) => ({ labels: { disk: name }, annotations: { note: name } });
  const claims = ['data-db-0', 'data-db-1'];
  for (const name of claims)
    await cluster.client.patch(at(resources.PERSISTENT_VOLUME_CLAIMS), name, 'merge', { metadata: marks(name) });
  await save();
  await load({ namespace: 'copy' });
  const { labels, annotations } = (await get(resources.STATEFUL_SETS, 'db', 'copy')).metadata;
  expect(Object.keys({ ...labels, ...annotations }).join()).not.toMatch(/argo|flux|claim-metadata/);
  expect(annotations['meta.helm.sh/release-namespace']).toBe('copy');
  for (const name of claims)
    expect((await get(resources.PERSISTENT_VOLUME_CLAIMS, name, 'copy')).metadata).toMatchObject(marks(name));
});

it('tests only the database of an application if the probe gets no answer', async () => {
  const [labels, containers] = [{ app: 'web' }, [{ name: 'web', image: 'web:1' }]];
  const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } };
  await given(
    object('apps/v1', 'Deployment', 'web', {
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
    }),
    object('batch/v1', 'CronJob', 'bills', { spec: { schedule: '0 0 1 6 *', jobTemplate } }),
  );
  const kinds: string[] = [];
  const { warnings } = await cluster.operate(async (context) => {
    const stored = { name: 'shop', store: cluster.store };
    await backupApplication({ ...stored, namespace: 'default', selector: `${INSTANCE}=shop` }, context);
    const noting =
      (verb: string) =>
      (target, ...rest) => {
        kinds.push(target.resource);
        return context.client[verb](target, ...rest);
      };
    const client = intercepted(context.client, { create: noting('create'), patch: noting('patch') });
    return restore({ backup: stored, test: true }, { ...context, client });
  });
  expect(kinds.filter((kind) => /statefulsets|deployments|cronjobs/.test(kind))).toEqual(['statefulsets']);
  expect(warnings.join()).toContain('deploy/web is not started');
});

describe('a mover beside a member on a node of another cluster', () => {
  const LABEL = 'system_u:system_r:container_t:s0:c1,c2\nend\n';
  /** `prints` has the script's output by container. It cannot run in the others. */
  async function start(prints: object, securityContext = {}) {
    const set = await get(resources.STATEFUL_SETS, 'db');
    const journal = { state: { token: 'token', created: [] }, save: async () => {} };
    const foreign = (client) => ({
      async list(target, ...rest) {
        const list = JSON.parse(
          JSON.stringify(await client.list(target, ...rest)).replaceAll('perdure-simulated:', 'cri-o:'),
        );
        if (target.resource === 'pods') for (const { spec } of list.items) spec.securityContext = securityContext;
        return list;
      },
      async exec({ container }, { output }) {
        if (!prints[container]) throw new Error('executable file not found');
        output.write(prints[container]);
      },
    });
    const { name } = await cluster.operate(({ client, ...context }) =>
      new Movers(
        { context: contextOf({ ...context, client: intercepted(client, foreign(client)) }), journal },
        set,
        {},
        null,
      ).start({
        mounts: [{ volume: 'data', claim: 'data-db-0' }],
        readOnly: true,
      }),
    );
    return (await get(resources.PODS, name)).spec.securityContext.seLinuxOptions?.level;
  }

  it.for([
    ['that admission gave the pod', {}, { seLinuxOptions: { level: 's0:c5,c6' } }, 's0:c5,c6'],
    ['that the runtime chose', { db: LABEL }, {}, 's0:c1,c2'],
    ['unset under AppArmor', { db: 'cri-containerd.apparmor.d (enforce)\nend\n' }, {}, undefined],
    ['unset if only the mover can tell that SELinux is off', { mover: '\nend\n' }, {}, undefined],
  ])('has the SELinux level %s', async ([, prints, securityContext, level]) => {
    expect(await start(prints, securityContext)).toBe(level);
  });

  it("is refused if SELinux is on and the member's level is unknown", async () => {
    await expect(start({ mover: LABEL })).rejects.toThrow('SELinux level of pod db-0');
  });
});

describe('on OpenShift', () => {
  it("an ordinary user's mover gets the assigned user, and changes no file's group", async () => {
    await given(...openShift());
    expect((await mover()).spec.securityContext).toMatchObject({
      runAsUser: ASSIGNED_ID,
      fsGroupChangePolicy: 'OnRootMismatch',
    });
  });

  it('a mover runs as root if anyuid is allowed', async () => {
    await given(...openShift(true));
    expect((await mover()).spec.securityContext).toEqual({ runAsUser: 0, runAsGroup: 0 });
  });

  it.for([
    ['nonroot-v2', ASSIGNED_ID],
    ['anyuid', undefined],
  ])("an administrator's loader has the user of members that may use %s", async ([granted, user]) => {
    await save();
    const rbac = 'rbac.authorization.k8s.io';
    const rule = { apiGroups: ['security.openshift.io'], resources: ['*'], resourceNames: [granted], verbs: ['use'] };
    await given(
      ...openShift(true),
      object(`${rbac}/v1`, 'ClusterRole', 'scc', { rules: [rule] }),
      object(`${rbac}/v1`, 'ClusterRoleBinding', 'scc', {
        roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'scc' },
        subjects: [{ kind: 'ServiceAccount', name: 'db', namespace: 'copy' }],
      }),
      ...requiring(
        `object.metadata.name != 'db-restore' || request.dryRun || object.spec.?securityContext.?runAsUser.orValue(0) == ${user ?? 0}`,
      ),
    );
    expect((await load({ namespace: 'copy' })).verified).toBe(true);
  });

  it("a pvc: store opens, but a workload's claim does not, even for reading", async () => {
    await given(
      ...openShift(),
      object('v1', 'PersistentVolumeClaim', 'store', { spec: SET.spec.volumeClaimTemplates[0].spec }),
    );
    const open = (address: string) =>
      cluster.operate((context) => withStore(address, { namespace: 'default' }, context, async () => 'open'));
    expect(await open('pvc:store')).toBe('open');
    await expect(open('pvc:data-db-0')).rejects.toThrow('holds the data of db-0');
  });
});

it.for(['Istio', 'Linkerd'] as const)("keeps %s's proxy and autoscalers away from a mover", async (mesh) => {
  await given(...injection(mesh));
  const { metadata, spec } = await mover();
  expect([spec.containers.length, spec.initContainers]).toEqual([1, undefined]);
  expect(metadata.annotations['karpenter.sh/do-not-disrupt']).toBe('true');
  expect(metadata.annotations['cluster-autoscaler.kubernetes.io/safe-to-evict']).toBe('false');
});

it('starts a mover although a policy forbids leaving the mesh', async () => {
  await given(...injection('Istio'), ...requiring("!('sidecar.istio.io/inject' in object.metadata.labels)"));
  expect((await mover()).spec.containers).toHaveLength(2);
});

it('refuses to copy a mounted OpenEBS volume, unless its class is shared', async () => {
  const provisioner = 'zfs.csi.openebs.io';
  const { spec } = await cluster.client.patch(at(resources.PERSISTENT_VOLUME_CLAIMS), 'data-db-0', 'merge', {
    metadata: { annotations: { 'volume.kubernetes.io/storage-provisioner': provisioner } },
  });
  const order = {
    set: await get(resources.STATEFUL_SETS, 'db'),
    options: { snapshots: 'never' },
    isCovered: () => false,
  };
  const plan = () => cluster.operate((context) => planVolumes(contextOf(context), order));
  await expect(plan()).rejects.toThrow('claim data-db-0 can be mounted only once');
  await cluster.client.delete(resources.STORAGE_CLASSES, spec.storageClassName);
  await given(
    object('storage.k8s.io/v1', 'StorageClass', spec.storageClassName, { provisioner, parameters: { shared: 'yes' } }),
  );
  expect((await plan()).groups).toHaveLength(2);
});

it('gives up on a mount that keeps failing, and quotes the error', async () => {
  const spec = { ...SET.spec.volumeClaimTemplates[0].spec, accessModes: ['ReadWriteOncePod'] };
  await given(
    object('v1', 'PersistentVolumeClaim', 'once', { spec }),
    object('v1', 'Pod', 'holder', {
      spec: { ...SET.spec.template.spec, volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'once' } }] },
    }),
  );
  const [set, holder] = [await get(resources.STATEFUL_SETS, 'db'), await get(resources.PODS, 'holder')];
  const journal = { state: { token: 'token', created: [] }, save: async () => {} };
  const wanted = { mounts: [{ volume: 'data', claim: 'once' }], readOnly: true, node: holder.spec.nodeName };
  await cluster.operate(async (context) => {
    const began = context.clock.monotonic();
    const error = await new Movers({ context: contextOf(context), journal }, set, {}, null).start(wanted).catch(String);
    expect(error).toContain('does not start: MountVolume.SetUp failed');
    expect(context.clock.monotonic() - began).toBeLessThan(90_000);
  });
});
