import type { KubeObject } from '../../../schema/object.ts';
import { over } from '../../base/testing/objects.ts';
import type { CheckSeverity } from '../survey.ts';

const labels = { app: 'db' };
const selector = { matchLabels: labels };

export const container = (part: object = {}): object => ({
  name: 'db',
  image: 'postgres:17.2',
  args: ['-cprimary_conninfo=host=db-0.db'],
  env: [{ name: 'PGDATA', value: '/var/lib/postgresql/data/pgdata' }],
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

/** A PostgreSQL of three that nothing can be said against. */
export const PRODUCTION: readonly KubeObject[] = [
  storageClass(),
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

/** What is laid over the set, put beside it or left out, and what has to be said. */
export interface CheckCase {
  readonly check: string;
  readonly severity: CheckSeverity;
  readonly says: string;
  readonly set?: object;
  readonly others?: readonly KubeObject[];
  /** Kinds or names that are left out. */
  readonly without?: readonly string[];
}

export const mount = (name: string, mountPath = '/var/lib/postgresql/data'): object => ({
  volumeMounts: [{ name, mountPath }],
});

const pgdata = { name: 'PGDATA', value: '/var/lib/postgresql/data/pgdata' };
const elastic = {
  image: 'elasticsearch:8.17.0',
  args: [],
  env: [],
  volumeMounts: [{ name: 'data', mountPath: '/usr/share/elasticsearch/data' }],
};
const yellow = { httpGet: { path: '/_cluster/health?wait_for_status=yellow', port: 9200 } };

/** Another set with the same labels. */
export const other = (name: string): KubeObject => {
  const set = PRODUCTION.find(({ kind }) => kind === 'StatefulSet')!;
  return { ...set, metadata: { name } };
};

const twoKeepers = (spec: object, part: object = {}): object => ({
  spec: {
    replicas: 2,
    template: { spec: { ...spec, containers: [container({ image: 'zookeeper:3.9.3', ...part })] } },
  },
});
const keeperFile = { volumes: [{ name: 'config', configMap: { name: 'zookeeper' } }] };

/** What looks like something that has to be said, and is none. */
export const SOUND_CASES: readonly (readonly [
  check: string,
  because: string,
  set: object,
  others?: readonly KubeObject[],
])[] = [
  [
    'two-voters',
    'three of another set read the same file',
    twoKeepers(keeperFile),
    [over(other('more'), twoKeepers(keeperFile), { spec: { replicas: 3 } })],
  ],
  [
    'two-voters',
    'three of another set are told of them',
    twoKeepers({}, { env: [{ name: 'ZOO_SERVERS', value: 'server.1=more-0.more:2888:3888;2181' }] }),
    [over(other('more'), twoKeepers({}), { spec: { replicas: 3 } })],
  ],
  [
    'shared-claim',
    'a claim template takes the place of the volume',
    inTemplate({ volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }),
  ],
  [
    'data-not-kept',
    'an image of Kafka runs ZooKeeper',
    asContainer({
      image: 'kafka:2.5.1',
      command: ['./bin/zookeeper-server-start.sh', 'zookeeper.properties'],
      env: [],
      volumeMounts: [{ name: 'data', mountPath: '/var/lib/zookeeper' }],
    }),
  ],
  ['image-moves', 'the tag is a release of its own', asContainer({ image: 'cassandra:v14' })],
  [
    'readiness-needs-peers',
    'masters of another set form the cluster',
    asContainer({ ...elastic, readinessProbe: yellow, env: [{ name: 'node.roles', value: 'data,ingest' }] }),
  ],
];

export const CASES: readonly CheckCase[] = [
  {
    check: 'data-not-kept',
    severity: 'warning',
    says: 'PostgreSQL of container db keeps its data in the emptyDir scratch: it is gone when the pod is replaced',
    set: inTemplate({ containers: [container(mount('scratch'))], volumes: [{ name: 'scratch', emptyDir: {} }] }),
  },
  {
    check: 'data-not-kept',
    severity: 'risk',
    says: 'Redis of container db keeps its data in the file system of the container: it is gone when the pod is replaced',
    set: asContainer({ image: 'redis:7.2.4', volumeMounts: [] }),
  },
  {
    check: 'shared-claim',
    severity: 'warning',
    says: 'all 3 members write to the same claim one',
    set: inTemplate({
      containers: [container(mount('shared'))],
      volumes: [{ name: 'shared', persistentVolumeClaim: { claimName: 'one' } }],
    }),
  },
  {
    check: 'members-apart',
    severity: 'warning',
    says: 'nothing tells the 3 members of PostgreSQL of each other: they are 3 separate databases, and a client of the service gets now one, now another',
    set: asContainer({ args: [] }),
  },
  {
    check: 'waits-for-itself',
    severity: 'warning',
    says: 'init container wait waits for db-0, in db-0 too: that never starts',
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
    says: 'two members of etcd vote: when either is away, both stand still',
    set: { spec: { replicas: 2, ...(asContainer({ image: 'quay.io/coreos/etcd:v3.5.9' }) as { spec: object }).spec } },
  },
  {
    check: 'two-voters',
    severity: 'note',
    says: '4 members of etcd vote: they survive no more losses than 3',
    set: { spec: { replicas: 4, ...(asContainer({ image: 'quay.io/coreos/etcd:v3.5.9' }) as { spec: object }).spec } },
  },
  {
    check: 'grace-zero',
    severity: 'warning',
    says: 'its pods are killed without any grace, and replaced before they have surely ended',
    set: inTemplate({ terminationGracePeriodSeconds: 0 }),
  },
  {
    check: 'grace-short',
    severity: 'risk',
    says: 'PostgreSQL gets 30 s to stop: with much to write it may be killed before it is done',
    set: inTemplate({ terminationGracePeriodSeconds: 30 }),
  },
  {
    check: 'signal-lost',
    severity: 'risk',
    says: 'container db starts its program from a script without exec: a shell that stays above it does not tell it to stop',
    set: asContainer({ command: ['sh', '-c', 'prepare && postgres'] }),
  },
  {
    check: 'env-order',
    severity: 'warning',
    says: 'URL of container db refers to SQL_USER, which stands below it: it holds the text $(SQL_USER)',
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
    says: 'whoever deletes a claim of it (or the namespace) deletes the data: class fast has the reclaim policy Delete',
    others: [storageClass({ reclaimPolicy: 'Delete' })],
  },
  {
    check: 'claims-go-with-set',
    severity: 'risk',
    says: 'whoever deletes the set or scales it down deletes the data of the members with it',
    set: { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' } } },
  },
  {
    check: 'data-on-mount-point',
    severity: 'risk',
    says: 'the data directory /var/lib/postgresql/data is the root of volume data: on a file system with lost+found the first start fails',
    set: asContainer({ env: [] }),
  },
  {
    check: 'host-path-data',
    severity: 'risk',
    says: 'its data lies in /srv of whatever node a member runs on',
    set: inTemplate({
      containers: [container(mount('disk'))],
      volumes: [{ name: 'disk', hostPath: { path: '/srv' } }],
    }),
  },
  {
    check: 'claim-unmounted',
    severity: 'risk',
    says: 'no container mounts data: what the members write is not on it',
    set: asContainer({ volumeMounts: [] }),
  },
  {
    check: 'parallel-leader',
    severity: 'risk',
    says: 'PostgreSQL has a leader, and Parallel starts its replicas without waiting for it',
    set: { spec: { podManagementPolicy: 'Parallel' } },
  },
  {
    check: 'members-unnamed',
    severity: 'risk',
    says: 'it names no service: its members have no names by which they, and clients, could find one',
    set: { spec: { serviceName: '' } },
  },
  {
    check: 'class-driver-removed',
    severity: 'risk',
    says: 'class fast names the removed driver kubernetes.io/aws-ebs: its claims stay Pending where ebs.csi.aws.com is not installed',
    others: [storageClass({ provisioner: 'kubernetes.io/aws-ebs' })],
  },
  {
    check: 'class-binds-early',
    severity: 'risk',
    says: 'class fast makes volumes (which belong to one zone) before the pods are placed',
    others: [storageClass({ volumeBindingMode: 'Immediate' })],
  },
  {
    check: 'class-fixed-size',
    severity: 'note',
    says: 'class fast does not let volumes grow: a full one means moving the data',
    others: [storageClass({ allowVolumeExpansion: false })],
  },
  {
    check: 'class-unnamed',
    severity: 'note',
    says: 'data names no storage class: the default class of each cluster decides on speed and on what happens to deleted data',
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
    says: 'it is the only member: each update and drain interrupts PostgreSQL, and it holds the only copy',
    set: { spec: { replicas: 1 } },
  },
  {
    check: 'no-spread',
    severity: 'risk',
    says: 'nothing keeps its 3 members on different nodes, or in different zones',
    set: inTemplate({ topologySpreadConstraints: [] }),
  },
  {
    check: 'spread-of-others',
    severity: 'warning',
    says: 'it is spread by the labels of other pods: its own members may all come to one node',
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
    says: 'all 3 members have to run in zone a: its loss is the loss of all',
    set: inTemplate({ nodeSelector: { 'topology.kubernetes.io/zone': 'a' } }),
  },
  {
    check: 'budget-too-wide',
    severity: 'risk',
    says: 'budget db lets drains take 3 of 3 members at once: PostgreSQL then is away',
    others: [budget({ maxUnavailable: '100%' })],
  },
  {
    check: 'budget-shared',
    severity: 'risk',
    says: 'budget db is for db and cache together: a member of one that is away keeps the others from being drained, or lets more of one go than it can spare',
    others: [over(other('cache'), asContainer({ image: 'redis:7.4.1', args: [] }))],
  },
  {
    check: 'budget-zero',
    severity: 'warning',
    says: 'it never allows an eviction: minAvailable 3 means that all 3 pods must stay, so no node with one of them can be drained',
    others: [budget({ minAvailable: 3 })],
  },
  {
    check: 'no-budget',
    severity: 'risk',
    says: 'it has no disruption budget: drains of several nodes may take several members at once',
    without: ['PodDisruptionBudget'],
  },
  {
    check: 'governing-service',
    severity: 'risk',
    says: 'service db is not among these manifests: without it the members have no names of their own (db-0.db.default.svc is unknown to DNS)',
    without: ['Service'],
  },
  {
    check: 'liveness-of-cluster',
    severity: 'warning',
    says: 'its liveness asks for the state of the whole cluster (/_cluster/health): without a quorum all members are restarted',
    set: asContainer({
      ...elastic,
      livenessProbe: { httpGet: { path: '/_cluster/health', port: 9200 }, failureThreshold: 9 },
    }),
  },
  {
    check: 'readiness-needs-peers',
    severity: 'warning',
    says: 'no member is Ready without a quorum (/_cluster/health?wait_for_status=yellow), and OrderedReady starts the second only when the first is: a new Elasticsearch never starts',
    set: asContainer({ ...elastic, readinessProbe: yellow }),
  },
  {
    check: 'peers-need-names',
    severity: 'warning',
    says: 'its members are Ready only together, and service db tells their names only when they are Ready: they never find each other',
    set: asContainer({ ...elastic, readinessProbe: yellow }),
  },
  {
    check: 'liveness-hasty',
    severity: 'risk',
    says: 'PostgreSQL is restarted when it does not answer within 35 s of its start: after a crash it may need longer',
    set: asContainer({ livenessProbe: { tcpSocket: { port: 5432 }, initialDelaySeconds: 5 } }),
  },
  {
    check: 'probe-timeout',
    severity: 'risk',
    says: 'readinessProbe of container db gives mongosh 1 s to start and answer: on a busy node it may fail, and the member is not Ready',
    set: asContainer({ readinessProbe: { exec: { command: ['mongosh', '--eval', '1'] }, timeoutSeconds: 1 } }),
  },
  {
    check: 'probe-port',
    severity: 'warning',
    says: 'livenessProbe of container db asks port postgres, which the container does not declare',
    set: asContainer({ livenessProbe: { tcpSocket: { port: 'postgres' }, failureThreshold: 9 } }),
  },
  {
    check: 'no-memory-request',
    severity: 'risk',
    says: 'PostgreSQL asks for no memory: it is among the first to be killed when its node runs short',
    set: asContainer({ resources: {} }),
  },
  {
    check: 'heap-too-large',
    severity: 'warning',
    says: 'container db may fill a heap of 4g within a limit of 4Gi: it is killed before the heap is full',
    set: asContainer({ ...elastic, env: [{ name: 'ES_JAVA_OPTS', value: '-Xms4g -Xmx4g' }] }),
  },
  {
    check: 'image-moves',
    severity: 'note',
    says: 'postgres:17 is another release after each of its updates: a member that starts anew may run a newer one than its peers',
    set: asContainer({ image: 'postgres:17' }),
  },
  {
    check: 'argument-removed',
    severity: 'warning',
    says: 'MongoDB 5.0 no longer knows --smallfiles: it does not start',
    set: asContainer({ image: 'mongo:5.0', command: ['mongod', '--replSet=rs0', '--smallfiles'] }),
  },
  {
    check: 'start-script-skipped',
    severity: 'warning',
    says: 'container db runs mongod in place of the start script of its image: MONGO_INITDB_ROOT_USERNAME and MONGO_INITDB_ROOT_PASSWORD do nothing, and no user or password is made',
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
    says: 'its probes run mongo, which the image of MongoDB 7.0 does not have: they always fail',
    set: asContainer({ image: 'mongo:7.0', readinessProbe: { exec: { command: ['mongo', '--eval', '1'] } } }),
  },
  {
    check: 'rollout-too-wide',
    severity: 'risk',
    says: 'a rollout takes 2 of 3 members of PostgreSQL at once',
    set: { spec: { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } } } },
  },
  {
    check: 'no-undo',
    severity: 'risk',
    says: 'no earlier revision is kept: a bad rollout cannot be undone',
    set: { spec: { revisionHistoryLimit: 0 } },
  },
  {
    check: 'updates-by-hand',
    severity: 'note',
    says: 'a new version reaches a member when its pod is deleted, or its node drained: then at any time',
    set: { spec: { updateStrategy: { type: 'OnDelete' } } },
  },
  {
    check: 'password-written',
    severity: 'risk',
    says: 'POSTGRES_PASSWORD of container db stands in the manifest in plain text',
    set: asContainer({ env: [pgdata, { name: 'POSTGRES_PASSWORD', value: 'example' }] }),
  },
  {
    check: 'open-to-all',
    severity: 'risk',
    says: 'POSTGRES_HOST_AUTH_METHOD=trust lets everybody in the cluster read and write its data',
    set: asContainer({ env: [pgdata, { name: 'POSTGRES_HOST_AUTH_METHOD', value: 'trust' }] }),
  },
  {
    check: 'config-fixed',
    severity: 'note',
    says: 'a change of /etc/db.conf reaches a member only when it starts anew: they may run with different settings',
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
    says: 'nothing here makes a backup of PostgreSQL, as far as can be seen',
    without: ['CronJob'],
  },
  {
    check: 'backup-hides-failure',
    severity: 'warning',
    says: 'CronJob copy pipes its dump on, and succeeds when the dump fails',
    others: [backup('pg_dumpall -h db-0.db | aws s3 cp - s3://backups/db')],
  },
  {
    check: 'backup-not-kept',
    severity: 'warning',
    says: 'CronJob copy writes its copy to a place that ends with its pod',
    others: [backup('pg_dumpall -h db-0.db > /backup/db.sql', { volumes: [{ name: 'backup', emptyDir: {} }] })],
  },
  {
    check: 'backup-beside-data',
    severity: 'risk',
    says: 'CronJob copy keeps its copy on the volume of a member',
    others: [
      backup('pg_dumpall -h db-0.db > /backup/db.sql', {
        volumes: [{ name: 'backup', persistentVolumeClaim: { claimName: 'data-db-0' } }],
      }),
    ],
  },
  {
    check: 'restore-untested',
    severity: 'note',
    says: 'CronJob copy makes backups, and nothing here ever restores one',
    without: ['restore'],
  },
  {
    check: 'backup-late',
    severity: 'warning',
    says: 'CronJob copy, which makes its backups, is suspended',
    others: [backup('pg_dumpall -h db-0.db > s3', {}, { suspend: true })],
  },
];
