import type { KubeObject } from '../../../schema/object.ts';
import { over } from '../../base/testing/objects.ts';
import type { CheckSeverity } from '../rule.ts';

const labels = { app: 'db' };
const selector = { matchLabels: labels };

export const container = (part: object = {}): object => ({
  name: 'db',
  image: 'postgres:17.2',
  args: ['-cprimary_conninfo=host=db-0.db'],
  env: [{ name: 'PGDATA', value: '/var/lib/postgresql/data/pgdata' }],
  envFrom: [{ secretRef: { name: 'login' } }],
  ports: [{ name: 'sql', containerPort: 5432 }],
  resources: { requests: { cpu: '1', memory: '4Gi' }, limits: { memory: '4Gi' } },
  readinessProbe: { exec: { command: ['pg_isready'] }, timeoutSeconds: 5 },
  volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }],
  ...part,
});

export const inTemplate = (spec: object): object => ({ spec: { template: { spec } } });
export const asContainer = (part: object): object => inTemplate({ containers: [container(part)] });

export const object = (apiVersion: string, kind: string, name: string, rest: object): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name },
  ...rest,
});

export const storageClass = (part: object = {}): KubeObject =>
  object('storage.k8s.io/v1', 'StorageClass', 'fast', {
    provisioner: 'ebs.csi.aws.com',
    parameters: { encrypted: 'true' },
    reclaimPolicy: 'Retain',
    volumeBindingMode: 'WaitForFirstConsumer',
    allowVolumeExpansion: true,
    ...part,
  });

export const budget = (spec: object): KubeObject =>
  object('policy/v1', 'PodDisruptionBudget', 'db', { spec: { selector, ...spec } });

/** A CronJob that runs a script. */
const job = (name: string, script: string, pod: object = {}, spec: object = {}): KubeObject => {
  const containers = [{ name: 'job', image: 'tools:1.4', command: ['bash', '-c', script] }];
  const template = { spec: { restartPolicy: 'Never', containers, ...pod } };
  return object('batch/v1', 'CronJob', name, {
    spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template } }, ...spec },
  });
};
export const backup = (script: string, pod?: object, spec?: object): KubeObject => job('copy', script, pod, spec);

/** A PostgreSQL with three replicas that passes every check. */
export const PRODUCTION: readonly KubeObject[] = [
  storageClass(),
  object('v1', 'Secret', 'login', { stringData: { POSTGRES_PASSWORD: 'example' } }),
  object('v1', 'Service', 'db', { spec: { clusterIP: 'None', selector: labels, ports: [{ port: 5432 }] } }),
  budget({ maxUnavailable: 1 }),
  backup('set -euo pipefail; pg_dumpall -h db-0.db | aws s3 cp - s3://backups/db'),
  job('restore', 'aws s3 cp s3://backups/db - | psql -h scratch; compare db-0.db scratch # restore'),
  object('apps/v1', 'StatefulSet', 'db', {
    spec: {
      serviceName: 'db',
      replicas: 3,
      selector,
      template: {
        metadata: { labels },
        spec: {
          terminationGracePeriodSeconds: 120,
          topologySpreadConstraints: [
            {
              maxSkew: 1,
              topologyKey: 'topology.kubernetes.io/zone',
              whenUnsatisfiable: 'DoNotSchedule',
              labelSelector: selector,
            },
          ],
          containers: [container()],
        },
      },
      volumeClaimTemplates: [
        {
          metadata: { name: 'data' },
          spec: {
            accessModes: ['ReadWriteOnce'],
            storageClassName: 'fast',
            resources: { requests: { storage: '10Gi' } },
          },
        },
      ],
    },
  }),
];

/** A change to `PRODUCTION`, and the finding that it must cause. */
export interface CheckCase {
  readonly check: string;
  readonly severity: CheckSeverity;
  /** Omitted for the causes of `why`, which have their own tests. */
  readonly reason?: string;
  readonly params?: object;
  readonly set?: object;
  readonly others?: readonly KubeObject[];
  /** The kinds or names of the objects to remove from `PRODUCTION`. */
  readonly without?: readonly string[];
}

export const mount = (name: string, mountPath = '/var/lib/postgresql/data'): object => ({
  volumeMounts: [{ name, mountPath }],
});

export const env = (values: Readonly<Record<string, string>>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});

const pgdata = { name: 'PGDATA', value: '/var/lib/postgresql/data/pgdata' };
const elastic = {
  image: 'elasticsearch:8.17.0',
  args: [],
  env: [],
  volumeMounts: [{ name: 'data', mountPath: '/usr/share/elasticsearch/data' }],
};
const yellow = { httpGet: { path: '/_cluster/health?wait_for_status=yellow', port: 9200 } };

/** Another StatefulSet with the same labels. */
export const other = (name: string): KubeObject => {
  const set = PRODUCTION.find(({ kind }) => kind === 'StatefulSet')!;
  return { ...set, metadata: { name } };
};

const twoZooKeepers = (spec: object, part: object = {}): object => ({
  spec: {
    replicas: 2,
    template: { spec: { ...spec, containers: [container({ image: 'zookeeper:3.9.3', ...part })] } },
  },
});
const sharedConfig = { volumes: [{ name: 'config', configMap: { name: 'zookeeper' } }] };

/** Changes to `PRODUCTION` that resemble a problem but must not cause the finding. */
export const FALSE_ALARMS: readonly (readonly [
  check: string,
  because: string,
  set: object,
  others?: readonly KubeObject[],
])[] = [
  [
    'two-voters',
    'another set of three shares its ConfigMap',
    twoZooKeepers(sharedConfig),
    [over(other('more'), twoZooKeepers(sharedConfig), { spec: { replicas: 3 } })],
  ],
  [
    'two-voters',
    'it refers to another set of three',
    twoZooKeepers({}, { env: [{ name: 'ZOO_SERVERS', value: 'server.1=more-0.more:2888:3888;2181' }] }),
    [over(other('more'), twoZooKeepers({}), { spec: { replicas: 3 } })],
  ],
  [
    'shared-claim',
    'a volumeClaimTemplate replaces the volume',
    inTemplate({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
  ],
  [
    'data-not-kept',
    'a Kafka image runs ZooKeeper',
    asContainer({
      image: 'kafka:2.5.1',
      command: ['./bin/zookeeper-server-start.sh', 'zookeeper.properties'],
      env: [],
      volumeMounts: [{ name: 'data', mountPath: '/var/lib/zookeeper' }],
    }),
  ],
  ['image-moves', 'the tag is not a version number', asContainer({ image: 'cassandra:v14' })],
  [
    'readiness-needs-peers',
    'the master-eligible nodes are in another set',
    asContainer({ ...elastic, readinessProbe: yellow, env: [{ name: 'node.roles', value: 'data,ingest' }] }),
  ],
];

export const CASES: readonly CheckCase[] = [
  {
    check: 'data-not-kept',
    severity: 'warning',
    reason: 'DataOnEphemeralVolume',
    params: { volume: 'scratch' },
    set: inTemplate({ containers: [container(mount('scratch'))], volumes: [{ name: 'scratch', emptyDir: {} }] }),
  },
  {
    check: 'data-not-kept',
    severity: 'risk',
    reason: 'DataNotOnVolume',
    params: { path: '/data' },
    set: asContainer({ image: 'redis:7.2.4', volumeMounts: [] }),
  },
  {
    check: 'shared-claim',
    severity: 'warning',
    reason: 'ClaimShared',
    params: { claims: ['one'] },
    set: inTemplate({
      containers: [container(mount('shared'))],
      volumes: [{ name: 'shared', persistentVolumeClaim: { claimName: 'one' } }],
    }),
  },
  {
    check: 'members-apart',
    severity: 'warning',
    reason: 'NoReplication',
    params: { replicas: 3 },
    set: asContainer({ args: [] }),
  },
  {
    check: 'waits-for-itself',
    severity: 'warning',
    reason: 'InitContainerWaitsForOwnPod',
    params: { container: 'wait', pod: 'db-0' },
    set: inTemplate({
      initContainers: [
        {
          name: 'wait',
          image: 'postgres:17.2',
          command: ['sh', '-c', 'until pg_isready -h db-0.db; do sleep 1; done'],
        },
      ],
    }),
  },
  {
    check: 'two-voters',
    severity: 'warning',
    reason: 'TwoVoters',
    params: { database: 'etcd' },
    set: { spec: { replicas: 2, ...(asContainer({ image: 'quay.io/coreos/etcd:v3.5.9' }) as { spec: object }).spec } },
  },
  {
    check: 'two-voters',
    severity: 'note',
    reason: 'EvenVoters',
    params: { voters: 4 },
    set: { spec: { replicas: 4, ...(asContainer({ image: 'quay.io/coreos/etcd:v3.5.9' }) as { spec: object }).spec } },
  },
  {
    check: 'grace-zero',
    severity: 'warning',
    reason: 'GracePeriodZero',
    set: inTemplate({ terminationGracePeriodSeconds: 0 }),
  },
  {
    check: 'grace-short',
    severity: 'risk',
    reason: 'GracePeriodShort',
    params: { graceMs: 30_000 },
    set: inTemplate({ terminationGracePeriodSeconds: 30 }),
  },
  {
    check: 'signal-lost',
    severity: 'risk',
    reason: 'SignalNotForwarded',
    set: asContainer({ command: ['sh', '-c', 'prepare && postgres'] }),
  },
  {
    check: 'env-order',
    severity: 'warning',
    reason: 'VariableUsedBeforeDefinition',
    params: { variable: 'URL', reference: 'SQL_USER' },
    set: asContainer({
      env: [
        { name: 'PGDATA', value: '/var/lib/postgresql/data/pgdata' },
        { name: 'URL', value: 'postgresql://$(SQL_USER)@localhost' },
        { name: 'SQL_USER', value: 'app' },
      ],
    }),
  },
  {
    check: 'reclaim-delete',
    severity: 'risk',
    reason: 'ClassReclaimDelete',
    params: { storageClass: 'fast' },
    others: [storageClass({ reclaimPolicy: 'Delete' })],
  },
  {
    check: 'claims-go-with-set',
    severity: 'risk',
    reason: 'ClaimsDeletedWithSet',
    params: { fields: ['whenDeleted', 'whenScaled'] },
    set: { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' } } },
  },
  {
    check: 'data-on-mount-point',
    severity: 'risk',
    reason: 'DataAtVolumeRoot',
    params: { path: '/var/lib/postgresql/data' },
    set: asContainer({ env: [] }),
  },
  {
    check: 'host-path-data',
    severity: 'risk',
    reason: 'DataOnHostPath',
    params: { path: '/srv' },
    set: inTemplate({
      containers: [container(mount('disk'))],
      volumes: [{ name: 'disk', hostPath: { path: '/srv' } }],
    }),
  },
  {
    check: 'claim-unmounted',
    severity: 'risk',
    reason: 'ClaimNotMounted',
    params: { templates: ['data'] },
    set: asContainer({ volumeMounts: [] }),
  },
  {
    check: 'parallel-leader',
    severity: 'risk',
    reason: 'ReplicasStartBeforeLeader',
    set: { spec: { podManagementPolicy: 'Parallel' } },
  },
  {
    check: 'members-unnamed',
    severity: 'risk',
    reason: 'NoServiceName',
    set: { spec: { serviceName: '' } },
  },
  {
    check: 'class-driver-removed',
    severity: 'risk',
    reason: 'InTreeDriverRemoved',
    params: { driver: 'ebs.csi.aws.com' },
    others: [storageClass({ provisioner: 'kubernetes.io/aws-ebs' })],
  },
  {
    check: 'class-binds-early',
    severity: 'risk',
    reason: 'ClassBindsImmediately',
    others: [storageClass({ volumeBindingMode: 'Immediate' })],
  },
  {
    check: 'class-unencrypted',
    severity: 'note',
    reason: 'ClassEncryptionUnknown',
    params: { accountDefault: 'EBS encryption by default' },
    others: [storageClass({ parameters: { type: 'gp3' } })],
  },
  {
    check: 'class-unencrypted',
    severity: 'risk',
    reason: 'ClassUnencrypted',
    others: [storageClass({ provisioner: 'csi.hetzner.cloud' })],
  },
  {
    check: 'class-fixed-size',
    severity: 'note',
    reason: 'ClassNotExpandable',
    others: [storageClass({ allowVolumeExpansion: false })],
  },
  {
    check: 'class-unnamed',
    severity: 'note',
    reason: 'NoStorageClassName',
    params: { templates: ['data'] },
    set: {
      spec: {
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
          },
        ],
      },
    },
  },
  {
    check: 'one-member',
    severity: 'note',
    reason: 'SingleReplica',
    set: { spec: { replicas: 1 } },
  },
  {
    check: 'no-spread',
    severity: 'risk',
    reason: 'NoSpreadConstraints',
    set: inTemplate({ topologySpreadConstraints: [] }),
  },
  {
    check: 'no-spread',
    severity: 'risk',
    set: inTemplate({ topologySpreadConstraints: [], affinity: { podAntiAffinity: {} } }),
  },
  {
    check: 'spread-of-others',
    severity: 'risk',
    set: inTemplate({
      topologySpreadConstraints: [],
      affinity: {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { labelSelector: {}, namespaces: ['other'], topologyKey: 'kubernetes.io/hostname' },
          ],
        },
      },
    }),
  },
  {
    check: 'spread-of-others',
    severity: 'warning',
    reason: 'SpreadSelectsOtherPods',
    set: inTemplate({
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: 'kubernetes.io/hostname',
          whenUnsatisfiable: 'DoNotSchedule',
          labelSelector: { matchLabels: { app: 'web' } },
        },
      ],
    }),
  },
  {
    check: 'one-place',
    severity: 'risk',
    reason: 'PinnedToZone',
    params: { zone: 'a' },
    set: inTemplate({ nodeSelector: { 'topology.kubernetes.io/zone': 'a' } }),
  },
  {
    check: 'budget-too-wide',
    severity: 'risk',
    reason: 'BudgetTooPermissive',
    params: { evictions: 3 },
    others: [budget({ maxUnavailable: '100%' })],
  },
  {
    check: 'budget-shared',
    severity: 'risk',
    reason: 'BudgetShared',
    params: { sets: ['db', 'cache'] },
    others: [over(other('cache'), asContainer({ image: 'redis:7.4.1', args: [] }))],
  },
  {
    check: 'budget-zero',
    severity: 'warning',
    others: [budget({ minAvailable: 3 })],
  },
  {
    check: 'no-budget',
    severity: 'risk',
    without: ['PodDisruptionBudget'],
  },
  {
    check: 'governing-service',
    severity: 'risk',
    without: ['Service'],
  },
  {
    check: 'liveness-of-cluster',
    severity: 'warning',
    reason: 'LivenessNeedsQuorum',
    params: { probe: '/_cluster/health' },
    set: asContainer({
      ...elastic,
      livenessProbe: { httpGet: { path: '/_cluster/health', port: 9200 }, failureThreshold: 9 },
    }),
  },
  {
    check: 'readiness-needs-peers',
    severity: 'warning',
    reason: 'ReadinessNeedsQuorum',
    set: asContainer({ ...elastic, readinessProbe: yellow }),
  },
  {
    check: 'peers-need-names',
    severity: 'warning',
    reason: 'PeersNotPublished',
    params: { service: 'db' },
    set: asContainer({ ...elastic, readinessProbe: yellow }),
  },
  {
    check: 'liveness-hasty',
    severity: 'risk',
    reason: 'LivenessInterruptsRecovery',
    params: { allowedMs: 35_000 },
    set: asContainer({ livenessProbe: { tcpSocket: { port: 5432 }, initialDelaySeconds: 5 } }),
  },
  {
    check: 'probe-timeout',
    severity: 'risk',
    reason: 'ProbeTimeoutShort',
    params: { client: 'mongosh' },
    set: asContainer({ readinessProbe: { exec: { command: ['mongosh', '--eval', '1'] }, timeoutSeconds: 1 } }),
  },
  {
    check: 'probe-port',
    severity: 'warning',
    reason: 'ProbePortUndeclared',
    params: { port: 'postgres' },
    set: asContainer({ livenessProbe: { tcpSocket: { port: 'postgres' }, failureThreshold: 9 } }),
  },
  {
    check: 'no-memory-request',
    severity: 'risk',
    reason: 'NoMemoryRequest',
    set: asContainer({ resources: {} }),
  },
  {
    check: 'heap-too-large',
    severity: 'warning',
    reason: 'HeapExceedsLimit',
    params: { heap: '4g', limit: '4Gi' },
    set: asContainer({ ...elastic, env: [{ name: 'ES_JAVA_OPTS', value: '-Xms4g -Xmx4g' }] }),
  },
  {
    check: 'image-moves',
    severity: 'note',
    reason: 'FloatingSeriesTag',
    set: asContainer({ image: 'postgres:17' }),
  },
  {
    check: 'argument-removed',
    severity: 'warning',
    reason: 'OptionRemoved',
    params: { options: ['--smallfiles'] },
    set: asContainer({ image: 'mongo:5.0', command: ['mongod', '--replSet=rs0', '--smallfiles'] }),
  },
  {
    check: 'start-script-skipped',
    severity: 'warning',
    reason: 'EntrypointReplaced',
    params: { variables: ['MONGO_INITDB_ROOT_USERNAME', 'MONGO_INITDB_ROOT_PASSWORD'] },
    set: asContainer({
      image: 'mongo:7.0',
      command: ['mongod', '--replSet=rs0'],
      args: [],
      env: ['USERNAME', 'PASSWORD'].map((name) => ({ name: `MONGO_INITDB_ROOT_${name}`, value: 'x' })),
    }),
  },
  {
    check: 'shell-removed',
    severity: 'warning',
    reason: 'ProbeClientRemoved',
    params: { client: 'mongo' },
    set: asContainer({ image: 'mongo:7.0', readinessProbe: { exec: { command: ['mongo', '--eval', '1'] } } }),
  },
  {
    check: 'rollout-too-wide',
    severity: 'risk',
    reason: 'MaxUnavailableTooHigh',
    params: { unavailable: 2 },
    set: { spec: { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } } } },
  },
  {
    check: 'no-undo',
    severity: 'risk',
    reason: 'NoRevisionHistory',
    set: { spec: { revisionHistoryLimit: 0 } },
  },
  {
    check: 'updates-by-hand',
    severity: 'note',
    reason: 'OnDeleteStrategy',
    set: { spec: { updateStrategy: { type: 'OnDelete' } } },
  },
  {
    check: 'password-written',
    severity: 'risk',
    reason: 'PlainTextPassword',
    params: { variables: ['POSTGRES_PASSWORD'] },
    set: asContainer({ env: [pgdata, { name: 'POSTGRES_PASSWORD', value: 'example' }] }),
  },
  {
    check: 'open-to-all',
    severity: 'risk',
    reason: 'AuthenticationDisabled',
    set: asContainer({ env: [pgdata, { name: 'POSTGRES_HOST_AUTH_METHOD', value: 'trust' }] }),
  },
  {
    check: 'config-fixed',
    severity: 'note',
    reason: 'ConfigMountedWithSubPath',
    params: { path: '/etc/db.conf' },
    set: inTemplate({
      containers: [
        container({
          volumeMounts: [
            { name: 'data', mountPath: '/var/lib/postgresql/data' },
            { name: 'settings', mountPath: '/etc/db.conf', subPath: 'db.conf' },
          ],
        }),
      ],
      volumes: [{ name: 'settings', configMap: { name: 'settings' } }],
    }),
  },
  {
    check: 'no-backup',
    severity: 'note',
    reason: 'NoBackupFound',
    without: ['CronJob'],
  },
  {
    check: 'backup-hides-failure',
    severity: 'warning',
    reason: 'BackupPipeHidesFailure',
    others: [backup('pg_dumpall -h db-0.db | aws s3 cp - s3://backups/db')],
  },
  {
    check: 'backup-not-kept',
    severity: 'warning',
    reason: 'BackupOnEphemeralStorage',
    others: [backup('pg_dumpall -h db-0.db > /backup/db.sql', { volumes: [{ name: 'backup', emptyDir: {} }] })],
  },
  {
    check: 'backup-beside-data',
    severity: 'risk',
    reason: 'BackupOnDataVolume',
    others: [
      backup('pg_dumpall -h db-0.db > /backup/db.sql', {
        volumes: [{ name: 'backup', persistentVolumeClaim: { claimName: 'data-db-0' } }],
      }),
    ],
  },
  {
    check: 'restore-untested',
    severity: 'note',
    reason: 'RestoreNeverTested',
    without: ['restore'],
  },
  {
    check: 'backup-late',
    severity: 'warning',
    reason: 'BackupSuspended',
    others: [backup('pg_dumpall -h db-0.db > s3', {}, { suspend: true })],
  },
];
