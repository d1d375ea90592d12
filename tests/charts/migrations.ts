// The pairs of charts in migrate.test.ts, and every value that differs from their defaults.
import { CREATE_TABLE } from '../rig/databases/mysql.ts';
import { SUBJECTS, type Values } from './subjects.ts';

const VALUES: Record<string, Values> = {
  'bitnami-postgresql': {
    'global.security.allowInsecureImages': 'true',
    'image.repository': 'bitnamilegacy/postgresql',
    'image.tag': '17.6.0',
    'primary.persistence.size': '1Gi',
    'auth.postgresPassword': 'admin-pw',
    'auth.username': 'app',
    'auth.password': 'app-pw',
    'auth.database': 'app',
  },
  'bitnami-mariadb': {
    'global.security.allowInsecureImages': 'true',
    'image.repository': 'bitnamilegacy/mariadb',
    'image.tag': '10.11.18',
    'primary.persistence.size': '1Gi',
    'auth.rootPassword': 'admin-pw',
    'auth.username': 'app',
    'auth.password': 'app-pw',
    'auth.database': 'app',
  },
  'bitnami-mysql': {
    'global.security.allowInsecureImages': 'true',
    'image.repository': 'bitnamilegacy/mysql',
    'image.tag': '8.4.2',
    'primary.persistence.size': '1Gi',
    'auth.rootPassword': 'admin-pw',
    'auth.username': 'app',
    'auth.password': 'app-pw',
    'auth.database': 'app',
  },
  'bitnami-redis': {
    'global.security.allowInsecureImages': 'true',
    'image.repository': 'bitnamilegacy/redis',
    'image.tag': '7.4.7',
    'master.persistence.size': '1Gi',
    'auth.password': 'admin-pw',
    architecture: 'standalone',
  },
  postgres: {
    'image.tag': '17.12',
    'persistence.size': '1Gi',
    'podSecurityContext.seccompProfile.type': 'RuntimeDefault',
    'auth.password': 'admin-pw',
  },
  mariadb: {
    'image.tag': '10.11.18',
    'persistence.size': '1Gi',
    'podSecurityContext.seccompProfile.type': 'RuntimeDefault',
    'containerSecurityContext.capabilities.drop[0]': 'ALL',
    'readinessProbe.timeoutSeconds': '10',
    'livenessProbe.timeoutSeconds': '10',
    'livenessProbe.initialDelaySeconds': '180',
    'auth.rootPassword': 'admin-pw',
    'auth.username': 'app',
    'auth.password': 'app-pw',
    'auth.database': 'app',
  },
  redis: { 'image.tag': '7.4.7', 'persistence.size': '1Gi', 'auth.password': 'admin-pw' },
  'groundhog2k-postgres': {
    'image.tag': '17.12',
    'settings.superuserPassword.value': 'admin-pw',
    'userDatabase.name.value': 'app',
    'userDatabase.user.value': 'app',
    'userDatabase.password.value': 'app-pw',
    'storage.requestedSize': '1Gi',
    'podSecurityContext.seccompProfile.type': 'RuntimeDefault',
  },
  'groundhog2k-mariadb': {
    'image.tag': '10.11.18',
    'settings.rootPassword.value': 'admin-pw',
    'userDatabase.name.value': 'app',
    'userDatabase.user.value': 'app',
    'userDatabase.password.value': 'app-pw',
    'storage.requestedSize': '1Gi',
    'podSecurityContext.seccompProfile.type': 'RuntimeDefault',
  },
  'groundhog2k-mysql': {
    'image.tag': '8.4.2',
    'settings.rootPassword.value': 'admin-pw',
    'userDatabase.name.value': 'app',
    'userDatabase.user.value': 'app',
    'userDatabase.password.value': 'app-pw',
    'storage.requestedSize': '1Gi',
    'podSecurityContext.seccompProfile.type': 'RuntimeDefault',
  },
  'valkey-io-valkey': {
    'image.tag': '8.1.1',
    'dataStorage.enabled': 'true',
    'dataStorage.requestedSize': '1Gi',
    'auth.enabled': 'true',
    'auth.aclUsers.default.password': 'admin-pw',
    'auth.aclUsers.default.permissions': '~* &* +@all',
  },
  'hapi-before': {
    replicaCount: '0',
    'postgresql.image.tag': '17.6.0',
    'postgresql.primary.persistence.size': '1Gi',
    'postgresql.auth.postgresPassword': 'admin-pw',
  },
  'hapi-after': {
    replicaCount: '0',
    'postgres.image.tag': '18.6',
    'postgres.persistence.size': '1Gi',
    'postgres.podSecurityContext.seccompProfile.type': 'RuntimeDefault',
    'postgres.auth.password': 'admin-pw',
  },
  'zammad-before': {
    'zammadConfig.elasticsearch.enabled': 'false',
    'zammadConfig.memcached.enabled': 'false',
    'zammadConfig.redis.enabled': 'false',
    'zammadConfig.nginx.replicas': '0',
    'zammadConfig.railsserver.replicas': '0',
    'postgresql.image.tag': '17.6.0',
    'postgresql.primary.persistence.size': '1Gi',
    'postgresql.auth.postgresPassword': 'admin-pw',
    'zammadConfig.initContainers.volumePermissions.enabled': 'false',
  },
  'zammad-after': {
    'zammadConfig.elasticsearch.enabled': 'false',
    'zammadConfig.memcached.enabled': 'false',
    'zammadConfig.redis.enabled': 'false',
    'zammadConfig.nginx.replicas': '0',
    'zammadConfig.railsserver.replicas': '0',
    'postgres.image.tag': '18.6',
    'postgres.persistence.size': '1Gi',
    'postgres.podSecurityContext.seccompProfile.type': 'RuntimeDefault',
    'zammadConfig.scheduler.replicas': '0',
    'zammadConfig.websocket.replicas': '0',
    'zammadConfig.initJob.enabled': 'false',
    'zammadConfig.initContainers.volumePermissions.enabled': 'false',
  },
};

export const chart = (name: string, more: Values = {}) => ({ chart: name, values: { ...VALUES[name], ...more } });

/** How the writer reaches each database. It keeps the old Service's name and the old password. */
export const postgres = (set = 'db-postgresql', LOGIN = 'app', PASSWORD = 'app-pw') => ({
  ...SUBJECTS.postgres,
  set,
  prepare: `PGPASSWORD=admin-pw psql -U postgres -c 'create table numbers (n int primary key, text text); grant all on numbers to public'`,
  env: (domain: string) => ({ HOST: `${set}.${domain}`, LOGIN, PASSWORD }),
});
const mysql = (client: string) => ({
  ...SUBJECTS.mariadb,
  set: `db-${client}`,
  prepare: `${client} -uroot -padmin-pw -e '${CREATE_TABLE}; GRANT ALL ON trial.* TO app'`,
  env: (domain: string) => ({ HOSTS: `db-${client}.${domain}`, LOGIN: 'app', PASSWORD: 'app-pw' }),
});
const redis = {
  ...SUBJECTS.redis,
  set: 'db-redis-master',
  env: (domain: string) => ({ HOST: `db-redis-master.${domain}`, PASSWORD: 'admin-pw' }),
};

/** The preset's limit of 192 MiB is too little for the quota that the new chart gets. */
export const UNSIZED = Object.fromEntries(
  ['primary', 'readReplicas', 'master', 'replica'].map((each) => [`${each}.resourcesPreset`, 'none']),
);
const bitnami = (name: string, more: Values = {}) => chart(`bitnami-${name}`, { ...UNSIZED, ...more });
const REPLICATED = {
  architecture: 'replication',
  'readReplicas.persistence.size': '1Gi',
  'replica.persistence.size': '1Gi',
  'replica.replicaCount': '1',
};
const SUBCHART = { 'postgresql.primary.resourcesPreset': 'none' };

/** A chart with an empty `auth.password` generates one. */
export const PAIRS = {
  'postgresql-cloudpirates': [
    postgres(),
    bitnami('postgresql'),
    chart('postgres', { 'image.tag': '18.6', 'auth.password': '' }),
  ],
  'postgresql-groundhog2k': [
    postgres('db-postgresql-primary'),
    bitnami('postgresql', REPLICATED),
    chart('groundhog2k-postgres'),
  ],
  'mariadb-cloudpirates': [mysql('mariadb'), bitnami('mariadb'), chart('mariadb')],
  'mariadb-groundhog2k': [mysql('mariadb'), bitnami('mariadb'), chart('groundhog2k-mariadb')],
  'mysql-groundhog2k': [
    mysql('mysql'),
    bitnami('mysql'),
    chart('groundhog2k-mysql'),
    { quota: 'MySQL cannot initialize a volume in the spare 384 MiB' },
  ],
  'redis-cloudpirates': [
    redis,
    bitnami('redis', REPLICATED),
    chart('redis', { architecture: 'replication', replicaCount: '2', 'auth.password': '' }),
  ],
  'redis-valkey': [redis, bitnami('redis'), chart('valkey-io-valkey')],
  hapi: [postgres('db-postgresql', 'postgres', 'admin-pw'), chart('hapi-before', SUBCHART), chart('hapi-after')],
  zammad: [
    postgres('db-postgresql', 'zammad', 'zammad'),
    chart('zammad-before', SUBCHART),
    chart('zammad-after'),
    { quota: "the application's Job would take the database's place" },
  ],
};
