// Every built-in profile names a trouble of its database, and no damaged answer turns that into a "yes".
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { over, pod, set } from '../base/testing/objects.ts';
import { galeraAnswer } from '../databases/galera/testing/answer.ts';
import { PROFILES } from '../databases/index.ts';
import { answerOf } from '../databases/zookeeper/testing/answer.ts';
import { assessData } from './assess.ts';
import { mayStop } from './may-stop.ts';
import { queryDatabase } from './query.ts';
import { END_OF_OUTPUT, MemberTimeout, memberTransport } from './transport.ts';

const recorded = (database, file) =>
  readFileSync(new URL(`../databases/${database}/testing/${file}`, import.meta.url), 'utf8');
const IPS = ['10.131.91.118', '10.131.121.220', '10.131.103.181'];
const senders = (...ordinals) =>
  ordinals.map((n) => ({ application_name: `web-${n}`, client_addr: IPS[n], state: 'streaming' }));
const roleOf = (n) => (n === 0 ? 'leader' : 'follower');

// Each server takes the changes by ordinal, and returns a function from an ordinal and a request to the answer.
const postgresql = (changes) => (n) => ({
  ...{
    role: roleOf(n),
    term: 1,
    received: 90,
    applied: 90,
    directory: '/roomy',
    identity: '7',
    paused: false,
    waits: true,
  },
  receiver: n === 0 ? null : { status: 'streaming', host: 'primary', name: `web-${n}` },
  ...{
    senders: n === 0 ? senders(1, 2) : [],
    standbyNames: 'ANY 1 (*)',
    databases: [{ name: 'app', age: 9 }],
    slots: [],
  },
  ...changes[n],
});
const galera = (changes) => (n) => galeraAnswer(n, changes[n]);
const patroni = (changes) => (n, request) => {
  if (request === 'config') return { synchronous_mode: true, synchronous_mode_strict: true };
  if (request !== 'patroni') return postgresql(changes)(n);
  const own =
    n === 0
      ? { role: 'primary', xlog: { location: 9 }, replication: senders(1, 2) }
      : { role: 'replica', xlog: { replayed_location: 9, paused: false } };
  return over({ timeline: 1, database_system_identifier: '7' }, own, changes[n] ?? {});
};
const redis = (changes) => (n) =>
  Object.entries({
    ...(n === 0
      ? { role: 'master' }
      : { role: 'slave', master_host: 'web-0', master_link_status: 'up', slave_read_only: 1 }),
    ...{ loading: 0, master_replid: 'a', master_repl_offset: 0, db0: 'keys=5,expires=0', persistent: true },
    ...changes[n],
  })
    .map(([name, value]) => `${name}:${value}\r\n`)
    .join('');
const shards = (changes) => (n) =>
  redis({ 0: { cluster_state: 'ok', master_replid: n, ...changes[n] } })(0) +
  ['0-99', '100-199', '200-16383']
    .map(
      (slots, m) => `${`${m}`.repeat(40)} ${IPS[m]}:1@2 ${m === n ? 'myself,' : ''}master - 0 0 1 connected ${slots}\n`,
    )
    .join('');
const sentinel = (changes) => (n) =>
  `redis_mode:sentinel\nmyid:${n}\n== master\nname\nm\n${changes[n] ?? ''}quorum\n2\nconfig-epoch\n1\n== sentinels\n${[1, 2].map((m) => `name\ns\nrunid\n${(n + m) % 3}\n`).join('')}== replicas\n`;
const etcd = (changes) => (n, request) => {
  if (request.includes('list')) return { members: [1, 2, 3].map((id) => ({ ID: `${id}`, name: `web-${id - 1}` })) };
  const own = {
    header: { member_id: `${n + 1}`, cluster_id: '7' },
    leader: '1',
    raftTerm: 2,
    raftIndex: 9,
    raftAppliedIndex: 9,
    version: '3.5.1',
  };
  const Status = over(own, changes[n] ?? {});
  return request.startsWith('etcdctl') ? [{ Status }] : Status;
};
const xml = (...rows) =>
  `${rows
    .map(
      (row) =>
        `<row>${Object.entries(row)
          .map(([name, value]) => `<field name="${name}">${value}</field>`)
          .join('')}</row>`,
    )
    .join('')}</resultset>`;
const variables = (all) =>
  Object.entries({ log_bin: 'ON', ...all }).map(([variable_name, value]) => ({ variable_name, value }));
const mysql = (changes) => (n) =>
  xml(
    n === 0
      ? {}
      : { master_host: 'web-0', master_server_id: 0, slave_io_running: 'Yes', slave_sql_running: 'Yes', ...changes[n] },
    { version: '10.11.1', gtid_binlog_pos: '0-0-5', gtid_slave_pos: '0-0-5', gtid_binlog_state: changes[n]?.state },
    ...variables({ server_id: n, read_only: n === 0 ? 'OFF' : 'ON', ...changes[n] }),
  );
const group = (changes) => (n) =>
  xml(
    ...[0, 1, 2].map((m) => ({
      member_id: m,
      member_state: changes[m] ?? 'ONLINE',
      member_role: m ? 'SECONDARY' : 'PRIMARY',
    })),
    { version: '8.4.1' },
    ...variables({
      server_id: n,
      read_only: 'OFF',
      group_replication_group_name: 'g',
      group_replication_single_primary_mode: 'ON',
    }),
  );
const mongodb = (changes) => (_, request) =>
  JSON.parse(recorded('mongodb', 'three-members.json').replaceAll('mongodb-', 'web-'))
    .map((answer, n) => over(answer, { lock: null }, changes[n] ?? {}))
    .filter((answer) => request.includes(`"${answer.pod}"`));
const rabbitmq = (changes) => () =>
  `PERDURE ${btoa(JSON.stringify({ id: 'a', alarms: [], ...JSON.parse(recorded('rabbitmq', 'rabbitmq-4.2.json').replaceAll('rabbitmq-', 'web-')), ...changes }))}\n`;
const kafka =
  ({ isr = '0,1,2', ...clusters }) =>
  (n, request) => {
    if (request.endsWith(' --replication')) return recorded('kafka', 'quorum.txt');
    if (request.endsWith(' --describe'))
      return `Topic: t\tPartitionCount: 1\tConfigs: min.insync.replicas=2\n\tTopic: t\tPartition: 0\tLeader: 0\tReplicas: 0,1,2\tIsr: ${isr}\n`;
    return `id=${n}\ncluster=${clusters[n] ?? 'a'}\nroles=broker,controller\nminInSync=2\nlistening=true\n`;
  };
const cassandra =
  ({ more = '' }) =>
  (_, request) => {
    if (request.endsWith(' status'))
      return recorded('cassandra', 'status.txt').replace(/^UN(?=.* a +$)/m, more || 'UN');
    if (request.endsWith(' netstats')) return 'Mode: LEAVING\n';
    return request.endsWith(' describecluster')
      ? recorded('cassandra', 'describecluster.txt')
      : 'listening=true\nfree=9\n';
  };
const search =
  ({ blocks, roles = {} }) =>
  (n, request) => {
    const nodes = (of) => ({ nodes: Object.fromEntries([0, 1, 2].map((m) => [m, of(m)])) });
    const state = [
      { master_node: '0', cluster_uuid: 'a', blocks, ...nodes((m) => ({ name: `web-${m}`, transport_address: '' })) },
      {
        metadata: {
          cluster_coordination: { term: 1, last_committed_config: ['0', '1', '2'], voting_config_exclusions: [] },
        },
      },
      {},
      nodes((m) => ({ roles: roles[m] ?? ['master'] })),
    ];
    const bodies = request.includes('_nodes/_local') ? [{ nodes: { [n]: { version: '8' } } }] : state;
    return bodies.map((body) => `${JSON.stringify(body)}\n200\n`).join('');
  };
const zookeeper = (changes) => (n) => answerOf({ mode: roleOf(n), ...changes[n] });
const ledger = (changes) => (n) => ({ role: roleOf(n), term: 1, lastIndex: changes[n] ?? 9 });

const CORRUPT = { errors: ['memberID:3 alarm:CORRUPT '] };
const ETCD = {
  EtcdCorrupt: { 2: CORRUPT },
  EtcdAlarm: { 0: CORRUPT },
  IdentityDiffers: { 1: { header: { cluster_id: '8' } } },
  NoLeader: Array(3).fill({ leader: undefined }),
};
const MYSQL = {
  MysqlReceiverStopped: { 1: { slave_io_running: 'Connecting' } },
  WritesRefused: { 0: { tx_read_only: 'ON' } },
  MysqlReadOnly: { 0: { read_only: 'ON' } },
  WrongUpstream: { 0: { slaves_connected: 1 }, 1: { master_host: 'other' } },
  CommitsBlocked: { 0: { rpl_semi_sync_master_enabled: 'ON', rpl_semi_sync_master_timeout: 1e9 } },
  SoleCopies: { 2: { state: '0-2-6' } },
};
const SEARCH = { WritesBlocked: { blocks: { indices: { a: { 12: { description: 'flood', levels: ['write'] } } } } } };
const READ_ONLY = { 0: { databases: [{ name: 'app', readOnly: true }] } };

/** For each profile its server, and the changes that cause each reason. */
const DATABASES = {
  postgresql: [
    postgresql,
    {
      IdentityDiffers: { 0: { identity: '8' } },
      DataOutsideVolume: { 0: { directory: '/data/linked' } },
      PostgresArchiveFailing: { 0: { unarchived: '0001' } },
      PostgresFsyncOff: { 0: { fsync: false } },
      PostgresBadSetting: { 0: { badSetting: 'postgresql.conf line 3' } },
      DiskFull: { 0: { directory: '/full' } },
      AheadOfLeader: { 2: { received: 99 } },
      ReplicationDown: { 1: { receiver: null } },
      ReplicationPaused: { 1: { paused: true } },
      ApplyLagging: { 1: { applied: 2 } },
      WrongUpstream: { 0: { senders: senders(2) } },
      CommitsBlocked: { 0: { standbyNames: 'FIRST 2 ("Web-1", other)' } },
      PostgresReadOnly: READ_ONLY,
    },
  ],
  patroni: [
    patroni,
    {
      CommitsBlocked: { 0: { replication: [] } },
      PatroniNotRunning: { 1: { state: 'creating replica' } },
      ReplicationPaused: { 2: { xlog: { paused: true } } },
      PostgresReadOnly: READ_ONLY,
    },
  ],
  redis: [
    redis,
    {
      ReplicationDown: { 1: { master_link_status: 'down' } },
      IdentityDiffers: { 1: { master_replid: 'b' } },
      RedisCannotPersist: { 0: { ping: 'MISCONF' } },
      SoleCopies: { 1: { db0: 'keys=6,expires=0' } },
      RedisOutOfMemory: { 0: { maxmemory: 5, used_memory: 6, maxmemory_policy: 'volatile-lru' } },
      CommitsBlocked: { 0: { min_slaves_good_slaves: 2, min_replicas_to_write: 3 } },
    },
  ],
  'redis-cluster': [
    shards,
    { RedisCannotPersist: { 1: { ping: 'MISCONF' } }, ClusterStateFail: { 1: { cluster_state: 'fail' } } },
  ],
  'redis-sentinel': [
    sentinel,
    { SentinelMonitorsOther: { 1: 'ip\nother\nrunid\nx\n' }, MonitoredMasterDown: Array(3).fill('flags\ns_down\n') },
  ],
  etcd: [etcd, ETCD],
  'etcd-secure': [etcd, ETCD],
  mysql: [mysql, MYSQL],
  mariadb: [mysql, MYSQL],
  'mariadb-galera': [
    galera,
    {
      GaleraMemberState: { 1: { wsrep_cluster_status: 'non-Primary' } },
      MysqlReadOnly: Array(3).fill({ read_only: 'ON' }),
    },
  ],
  'mysql-group-replication': [group, { MysqlMemberState: { 1: 'UNREACHABLE' } }],
  mongodb: [mongodb, { MongoWritesLocked: { 0: { lock: 'db.fsyncLock()' } }, NoLeader: { 0: { state: 'SECONDARY' } } }],
  rabbitmq: [rabbitmq, { ResourceAlarm: { alarms: [{ node: 'rabbit@web-1', resource: 'disk' }] } }],
  kafka: [kafka, { KafkaUnwritable: { isr: '0' }, IdentityDiffers: { 2: 'b' } }],
  cassandra: [cassandra, { CassandraNotNormal: { more: 'UL' } }],
  elasticsearch: [search, SEARCH],
  opensearch: [search, SEARCH],
  zookeeper: [
    zookeeper,
    {
      MultipleLeaders: { 1: { mode: 'standalone' } },
      MemberLagging: { 1: { zxid: '0x100000002' } },
      ZooKeeperNoSession: { 0: { serves: false } },
      ZooKeeperOtherEnsemble: { 1: { set: 'other' } },
    },
  ],
  'ledger-store': [ledger, { MemberLagging: { 1: 2 }, AheadOfLeader: { 1: 20 } }],
};

const DF = {
  '/full': 'a 900 900 0 100% /data\na 90 1 89 1% /data\n',
  '/data/linked': 'a 9000 900 8100 10% /data\nelsewhere=/data/wal\nelsewhere=/tmp/space\n',
  '/roomy': 'a 9000 900 8100 10% /data\na 0 0 0 - /data\n',
};

const DAMAGE = {
  empty: () => '',
  'cut in half': (text) => text.slice(0, text.length / 2),
  'cut by a line': (text) => text.replace(/.+\s*(@.*@)?$/, ''),
  failing: () => Promise.reject(new Error('exit status 1')),
  late: () => Promise.reject(new MemberTimeout('no response within 5 s')),
};

/** Queries through the real transport. `pass` gets each answer with a key for its member and request. */
function query(name, server, pass = (text, _key) => text, ordinals = [0, 1, 2]) {
  const profile = PROFILES.find((each) => each.name === name);
  const answer = (member, request) => {
    const given = request.includes('df -Pi') ? DF[request.split(' ').at(-1)] : server(Number(member[4]), request);
    const text = typeof given === 'string' ? given : JSON.stringify(given);
    return pass(text + (request.includes(END_OF_OUTPUT) ? END_OF_OUTPUT : ''), `${member} ${request}`);
  };
  const get = async (_, member, path) => JSON.parse(await answer(member, path.slice('proxy/'.length)));
  const exec = async ({ pod: member, command }, { output }) => output.write(await answer(member, command.join(' ')));
  const transport = {
    ...memberTransport({ get, createSub: get, exec }, { setTimer: () => ({ cancel() {} }) }),
    pause: undefined,
  };
  const pods = ordinals.map((n) => pod(n, { status: { podIP: IPS[n] } }));
  return queryDatabase(
    { sets: [{ set: set({ spec: { replicas: pods.length } }), pods }], profile, transport },
    () => 0,
    [],
  );
}

const yesesOf = (data) => [
  ...(assessData(data).health === 'healthy' ? ['healthy'] : []),
  ...data.members.flatMap((member) => (mayStop(member, data) ? `${member.name} may stop` : [])),
  ...data.members.flatMap((member) => (member.mayLeave?.value ? `${member.name} may leave` : [])),
];

describe.each(PROFILES.map(({ name }) => name))('the profile %s', (name) => {
  const [server, troubles] = DATABASES[name];

  it('finds a healthy database healthy', async () => {
    const { health, problems, unknown } = assessData(await query(name, server({})));
    expect([health, unknown, problems.filter(({ severity }) => severity !== 'risk')]).toEqual(['healthy', [], []]);
  });

  it.each(
    Object.entries(troubles),
  )('reports %s, and permits no more if an answer is damaged', async (code, changes) => {
    const requests = new Set();
    const data = await query(name, server(changes), (text, key) => requests.add(key) && text);
    expect(assessData(data).problems.flatMap(({ why }) => [why.reason, why.params.cause?.reason])).toContain(code);
    const before = yesesOf(data);
    for (const [kind, damage] of Object.entries(DAMAGE))
      for (const request of requests) {
        const after = await query(name, server(changes), (text, key) => (key === request ? damage(text) : text));
        expect(
          yesesOf(after).filter((each) => !before.includes(each)),
          `${kind}: ${request.slice(0, 5)} ${request.slice(-30)}`,
        ).toEqual([]);
      }
  });
});

it('does not count a delayed standby for remote_apply', async () => {
  const data = await query('postgresql', postgresql({ 0: { waitsForApply: true }, 1: { delayed: true } }));
  expect(data.members[0].commit.value.by).toEqual(['web-2']);
});

it('keeps the only electable Elasticsearch node', async () => {
  const roles = { 1: ['master', 'voting_only'], 2: ['master', 'voting_only'] };
  expect(yesesOf(await query('elasticsearch', search({ roles })))).toEqual([
    'healthy',
    'web-1 may stop',
    'web-2 may stop',
  ]);
});

it('knows a standalone ZooKeeper, and does not count an observer as a voter', async () => {
  expect(yesesOf(await query('zookeeper', zookeeper([{ mode: 'standalone' }]), undefined, [0]))).toEqual([
    'healthy',
    'web-0 may stop',
  ]);
  expect(yesesOf(await query('zookeeper', zookeeper({ 2: { mode: 'observer' } })))).toEqual([
    'healthy',
    'web-2 may stop',
  ]);
});
