import { over } from '../../base/testing/objects.ts';
import { asContainer, type CheckCase, env, type FALSE_ALARMS, inTemplate, object, storageClass } from './cases.ts';

const secured = (securityContext: object, part: object = {}): object => asContainer({ securityContext, ...part });
const readOnly = { readOnlyRootFilesystem: true };
const data = { name: 'data', mountPath: '/var/lib/postgresql/data' };
const withScratch = (mountPath: string): object =>
  over(
    secured(readOnly, { volumeMounts: [data, { name: 'run', mountPath }] }),
    inTemplate({ volumes: [{ name: 'run', emptyDir: {} }] }),
  );
const initContainer = (part: object): object =>
  inTemplate({ initContainers: [{ name: 'init', image: 'busybox:1.37.0', volumeMounts: [data], ...part }] });
const fromKey = (key: string, part: object = {}): object =>
  asContainer({ env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'login', key, ...part } } }] });

const policy = (name: string, spec: object) =>
  object('networking.k8s.io/v1', 'NetworkPolicy', name, { spec: { podSelector: {}, ...spec } });
const denyAll = policy('deny-all', { policyTypes: ['Ingress', 'Egress'] });
const peers = [{ podSelector: { matchLabels: { app: 'db' } } }];
const allowPeers = policy('peers', { ingress: [{ from: peers }], egress: [{ to: peers }] });
const allowDns = policy('dns', { policyTypes: ['Egress'], egress: [{ ports: [{ port: 53, protocol: 'UDP' }] }] });

/** Pods that the API server accepts, but that cannot start or reach each other. */
export const STARTUP_CASES: readonly CheckCase[] = [
  {
    check: 'read-only-root',
    severity: 'warning',
    reason: 'ReadOnlyRootWithoutScratchVolume',
    params: { paths: ['/var/run/postgresql'] },
    set: secured(readOnly),
  },
  {
    check: 'read-only-root',
    severity: 'warning',
    params: { paths: ['/run/mysqld', '/tmp'] },
    set: secured(readOnly, { image: 'mariadb:11.4.2' }),
  },
  {
    check: 'read-only-root',
    severity: 'warning',
    params: { paths: ['/conf'] },
    set: secured(readOnly, { image: 'zookeeper:3.9.3' }),
  },
  {
    check: 'quantity-unit',
    severity: 'warning',
    reason: 'ByteQuantityTooSmall',
    params: { field: 'limits', quantity: '512m' },
    set: asContainer({ resources: { limits: { memory: '512m' } } }),
  },
  {
    check: 'quantity-unit',
    severity: 'warning',
    params: { name: 'init', quantity: '128' },
    set: initContainer({ resources: { limits: { memory: 128 } } }),
  },
  {
    check: 'quantity-unit',
    severity: 'risk',
    params: { field: 'requests' },
    set: asContainer({ resources: { requests: { memory: '512m' } } }),
  },
  {
    check: 'quantity-unit',
    severity: 'warning',
    reason: 'CpuQuantityTooLarge',
    set: asContainer({ resources: { requests: { cpu: '500M' } } }),
  },
  {
    check: 'quantity-unit',
    severity: 'risk',
    params: { kind: 'volumeClaimTemplate', resource: 'storage' },
    set: {
      spec: {
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { resources: { requests: { storage: '500m' } } } }],
      },
    },
  },
  {
    check: 'volume-not-writable',
    severity: 'warning',
    reason: 'NoFsGroup',
    params: { user: 999 },
    set: secured({ runAsUser: 999 }),
  },
  {
    check: 'volume-not-writable',
    severity: 'risk',
    reason: 'NoFsGroup',
    set: inTemplate({ securityContext: { runAsUser: 999 } }),
    others: [storageClass({ provisioner: 'nfs.csi.k8s.io' })],
  },
  {
    check: 'volume-not-writable',
    severity: 'warning',
    reason: 'NoFsGroup',
    set: asContainer({ image: 'bitnami/postgresql:17.2.0' }),
  },
  {
    check: 'volume-not-writable',
    severity: 'risk',
    params: { caveat: { kind: 'Script', name: 'init' } },
    set: over(secured({ runAsUser: 999 }), initContainer({ command: ['/prepare'] })),
  },
  {
    check: 'volume-not-writable',
    severity: 'risk',
    reason: 'DataMountReadOnly',
    set: asContainer({ volumeMounts: [{ ...data, readOnly: true }] }),
  },
  {
    check: 'starts-as-root',
    severity: 'warning',
    reason: 'RunAsNonRootWithUserZero',
    set: over(
      initContainer({ securityContext: { runAsUser: 0 } }),
      inTemplate({ securityContext: { runAsNonRoot: true } }),
    ),
  },
  {
    check: 'starts-as-root',
    severity: 'risk',
    reason: 'RunAsNonRootWithRootImage',
    set: secured({ runAsNonRoot: true }),
  },
  {
    check: 'starts-as-root',
    severity: 'risk',
    reason: 'EntrypointLacksCapabilities',
    params: { capabilities: ['SETGID', 'SETUID'] },
    set: secured({ capabilities: { drop: ['ALL'], add: ['CHOWN'] } }),
  },
  {
    check: 'password-missing',
    severity: 'warning',
    reason: 'SuperuserPasswordMissing',
    params: { variable: 'POSTGRES_PASSWORD' },
    set: asContainer({ envFrom: [] }),
  },
  {
    check: 'password-missing',
    severity: 'warning',
    params: { variable: 'MYSQL_ROOT_PASSWORD' },
    set: asContainer({ image: 'mysql:8.4.3', ...env({ MYSQL_PASSWORD: '$(A)' }) }),
  },
  {
    check: 'config-key-missing',
    severity: 'risk',
    reason: 'ReferencedKeyMissing',
    params: { kind: 'Secret', name: 'login', key: 'typo' },
    set: fromKey('typo'),
  },
  { check: 'name-too-long', severity: 'warning', reason: 'NameTooLong', set: { metadata: { name: 'a'.repeat(60) } } },
  {
    check: 'unknown-field',
    severity: 'warning',
    reason: 'FieldMisplaced',
    params: { fields: ['spec.template.spec.containers[0].securityContext.fsGroup'] },
    set: secured({ fsGroup: 999 }),
  },
  { check: 'unknown-field', severity: 'risk', reason: 'FieldUnknown', set: { spec: { addedNextYear: true } } },
  {
    check: 'network-policy-blocks',
    severity: 'warning',
    reason: 'NetworkPolicyBlocksPeers',
    params: { policies: ['deny-all'], blocksDns: true },
    others: [denyAll],
  },
  {
    check: 'network-policy-blocks',
    severity: 'warning',
    params: { port: 5432, blocksDns: false },
    others: [policy('metrics', { ingress: [{ ports: [{ port: 9187 }] }] })],
  },
  {
    check: 'network-policy-blocks',
    severity: 'risk',
    reason: 'NetworkPolicyBlocksPeers',
    set: asContainer({ image: 'shop:1.0.0' }),
    others: [denyAll],
  },
  { check: 'network-policy-blocks', severity: 'risk', reason: 'NetworkPolicyBlocksDns', others: [denyAll, allowPeers] },
];

export const STARTUP_FALSE_ALARMS: typeof FALSE_ALARMS = [
  ['read-only-root', 'the socket directory has a volume', withScratch('/var/run/postgresql')],
  ['read-only-root', '/run has a volume', withScratch('/run')],
  ['read-only-root', 'the socket is moved', secured(readOnly, { args: ['-c', 'unix_socket_directories='] })],
  ['quantity-unit', 'm is the unit of CPU', asContainer({ resources: { limits: { cpu: '500m', memory: '512M' } } })],
  ['volume-not-writable', 'fsGroup is set', inTemplate({ securityContext: { runAsUser: 999, fsGroup: 999 } })],
  [
    'volume-not-writable',
    'an init container runs chown',
    over(secured({ runAsUser: 999 }), initContainer({ command: ['chown', '999', data.mountPath] })),
  ],
  ['starts-as-root', 'a user is set', secured({ runAsNonRoot: true, runAsUser: 999, capabilities: { drop: ['ALL'] } })],
  ['password-missing', 'an unread Secret may set it', asContainer({ envFrom: [{ secretRef: { name: 'elsewhere' } }] })],
  ['password-missing', 'an init container may provide the data', over(asContainer({ envFrom: [] }), initContainer({}))],
  ['config-key-missing', 'the key exists', fromKey('POSTGRES_PASSWORD')],
  ['config-key-missing', 'the key is optional', fromKey('typo', { optional: true })],
  ['name-too-long', 'the name has 52 characters', { metadata: { name: 'a'.repeat(52) } }],
  ['network-policy-blocks', 'other policies allow peers and DNS', {}, [denyAll, allowPeers, allowDns]],
  ['network-policy-blocks', 'a single replica has no peers', { spec: { replicas: 1 } }, [denyAll, allowDns]],
];
