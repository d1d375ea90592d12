// What the temporary server of a restore needs from its source's configuration.
import { describe, expect, it, onTestFinished } from 'vitest';
import { fromConda } from '../rig/images/releases.ts';
import { has } from '../rig/process.ts';
import { Archive } from './values/log.ts';
import { mysql } from './values/mysql.ts';
import { postgresql } from './values/postgresql.ts';
import { Server, type Subject } from './values/server.ts';

async function serverOf(subject: Subject): Promise<Server> {
  const server = await Server.create(subject);
  onTestFinished(() => server.remove());
  return server;
}

/** An extension with its own kind of WAL record. */
const EXTENSION = `#include "postgres.h"
#include "access/xlog_internal.h"
#include "access/xloginsert.h"
#include "fmgr.h"
PG_MODULE_MAGIC;
static void redo(XLogReaderState *record) {}
static RmgrData manager = {.rm_name = "own", .rm_redo = redo};
void _PG_init(void) { RegisterCustomRmgr(RM_EXPERIMENTAL_ID, &manager); }
PG_FUNCTION_INFO_V1(write_record);
Datum write_record(PG_FUNCTION_ARGS) {
  XLogBeginInsert();
  XLogRegisterData("x", 1);
  XLogInsert(RM_EXPERIMENTAL_ID, 0);
  PG_RETURN_VOID();
}`;

describe.skipIf(postgresql.programs().includes(null) || !has('cc'))('PostgreSQL', () => {
  const { load, recover } = postgresql.commands;
  const subjectWith = (options: string) => ({
    ...postgresql,
    shell: { ...postgresql.shell, serve: `${postgresql.shell.serve} ${options}` },
  });
  async function loaded(source: Server) {
    const [copy, { data, survey }] = [await serverOf(postgresql), source.backUp()];
    copy.run(load, {}, data);
    return {
      copy,
      settings: survey.flatMap(([kind, ...row]) => (kind === 'setting' ? row.join('\t') : [])).join('\n'),
    };
  }

  it('replays the WAL of an extension', async () => {
    const source = await serverOf(
      subjectWith('-c dynamic_library_path="$HOME" -c shared_preload_libraries=own -c wal_keep_size=1GB'),
    );
    source.run(['sh', '-c', 'cc -shared -fPIC -I "$(pg_config --includedir-server)" -o own.so -xc -'], {}, EXTENSION);
    await source.initialize();
    const { copy, settings } = await loaded(source);
    source.ask(
      "create function write_record() returns void language c as 'own'; select write_record(); create table t as select 7",
    );
    copy.run(['sh', '-c', `cp ${source.data}/pg_wal/0* "$DATA/pg_wal"`]);
    expect(() => copy.run(recover)).toThrow('not registered');
    copy.run(recover, { settings });
    await copy.start();
    expect(copy.ask('table t')).toBe('7\n');
  });

  it.each([
    ['off', true, 0],
    ['on', true, 1],
    ['off', false, 1],
  ])('with archive_mode=%s, recorded: %s, has %d warnings, and loads no other library', async (mode, isRecorded, count) => {
    const source = await serverOf(
      subjectWith(`-c archive_mode=${mode} -c archive_command=true -c shared_preload_libraries=pg_stat_statements`),
    );
    await source.initialize();
    const { copy, settings } = await loaded(source);
    expect(settings).not.toContain('pg_stat_statements');
    expect(JSON.parse(String(copy.run(recover, isRecorded ? { settings } : {}))).notes).toHaveLength(count);
  });
});

const programs = () => [fromConda('mysql-server=8.4.2', 'mysqld'), fromConda('mysql-client=8.4.2', 'mysql')];

it.skipIf(programs().includes(null))('replays a statement that names mysql_native_password on MySQL 8.4', async () => {
  const options = '--log-bin=binlog --gtid-mode=ON --enforce-gtid-consistency --mysql-native-password=ON';
  const subject = {
    ...mysql,
    programs,
    shell: { ...mysql.shell, serve: mysql.shell.serve.replace('--skip-log-bin', options) },
  };
  const [source, copy] = [await serverOf(subject), await serverOf(subject)];
  await source.initialize();
  source.ask('CREATE DATABASE shop');
  const archive = await new Archive(subject.commands.log, source).begin();
  const backup = { data: source.run(subject.commands.save), locations: 'datadir\t@/data' };
  source.ask("CREATE USER app IDENTIFIED WITH mysql_native_password BY 'a'");
  await archive.save();
  backup.data.write(copy.folder, backup.data.indexOf(source.folder));
  copy.load(backup);
  await archive.replay(copy, backup);
  await copy.start();
  expect(copy.ask("SELECT plugin FROM mysql.user WHERE user = 'app'")).toBe('mysql_native_password\n');
});
