import type { Observed, Referenced } from '../../base/observed.ts';
import { changed, container, creating, healthy, NOW, pod, service, set } from '../../base/testing/objects.ts';
import { reporting } from '../../base/testing/reports.ts';
import { at, type Case } from './cases.ts';

const subject = at('sts/web');
const client = (spec: object): Observed =>
  changed(healthy(), {
    services: [
      service({ metadata: { name: 'client' }, spec: { clusterIP: '10.0.0.1', ports: [{ port: 5432 }], ...spec } }),
    ],
  });

function withSecret(secret: Pick<Referenced, 'keys' | 'writtenAt'>, optional = false): Observed {
  const spec = {
    containers: [
      container({ env: [{ name: 'P', valueFrom: { secretKeyRef: { name: 'login', key: 'p', optional } } }] }),
    ],
  };
  return {
    ...changed(healthy(), { statefulSets: [set({ spec: { template: { spec } } })], pods: [pod(1, { spec })] }),
    referenced: [{ kind: 'Secret', namespace: 'shop', name: 'login', ...secret }],
  };
}

const quiet = (name: string, world: Observed, never: string): Case => ({
  name,
  subject,
  world,
  path: [],
  state: 'fine',
  says: '',
  never,
});

/** Mostly problems that leave every pod Ready. */
export const READY_CASES: readonly Case[] = [
  {
    name: 'a numeric targetPort that nothing uses',
    subject: at('svc/client'),
    world: client({ ports: [{ port: 5432, targetPort: 5433 }] }),
    path: ['service-port-unused'],
    state: 'warned',
    reason: 'TargetPortNotDeclared',
    says: 'connections to targetPort 5433 (of port 5432) are probably refused: the selected pods are known to use only 5432',
  },
  {
    name: 'a client Service with a wrong selector',
    subject,
    world: client({ selector: { app: 'wbe' } }),
    path: ['service-broken'],
    state: 'warned',
    reason: 'ServiceBroken',
    says: 'Service client: no pod in namespace shop matches the selector app=wbe, so the Service has no endpoints',
  },
  {
    name: 'a client Service with a wrong port name',
    subject,
    world: client({ ports: [{ port: 5432, targetPort: 'sql' }] }),
    path: ['service-broken'],
    state: 'warned',
    reason: 'ServiceBroken',
    says: 'Service client: no selected pod declares targetPort sql (of port 5432)',
  },
  quiet("the database's own port need not be declared", client({}), 'ServiceBroken'),
  quiet(
    'the empty Service of another application',
    client({ selector: { app: 'api' }, ports: [{ port: 80 }] }),
    'ServiceBroken',
  ),
  {
    name: 'a Secret was deleted under running pods',
    subject,
    world: withSecret({ keys: null }),
    path: ['next-start-fails'],
    state: 'fine',
    reason: 'RequiredObjectMissing',
    says: 'the next start will fail: Secret login does not exist',
  },
  {
    name: 'a key was removed under a running pod',
    subject: at('pod/web-1'),
    world: withSecret({ keys: ['q'] }),
    path: ['next-start-fails'],
    state: 'fine',
    reason: 'RequiredObjectMissing',
    says: 'the next start will fail: Secret login has no key p',
  },
  quiet('an optional Secret is missing', withSecret({ keys: null }, true), 'RequiredObjectMissing'),
  {
    name: 'a Secret changed under a running pod',
    subject,
    world: withSecret({ keys: ['p'], writtenAt: NOW }),
    path: ['config-changed'],
    state: 'fine',
    reason: 'ConfigChangedSinceStart',
    says: 'Secret login changed after web-1 started; a restarted pod may get values that its peers or its data do not match',
  },
  quiet('a Secret is older than the pods', withSecret({ keys: ['p'], writtenAt: 1 }), 'ConfigChangedSinceStart'),
  {
    name: 'an autoscaler sets the replicas',
    subject,
    world: {
      ...healthy(),
      beside: [
        {
          apiVersion: 'autoscaling/v2',
          kind: 'HorizontalPodAutoscaler',
          metadata: { name: 'web', namespace: 'shop' },
          spec: { scaleTargetRef: { kind: 'StatefulSet', name: 'web' }, minReplicas: 3, maxReplicas: 5 },
        },
      ],
    },
    path: ['autoscaled'],
    state: 'fine',
    reason: 'ReplicasSetByAutoscaler',
    says: 'HorizontalPodAutoscaler web keeps the replicas between 3 and 5',
  },
  {
    name: 'a replication slot fills a volume',
    subject,
    world: {
      ...healthy(),
      reports: reporting(
        false,
        { role: 'leader', retained: [{ name: 'old', bytes: 2 ** 33, active: false }] },
        {},
        {},
      ).reports.map((each) => ({ ...each, profile: 'postgresql' })),
      volumeUsage: [{ namespace: 'shop', claim: 'data-web-0', capacityBytes: 1e10, availableBytes: 5e8 }],
    },
    path: ['claims-unhealthy', 'log-retained'],
    state: 'warned',
    reason: 'SlotRetainsLog',
    says: 'inactive replication slot old of web-0 holds 8 GiB of WAL, so a larger volume would fill up too',
    ways: [['pg_drop_replication_slot', 'loses data of slot old']],
  },
  {
    name: 'credentials do not help a node that does not pull',
    subject: at('pod/web-2'),
    world: changed(healthy(), {
      pods: [pod(2, creating(60, { reason: 'ErrImagePull', message: 'not in the local store' }))],
    }),
    path: ['image-pull'],
    state: 'blocked',
    reason: 'ImagePullFailed',
    says: 'container db cannot pull image postgres:17 (ErrImagePull): not in the local store',
    ways: [['perdure image load', 'keeps data']],
    never: 'docker-registry',
  },
];
