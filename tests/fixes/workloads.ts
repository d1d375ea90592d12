import { resources } from '../../src/testing/index.ts';
import { later, patch, put, remove, service, set, simulate, template, up } from './manifests.ts';
import type { Place, Situation } from './take.ts';

type Options = Parameters<typeof template>[0];

const selector = { matchLabels: { app: 'web' } };

const deployment = (options: Options = {}): object => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { selector, template: template(options), ...options.spec },
});

const jobSpec = ({ spec, ...options }: Options = {}): object => ({
  template: template({ ...options, pod: { restartPolicy: 'Never' } }),
  ...spec,
});
const job = (options?: Options): object => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'nightly' },
  spec: jobSpec(options),
});

const onNode = (name: string) => ({ nodeSelector: { 'kubernetes.io/hostname': name } });

async function rollOut(place: Place, before: Options, after: Options): Promise<void> {
  await put(place, deployment(before));
  await later(place);
  await put(place, deployment(after));
}

async function holdAndDelete(place: Place, resource: object): Promise<void> {
  await patch(place, resource, 'web', { metadata: { finalizers: ['example.com/backup'] } });
  await remove(place, resource, 'web');
}

/** A Deployment with one claim moves to another node. */
async function moveWithClaim(place: Place, accessMode: string): Promise<void> {
  await place.cluster.apply({
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: place.space },
    provisioner: 'perdure.dev/local',
    parameters: { scope: 'cluster' },
  });
  await put(place, {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data' },
    spec: { storageClassName: place.space, accessModes: [accessMode], resources: { requests: { storage: '1Gi' } } },
  });
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  await rollOut(place, { pod: { volumes, ...onNode('node-1') } }, { pod: { volumes, ...onNode('node-2') } });
}

const subject = 'deploy/web';

/** Workloads other than StatefulSets, and a StatefulSet's neighbours. */
export const WORKLOADS: readonly Situation[] = [
  {
    cause: 'volume-attach',
    when: 'in a rolling update',
    subject,
    setUp: (place) => moveWithClaim(place, 'ReadWriteOnce'),
  },
  {
    cause: 'unschedulable-claims',
    when: 'in a rolling update',
    subject,
    setUp: (place) => moveWithClaim(place, 'ReadWriteOncePod'),
  },
  {
    cause: 'out-of-memory',
    when: 'in a Deployment',
    subject,
    words: { MORE: '1Gi' },
    setUp: (place) =>
      put(
        place,
        deployment({
          annotations: simulate('memory', '200Mi'),
          container: { resources: { limits: { memory: '100Mi' } } },
        }),
      ),
  },
  {
    cause: 'deployment-rollout',
    when: 'past its deadline',
    subject,
    setUp: (place) => rollOut(place, {}, { annotations: simulate('never-ready') }),
  },
  {
    cause: 'deployment-rollout',
    when: 'paused',
    subject,
    setUp: async (place) => {
      await rollOut(place, {}, { spec: { paused: true }, container: { image: 'example/db:2' } });
      await later(place);
    },
  },
  {
    cause: 'workload-creation-refused',
    subject,
    edit: 's/: dba$/: default/',
    setUp: (place) => put(place, deployment({ pod: { serviceAccountName: 'dba' } })),
  },
  {
    cause: 'workload-terminating',
    subject,
    gone: true,
    setUp: async (place) => {
      await put(place, deployment());
      await holdAndDelete(place, resources.DEPLOYMENTS);
    },
  },
  {
    cause: 'object-terminating',
    subject: 'svc/web',
    gone: true,
    setUp: async (place) => {
      await put(place, service());
      await holdAndDelete(place, resources.SERVICES);
    },
  },
  {
    cause: 'daemon-set-placement',
    subject: 'ds/web',
    readOnly: true,
    setUp: (place) => put(place, { ...deployment({ pod: onNode('none') }), kind: 'DaemonSet' }),
  },
  {
    cause: 'job-state',
    when: 'suspended',
    subject: 'job/nightly',
    setUp: (place) => put(place, job({ spec: { suspend: true } })),
  },
  {
    cause: 'job-state',
    when: 'failed',
    subject: 'job/nightly',
    readOnly: true,
    setUp: (place) =>
      put(
        place,
        job({
          annotations: { ...simulate('exit-after', '1s'), ...simulate('exit-code', '1') },
          spec: { backoffLimit: 0 },
        }),
      ),
  },
  {
    cause: 'cron-job-suspended',
    subject: 'cj/nightly',
    setUp: (place) =>
      put(place, {
        ...job(),
        kind: 'CronJob',
        spec: { schedule: '0 0 1 7 *', suspend: true, jobTemplate: { spec: jobSpec() } },
      }),
  },
  {
    cause: 'budget-unsynced',
    subject: 'pdb/web',
    setUp: async (place) => {
      await up(place);
      await put(place, job());
      await later(place);
      await put(place, {
        apiVersion: 'policy/v1',
        kind: 'PodDisruptionBudget',
        metadata: { name: 'web' },
        spec: { selector, maxUnavailable: 1 },
      });
      const budgets = { ...resources.POD_DISRUPTION_BUDGETS, namespace: place.space };
      await place.cluster.waitFor(
        budgets,
        'web',
        ({ status }) => status?.conditions?.[0]?.message === 'jobs.batch does not implement the scale subresource',
      );
    },
  },
  {
    cause: 'service-selects-jobs',
    subject: 'svc/web',
    readOnly: true,
    setUp: (place) => put(place, service(), set(), job({ annotations: simulate('exit-after', '5h') })),
  },
  {
    cause: 'recent-restarts',
    readOnly: true,
    setUp: (place) => put(place, service(), set({ replicas: 1, annotations: simulate('exit-after', '15m') })),
  },
  {
    cause: 'claims-smaller',
    setUp: async (place) => {
      await up(place, { claims: true });
      const sets = { ...resources.STATEFUL_SETS, namespace: place.space };
      await place.cluster.client.delete(sets, 'web', { propagationPolicy: 'Orphan' });
      await later(place);
      await up(place, { claims: { resources: { requests: { storage: '5Gi' } } } });
    },
  },
];
