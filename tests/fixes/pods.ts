import { resources } from '../../src/testing/index.ts';
import { later, patch, put, ready, remove, service, set, simulate, up } from './manifests.ts';
import type { Place, Situation } from './take.ts';

const probe = (more: object = {}): object => ({
  tcpSocket: { port: 5432 },
  periodSeconds: 10,
  failureThreshold: 3,
  ...more,
});
const waitsFor = (host: string): object => ({
  pod: {
    initContainers: [
      { name: 'peers', image: 'example/db:1', command: ['sh', '-c', `until getent hosts ${host}; do sleep 1; done`] },
    ],
  },
});
const barePod = (name: string, more: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { containers: [{ name: 'c', image: 'c:1' }], ...more },
});

const LOGIN = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'login' }, stringData: { password: 'first' } };

export const PODS: readonly Situation[] = [
  {
    cause: 'image-pull',
    when: 'an invalid name',
    words: { IMAGE: 'example/db:2' },
    setUp: (place) => put(place, service(), set({ container: { image: 'example/db:$VERSION' } })),
  },
  {
    cause: 'image-pull',
    when: 'a registry that needs credentials',
    words: {
      IMAGE: 'example/db:2',
      NAME: 'registry',
      REGISTRY: 'registry.example.com',
      USER: 'me',
      PASSWORD: 'secret',
    },
    setUp: async (place) => {
      await up(place);
      await patch(place, resources.PODS, 'web-1', {
        metadata: { annotations: { ...simulate('image-error', '401 Unauthorized'), ...simulate('exit-after', '1s') } },
      });
    },
  },
  {
    cause: 'config-missing',
    when: 'a ConfigMap in envFrom',
    words: { KEY: 'a', VALUE: 'b' },
    setUp: (place) => put(place, service(), set({ container: { envFrom: [{ configMapRef: { name: 'settings' } }] } })),
  },
  {
    cause: 'config-missing',
    when: 'a Secret as a volume',
    words: { KEY: 'a', VALUE: 'b' },
    setUp: (place) =>
      put(place, service(), set({ pod: { volumes: [{ name: 's', secret: { secretName: 'passwords' } }] } })),
  },
  {
    cause: 'config-missing',
    when: 'a key',
    edit: 's/^data:$/data:\\n  size: "3"/',
    setUp: (place) =>
      put(
        place,
        { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { other: '1' } },
        service(),
        set({
          container: { env: [{ name: 'SIZE', valueFrom: { configMapKeyRef: { name: 'settings', key: 'size' } } }] },
        }),
      ),
  },
  {
    cause: 'out-of-memory',
    words: { MORE: '1Gi' },
    setUp: (place) =>
      put(
        place,
        service(),
        set({ annotations: simulate('memory', '200Mi'), container: { resources: { limits: { memory: '100Mi' } } } }),
      ),
  },
  {
    cause: 'liveness-kills',
    setUp: (place) =>
      put(
        place,
        service(),
        set({
          annotations: simulate('recovery', '2m'),
          container: { livenessProbe: probe(), readinessProbe: probe() },
        }),
      ),
  },
  {
    cause: 'startup-kills',
    edit: 's/failureThreshold: 3/failureThreshold: 30/',
    setUp: (place) =>
      put(place, service(), set({ annotations: simulate('recovery', '2m'), container: { startupProbe: probe() } })),
  },
  {
    cause: 'prestop-overruns',
    subject: 'pod/web-0',
    setUp: (place) => up(place, { container: { lifecycle: { preStop: { sleep: { seconds: 5 } } } } }),
  },
  {
    cause: 'pod-finalizer',
    setUp: async (place) => {
      await up(place);
      await patch(place, resources.PODS, 'web-1', { metadata: { finalizers: ['example.com/backup'] } });
      await remove(place, resources.PODS, 'web-1');
      await later(place);
    },
  },
  {
    cause: 'pod-failed',
    subject: 'pod/once',
    gone: true,
    setUp: (place) =>
      put(place, {
        ...barePod('once', { restartPolicy: 'Never' }),
        metadata: { name: 'once', annotations: { ...simulate('exit-after', '1s'), ...simulate('exit-code', '1') } },
      }),
  },
  {
    cause: 'unscheduled-silent',
    setUp: (place) =>
      put(place, service(), set({ replicas: 1, pod: { schedulingGates: [{ name: 'example.com/wait' }] } })),
  },
  {
    cause: 'peers-unnamed',
    when: 'all at once',
    setUp: (place) =>
      put(place, service(), set({ ...waitsFor('web-1.web'), spec: { podManagementPolicy: 'Parallel' } })),
  },
  {
    cause: 'peers-unnamed',
    when: 'in order',
    setUp: (place) => put(place, service(), set(waitsFor('web-0.web'))),
  },
  {
    cause: 'crash-loop',
    readOnly: true,
    setUp: (place) => put(place, service(), set({ annotations: simulate('crash-loop') })),
  },
  {
    cause: 'not-ready',
    readOnly: true,
    setUp: (place) => put(place, service(), set({ annotations: simulate('never-ready') })),
  },
  {
    cause: 'readiness-fails',
    readOnly: true,
    setUp: (place) =>
      put(place, service(), set({ annotations: simulate('recovery', '5h'), container: { readinessProbe: probe() } })),
  },
  {
    cause: 'readiness-gate',
    readOnly: true,
    setUp: (place) => put(place, service(), set({ pod: { readinessGates: [{ conditionType: 'example.com/fit' }] } })),
  },
  {
    cause: 'init-container',
    readOnly: true,
    setUp: (place) =>
      put(
        place,
        service(),
        set({
          annotations: simulate('init-exit-code', '1'),
          pod: { initContainers: [{ name: 'first', image: 'db:1' }] },
        }),
      ),
  },
  {
    cause: 'unschedulable-claims',
    subject: 'pod/alone',
    readOnly: true,
    setUp: (place) =>
      put(place, barePod('alone', { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'forgotten' } }] })),
  },
  {
    cause: 'unschedulable-resources',
    words: { LESS: '1' },
    setUp: (place) => put(place, service(), set({ container: { resources: { requests: { cpu: '9999' } } } })),
  },
  {
    cause: 'unschedulable-affinity',
    words: { NODE: 'node-1' },
    setUp: (place) => put(place, service(), set({ pod: { nodeSelector: { [`example.com/${place.space}`]: 'yes' } } })),
  },
  {
    cause: 'unschedulable-peers',
    edit: `s/required(DuringScheduling.*)/preferred\\1/
/preferredDuring/,/topologyKey/ {
  s/^( *)- labelSelector:/\\1- {weight: 1, podAffinityTerm: {topologyKey: kubernetes.io\\/hostname, labelSelector: {matchLabels: {app: web}}}}/
  /matchLabels:$/d
  /app: web$/d
  /^ *topologyKey/d
}`,
    setUp: (place) =>
      put(
        place,
        service(),
        set({
          replicas: 4,
          pod: {
            affinity: {
              podAntiAffinity: {
                requiredDuringSchedulingIgnoredDuringExecution: [
                  { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'web' } } },
                ],
              },
            },
          },
        }),
      ),
  },
  {
    cause: 'unschedulable-spread',
    edit: 's/DoNotSchedule/ScheduleAnyway/; /minDomains/d',
    setUp: (place) =>
      put(
        place,
        service(),
        set({
          replicas: 4,
          pod: {
            topologySpreadConstraints: [
              {
                maxSkew: 1,
                minDomains: 9,
                topologyKey: 'kubernetes.io/hostname',
                whenUnsatisfiable: 'DoNotSchedule',
                labelSelector: { matchLabels: { app: 'web' } },
              },
            ],
          },
        }),
      ),
  },
  {
    cause: 'unschedulable-ports',
    edit: '/hostPort/d',
    setUp: (place) =>
      put(
        place,
        service(),
        set({
          replicas: 4,
          container: { ports: [{ containerPort: 5432, hostPort: 20000 + (place.cluster.now() % 10000) }] },
        }),
      ),
  },
  {
    cause: 'service-port',
    subject: 'svc/web',
    edit: 's/targetPort: sql/targetPort: 5432/',
    setUp: async (place) => {
      await put(place, service({ ports: [{ port: 5432, targetPort: 'sql' }] }), set());
      await ready(place, 2);
    },
  },
  {
    cause: 'service-port-unused',
    subject: 'svc/web',
    edit: 's/targetPort: 5433/targetPort: 5432/',
    setUp: async (place) => {
      await put(
        place,
        service({ clusterIP: '', ports: [{ port: 5432, targetPort: 5433 }] }),
        set({ container: { ports: [{ containerPort: 5432 }] } }),
      );
      await ready(place, 2);
    },
  },
  {
    cause: 'next-start-fails',
    words: { FILE: 'login.json' },
    files: { 'login.json': JSON.stringify(LOGIN) },
    setUp: async (place) => {
      await put(place, LOGIN);
      await up(place, { container: { envFrom: [{ secretRef: { name: 'login' } }] } });
      await remove(place, resources.SECRETS, 'login');
    },
  },
  {
    cause: 'service-without-pods',
    subject: 'svc/web',
    edit: 's/app: wbe/app: web/',
    setUp: async (place) => {
      await put(place, service({ selector: { app: 'wbe' } }), set());
      await ready(place, 2);
    },
  },
];

const budget = (name: string, spec: object): object => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name },
  spec: { selector: { matchLabels: { app: 'web' } }, ...spec },
});

export const BUDGETS: readonly Situation[] = [
  {
    cause: 'budget-empty',
    subject: 'pdb/web',
    readOnly: true,
    setUp: (place) => put(place, budget('web', { maxUnavailable: 1 })),
  },
  {
    cause: 'budget-zero',
    subject: 'pdb/web',
    setUp: async (place) => {
      await up(place);
      await put(place, budget('web', { minAvailable: 2 }));
    },
  },
  {
    cause: 'budget-overlap',
    subject: 'pdb/web',
    words: { NAME: 'other' },
    setUp: async (place) => {
      await up(place);
      await put(place, budget('web', { maxUnavailable: 1 }), budget('other', { maxUnavailable: 1 }));
    },
  },
];

const KEPT = { persistentVolumeReclaimPolicy: 'Retain' };
const classOf = (name: string, more: object = {}): string =>
  JSON.stringify({ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name }, ...more });
const LOCAL = { provisioner: 'perdure.dev/local', volumeBindingMode: 'WaitForFirstConsumer' };
const volume = (name: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name },
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: '/data' },
    ...KEPT,
    ...spec,
  },
});
const staticClass = ({ cluster, space }: Place): Promise<unknown> =>
  cluster.apply({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: space },
    provisioner: 'kubernetes.io/no-provisioner',
  });
const volumeName = async ({ cluster, space }: Place, claim: string): Promise<string> =>
  (await cluster.client.get({ ...resources.PERSISTENT_VOLUME_CLAIMS, namespace: space }, claim)).spec.volumeName;

/** The deleted volumes, by namespace. */
const lost = new Map<string, string>();

export const CLAIMS: readonly Situation[] = [
  {
    cause: 'claim-class-missing',
    words: { CLASS: 'standard' },
    files: {
      'storage-class.yaml': ({ space }) => classOf(space, LOCAL),
    },
    setUp: (place) => put(place, service(), set({ claims: { storageClassName: place.space } })),
  },
  {
    cause: 'claim-no-volume',
    files: {
      'volume.yaml': ({ space }) => JSON.stringify(volume(`${space}-new`, { storageClassName: space })),
    },
    setUp: async (place) => {
      await staticClass(place);
      const { cluster, space } = place;
      const claimRef = { namespace: space, name: 'earlier', uid: 'gone' };
      await cluster.apply(volume(`${space}-old`, { storageClassName: space, claimRef }));
      await later(place);
      await put(place, service(), set({ replicas: 1, claims: { storageClassName: space } }));
    },
  },
  {
    cause: 'claim-named-volume',
    files: { 'volume.yaml': ({ space }) => JSON.stringify(volume(`${space}-own`, { storageClassName: space })) },
    setUp: async (place) => {
      await staticClass(place);
      const claims = { storageClassName: place.space, volumeName: `${place.space}-own` };
      await put(place, service(), set({ replicas: 1, claims }));
    },
  },
  {
    cause: 'claim-terminating',
    setUp: async (place) => {
      await up(place, { claims: true });
      await remove(place, resources.PERSISTENT_VOLUME_CLAIMS, 'data-web-1');
      await later(place);
    },
    subject: 'pvc/data-web-1',
    manualSteps: {
      Retain: (place) => remove(place, resources.PODS, 'web-1'),
    },
  },
  {
    cause: 'recreated-claim',
    when: 'whose volume was retained',
    setUp: replaced,
  },
  {
    cause: 'claim-recreated',
    subject: 'pvc/data-web-1',
    setUp: replaced,
  },
  {
    cause: 'claim-no-class',
    subject: 'pvc/own',
    when: 'with an empty storageClassName',
    gone: true,
    setUp: (place) =>
      put(place, {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'own' },
        spec: { storageClassName: '', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      }),
  },
  {
    cause: 'claim-lost',
    files: { 'volume.yaml': ({ space }) => lost.get(space)! },
    setUp: async (place) => {
      await up(place, { claims: true });
      const name = await volumeName(place, 'data-web-1');
      const { client } = place.cluster;
      const { apiVersion, kind, spec } = await client.get(resources.PERSISTENT_VOLUMES, name);
      lost.set(place.space, JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
      await client.delete(resources.PERSISTENT_VOLUMES, name);
      await client.patch(resources.PERSISTENT_VOLUMES, name, 'merge', { metadata: { finalizers: null } });
      await later(place);
    },
    subject: 'pvc/data-web-1',
  },
];

/** A member whose claim was deleted and recreated, and whose volume is retained. */
async function replaced(place: Place): Promise<void> {
  await up(place, { claims: true });
  const name = await volumeName(place, 'data-web-1');
  await place.cluster.client.patch(resources.PERSISTENT_VOLUMES, name, 'merge', { spec: KEPT });
  await later(place);
  await remove(place, resources.PERSISTENT_VOLUME_CLAIMS, 'data-web-1');
  await remove(place, resources.PODS, 'web-1');
  await later(place);
}
