import { existsSync, readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { knownImageOf } from './identify.ts';
import { imageName } from './image-name.ts';
import { DATABASES, PROFILES } from './index.ts';
import { MYSQL } from './mysql/index.ts';
import { POSTGRESQL } from './postgresql/index.ts';

describe('the registry', () => {
  it('lists one database per folder', () => {
    const folders = readdirSync(new URL('.', import.meta.url)).filter((name) =>
      existsSync(new URL(`${name}/index.ts`, import.meta.url)),
    );
    expect(new Set(DATABASES).size).toBe(folders.length);
  });

  it.each(
    DATABASES.filter(({ profile }) => profile !== undefined),
  )('agrees with the profile $profile.name', (database) => {
    const { images, votes, verdicts } = database.profile!;
    for (const image of images) expect(DATABASES.filter((each) => each.images.test(image))).toEqual([database]);
    expect([votes, database.hasLeader || verdicts]).toEqual([database.votes, true]);
  });

  it('has failover assumptions only where there is a profile to apply them to', () => {
    expect(DATABASES.filter(({ failover, profile }) => failover !== undefined && profile === undefined)).toEqual([]);
  });

  it('has each profile once, in order of precedence', () => {
    expect(PROFILES.map(({ name }) => name)).toEqual([
      'ledger-store',
      'postgresql',
      'patroni',
      'redis-sentinel',
      'redis-cluster',
      'redis',
      'etcd-secure',
      'etcd',
      'zookeeper',
      'mariadb-galera',
      'mariadb',
      'mysql-group-replication',
      'mysql',
      'mongodb',
      'elasticsearch',
      'opensearch',
      'kafka',
      'rabbitmq',
      'cassandra',
    ]);
  });
});

describe('image references', () => {
  it('splits off the registry, tag and digest', () => {
    expect(imageName('registry.example:5000/team/postgres:17@sha256:0')).toEqual({
      registry: 'registry.example:5000',
      repository: 'team/postgres',
      name: 'postgres',
      tag: '17',
      digest: true,
    });
  });

  it.each([
    ['postgres:17', true],
    ['docker.io/library/postgres:17', true],
    ['mirror.example/hub/library/postgres:17', true],
    ['mirror.example/pgvector/pgvector:0.8.0-pg17', true],
    ['registry.example/postgres:17', false],
    ['team/postgres:17', false],
    ['team/pgvector:pg17', undefined],
    ['bitnami/postgres:17', undefined],
    ['postgres@sha256:0', undefined],
  ])('knows the defaults of %s exactly: %s', (image, exact) => {
    expect(knownImageOf(POSTGRESQL, { name: 'db', image }, '')?.exact).toBe(exact);
  });
});

it.each([
  ['mysqld --group-replication-group-name=6f1c', true],
  ['[mysqld]\nloose-group_replication_group_name = "6f1c"', true],
  ['wsrep_cluster_address=gcomm://db-0', true],
  ['[mysqld]\n# group_replication_group_name = "6f1c"', false],
  ['mysqld --plugin-load-add=group_replication.so', false],
])('decides whether MySQL members with the settings %j vote', (settings, votes) => {
  expect(MYSQL.role?.({ name: 'db', image: 'mysql:8.4' }, settings, 'db')).toEqual({ votes });
});
