import { resources } from '../../src/testing/index.ts';
import { later, patch, patchSet, put, ready, remove, service, set, simulate, template, up } from './manifests.ts';
import type { Place, Situation } from './take.ts';

const NEVER_READY = simulate('never-ready');
const broken = async (place: Place): Promise<void> => {
  await up(place);
  await patchSet(place, { template: template({ annotations: NEVER_READY }) });
  await later(place, 5 * 60_000);
};
const undo = (place: Place): Promise<unknown> => patchSet(place, { template: { metadata: { annotations: null } } });
const ADD_PROBE = 's/^( *)- (image: .*)$/\\1- \\2\\n\\1  readinessProbe: {tcpSocket: {port: 80}}/';

export const SETS: readonly Situation[] = [
  {
    cause: 'stuck-rollout',
    setUp: broken,
    edit: '/never-ready/d',
    manualSteps: { 'replace-never-ready': undo },
  },
  {
    cause: 'stuck-rollout-trap',
    setUp: async (place) => {
      await broken(place);
      await undo(place);
    },
  },
  {
    cause: 'rollout-waits',
    setUp: async (place) => {
      await up(place, { spec: { podManagementPolicy: 'Parallel' } });
      await patchSet(place, { template: template({ annotations: NEVER_READY }) });
    },
  },
  {
    cause: 'condemned-wait',
    setUp: async (place) => {
      await up(place, { replicas: 3 });
      await place.cluster.pod('web-1', place.space).notReady();
      await place.cluster.pod('web-2', place.space).notReady();
      // A scale-down that still sees one of them as Ready would not get stuck.
      const sets = { ...resources.STATEFUL_SETS, namespace: place.space };
      await place.cluster.waitFor(sets, 'web', ({ status }) => status.readyReplicas === 1);
      await patchSet(place, { replicas: 1 });
    },
  },
  {
    cause: 'squatted-name',
    setUp: (place) =>
      put(
        place,
        {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: 'web-1' },
          spec: { containers: [{ name: 'c', image: 'c:1' }] },
        },
        service(),
        set(),
      ),
  },
  {
    cause: 'quota-exceeded',
    setUp: (place) =>
      put(
        place,
        { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'small' }, spec: { hard: { pods: '1' } } },
        service(),
        set(),
      ),
    edit: 's/pods: "1"/pods: "9"/',
  },
  {
    cause: 'service-account-missing',
    setUp: (place) => put(place, service(), set({ pod: { serviceAccountName: 'dba' } })),
    edit: 's/: dba$/: default/',
  },
  {
    cause: 'priority-class-missing',
    setUp: (place) => put(place, service(), set({ pod: { priorityClassName: place.space } })),
    edit: '/priorityClassName/d',
  },
  {
    cause: 'recreated-claim',
    readOnly: true,
    setUp: async (place) => {
      await up(place, { claims: true });
      await later(place);
      await remove(place, resources.PERSISTENT_VOLUME_CLAIMS, 'data-web-1');
      await remove(place, resources.PODS, 'web-1');
      await later(place);
    },
  },
  {
    cause: 'governing-service',
    when: 'it does not exist',
    setUp: (place) => put(place, set()),
  },
  {
    cause: 'partition-holds',
    setUp: async (place) => {
      await up(place);
      await patchSet(place, {
        updateStrategy: { rollingUpdate: { partition: 1 } },
        template: template({ container: { image: 'example/db:2' } }),
      });
      await later(place);
    },
  },
  {
    cause: 'partition-ahead',
    setUp: async (place) => {
      await up(place);
      await patchSet(place, {
        updateStrategy: { rollingUpdate: { partition: 1 } },
        template: template({ container: { image: 'example/db:2' } }),
      });
      await later(place);
      await patchSet(place, { updateStrategy: { rollingUpdate: { partition: 2 } } });
    },
  },
  {
    cause: 'partition-void',
    setUp: async (place) => {
      await up(place);
      await patchSet(place, { replicas: 0 });
      await later(place);
      await patchSet(place, {
        updateStrategy: { rollingUpdate: { partition: 2 } },
        template: template({ container: { image: 'example/db:2' } }),
      });
      await later(place);
      await patchSet(place, { replicas: 2 });
      await ready(place, 2);
    },
  },
  {
    cause: 'on-delete-outdated',
    again: true,
    setUp: async (place) => {
      await up(place, { spec: { updateStrategy: { type: 'OnDelete' } } });
      await patchSet(place, { template: template({ container: { image: 'example/db:2' } }) });
    },
  },
  {
    cause: 'reused-claim',
    setUp: async (place) => {
      await up(place, { claims: true });
      await later(place);
      await patchSet(place, { replicas: 1 });
      await later(place);
      await patchSet(place, { replicas: 2 });
      await ready(place, 2);
    },
  },
  {
    cause: 'orphaned-claims',
    setUp: async (place) => {
      await up(place, { claims: true });
      await patchSet(place, { replicas: 1 });
      await later(place);
    },
  },
  {
    cause: 'claim-orphaned',
    subject: 'pvc/data-web-1',
    gone: true,
    setUp: async (place) => {
      await up(place, { claims: true });
      await patchSet(place, { replicas: 1 });
      await later(place);
    },
  },
  {
    cause: 'floating-image',
    words: { VERSION: '17' },
    setUp: (place) => up(place, { container: { image: 'example/db' } }),
  },
  { cause: 'no-readiness', edit: ADD_PROBE, setUp: (place) => up(place) },
  { cause: 'no-budget', setUp: (place) => up(place) },
  {
    cause: 'set-terminating',
    gone: true,
    setUp: async (place) => {
      await up(place);
      await patch(place, resources.STATEFUL_SETS, 'web', { metadata: { finalizers: ['example.com/backup'] } });
      await remove(place, resources.STATEFUL_SETS, 'web');
      await later(place);
    },
  },
  {
    cause: 'creation-refused',
    when: 'by Pod Security',
    setUp: async (place) => {
      await place.cluster.client.patch(resources.NAMESPACES, place.space, 'merge', {
        metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } },
      });
      await put(place, service(), set({ pod: { hostNetwork: true } }));
    },
    edit: '/hostNetwork/d',
  },
  {
    cause: 'creation-refused',
    when: 'by a webhook whose server is gone',
    setUp: async (place) => {
      await place.cluster.apply({
        apiVersion: 'admissionregistration.k8s.io/v1',
        kind: 'ValidatingWebhookConfiguration',
        metadata: { name: place.space },
        webhooks: [
          {
            name: 'pods.example.com',
            clientConfig: { service: { namespace: place.space, name: 'gone' } },
            rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
            namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': place.space } },
            admissionReviewVersions: ['v1'],
            sideEffects: 'None',
          },
        ],
      });
      await put(place, service(), set());
    },
  },
  {
    cause: 'creation-refused',
    when: 'by a LimitRange',
    edit: 's/cpu: "4"/cpu: "1"/',
    setUp: (place) =>
      put(
        place,
        {
          apiVersion: 'v1',
          kind: 'LimitRange',
          metadata: { name: 'small' },
          spec: { limits: [{ type: 'Container', max: { cpu: '2' } }] },
        },
        service(),
        set({ container: { resources: { limits: { cpu: '4' } } } }),
      ),
  },
  {
    cause: 'creation-refused',
    when: 'because of its long name',
    subject: `sts/${'a'.repeat(60)}`,
    gone: true,
    setUp: (place) => put(place, { ...set(), metadata: { name: 'a'.repeat(60) } }),
  },
  {
    cause: 'governing-service',
    when: 'it selects others',
    setUp: (place) => put(place, service({ selector: { app: 'wbe' } }), set()),
  },
  {
    cause: 'overlapping-selectors',
    files: {
      'set.yaml': JSON.stringify({
        ...set(),
        spec: {
          ...(set() as { spec: object }).spec,
          selector: { matchLabels: { app: 'own' } },
          template: { ...template({}), metadata: { labels: { app: 'own' } } },
        },
      }),
    },
    setUp: async (place) => {
      await put(place, service(), { ...set(), metadata: { name: 'other' } });
      await up(place);
    },
  },
  {
    cause: 'parallel-crash-loop',
    setUp: (place) =>
      put(
        place,
        service(),
        set({
          annotations: { ...simulate('needs', 'web-0.web'), ...simulate('ready-after', '4m') },
          spec: { podManagementPolicy: 'Parallel' },
        }),
      ),
  },
];
