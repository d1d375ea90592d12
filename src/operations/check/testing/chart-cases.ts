import type { KubeObject } from '../../../schema/object.ts';
import { over } from '../../base/testing/objects.ts';
import {
  asContainer,
  backup,
  budget,
  type CheckCase,
  container,
  inTemplate,
  mount,
  object,
  other,
  type SOUND_CASES,
} from './cases.ts';

// Sets as charts write them: one database in several sets, settings in files, helpers beside it.

const env = (values: Readonly<Record<string, string>>) => ({
  env: Object.entries(values).map(([name, value]) => ({ name, value })),
});
const running = (replicas: number, part: object): object => over(asContainer(part), { spec: { replicas } });
const labelled = (app: string): object => ({
  spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } } } },
});
const withFiles = (part: object): object =>
  over(asContainer(part), inTemplate({ volumes: [{ name: 'files', configMap: { name: 'files' } }] }));
const files = (data: object): KubeObject => object('v1', 'ConfigMap', 'files', { data });
const fence = (rule: object): KubeObject =>
  object('networking.k8s.io/v1', 'NetworkPolicy', 'db', { spec: { podSelector: {}, ingress: [rule] } });
const init = (part: object): object =>
  inTemplate({ initContainers: [{ name: 'first', image: 'postgres:17.2', ...part }] });

const arbiter = running(1, {
  image: 'mongo:8.0.4',
  volumeMounts: [],
  ...env({ SET_MODE: 'arbiter', SEED: 'db-0.db' }),
});
const reader = over<KubeObject>(other('reader'), running(1, env({ PRIMARY_HOST: 'db' })));
const patroni = asContainer({ image: 'timescaledb-ha:pg17', ...env({ PATRONI_SCOPE: 'db' }) });
const policy = object('perdure.dev/v1alpha1', 'DataPolicy', 'db', {});
const forLeader = object('v1', 'Service', 'writes', { spec: { selector: { app: 'db', role: 'primary' } } });
const trusting = asContainer(env({ POSTGRES_HOST_AUTH_METHOD: 'trust' }));
const configured = mount('files', '/etc/postgresql/postgresql.conf');

export const SOUND_IN_CHARTS: typeof SOUND_CASES = [
  ['data-not-kept', 'it is an arbiter', arbiter],
  [
    'data-not-kept',
    'one variable names the folder by another',
    asContainer({ ...env({ ROOT: '/pg', PGDATA: '$(ROOT)/data' }), ...mount('data', '/pg') }),
  ],
  [
    'data-not-kept',
    'the image is of Bitnami',
    asContainer({ image: 'bitnami/influxdb:2.7.1', env: [], ...mount('data', '/bitnami/influxdb') }),
  ],
  [
    'two-voters',
    'brokers have no vote',
    running(2, { image: 'kafka:4.0.0', ...env({ KAFKA_PROCESS_ROLES: 'broker' }) }),
  ],
  ['one-member', 'another set copies it', { spec: { replicas: 1 } }, [reader]],
  ['no-backup', 'the set that it copies has one', {}, [over(reader, { spec: { serviceName: 'reader' } })]],
  ['budget-shared', 'both sets are one database', {}, [reader]],
  [
    'password-written',
    'tokens are names and options',
    asContainer(env({ A_CLUSTER_TOKEN: 'one', A_AUTH_TOKEN: 'jwt,ttl=5m' })),
  ],
  [
    'grace-short',
    'there is nothing to write out',
    over(asContainer({ image: 'etcd:3.6.1' }), inTemplate({ terminationGracePeriodSeconds: 30 })),
  ],
  [
    'signal-lost',
    'bash gives way to its last command',
    asContainer({ command: ['bash', '-c', 'prepare\npostgres\n'] }),
  ],
  [
    'signal-lost',
    'a hook stops the program',
    asContainer({
      command: ['sh', '-c', 'a; postgres'],
      lifecycle: { preStop: { exec: { command: ['pg_ctl', 'stop'] } } },
    }),
  ],
  [
    'liveness-hasty',
    'it only looks for the process',
    asContainer({ livenessProbe: { exec: { command: ['pgrep', 'postgres'] } } }),
  ],
  [
    'liveness-of-cluster',
    'the member answers for itself',
    asContainer({ livenessProbe: { httpGet: { port: 1, path: '/_cluster/health?local=true' } } }),
  ],
  ['parallel-leader', 'any member may lead', over(patroni, { spec: { podManagementPolicy: 'Parallel' } })],
  ['role-unlabelled', 'Patroni labels its pods', patroni, [forLeader]],
  [
    'members-apart',
    'a script from a file may copy the primary',
    over(asContainer({ args: [] }), init({ command: ['/scripts/join'] })),
  ],
  [
    'config-unread',
    'an argument names the file',
    withFiles({ ...configured, args: ['-cconfig_file=/etc/postgresql/postgresql.conf'] }),
  ],
  ['open-to-all', 'a NetworkPolicy names who may come', trusting, [fence({ from: [{ podSelector: {} }] })]],
  ['durability-off', 'the setting is a comment', withFiles({}), [files({ 'db.conf': '# fsync = off' })]],
  [
    'policy-cannot-work',
    'a profile of its own is there',
    asContainer({ image: 'own:1' }),
    [policy, object('perdure.dev/v1alpha1', 'DataProfile', 'own', { spec: { images: ['own'], observe: [] } })],
  ],
  [
    'backup-beside-data',
    'the job reads the volume and sends it away',
    {},
    [
      backup('restic backup --host db /data', {
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data-db-0' } }],
      }),
    ],
  ],
];

export const CHART_CASES: readonly CheckCase[] = [
  {
    check: 'data-not-kept',
    severity: 'warning',
    says: 'etcd of container db keeps its data in no volume that lasts: it is gone when the pod is replaced',
    set: asContainer({ image: 'etcd:3.6.1', env: [], volumeMounts: [] }),
  },
  {
    check: 'two-voters',
    severity: 'warning',
    says: 'two members of Kafka vote: when either is away, both stand still',
    set: over(withFiles({ image: 'kafka:4.0.0' }), { spec: { replicas: 2 } }),
    others: [files({ server: 'process.roles=broker,controller' })],
  },
  {
    check: 'budgets-apart',
    severity: 'risk',
    says: 'budgets db and judge together let drains take 2 of 3 voters at once: MongoDB then has no majority',
    set: running(2, { image: 'mongo:8.0.4' }),
    others: [
      over(other('judge'), arbiter, labelled('judge')),
      over(budget({ maxUnavailable: 1, selector: { matchLabels: { app: 'judge' } } }), { metadata: { name: 'judge' } }),
    ],
  },
  {
    check: 'members-apart',
    severity: 'warning',
    says: 'nothing tells the 3 members of PostgreSQL of each other: they are 3 separate databases, and a client of the service gets now one, now another',
    set: withFiles({ ...configured, args: [] }),
  },
  {
    check: 'config-unread',
    severity: 'warning',
    says: 'nothing tells PostgreSQL to read /etc/postgresql/postgresql.conf: it runs with its defaults',
    set: withFiles(configured),
  },
  {
    check: 'setup-skipped',
    severity: 'warning',
    says: 'init container first runs initdb, so the image skips its own setup: it ignores POSTGRES_DB, and lets no other host in',
    set: over(asContainer(env({ POSTGRES_DB: 'shop' })), init({ command: ['initdb', '-k'] })),
  },
  {
    check: 'data-beside-mount',
    severity: 'warning',
    says: 'its volume is mounted at /var/lib/postgresql/data, and the image of PostgreSQL 18 wants it at /var/lib/postgresql: the data may not be on it',
    set: asContainer({ image: 'postgres:18.1', env: [] }),
  },
  {
    check: 'role-unlabelled',
    severity: 'risk',
    says: 'service writes selects role=primary, and nothing in sight gives a member that label: it leads to nobody',
    others: [forLeader],
  },
  {
    check: 'liveness-of-leader',
    severity: 'risk',
    says: 'its liveness asks the leader (PRIMARY_HOST): while that is away, the copies that are left are restarted too',
    set: withFiles({ livenessProbe: { exec: { command: ['/files/live.sh'] } } }),
    others: [files({ 'live.sh': './far.sh', 'far.sh': 'pg_isready -h $PRIMARY_HOST' })],
  },
  {
    check: 'durability-off',
    severity: 'risk',
    says: 'with fsync = off PostgreSQL may lose acknowledged writes when a node fails',
    set: withFiles({}),
    others: [files({ 'db.conf': 'fsync = off' })],
  },
  {
    check: 'heap-too-large',
    severity: 'warning',
    says: 'container db may fill a heap of 8192m within a limit of 4Gi: it is killed before the heap is full',
    set: asContainer(env({ ZOO_HEAP_SIZE: '8192' })),
  },
  {
    check: 'password-written',
    severity: 'risk',
    says: 'PGPASSWORD of container first stands in the manifest in plain text',
    set: init(env({ PGPASSWORD: 'example' })),
  },
  {
    check: 'open-to-all',
    severity: 'risk',
    says: 'POSTGRES_HOST_AUTH_METHOD=trust lets everybody in the cluster read and write its data',
    set: trusting,
    others: [fence({ ports: [{ port: 5432 }] })],
  },
  {
    check: 'floating-image',
    severity: 'note',
    says: 'busybox may be another version tomorrow: a member that starts anew would then depend on a helper that nobody has tried',
    set: inTemplate({ containers: [container(), { name: 'tail', image: 'busybox' }] }),
  },
  {
    check: 'no-backup',
    severity: 'note',
    says: 'nothing here makes a backup of PostgreSQL, as far as can be seen',
    set: asContainer(env({ BACKUP_ENABLED: 'false' })),
    without: ['CronJob'],
    others: [backup('perdure backup sts/db --log --to s3://backups')],
  },
  {
    check: 'policy-cannot-work',
    severity: 'risk',
    says: 'it has a DataPolicy, and no profile in sight says how its members are asked: without one every rollout is held',
    set: asContainer({ image: 'own:1' }),
    others: [policy],
  },
];
