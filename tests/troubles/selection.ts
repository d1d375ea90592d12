import { randomFor } from '../rig/bed/trials.ts';
import { cassandra } from './databases/cassandra.ts';
import { etcd } from './databases/etcd.ts';
import { galera } from './databases/galera.ts';
import { kafka } from './databases/kafka.ts';
import { kafkaWithZooKeeper } from './databases/kafka-zookeeper.ts';
import { mongodb } from './databases/mongodb.ts';
import { mariadb, mysql } from './databases/mysql.ts';
import { opensearch } from './databases/opensearch.ts';
import { patroni, postgresql } from './databases/postgresql.ts';
import { rabbitmq } from './databases/rabbitmq.ts';
import { redis } from './databases/redis.ts';
import { redisCluster } from './databases/redis-cluster.ts';
import { sentinels } from './databases/sentinel.ts';
import { zookeeper } from './databases/zookeeper.ts';
import { ACTION_NAMES, type Row } from './run.ts';
import { TROUBLES } from './troubles.ts';

/** The slowest start first. */
const SUBJECTS = [
  cassandra,
  opensearch,
  kafka,
  kafkaWithZooKeeper,
  mongodb,
  rabbitmq,
  patroni,
  galera,
  mysql,
  redisCluster,
  zookeeper,
  etcd,
  mariadb,
  postgresql,
  sentinels,
  redis,
];
/** `healthy` is last, because it ends with a scale-down. */
const ROWS = [...Object.keys(TROUBLES), 'healthy'] as Row[];

function chosen<T extends string>(variable: string, all: readonly T[]): readonly T[] {
  const names = (process.env[variable] || all.join()).split(',') as T[];
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined) throw new Error(`${variable} names ${unknown}; choose from ${all.join(', ')}`);
  return names;
}

export const selectedActions = () => chosen('PERDURE_ACTIONS', ACTION_NAMES);

/** The databases and rows that the environment selects. */
export function selection() {
  const rows = chosen('PERDURE_TROUBLES', ROWS);
  const slice = process.env.PERDURE_SLICE;
  if (slice && !/^[1-9]\d*$/.test(slice)) throw new Error(`PERDURE_SLICE is ${slice}; give a number of troubles`);
  return chosen(
    'PERDURE_DATABASES',
    SUBJECTS.map(({ name }) => name),
  ).map((name) => {
    const subject = SUBJECTS.find((each) => each.name === name);
    if (!slice) return { subject, rows };
    const applicable = rows.filter((row) => typeof subject.troubles[row] !== 'string');
    return {
      subject,
      rows: applicable.sort((a, b) => randomFor(name, a)() - randomFor(name, b)()).slice(0, Number(slice)),
    };
  });
}
