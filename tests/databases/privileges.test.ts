// Random grants and revocations before and after a backup. Once the restored files have been given the present logins,
// the server itself must report the privileges that the source has now.
import { describe, expect, it, onTestFinished } from 'vitest';
import { accessHarms } from '../../src/operations/workload/compare-logins.ts';
import { parseLogins } from '../../src/operations/workload/logins.ts';
import { SeededRandom } from '../../src/simulator/time/seeded-random.ts';
import { fromConda } from '../rig/images/releases.ts';
import { mariadb, mysql } from './values/mysql.ts';
import { postgresql } from './values/postgresql.ts';
import { Server, type Subject } from './values/server.ts';

const SEED = Number(process.env.PERDURE_SEED ?? 1);
const PATIENT = { timeout: 300_000 };

type Pick = <T>(choices: readonly T[]) => T;

interface Dialect {
  readonly subject: Subject;
  readonly setUp: string;
  /** Runs after the backup. It creates an account and a role, and drops what the restore brings back. */
  readonly later: string;
  /** A statement, which the server may reject. */
  change(pick: Pick): string;
  /** Makes the client go on after a rejected statement. */
  readonly lenient: string;
  /** Prints the privileges on everything that exists at both times. */
  readonly print: string;
  /** Prints 1 if the privilege on a dropped object is back. */
  readonly dropped: string;
}

const PG_ROLES = ['app', '"Ünï code"', 'staff', 'readers', 'added'];
const PG_PRIVILEGES = [
  ...['select', 'insert', 'all', 'select (n)', 'update (n, "S x")'].flatMap((each) =>
    ['t', '"a b".u', 'v'].map((table) => `${each} on ${table}`),
  ),
  'usage on sequence t_n_seq',
  'execute on function f(int)',
  'execute on function pg_sleep(float8)',
  'select on pg_authid',
  'create on schema "a b"',
  'usage on type mood',
  'connect on database postgres',
  'create on database "-other ü"',
  'select on large object 77',
  'usage on language plpgsql',
];
const PG_OWNED = [
  'table t',
  'view v',
  'table "a b".u',
  'schema "a b"',
  'function f(int)',
  'type mood',
  'database postgres',
];
const PG_OBJECTS = `create schema "a b"; grant usage on schema "a b" to public; create table t (n serial, "S x" text);
  create table "a b".u (n int, "S x" text); create view v as table t; create type mood as enum ();
  create function f(int) returns int language sql as 'select 1'; select lo_create(77); grant select on large object 77 to app;`;
const PG_PRINT = `select * from (
    select name, owner::regrole, grantee::regrole, privilege_type, bool_or(is_grantable) from (
      select oid::regclass::text, relowner, coalesce(relacl, acldefault('r', relowner)) from pg_class where relname in ('t', 'u', 'v', 'pg_authid', 't_n_seq')
      union all select attrelid::regclass || attname, relowner, attacl
        from pg_attribute join pg_class on oid = attrelid where attname in ('n', 'S x') and attacl <> '{}'
      union all select proname, proowner, coalesce(proacl, acldefault('f', proowner)) from pg_proc where proname in ('f', 'pg_sleep')
      union all select nspname, nspowner, nspacl from pg_namespace where nspname = 'a b'
      union all select typname, typowner, coalesce(typacl, acldefault('T', typowner)) from pg_type where typname = 'mood'
      union all select datname, datdba, coalesce(datacl, acldefault('d', datdba)) from pg_database
      union all select lanname, lanowner, coalesce(lanacl, acldefault('l', lanowner)) from pg_language
      union all select oid::text, lomowner, lomacl from pg_largeobject_metadata
      union all select concat_ws(' ', defaclrole::regrole, defaclnamespace::regnamespace, defaclobjtype), defaclrole, defaclacl from pg_default_acl
    ) objects (name, owner, acl), aclexplode(acl) where grantee <> owner group by 1, 2, 3, 4
  ) privileges order by privileges::text;`;

const POSTGRESQL: Dialect = {
  subject: postgresql,
  setUp: `create user app; create user "Ünï code"; create role staff; create role readers; create database "-other ü";
    ${PG_OBJECTS} create user caller; create table gone (n int); grant select on gone to caller;\n\\c "dbname='-other ü'"\n${PG_OBJECTS}`,
  later:
    'create user added; drop table gone; create table gone (n int); alter table t add later int; grant select (later) on t to app;',
  change(pick) {
    const role = pick(PG_ROLES);
    const holder = pick([...PG_ROLES, 'public']);
    const privilege = pick(PG_PRIVILEGES);
    const defaults = `alter default privileges for role ${role} ${pick(['', 'in schema "a b"'])}`;
    return pick([
      `grant ${privilege} to ${holder} ${pick(['', 'with grant option'])};`,
      `grant ${privilege} to ${holder};`,
      `set role ${role}; grant ${privilege} to ${holder}; reset role;`,
      `revoke ${pick(['', '', 'grant option for'])} ${privilege} from ${holder} cascade;`,
      `revoke all on all tables in schema public, "a b" from ${role} cascade;`,
      `grant ${pick(['staff', 'readers', 'pg_read_all_data'])} to ${role} ${pick(['', 'with admin option', 'with inherit false', 'with set false'])};`,
      `revoke ${pick(['staff', 'readers', 'pg_read_all_data'])} from ${role};`,
      `alter role ${role} ${pick(['', 'no'])}${pick(['superuser', 'createrole', 'bypassrls', 'replication'])};`,
      `alter role ${pick([role, 'all'])} ${pick(['', 'in database postgres'])} ${pick(["set search_path = public, 'a b'", 'set lock_timeout = 9000', 'reset all'])};`,
      `alter ${pick(PG_OWNED)} owner to ${pick([role, 'postgres'])};`,
      `${defaults} ${pick([`grant select on tables to ${holder}`, `revoke select on tables from ${holder}`])};`,
      `\\c "dbname=${pick(['postgres', "'-other ü'"])}"`,
    ]);
  },
  lenient: 'psql -XAtq',
  print: `select rolname, rolsuper, rolcreaterole, rolbypassrls, rolreplication from pg_roles order by 1;
    select setrole::regrole, setdatabase, setconfig from pg_db_role_setting;
    select roleid::regrole::text, member::regrole::text, admin_option, to_jsonb(m)->'set_option', to_jsonb(m)->'inherit_option'
      from pg_auth_members m order by 1, 2;
    ${PG_PRINT}\n\\c "dbname='-other ü'"\n${PG_PRINT}`,
  dropped: "select count(*) from pg_class where relname = 'gone' and relacl::text like '%caller=r/%'",
};

const USERS = ['app', "'it''s ü'@'10.%'", 'added'];
const ROLES = ['staff', 'readers', 'newer'];
const MY_PRIVILEGES = [
  ...['select', 'insert', 'all'].flatMap((each) =>
    ['*.*', 's.*', '`s\\_%`.*', 's.`a ``b`'].map((on) => `${each} on ${on}`),
  ),
  'process on *.*',
  'select (n) on s.`a ``b`',
  'update (n, `S x`) on s.`a ``b`',
  'execute on procedure s.Two',
  'alter routine on function s.one',
];

const mysqlFamily = (subject: Subject, everyone: readonly string[] = []): Dialect => ({
  subject,
  setUp: `create database s; create table s.\`a \`\`b\` (n int, \`S x\` int); create procedure s.Two() select 2;
    create function s.one() returns int deterministic return 1; create procedure s.gone() select 1;
    create user ${USERS.slice(0, 2)}, caller, app@'127.0.0.1'; create role staff, readers; grant execute on procedure s.gone to caller;`,
  later: "create user added; create role newer; drop procedure s.gone; drop user app@'127.0.0.1';",
  change(pick) {
    const holder = pick([...USERS, ...ROLES, 'public']);
    const privilege = pick(MY_PRIVILEGES);
    return pick([
      `grant ${privilege} to ${holder} ${pick(['', 'with grant option'])};`,
      `grant ${privilege} to ${holder};`,
      `revoke ${privilege} from ${holder};`,
      `revoke all privileges, grant option from ${holder};`,
      `grant ${pick(ROLES)} to ${pick(USERS)} ${pick(['', 'with admin option'])};`,
      `revoke ${pick(ROLES)} from ${holder};`,
      `grant proxy on app to ${pick(USERS)};`,
      `revoke proxy on app from ${pick(USERS)};`,
    ]);
  },
  lenient: `${subject.shell.client} --force`,
  print: `select user, host from mysql.user; ${[...USERS, ...ROLES, ...everyone].map((each) => `show grants for ${each};`).join('')}`,
  dropped: "select count(*) from mysql.procs_priv where user = 'caller'",
});

async function createServer(subject: Subject): Promise<Server> {
  const server = await Server.create(subject);
  onTestFinished(() => server.remove());
  return server;
}

const loginsOf = (server: Server, { commands }: Subject) => parseLogins(String(server.run(commands.logins.read)), null);

/** Restores the backup, and gives it the source's logins. Returns the copy, and what the restore would report. */
async function restoreBeside(source: Server, subject: Subject, backup: ReturnType<Server['backUp']>) {
  const before = loginsOf(source, subject);
  const copy = await createServer(subject);
  copy.load(backup);
  const values = { locations: backup.locations.replaceAll('@', copy.folder), token: 'copy' };
  copy.run(subject.commands.logins.write, values, `lock\n${before.text}`);
  await copy.start();
  const harms = accessHarms({ before, after: loginsOf(copy, subject), isDescendant: true, hasSecret: () => false });
  return { copy, harms };
}

/** SHOW GRANTS has no fixed order, for its lines or for the columns in one. */
const normalized = (text: string) =>
  text
    .split('\n')
    .map((line) => line.replace(/\(([^)]*)\)/g, (_, list) => `(${list.split(', ').sort()})`))
    .sort();

describe.each([
  ['PostgreSQL 15', POSTGRESQL],
  // Since 16, a membership has a grantor and options.
  [
    'PostgreSQL 18',
    { ...POSTGRESQL, subject: { ...postgresql, programs: () => [fromConda('postgresql=18.6', 'postgres')] } },
  ],
  ['MariaDB', mysqlFamily(mariadb, ['public'])],
  ['MySQL', mysqlFamily(mysql)],
])('%s', (_, dialect) => {
  const { subject } = dialect;
  it.skipIf(subject.programs().includes(null))('restores the data, and not its old privileges', PATIENT, async () => {
    const random = new SeededRandom(SEED);
    const source = await createServer(subject);
    const change = (count: number) => {
      const script = Array.from({ length: count }, () => dialect.change((choices) => random.pick(choices))).join('\n');
      source.run(['sh', '-c', `${dialect.lenient} || :`], {}, script);
    };
    await source.initialize();
    source.ask(dialect.setUp);
    change(150);
    const backup = source.backUp();
    const saved = loginsOf(source, subject);
    source.ask(dialect.later);
    change(150);

    const unchanged = { before: loginsOf(source, subject), after: saved, isDescendant: true, hasSecret: () => false };
    expect(accessHarms(unchanged).map(({ text }) => text)).toContainEqual(
      expect.stringContaining('earlier privileges'),
    );
    const { copy, harms } = await restoreBeside(source, subject, backup);
    expect(normalized(copy.ask(dialect.print))).toEqual(normalized(source.ask(dialect.print)));
    expect(harms).toEqual([]);
    expect(copy.ask(dialect.dropped)).toBe('1\n');
  });
});

it.skipIf(postgresql.programs().includes(null))('keeps TLS on, and reports lost row security', PATIENT, async () => {
  const source = await createServer(postgresql);
  await source.initialize();
  source.ask('create table t (n int); create table kept (n int); alter table kept enable row level security');
  const backup = source.backUp();
  const certify = 'openssl req -x509 -newkey ed25519 -nodes -subj /CN=db -keyout tls/db.key -out server.crt';
  source.run(['sh', '-c', `cd "$DATA" && mkdir tls && ${certify}`]);
  source.ask(`alter system set ssl = on; alter system set ssl_key_file = 'tls/db.key'; alter table t enable row level security;
    create table later (n int); alter table later enable row level security`);
  await source.stop();
  await source.start();

  const { copy, harms } = await restoreBeside(source, postgresql, backup);
  const overTls = [
    'psql',
    '-XAt',
    'host=127.0.0.1 sslmode=require',
    '-c',
    'select count(*) from pg_stat_ssl where ssl',
  ];
  expect(String(copy.run(overTls))).toBe('1\n');
  expect(harms).toEqual([
    { kind: 'exposed-data', text: expect.stringMatching(/had other row security on public.t in postgres\. /) },
  ]);
});

it.skipIf(postgresql.programs().includes(null))('notices older rules and definers in PostgreSQL', PATIENT, async () => {
  const server = await createServer(postgresql);
  await server.initialize();
  server.ask('create user app; create view v as select 1; create function f() returns int security definer return 1');
  const after = loginsOf(server, postgresql);
  server.ask(`alter view v set (security_invoker); alter function f security invoker;
    alter role app set default_transaction_read_only = on`);
  server.run(['sh', '-c', 'echo host all app all reject >>"$DATA/pg_hba.conf"']);
  server.run(['sh', '-c', 'sed -i "/^local *replication/d" "$DATA/pg_hba.conf"']);
  const [revived, harm] = accessHarms({
    before: loginsOf(server, postgresql),
    after,
    isDescendant: true,
    hasSecret: () => false,
  });
  expect(revived.text).toContain('local clients in pg_hba.conf');
  for (const part of ['pg_hba.conf', 'role app', 'view public.v', 'function public.f()'])
    expect(harm.text).toContain(part);
});

it.skipIf(mariadb.programs().includes(null))('notices older definers in MariaDB', PATIENT, async () => {
  const server = await createServer(mariadb);
  await server.initialize();
  server.ask(
    'create database s; create user owner; create definer = owner view s.v as select 1; create procedure s.p() do 1',
  );
  const after = loginsOf(server, mariadb);
  server.ask('alter procedure s.p sql security invoker; drop user owner');
  const harms = accessHarms({ before: loginsOf(server, mariadb), after, isDescendant: true, hasSecret: () => true });
  for (const part of ['view s.v', 'procedure s.p']) expect(harms[0].text).toContain(part);
});
