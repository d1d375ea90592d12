// A leader and its standbys on this host's loopback, for postgresql-failover.test.ts.
import { appendFileSync, chownSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { postgresqlStandbys as driver } from '../../src/operations/databases/postgresql/failover/index.ts';
import type { Exec } from '../../src/operations/databases/standby-driver.ts';
import { fromConda } from '../rig/images/releases.ts';
import { start, stdoutOf } from '../rig/process.ts';
import { retry, until } from '../rig/waiting.ts';
import { postgresql } from './values/postgresql.ts';
import { Server } from './values/server.ts';

const { PERDURE_POSTGRESQL: release } = process.env;
export const PROGRAM = release ? fromConda(`postgresql=${release}`, 'postgres') : '/usr/lib/postgresql/15/bin/postgres';
/** Has characters that need quoting in a connection string, in a configuration file and in the shell. */
export const PASSWORD = "top-secret '\\$x";
export const KEEP = { keepBytes: 64 * 2 ** 20 };

const SETTINGS = `listen_addresses = '127.0.0.1'
shared_buffers = 2MB
max_connections = 20
autovacuum = off
wal_retrieve_retry_interval = 100ms
log_statement = all
`;
const RULES = 'local all all trust\nhost all all 127.0.0.1/32 trust\nhost replication all 127.0.0.1/32 md5\n';
/** The test's own queries ignore these defaults of the server. */
const OPTIONS = 'PGOPTIONS=-c default_transaction_isolation=read\\ committed -c statement_timeout=0';
const PSQL = ['env', OPTIONS, 'psql', '-XAtq', '-v', 'ON_ERROR_STOP=1'];

export class Member {
  readonly server: Server;
  readonly data: string;
  readonly port: number;

  static async create(): Promise<Member> {
    const env = ({ data }) => ({ PGDATA: data, PGHOST: dirname(data), PGUSER: 'postgres' });
    return new Member(await Server.create({ ...postgresql, programs: () => [PROGRAM], env }));
  }

  constructor(server: Server) {
    this.server = server;
    this.data = server.data;
    [this.port] = server.ports;
    server.options.env.PGPORT = String(this.port);
  }

  /** As the user of the test, which is root in CI. A command in the official image runs as root too. */
  exec: Exec = (command, { input } = {}) => stdoutOf(start(command, { env: this.server.options.env, input }));
  /** As the server's user. */
  shell = (script: string, ...args: string[]) => String(this.server.run(['sh', '-ec', script, 'sh', ...args]));
  sql = async (...queries: string[]) => (await this.exec([...PSQL, ...queries.flatMap((each) => ['-c', each])])).trim();
  until = (condition: string) => until(condition, async () => (await this.sql(`select ${condition}`)) === 't');
  report = () => driver.report(this.exec);
  read = (path: string) => readFileSync(join(this.data, path), 'utf8');
  log = () => this.read('../log');
  append = (path: string, text: string) => appendFileSync(join(this.data, path), `${text}\n`);

  write(path: string, text: string): void {
    const file = join(this.data, path);
    const { uid, gid } = statSync(this.data);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `${text}\n`);
    for (const each of [dirname(file), file]) chownSync(each, uid, gid);
  }

  async start(flags = ''): Promise<void> {
    this.shell('pg_ctl start -W -l log -o "-k $PGHOST $1" >/dev/null', flags);
    await retry('the server answers', () => this.sql('select'));
  }

  stop = (mode = 'immediate') => this.shell('[ ! -e "$PGDATA/postmaster.pid" ] || pg_ctl stop -m "$1"', mode);

  async restart(flags = ''): Promise<void> {
    this.stop();
    await this.start(flags);
  }

  /** Stops the processes of this type until the returned function is called, or the test ends. */
  async freeze(type: string): Promise<() => void> {
    const pid = Number(await this.sql(`select pid from pg_stat_activity where backend_type = '${type}'`));
    if (!(pid > 0)) throw new Error(`there is not exactly one ${type}`);
    let isFrozen = process.kill(pid, 'SIGSTOP');
    const thaw = () => {
      if (isFrozen) process.kill(pid, 'SIGCONT');
      isFrozen = false;
    };
    onTestFinished(thaw);
    return thaw;
  }

  /** Resolves to whether the server acknowledges a new row, or else is seen to wait for a standby. */
  async acknowledges(n: number): Promise<boolean> {
    const insert = `insert into numbers values (${n})`;
    const waiting = `from pg_stat_activity where wait_event = 'SyncRep' and query = '${insert}'`;
    let isAcknowledged = false;
    void this.sql(insert).then(
      () => (isAcknowledged = true),
      () => {},
    );
    const isAbandoned = `select exists (select ${waiting}) and not exists (select from pg_stat_replication where sync_priority > 0)`;
    await until('the commit ends or waits', async () => isAcknowledged || (await this.sql(isAbandoned)) === 't');
    return isAcknowledged;
  }

  async remove(): Promise<void> {
    this.stop();
    await this.server.remove();
  }
}

/** Returns a stopped server with an empty table, whose files `startLeader` copies. */
export async function initialize(): Promise<Member> {
  const member = await Member.create();
  member.shell('initdb -N -U postgres --locale=C -E UTF8 --wal-segsize=1');
  member.append('postgresql.conf', SETTINGS);
  member.write('pg_hba.conf', RULES);
  await member.start();
  await member.sql(`create role copier replication login password $$${PASSWORD}$$; create table numbers (n int)`);
  member.stop('fast');
  return member;
}

async function forThisTest(): Promise<Member> {
  const member = await Member.create();
  onTestFinished(() => member.remove());
  return member;
}

export async function startLeader(template: Member): Promise<Member> {
  const leader = await forThisTest();
  leader.shell('cp -a "$1" "$PGDATA"', template.data);
  await leader.start();
  return leader;
}

/** A standby as charts make them, with the password in `primary_conninfo`. */
export async function startStandby({ port }: Member): Promise<Member> {
  const standby = await forThisTest();
  standby.shell(
    'PGPASSWORD=$2 pg_basebackup -h 127.0.0.1 -p "$1" -U copier -D "$PGDATA" -c fast -N -R',
    String(port),
    PASSWORD,
  );
  await standby.start();
  await standby.until("exists (select from pg_stat_wal_receiver where status = 'streaming')");
  return standby;
}
