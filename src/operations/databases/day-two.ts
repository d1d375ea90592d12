// Attaches the parts for day-two changes and diagnosis to the databases of index.ts.

import type { StatefulSet } from '../base/observed.ts';
import type { BackupMethod } from './backup-method.ts';
import { CASSANDRA } from './cassandra/index.ts';
import { cassandraVersions } from './cassandra/upgrade/index.ts';
import type { ManagedDatabase } from './database.ts';
import type { Diagnosis } from './diagnosis.ts';
import { ELASTICSEARCH } from './elasticsearch/index.ts';
import { elasticsearchVersions } from './elasticsearch/upgrade/index.ts';
import { etcdClient } from './etcd/diagnosis/client.ts';
import { etcdLog } from './etcd/diagnosis/log.ts';
import { ETCD } from './etcd/index.ts';
import { etcdRestarts } from './etcd/restart/index.ts';
import { etcdVersions } from './etcd/upgrade/index.ts';
import { PROFILES } from './index.ts';
import { KAFKA } from './kafka/index.ts';
import { kafkaVersions } from './kafka/upgrade/index.ts';
import { mariadbAccounts } from './mariadb/accounts/index.ts';
import { MARIADB } from './mariadb/index.ts';
import { mariadbRestarts } from './mariadb/restart/index.ts';
import { mariadbVersions } from './mariadb/upgrade/index.ts';
import type { MigrationDriver } from './migration-driver.ts';
import { mongodbAccounts } from './mongodb/accounts/index.ts';
import { mongodbLog } from './mongodb/diagnosis/log.ts';
import { MONGODB } from './mongodb/index.ts';
import { mongodbRestarts } from './mongodb/restart/index.ts';
import { mongodbVersions } from './mongodb/upgrade/index.ts';
import { mysqlAccounts } from './mysql/accounts/index.ts';
import { clientFor } from './mysql/diagnosis/client.ts';
import { mysqlLog } from './mysql/diagnosis/log.ts';
import { MYSQL } from './mysql/index.ts';
import { migrationFor } from './mysql/migration/index.ts';
import { mysqlRestarts } from './mysql/restart/index.ts';
import { mysqlVersions } from './mysql/upgrade/index.ts';
import { OPENSEARCH } from './opensearch/index.ts';
import { opensearchVersions } from './opensearch/upgrade/index.ts';
import { patroniClient } from './patroni/diagnosis/client.ts';
import { patroniLog } from './patroni/diagnosis/log.ts';
import { PATRONI } from './patroni/index.ts';
import { patroniRestarts } from './patroni/restart/index.ts';
import { patroniVersions } from './patroni/upgrade/index.ts';
import { postgresqlAccounts } from './postgresql/accounts/index.ts';
import { postgresqlClient } from './postgresql/diagnosis/client.ts';
import { postgresqlImage } from './postgresql/diagnosis/image.ts';
import { postgresqlLog } from './postgresql/diagnosis/log.ts';
import { postgresqlSlots } from './postgresql/diagnosis/slots.ts';
import { POSTGRESQL } from './postgresql/index.ts';
import { postgresqlMigration } from './postgresql/migration/index.ts';
import { postgresqlRestarts } from './postgresql/restart/index.ts';
import { postgresqlSharedPositions } from './postgresql/shared-positions.ts';
import { postgresqlVersions } from './postgresql/upgrade/index.ts';
import { RABBITMQ } from './rabbitmq/index.ts';
import { rabbitmqVersions } from './rabbitmq/upgrade/index.ts';
import { redisAccounts } from './redis/accounts/index.ts';
import { redisClient } from './redis/diagnosis/client.ts';
import { redisLog } from './redis/diagnosis/log.ts';
import { REDIS } from './redis/index.ts';
import { redisMigration } from './redis/migration/index.ts';
import { redisRestarts } from './redis/restart/index.ts';
import { redisVersions } from './redis/upgrade/index.ts';
import type { RestartDriver } from './restart/driver.ts';
import type { UpgradeDriver } from './upgrade-driver.ts';
import type { ReleaseRules } from './upgrade-paths.ts';
import { ZOOKEEPER } from './zookeeper/index.ts';
import { zookeeperVersions } from './zookeeper/upgrade/index.ts';

export const MANAGED: readonly ManagedDatabase[] = [
  {
    ...POSTGRESQL,
    ...postgresqlVersions,
    ...postgresqlRestarts,
    migration: postgresqlMigration,
    sharedPositions: postgresqlSharedPositions,
    accounts: { postgresql: postgresqlAccounts },
    diagnosis: { ...postgresqlImage, slots: postgresqlSlots, client: postgresqlClient, log: postgresqlLog },
  },
  {
    ...PATRONI,
    ...patroniVersions,
    ...patroniRestarts,
    diagnosis: { slots: postgresqlSlots, client: patroniClient, log: patroniLog },
  },
  {
    ...MYSQL,
    ...mysqlVersions,
    ...mysqlRestarts,
    migration: migrationFor('mysql'),
    accounts: { mysql: mysqlAccounts },
    diagnosis: { client: clientFor('mysql'), log: mysqlLog },
  },
  {
    ...MARIADB,
    ...mariadbVersions,
    ...mariadbRestarts,
    migration: migrationFor('mariadb'),
    accounts: { mariadb: mariadbAccounts },
    diagnosis: { client: clientFor('mariadb'), log: mysqlLog },
  },
  {
    ...REDIS,
    ...redisVersions,
    ...redisRestarts,
    migration: redisMigration,
    accounts: { redis: redisAccounts, 'redis-cluster': redisAccounts },
    diagnosis: { client: redisClient, log: redisLog },
  },
  {
    ...MONGODB,
    ...mongodbVersions,
    ...mongodbRestarts,
    accounts: { mongodb: mongodbAccounts },
    diagnosis: { log: mongodbLog },
  },
  { ...ETCD, ...etcdVersions, ...etcdRestarts, diagnosis: { client: etcdClient, log: etcdLog } },
  { ...ZOOKEEPER, ...zookeeperVersions },
  { ...KAFKA, ...kafkaVersions },
  { ...RABBITMQ, ...rabbitmqVersions },
  { ...ELASTICSEARCH, ...elasticsearchVersions },
  { ...OPENSEARCH, ...opensearchVersions },
  { ...CASSANDRA, ...cassandraVersions },
];

export const DIAGNOSES: readonly Diagnosis[] = MANAGED.flatMap(({ diagnosis }) => diagnosis ?? []);

/** Finds a profile's database by the first word of its name, which also serves a custom profile such as `redis-tls`. */
export const managedBy = (profile = ''): ManagedDatabase | undefined =>
  MANAGED.find((each) => each.profile?.name === profile.split('-')[0]);

export const rulesOf = (profile: string): ReleaseRules | undefined => managedBy(profile)?.releases;

/** A custom profile gets an empty driver, because the built-in commands may not work in its containers. */
export const upgradeOf = (profile: string | undefined): UpgradeDriver =>
  (PROFILES.some(({ name }) => name === profile) && managedBy(profile)?.upgrade) || {};

/** Only a database's plain profile has one, because its other modes elect their leader or spread their data. */
export const migrationOf = (profile: string | undefined): MigrationDriver | undefined =>
  MANAGED.find((each) => each.profile?.name === profile)?.migration;

export const restartOf = (profile = ''): RestartDriver => managedBy(profile)?.restart?.[profile] ?? {};

export const isSupervised = (set: StatefulSet): boolean => MANAGED.some((each) => each.isSupervised?.(set));

/** Compares the commands, because a custom profile may inherit them under any name. */
export const savesMemory = (method: BackupMethod | undefined): boolean =>
  method?.isInMemory ||
  MANAGED.some(({ memoryBackup }) => memoryBackup !== undefined && memoryBackup.save === method?.fromLeader?.save);

export const pauseWritesOf = (profile: string): readonly string[] | undefined =>
  MANAGED.map(({ pauseWrites }) => pauseWrites?.[profile]).find((each) => each !== undefined);
