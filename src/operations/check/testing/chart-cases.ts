import type { KubeObject } from '../../../schema/object.ts';
import { over } from '../../base/testing/objects.ts';
import {
  asContainer,
  backup,
  budget,
  type CheckCase,
  container,
  env,
  type FALSE_ALARMS,
  inTemplate,
  mount,
  object,
  other,
} from './cases.ts';

// Patterns from Helm charts: one database in several StatefulSets, settings in files, and sidecars.

const running = (replicas: number, part: object): object => over(asContainer(part), { spec: { replicas } });
const labelled = (app: string): object => ({
  spec: { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } } } },
});
const withFiles = (part: object): object =>
  over(asContainer(part), inTemplate({ volumes: [{ name: 'files', configMap: { name: 'files' } }] }));
const files = (data: object): KubeObject => object('v1', 'ConfigMap', 'files', { data });
const networkPolicy = (rule: object): KubeObject =>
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

const search = (roles: string) => ({
  image: 'bitnami/elasticsearch:9.1.2',
  volumeMounts: [],
  ...env({ ELASTICSEARCH_NODE_ROLES: roles }),
});
const etcdHealth = { image: 'quay.io/coreos/etcd:v3.6.1', livenessProbe: { httpGet: { path: '/health', port: 2381 } } };
const yellow = { httpGet: { path: '/_cluster/health?wait_for_status=yellow', port: 9200 } };

export const CHART_FALSE_ALARMS: typeof FALSE_ALARMS = [
  ['data-not-kept', 'a prefixed variable makes it a coordinating node', running(2, search(''))],
  ['two-voters', 'a prefixed variable makes it a data node', running(2, search('data'))],
  ['liveness-of-cluster', 'the only member is its own quorum', running(1, etcdHealth)],
  ['liveness-of-cluster', 'an unknown image has a /health path', running(3, { ...etcdHealth, image: 'shop:1.0.0' })],
  [
    'heap-too-large',
    'another setting has a smaller heap',
    asContainer(env({ ZOO_HEAP_SIZE: '8192', JVMFLAGS: '-Xmx1g' })),
  ],
  [
    'peers-need-names',
    'a discovery Service publishes the pods',
    asContainer({ image: 'elasticsearch:8.17.0', readinessProbe: yellow }),
    [object('v1', 'Service', 'discovery', { spec: { selector: { app: 'db' }, publishNotReadyAddresses: true } })],
  ],
  [
    'shell-removed',
    'the probe picks the client that exists',
    asContainer({
      image: 'mongo:7.0',
      readinessProbe: { exec: { command: ['sh', '-c', 'mongosh --eval 1 || mongo --eval 1'] } },
    }),
  ],
  [
    'env-order',
    'envFrom defines the variable too',
    asContainer(env({ URL: '$(POSTGRES_PASSWORD)', POSTGRES_PASSWORD: '$(OTHER)' })),
  ],
  ['data-not-kept', 'it is an arbiter', arbiter],
  [
    'data-not-kept',
    'its name shows that it is an arbiter',
    over(running(1, { image: 'mongo:8.0.4', volumeMounts: [] }), { metadata: { name: 'db-arbiter' } }),
  ],
  [
    'data-not-kept',
    'the variable refers to another variable',
    asContainer({ ...env({ ROOT: '/pg', PGDATA: '$(ROOT)/data' }), ...mount('data', '/pg') }),
  ],
  [
    'data-not-kept',
    'it is a Bitnami image',
    asContainer({ image: 'bitnami/influxdb:2.7.1', env: [], ...mount('data', '/bitnami/influxdb') }),
  ],
  [
    'two-voters',
    'brokers have no vote',
    running(2, { image: 'kafka:4.0.0', ...env({ KAFKA_PROCESS_ROLES: 'broker' }) }),
  ],
  ['one-member', 'another set replicates it', { spec: { replicas: 1 } }, [reader]],
  ['no-backup', 'the set that it replicates has one', {}, [over(reader, { spec: { serviceName: 'reader' } })]],
  ['budget-shared', 'both sets are one database', {}, [reader]],
  [
    'password-written',
    'tokens are names and options',
    asContainer(env({ A_CLUSTER_TOKEN: 'one', A_AUTH_TOKEN: 'jwt,ttl=5m' })),
  ],
  [
    'grace-short',
    'the database has nothing to flush',
    over(asContainer({ image: 'etcd:3.6.1' }), inTemplate({ terminationGracePeriodSeconds: 30 })),
  ],
  ['signal-lost', 'bash execs its last command', asContainer({ command: ['bash', '-c', 'prepare\npostgres\n'] })],
  [
    'signal-lost',
    'a preStop hook stops the server',
    asContainer({
      command: ['sh', '-c', 'a; postgres'],
      lifecycle: { preStop: { exec: { command: ['pg_ctl', 'stop'] } } },
    }),
  ],
  [
    'liveness-hasty',
    'the probe only looks for the process',
    asContainer({ livenessProbe: { exec: { command: ['pgrep', 'postgres'] } } }),
  ],
  [
    'liveness-of-cluster',
    'the probe is local',
    asContainer({ livenessProbe: { httpGet: { port: 1, path: '/_cluster/health?local=true' } } }),
  ],
  ['parallel-leader', 'any member may lead', over(patroni, { spec: { podManagementPolicy: 'Parallel' } })],
  ['role-unlabelled', 'Patroni labels its pods', patroni, [forLeader]],
  [
    'members-apart',
    'a mounted script may clone the primary',
    over(asContainer({ args: [] }), init({ command: ['/scripts/join'] })),
  ],
  [
    'config-unread',
    'an argument names the file',
    withFiles({ ...configured, args: ['-cconfig_file=/etc/postgresql/postgresql.conf'] }),
  ],
  ['open-to-all', 'a NetworkPolicy restricts the sources', trusting, [networkPolicy({ from: [{ podSelector: {} }] })]],
  ['durability-off', 'the setting is a comment', withFiles({}), [files({ 'db.conf': '# fsync = off' })]],
  [
    'policy-cannot-work',
    'a custom profile matches',
    asContainer({ image: 'own:1' }),
    [policy, object('perdure.dev/v1alpha1', 'DataProfile', 'own', { spec: { images: ['own'], observe: [] } })],
  ],
  [
    'backup-beside-data',
    'the job only reads the volume and uploads it',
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
    check: 'governing-service',
    severity: 'note',
    others: [object('v1', 'Service', 'db', { spec: { selector: { app: 'db' }, ports: [{ port: 5432 }] } })],
  },
  { check: 'liveness-of-cluster', severity: 'warning', reason: 'LivenessNeedsQuorum', set: running(3, etcdHealth) },
  {
    check: 'spread-of-others',
    severity: 'risk',
    reason: 'AntiAffinitySelectsOtherPods',
    set: inTemplate({
      topologySpreadConstraints: [],
      affinity: {
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'router' } } },
          ],
        },
      },
    }),
  },
  {
    check: 'data-not-kept',
    severity: 'warning',
    reason: 'DataNotOnVolume',
    params: { database: 'etcd' },
    set: asContainer({ image: 'etcd:3.6.1', env: [], volumeMounts: [] }),
  },
  {
    check: 'two-voters',
    severity: 'warning',
    reason: 'TwoVoters',
    params: { database: 'Kafka' },
    set: over(withFiles({ image: 'kafka:4.0.0' }), { spec: { replicas: 2 } }),
    others: [files({ server: 'process.roles=broker,controller' })],
  },
  {
    check: 'budgets-apart',
    severity: 'risk',
    reason: 'BudgetsAllowQuorumLoss',
    params: { budgets: ['arbiter', 'db'], evictions: 2, voters: 3 },
    set: running(2, { image: 'mongo:8.0.4' }),
    others: [
      over(other('arbiter'), arbiter, labelled('arbiter')),
      over(budget({ maxUnavailable: 1, selector: { matchLabels: { app: 'arbiter' } } }), {
        metadata: { name: 'arbiter' },
      }),
    ],
  },
  {
    check: 'members-apart',
    severity: 'warning',
    reason: 'NoReplication',
    params: { replicas: 3 },
    set: withFiles({ ...configured, args: [] }),
  },
  {
    check: 'config-unread',
    severity: 'warning',
    reason: 'ConfigFileNotRead',
    set: withFiles(configured),
  },
  {
    check: 'setup-skipped',
    severity: 'warning',
    reason: 'ImageSetupSkipped',
    params: { variables: ['POSTGRES_DB'] },
    set: over(asContainer(env({ POSTGRES_DB: 'shop' })), init({ command: ['initdb', '-k'] })),
  },
  {
    check: 'data-beside-mount',
    severity: 'warning',
    reason: 'MountMissesDataDirectory',
    params: { path: '/var/lib/postgresql/18/docker' },
    set: asContainer({ image: 'postgres:18.1', env: [] }),
  },
  {
    check: 'role-unlabelled',
    severity: 'risk',
    reason: 'RoleLabelNeverSet',
    params: { service: 'writes' },
    others: [forLeader],
  },
  {
    check: 'liveness-of-leader',
    severity: 'risk',
    reason: 'LivenessNeedsLeader',
    params: { variable: 'PRIMARY_HOST' },
    set: withFiles({ livenessProbe: { exec: { command: ['/files/live.sh'] } } }),
    others: [files({ 'live.sh': './far.sh', 'far.sh': 'pg_isready -h $PRIMARY_HOST' })],
  },
  {
    check: 'durability-off',
    severity: 'risk',
    reason: 'UnsafeDurabilitySetting',
    params: { setting: 'fsync = off' },
    set: withFiles({}),
    others: [files({ 'db.conf': 'fsync = off' })],
  },
  {
    check: 'heap-too-large',
    severity: 'warning',
    reason: 'HeapExceedsLimit',
    params: { heap: '8192m' },
    set: asContainer(env({ ZOO_HEAP_SIZE: '8192' })),
  },
  {
    check: 'password-written',
    severity: 'risk',
    reason: 'PlainTextPassword',
    params: { container: 'first' },
    set: init(env({ PGPASSWORD: 'example' })),
  },
  {
    check: 'open-to-all',
    severity: 'risk',
    reason: 'AuthenticationDisabled',
    set: trusting,
    others: [networkPolicy({ ports: [{ port: 5432 }] })],
  },
  {
    check: 'floating-image',
    severity: 'note',
    set: inTemplate({ containers: [container(), { name: 'tail', image: 'busybox' }] }),
  },
  {
    check: 'no-backup',
    severity: 'note',
    reason: 'NoBackupFound',
    set: asContainer(env({ BACKUP_ENABLED: 'false' })),
    without: ['CronJob'],
    others: [backup('perdure backup sts/db --log --to s3://backups')],
  },
  {
    check: 'policy-cannot-work',
    severity: 'risk',
    reason: 'PolicyWithoutProfile',
    set: asContainer({ image: 'own:1' }),
    others: [policy],
  },
];
