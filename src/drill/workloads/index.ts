import { cassandra } from './cassandra.ts';
import { etcd } from './etcd.ts';
import { kafka } from './kafka.ts';
import { ledgerStore } from './ledger-store.ts';
import { mongodb } from './mongodb.ts';
import { galera, mariadb, mysql } from './mysql.ts';
import { postgresql } from './postgresql.ts';
import { rabbitmq } from './rabbitmq.ts';
import { redis, redisCluster } from './redis.ts';
import { elasticsearch, opensearch } from './search.ts';
import type { Workload } from './workload.ts';
import { zookeeper } from './zookeeper.ts';

/**
 * The built-in workloads, by profile name. `redis-sentinel` has no entry, because Sentinels hold no data. The drill
 * writes to the Redis StatefulSet that they monitor instead.
 */
export const WORKLOADS: ReadonlyMap<string, Workload> = new Map([
  ['cassandra', cassandra],
  ['elasticsearch', elasticsearch],
  ['etcd', etcd],
  ['etcd-secure', etcd],
  ['kafka', kafka],
  ['ledger-store', ledgerStore],
  ['mariadb', mariadb],
  ['mariadb-galera', galera],
  ['mongodb', mongodb],
  ['mysql', mysql],
  ['mysql-group-replication', mysql],
  ['opensearch', opensearch],
  ['patroni', postgresql],
  ['postgresql', postgresql],
  ['rabbitmq', rabbitmq],
  ['redis', redis],
  ['redis-cluster', redisCluster],
  ['zookeeper', zookeeper],
]);
