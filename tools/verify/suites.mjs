// The suites that CI does not run, or runs only in part. `minutes` is a guess that counts until a run has been timed.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../prepare.mjs';
import { PRODUCT } from './evidence.mjs';

const REPORTERS = ['--reporter=default', '--reporter=./tools/ci/reporter.mjs'];
const node = (...args) => [process.execPath, ...args];
const vitest = (project, ...files) => node('tools/test.mjs', `--project=${project}`, ...REPORTERS, ...files);
const clients = (...names) => node('tests/e2e/clients/install.mjs', ...names);
const filesIn = (directory) =>
  readdirSync(join(root, 'tests', directory))
    .filter((name) => name.endsWith('.test.ts'))
    .sort();

const upgrades = (pattern) => vitest('backups', 'tests/backups/upgrade.test.ts', `--testNamePattern=${pattern}`);
const sentinelRotations = (pattern) =>
  vitest('databases', 'tests/databases/rotate-sentinel.test.ts', `--testNamePattern=${pattern}`);
const topologies = (pattern) => vitest('charts', 'tests/charts/topologies.test.ts', `--testNamePattern=${pattern}`);
/** Each takes about ten minutes, so they are recorded separately. `charts/topologies` runs those that are not listed. */
const TOPOLOGIES = `redis-tls redis-cluster zookeeper galera rabbitmq kafka opensearch elasticsearch kafka-zookeeper
  cassandra`.split(/\s+/);
const SIDECARS = 'Sentinel (sidecars|rewritten-files) ';
const MOVE_FAULTS = { minutes: 60, env: { PERDURE_ROUNDS: '5' } };

/** What some test files need, or take, beyond the others in their directory. `needs` names variables that only you can set. */
const SPECIAL = {
  'backups/changes': { minutes: 45 },
  'backups/clouds': { minutes: 20 },
  'backups/consistency': { env: { PERDURE_ROUNDS: '20' } },
  'backups/in-place': { minutes: 30 },
  'backups/job-kills': { minutes: 90 },
  'backups/standby': { minutes: 60 },
  'backups/standby-kills': { minutes: 25 },
  'backups/standby-life': { minutes: 30 },
  'backups/standbys-changes': { minutes: 20 },
  'backups/step-faults': { minutes: 50 },
  'backups/stories': { minutes: 20 },
  'backups/upgrade': { command: upgrades('^(?!.*profile \\S+;)') },
  'backups/upgrade-postgresql': { minutes: 45 },
  'charts/failover': { minutes: 30, needs: ['PERDURE_CHARTS', 'PERDURE_CHART_IMAGES'] },
  'charts/harsh': { minutes: 45, needs: ['PERDURE_CHARTS', 'PERDURE_CHART_IMAGES'] },
  'charts/migrate': { minutes: 60, needs: ['PERDURE_CHARTS', 'PERDURE_CHART_IMAGES'] },
  'charts/topologies': { minutes: 10, command: topologies(`^(?!.*topology (${TOPOLOGIES.join('|')}) )`) },
  'cluster/adoption': { needs: ['PERDURE_CHARTS'] },
  'cluster/recovery': { minutes: 45 },
  'databases/cassandra-faults': MOVE_FAULTS,
  'databases/cassandra-scale': { minutes: 45 },
  'databases/certificates': { minutes: 25 },
  'databases/elasticsearch-faults': MOVE_FAULTS,
  'databases/kafka-faults': MOVE_FAULTS,
  'databases/kafka-scale': { minutes: 45 },
  'databases/mariadb-suite': { minutes: 30, env: { PERDURE_MYSQL_TEST: '/usr/share/mysql/mysql-test' } },
  'databases/opensearch-faults': MOVE_FAULTS,
  'databases/operator': { needs: ['PERDURE_UPSTREAM'] },
  'databases/rabbitmq-faults': MOVE_FAULTS,
  'databases/rebuild': { minutes: 90 },
  'databases/redis-cluster-faults': MOVE_FAULTS,
  'databases/rotate': { minutes: 30 },
  'databases/rotate-sentinel': { minutes: 90, command: sentinelRotations(`^(?!.*${SIDECARS})`) },
  'databases/values': { minutes: 20, env: { PERDURE_VALUES: 'all' } },
  'databases/witness': { minutes: 30, env: { PERDURE_WITNESS: 'all' } },
  'databases/postgresql-versions': { minutes: 45 },
  'outages/outages': { minutes: 60 },
  'sequences/real': { minutes: 90 },
  'sequences/real-faults': { minutes: 120 },
};

/** One suite for each test file, so that a short run can finish some. */
const eachFile = (directory, settings, commandOf = (path) => vitest(directory, path)) =>
  filesIn(directory).map((file) => {
    const name = `${directory}/${file.replace('.test.ts', '')}`;
    return { name, command: commandOf(`tests/${directory}/${file}`), ...settings, ...SPECIAL[name] };
  });

const TROUBLED = `postgresql patroni redis sentinel redis-cluster mariadb galera mysql mongodb etcd zookeeper rabbitmq kafka`;
const TROUBLED_IN_BACKUPS = `kafka-zookeeper cassandra opensearch`;

/** All rows of a database take an hour or more, so they are run and recorded in parts. */
const TROUBLES = {
  links: 'stopped-link,wrong-password',
  lag: 'far-behind,hanging-member',
  leaders: 'read-only,no-leader,two-leaders',
  data: 'empty-replica,foreign-member,empty-leader',
  disks: 'full-disk,sole-copy',
  healthy: 'healthy',
};

const UPGRADED = `redis redis-sentinel redis-cluster patroni mysql mysql-group-replication mariadb mariadb-galera mongodb etcd
  etcd-secure zookeeper kafka rabbitmq cassandra opensearch elasticsearch ledger-store`;

/** A search runs `seeds` new seeds each time, and its command ends with the option that takes the first. */
const search = (name, seeds, ...args) => ({ name, seeds, minutes: 20, command: node(...args) });
const sequences = (name, seeds, ...flags) =>
  search(name, seeds, 'tools/sequences.mjs', ...flags, '--seeds', `${seeds}`, '--first');
const suite = (name, minutes, command, settings) => ({ name, minutes, command, ...settings });
const troubles = (name, env) => suite(`troubles/${name}`, 30, vitest('troubles'), { env });

const ALL = [
  sequences('search/sequences', 1000),
  sequences('search/histories', 1000, '--history'),
  sequences('search/failovers', 1000, '--failovers'),
  sequences('search/jobs', 200, '--jobs'),
  search('search/simulator', 288, 'tools/simulate.mjs', '--seeds', '288', '--first'),
  search('search/requests', 1, 'tools/fuzz.mjs', '--seed'),
  search('search/store', 1, 'tools/torture.mjs', '--kills=200', '--full-disks=10', '--copies=10', '--seed'),
  ...eachFile('databases', { minutes: 10, install: clients('s3') }),
  ...['rabbitmq', 'rabbitmq-backup'].map((name) =>
    suite(`databases/${name}-3.13`, 10, vitest('databases', `tests/databases/${name}.test.ts`), {
      env: { PERDURE_RABBITMQ: '3.13.7' },
    }),
  ),
  suite('databases/rotate-sentinel-sidecars', 90, sentinelRotations(SIDECARS)),
  suite('databases/mysql-dump-of-mysql', 10, vitest('databases', 'tests/databases/mysql-dump.test.ts'), {
    env: { PERDURE_DUMP_FLAVOR: 'mysql' },
  }),
  ...eachFile('backups', { minutes: 10, install: clients('s3') }),
  ...UPGRADED.split(/\s+/).map((name) => suite(`backups/upgrade/${name}`, 10, upgrades(`profile ${name};`))),
  ...eachFile('sequences', { minutes: 30 }),
  ...eachFile('outages', { minutes: 10 }),
  ...TROUBLED.split(/\s+/).flatMap((name) =>
    Object.entries(TROUBLES).map(([part, rows]) =>
      troubles(`${name}/${part}`, { PERDURE_DATABASES: name, PERDURE_TROUBLES: rows }),
    ),
  ),
  ...TROUBLED_IN_BACKUPS.split(/\s+/).map((name) => troubles(name, { PERDURE_DATABASES: name })),
  ...eachFile('charts', { minutes: 90, needs: ['PERDURE_CHARTS'] }),
  ...TOPOLOGIES.map((name) =>
    suite(`charts/topologies/${name}`, 15, topologies(`topology ${name} `), {
      needs: ['PERDURE_CHARTS'],
    }),
  ),
  ...eachFile('cluster', { minutes: 30 }, (path) => ['tools/cluster/bed.sh', 'test', ...REPORTERS, path]),
  suite('e2e', 45, vitest('e2e'), { install: clients(), env: { PERDURE_DRILL_KILLS: '20' } }),
  ...eachFile('page', { minutes: 30 }),
  suite('kill-tables', 10, vitest('slow', 'tests/operations/volume-swap.test.ts')),
  suite('reasons', 10, vitest('reasons', '--testNamePattern=^(?!.*wording)')),
  suite('bench', 15, vitest('bench', 'bench/operations'), { env: { PERDURE_BENCH_GB: '0.01' } }),
  suite('gitops', 15, vitest('gitops')),
  suite('hosts', 120, vitest('hosts')),
  suite('store-crashes', 10, vitest('slow', 'tests/store/store-crash.test.ts'), { env: { STORE_CRASH_ROUNDS: '200' } }),
  suite('job-faults', 30, node('tools/sequences.mjs', '--job-faults', '.')),
  suite('model', 20, node('tools/simulate.mjs', '--model')),
  suite('mutations/simulator', 60, node('tools/planted-bugs.mjs')),
  suite('mutations/sequences', 20, node('tools/sequences.mjs', '--plant-few', 'all')),
  suite('drills', 120, node('tests/drills/matrix.mjs')),
  suite('conformance', 120, ['tools/conformance/run.sh']),
  suite('differential/node', 10, node('tools/differential/node.mjs')),
  suite('differential/api', 15, node('tools/differential/api.mjs', '--upstream', process.env.PERDURE_UPSTREAM ?? ''), {
    needs: ['PERDURE_UPSTREAM'],
  }),
];

/** The release suite, which covers the shared engine together with CI. Keep its total below six hours. */
const RELEASE = `search/sequences search/histories search/simulator search/store backups/changes backups/clouds
  backups/day-two backups/in-place backups/standbys backups/step-faults backups/stories databases/migrate databases/rotate
  databases/witness outages/outages cluster/operator e2e kill-tables model mutations/sequences store-crashes reasons
  differential/node`.split(/\s+/);

/** For each database's name in the name of a suite, its directories in src/operations/databases. */
const DIRECTORIES = {
  cassandra: ['cassandra'],
  elasticsearch: ['elasticsearch'],
  etcd: ['etcd'],
  galera: ['galera', 'mariadb', 'mysql'],
  kafka: ['kafka'],
  'ledger-store': ['ledger-store'],
  mariadb: ['mariadb', 'mysql'],
  mongodb: ['mongodb'],
  mysql: ['mysql'],
  opensearch: ['opensearch', 'elasticsearch'],
  patroni: ['patroni', 'postgresql'],
  postgresql: ['postgresql'],
  rabbitmq: ['rabbitmq'],
  redis: ['redis'],
  sentinel: ['redis'],
  zookeeper: ['zookeeper'],
};

/** Adds the source that a suite's result depends on, and why a release needs that result, if it does. */
function withScope(each) {
  const own = Object.entries(DIRECTORIES).flatMap(([word, names]) => (each.name.includes(word) ? names : []));
  const covers = [...new Set(own)].map((name) => `src/operations/databases/${name}`);
  if (covers.length > 0) return { ...each, covers, needed: 'database' };
  return { ...each, covers: PRODUCT, needed: RELEASE.includes(each.name) ? 'release' : undefined };
}

export const SUITES = ALL.map(withScope);
