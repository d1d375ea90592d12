// For each database: how to change a password, and which environment variables pass the password to the official and
// Bitnami images.
import { createHash } from 'node:crypto';
import { LOGIN as MONGODB_LOGIN, mongosh } from '../databases/mongodb/client.ts';
import { type Flavor, loginTo } from '../databases/mysql/client.ts';
import { LOGIN as POSTGRESQL_LOGIN } from '../databases/postgresql/login.ts';
import { LOGIN as REDIS_LOGIN } from '../databases/redis/login.ts';
import MARIADB from './mariadb.sh?raw' with { type: 'text' };
import MONGODB from './mongodb.js?raw' with { type: 'text' };
import MYSQL from './mysql.sh?raw' with { type: 'text' };
import MYSQL_COMMON from './mysql-common.sh?raw' with { type: 'text' };
import POSTGRESQL from './postgresql.sh?raw' with { type: 'text' };
import REDIS from './redis.sh?raw' with { type: 'text' };

/**
 * The environment variables that may hold one account's password and user name. For each variable NAME, a container may
 * instead set NAME_FILE to the path of a file with the value.
 */
interface Convention {
  readonly passwords: readonly string[];
  readonly users?: readonly string[];
  readonly defaultUser?: string;
  /** If true, and no earlier convention matches the container, this is the admin account that Perdure logs in as. */
  readonly mayAdminister?: boolean;
}

export interface Engine {
  readonly conventions: readonly Convention[];
  /** Shell scripts that are appended to request.sh. They run the operation named in `$verb`, such as `add`. */
  readonly scripts: readonly string[];
  /** How long the old password stays valid beside the new one. */
  readonly overlap: 'none' | 'until-restart' | 'until-revoked';
  readonly maxBytes?: number;
  /** The maximum password length for an account that replicas log in with. */
  readonly maxReplicationBytes?: number;
  readonly hash?: (password: string) => string;
}

const scriptsOf = (login: readonly string[], ...verbs: readonly string[]) => [
  'sign_in() {',
  ...login,
  '}',
  ...verbs,
  '"$verb"',
];
const prefixed =
  (...prefixes: readonly string[]) =>
  (...names: readonly string[]) =>
    names.flatMap((name) => prefixes.map((prefix) => `${prefix}_${name}`));
const pg = prefixed('POSTGRES', 'POSTGRESQL');
const my = prefixed('MARIADB', 'MYSQL');
const mongo = prefixed('MONGO_INITDB', 'MONGODB_INITDB', 'MONGODB', 'MONGODB_INITIAL_PRIMARY');

const postgresql: Engine = {
  conventions: [
    { passwords: pg('POSTGRES_PASSWORD', 'ADMIN_PASSWORD'), defaultUser: 'postgres', mayAdminister: true },
    { passwords: pg('PASSWORD'), users: pg('USER', 'USERNAME'), defaultUser: 'postgres', mayAdminister: true },
  ],
  scripts: scriptsOf([...POSTGRESQL_LOGIN, "login 'select 1'"], POSTGRESQL),
  overlap: 'none',
  // psql 13 truncates longer passwords.
  maxBytes: 99,
};

const mysqlOf = (flavor: Flavor, verbs: string): Engine => ({
  conventions: [
    {
      passwords: my('ROOT_PASSWORD', 'MASTER_ROOT_PASSWORD'),
      users: my('ROOT_USER', 'MASTER_ROOT_USER'),
      defaultUser: 'root',
      mayAdminister: true,
    },
    { passwords: my('PASSWORD'), users: my('USER') },
    { passwords: my('REPLICATION_PASSWORD'), users: my('REPLICATION_USER') },
  ],
  scripts: scriptsOf(loginTo(flavor), MYSQL_COMMON, verbs),
  overlap: 'until-revoked',
  maxReplicationBytes: 32,
});

const sha1 = (data: string | Buffer): Buffer => createHash('sha1').update(data).digest();
const nativeHash = (password: string): string => `*${sha1(sha1(password)).toString('hex').toUpperCase()}`;

const redis: Engine = {
  // These variables all hold the default user's password, so a rotation is refused unless they come from the same
  // Secret key.
  conventions: ['_PASSWORD', 'CLI_AUTH', '_MASTER_PASSWORD'].map((suffix) => ({
    passwords: [`REDIS${suffix}`, `VALKEY${suffix.replace('MASTER', 'PRIMARY')}`],
    defaultUser: 'default',
    mayAdminister: true,
  })),
  scripts: scriptsOf(REDIS_LOGIN, REDIS),
  overlap: 'until-restart',
};

const mongodb: Engine = {
  conventions: [
    {
      passwords: mongo('ROOT_PASSWORD'),
      users: mongo('ROOT_USERNAME', 'ROOT_USER'),
      defaultUser: 'root',
      mayAdminister: true,
    },
  ],
  scripts: [
    ...MONGODB_LOGIN,
    'case $arguments$configured in *shardsvr* | *configsvr*) export sharded=true ;; esac',
    'export verb account old new PERDURE_PASSWORD=',
    mongosh(MONGODB),
  ],
  overlap: 'none',
};

/** Keyed by profile name. */
export const ENGINES: ReadonlyMap<string, Engine> = new Map([
  ['postgresql', postgresql],
  ['mysql', mysqlOf('mysql', MYSQL)],
  ['mariadb', { ...mysqlOf('mariadb', MARIADB), hash: nativeHash }],
  ['redis', redis],
  ['redis-cluster', redis],
  ['mongodb', mongodb],
]);
