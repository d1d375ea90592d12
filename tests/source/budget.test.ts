// Whatever Perdure runs in PostgreSQL, MySQL, MariaDB, Redis or MongoDB gets its limits from `budgeted`. A script reaches
// its server through the login script's own client function, or is listed here with the reason why it need not.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const SOURCE = join(import.meta.dirname, '../../src/operations/databases');
const IN_SCOPE =
  /^(postgresql|patroni|mysql|mariadb|galera|redis|mongodb)\/(?!.*(testing\/|\.test\.ts$)).*\.(ts|js|sh|sql)$/;
const COMMENT = /^\s*(#|--|\/\/|\/\*\*|\*) .*$/gm;

const files = readdirSync(SOURCE, { recursive: true, encoding: 'utf8' })
  .filter((path) => IN_SCOPE.test(path))
  .map((path) => ({ path, code: readFileSync(join(SOURCE, path), 'utf8').replace(COMMENT, '') }));
const having = (pattern: RegExp): string[] =>
  files.flatMap(({ path, code }) => (pattern.test(code) ? path : [])).sort();
const listedIn = (reasons: Record<string, string[]>): string[] => Object.values(reasons).flat().sort();

const PROGRAMS = 'psql|pg_dump(all)?|pg_basebackup|pg_restore|vacuumdb|mongosh|mongodump|mongorestore|mysql|mariadb';
/** A client program with an option, a variable that holds one, or a program that gets the login's options. */
const STARTS_CLIENT = new RegExp(
  String.raw`\b(${PROGRAMS}) +-|"\$(client|program)" |\$\(command -v [^)]*(-cli|echo mysql)\)" |\bconnect "|(redis|valkey)-cli +-(?!-cluster fix|-rdb cannot)`,
);
const DIRECT = {
  'It applies the budget.': ['mongodb/login.sh', 'mysql/login.sh', 'postgresql/login.sh', 'redis/login.sh'],
  'It applies the budget to a server on restored files.': ['mysql/backup/temporary-server.sh'],
  'It runs after `login`, and inherits its PGOPTIONS.': [
    'postgresql/accounts/index.ts',
    'postgresql/accounts/verbs.sh',
    'postgresql/backup.ts',
    'postgresql/copy.sh',
    'postgresql/failover/locked.sh',
    'postgresql/failover/measure.sh',
    'postgresql/failover/step.sh',
    'postgresql/restart/reconnect.sh',
    'postgresql/save.sh',
    'postgresql/source.sh',
    'postgresql/standby-set/admit.sh',
    'postgresql/standby-set/dismiss.sh',
    'postgresql/standby-set/index.ts',
  ],
  'It copies files over a replication connection, and locks no table.': ['postgresql/standby-set/clone.sh'],
  'It only wraps the client of `cli`.': [
    'redis/backup/hellos.sh',
    'redis/cluster/commands.sh',
    'redis/hand-over.sh',
    'redis/save.sh',
  ],
  'It only passes bytes on, for scripts that run in Perdure.': ['mongodb/stand-in/pipe.sh'],
  'It runs under `within_memory`.': ['mongodb/backup/dump.sh'],
  'It only tries a login, and reads no table.': [
    'mysql/diagnosis/client.ts',
    'mysql/migration/log-in.sh',
    'mysql/rebuild/offer.sh',
    'mysql/restart/reconnect.sh',
    'postgresql/diagnosis/client.ts',
    'postgresql/migration/log-in.sh',
    'redis/diagnosis/client.ts',
  ],
  'Its server has no clients.': [
    'mongodb/backup/load.sh',
    'mongodb/backup/sharded/load.js',
    'mysql/migration/finish.sh',
    'postgresql/migration/dump.sh',
    'postgresql/upgrade/convert.sh',
    'redis/migration/files.sh',
    'redis/restart/copies.sh',
  ],
  'It applies the budget to a program that takes no limit.': ['mysql/backup/lock-limit.sh'],
  'The program takes no limit for its session.': ['mariadb/upgrade/index.ts'],
  'It connects to no server.': ['mysql/restart/mysql.sh', 'postgresql/upgrade/rejected.ts'],
};

/** A limit that is lifted, left to the server or above the budget, or options that replace those of the login. */
const CHANGES_LIMITS =
  /(lock_timeout|lock_wait_timeout) *(=|to) *(?! |\$\{?lock_seconds|:lock_ms|[12]\b|'5s')\S|in \('lock_timeout'|PGOPTIONS=(?!"?\$\{?PGOPTIONS)|unset .*PGOPTIONS|reset all/i;
const OWN_LIMITS = {
  "It must see the server's own settings, and reads only catalogs.": [
    'postgresql/diagnosis/client.ts',
    'postgresql/migration/configuration.sql',
    'postgresql/migration/describe.sh',
  ],
  'It waits for a checkpoint, and locks no table.': ['postgresql/keep-wal.sql'],
  'The login adds the limits to these options.': ['postgresql/migration/index.ts'],
  'Its server has no clients.': [
    'postgresql/migration/dump.sh',
    'postgresql/upgrade/convert.sh',
    'postgresql/upgrade/user.sh',
  ],
  'The indexes are corrupt until they are rebuilt, so it must not give up.': ['postgresql/upgrade/sort-order.ts'],
};

it('passes every login script through the budget', () => {
  const importers = files.filter(({ code }) => /[/.]login\.sh\?raw/.test(code));
  expect(importers).toHaveLength(4);
  for (const { path, code } of importers) {
    const uses = code.replace(/^import .*|'[^'\n]*'/gm, '').match(/.*\blogin\b.*/g);
    expect(uses, path).toEqual([expect.stringMatching(/\bbudgeted\(.*login\)/)]);
  }
});

it('starts a client only where that is known to be within the budget', () => {
  expect(having(STARTS_CLIENT)).toEqual(listedIn(DIRECT));
});

it('lifts a limit only for a reason', () => {
  expect(having(CHANGES_LIMITS)).toEqual(listedIn(OWN_LIMITS));
});
