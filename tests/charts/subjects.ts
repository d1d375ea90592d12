// The charts, each installed as the release `db`, and every value that differs from their defaults.
import { join } from 'node:path';
import { CREATE_TABLE } from '../rig/databases/mysql.ts';
import { adapterOf } from '../rig/writer.ts';
import { type Build, buildMariadb, influxEntry, mongoEntry, postgresEntry, redisEntry } from './images/index.ts';

export type Values = Readonly<Record<string, string>>;

export interface Subject {
  readonly chart: string;
  /** The name of the StatefulSet. Default: `db-CHART`. */
  readonly set?: string;
  readonly values?: Values;
  /** The objects that the user creates before installing the chart. */
  objects?(): object[];
  /** Entries of images.yaml. Without them, `build` makes the image. */
  entries?(): object[];
  readonly build?: Build;
  /** The builds of a chart that has several images, keyed by repository. */
  readonly builds?: Readonly<Record<string, Build>>;
  /** In the chart's Secret. */
  readonly passwordKey?: string;
  /** A shell command that creates the writer's table. */
  readonly prepare?: string;
  readonly adapter: string;
  readonly packages: readonly string[];
  env(password: string): Values;
  /** The writer's pause between two writes. Default: 50. */
  readonly intervalMs?: number;
  /** A shell command that prints `master` on the leader, for a set that has a switchover. */
  readonly role?: string;
  /** `remounts`: the chart mounts the volume elsewhere for this tag, so Helm has to restart the members. */
  readonly upgrade?: { readonly tag: string; readonly flags?: readonly string[]; readonly remounts?: boolean };
  /** Default: all that apply. */
  readonly operations?: readonly string[];
  /** Why `rotate` has to refuse. */
  readonly noRotation?: RegExp;
}

const redis: Subject = {
  chart: 'redis',
  entries: () => [redisEntry('7.4.0', '8.*')],
  passwordKey: 'redis-password',
  adapter: adapterOf('redis'),
  packages: ['ioredis@5.8.2'],
  env: (PASSWORD) => ({ HOST: 'db-redis', PASSWORD }),
};

const postgres: Subject = {
  chart: 'postgres',
  entries: () => [postgresEntry('18.6')],
  passwordKey: 'postgres-password',
  prepare: "psql -U postgres -c 'create table numbers (n int primary key, text text)'",
  adapter: adapterOf('postgresql'),
  packages: ['pg@8.16.3'],
  env: (PASSWORD) => ({ HOST: 'db-postgres', LOGIN: 'postgres', PASSWORD }),
};

const mongodb: Subject = {
  chart: 'mongodb',
  // The probes run mongosh, whose npm build takes seconds of CPU time to start.
  values: {
    'startupProbe.timeoutSeconds': '60',
    'readinessProbe.timeoutSeconds': '60',
    'readinessProbe.periodSeconds': '60',
    'livenessProbe.enabled': 'false',
  },
  entries: () => [mongoEntry('8.0.23', '8.*')],
  passwordKey: 'mongodb-root-password',
  adapter: adapterOf('mongodb'),
  packages: ['mongodb@6.22.0'],
  noRotation: /probe/i,
  env: (password) => ({ URL: `mongodb://admin:${encodeURIComponent(password)}@db-mongodb`, STANDALONE: 'true' }),
};

export const SUBJECTS: Readonly<Record<string, Subject>> = {
  postgres,
  redis,
  mariadb: {
    chart: 'mariadb',
    build: buildMariadb,
    passwordKey: 'mariadb-root-password',
    prepare: `MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -uroot -e '${CREATE_TABLE}'`,
    adapter: adapterOf('mysql'),
    packages: ['mysql2@3.27.0'],
    env: (PASSWORD) => ({ HOSTS: 'db-mariadb', PASSWORD }),
    upgrade: { tag: 'rebuilt', flags: ['--to-version=10.11'] },
  },
  mongodb,
  // It has no profile.
  influxdb: {
    chart: 'influxdb',
    entries: () => [influxEntry()],
    adapter: join(import.meta.dirname, 'clients/influxdb.mjs'),
    packages: [],
    env: () => ({ HOST: 'db-influxdb' }),
    upgrade: { tag: 'rebuilt' },
  },
  // By default, no chart has a switchover.
  sentinel: {
    ...redis,
    // `main` is the name that the writer asks for.
    values: { architecture: 'replication', 'sentinel.enabled': 'true', 'sentinel.masterName': 'main' },
    env: (PASSWORD) => ({ SENTINELS: [0, 1, 2].map((n) => `db-redis-${n}.db-redis-headless`).join(), PASSWORD }),
    role: 'redis-cli role | head -n 1',
  },
  // The default tags are the newest, so an upgrade to another series has to start from an older one.
  'old-postgres': {
    ...postgres,
    values: { 'image.tag': '15.18' },
    entries: () => [postgresEntry('15.18')],
    upgrade: { tag: '18.6', flags: ['--pgdata=/var/lib/postgresql/data/18/docker'], remounts: true },
    operations: ['upgrade'],
  },
  'old-redis': {
    ...redis,
    values: { 'image.tag': '7.2.8' },
    entries: () => [redisEntry('7.2.8'), redisEntry('7.4.0')],
    upgrade: { tag: '7.4.0' },
    operations: ['upgrade'],
  },
  'old-mongodb': {
    ...mongodb,
    values: { ...mongodb.values, 'image.tag': '7.0.34' },
    entries: () => [mongoEntry('7.0.34')],
    upgrade: { tag: '8.0.23' },
    operations: ['upgrade'],
  },
};
