import { over } from '../../base/testing/objects.ts';
import {
  asContainer,
  backup,
  budget,
  type CheckCase,
  env,
  type FALSE_ALARMS,
  inTemplate,
  mount,
  object,
} from './cases.ts';

const unreplicated = asContainer({ args: [] });
const autoscaler = (minReplicas: number) =>
  object('autoscaling/v2', 'HorizontalPodAutoscaler', 'db', {
    spec: { scaleTargetRef: { kind: 'StatefulSet', name: 'db' }, minReplicas, maxReplicas: 5 },
  });
const withoutReplicas = { spec: { replicas: undefined } };
const owned = {
  metadata: {
    ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'Cluster', name: 'shop', uid: '1', controller: true }],
  },
};
const annotated = (annotations: object): object => ({ spec: { template: { metadata: { annotations } } } });
const joinJob = object('batch/v1', 'Job', 'join', {
  spec: { template: { spec: { containers: [{ name: 'join', args: ['db-1.db'] }] } } },
});
const caveat = (kind: string) => ({ caveat: { kind } });

/**
 * Cases in which something outside the manifest, such as an operator, may set the field that a check reads. The finding
 * then gets a caveat and a lower severity, so that it does not fail a build by default.
 */
export const CAVEAT_CASES: readonly CheckCase[] = [
  {
    check: 'data-beside-mount',
    // A predicted loss of data keeps its severity.
    severity: 'warning',
    reason: 'ImageVolumeHidesMount',
    params: caveat('EnvFrom'),
    set: asContainer({
      env: [],
      envFrom: [{ secretRef: { name: 'elsewhere' } }],
      ...mount('data', '/var/lib/postgresql'),
    }),
  },
  {
    check: 'data-not-kept',
    severity: 'note',
    reason: 'DataDirectoryUnknown',
    params: caveat('Variable'),
    set: asContainer({ env: [{ name: 'PGDATA', valueFrom: { secretKeyRef: { name: 'elsewhere', key: 'path' } } }] }),
  },
  {
    check: 'budget-zero',
    severity: 'risk',
    params: caveat('Autoscaler'),
    set: withoutReplicas,
    others: [budget({ minAvailable: 1 }), autoscaler(1)],
  },
  {
    check: 'budget-zero',
    severity: 'risk',
    params: caveat('Operator'),
    set: owned,
    others: [budget({ maxUnavailable: 0 })],
  },
  { check: 'members-apart', severity: 'risk', params: caveat('Operator'), set: over(unreplicated, owned) },
  { check: 'members-apart', severity: 'risk', params: caveat('Job'), set: unreplicated, others: [joinJob] },
  {
    check: 'members-apart',
    severity: 'risk',
    params: caveat('Image'),
    set: asContainer({ image: 'team/postgres:17.2', args: [], envFrom: [] }),
  },
  {
    check: 'password-missing',
    severity: 'risk',
    params: caveat('Injector'),
    set: over(asContainer({ envFrom: [] }), annotated({ 'secrets.test/inject': 'true' })),
  },
  {
    check: 'password-missing',
    severity: 'warning',
    set: over(asContainer({ envFrom: [] }), annotated({ 'sidecar.istio.io/inject': 'true' })),
  },
  {
    check: 'two-voters',
    severity: 'risk',
    params: caveat('EnvFrom'),
    set: over(asContainer({ image: 'elasticsearch:8.17.0', envFrom: [{ configMapRef: { name: 'roles' } }] }), {
      spec: { replicas: 2 },
    }),
  },
  {
    check: 'heap-too-large',
    severity: 'risk',
    params: caveat('Autoscaler'),
    set: asContainer(env({ JAVA_OPTS: '-Xmx8g' })),
    others: [
      object('autoscaling.k8s.io/v1', 'VerticalPodAutoscaler', 'db', {
        spec: { targetRef: { kind: 'StatefulSet', name: 'db' } },
      }),
    ],
  },
  {
    check: 'backup-not-kept',
    severity: 'risk',
    params: caveat('Script'),
    others: [backup('pg_dumpall -h db-0.db > /tmp/db.sql; /scripts/store.sh')],
  },
];

export const CAVEAT_FALSE_ALARMS: typeof FALSE_ALARMS = [
  ['one-member', 'an autoscaler keeps three replicas', withoutReplicas, [autoscaler(3)]],
  [
    'no-memory-request',
    'a LimitRange sets a default',
    asContainer({ resources: {} }),
    [object('v1', 'LimitRange', 'defaults', { spec: { limits: [{ type: 'Container', default: { memory: '1Gi' } }] } })],
  ],
  [
    'no-memory-request',
    'the pod has a request',
    over(asContainer({ resources: {} }), inTemplate({ resources: { requests: { memory: '1Gi' } } })),
  ],
];
