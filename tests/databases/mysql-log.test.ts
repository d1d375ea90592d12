// The binary log of one server. mysql-pitr.test.ts has the commands, on a cluster.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { physicalBackup } from '../../src/operations/databases/mysql/backup/index.ts';
import { until } from '../rig/waiting.ts';
import { Archive } from './values/log.ts';
import { mariadb, mysql } from './values/mysql.ts';
import { Server } from './values/server.ts';

for (const [flavor, plain, options, reset] of [
  ['mariadb', mariadb, '', 'RESET MASTER'],
  [
    'mysql',
    mysql,
    '--gtid-mode=ON --enforce-gtid-consistency --plugin-load-add=mysql_clone.so',
    'RESET BINARY LOGS AND GTIDS',
  ],
] as const)
  describe.skipIf(plain.programs().includes(null))(`the binary log of ${flavor}`, () => {
    const serve = plain.shell.serve.replace(
      '--skip-log-bin',
      `--log-bin=binlog --binlog-format=ROW --sync-binlog=0 ${options}`,
    );
    const subject = { ...plain, shell: { ...plain.shell, serve } };
    let source: Server;
    const begin = () => new Archive(subject.commands.log, source).begin();
    const dump = () => ({ data: source.run(subject.commands.save), locations: 'datadir\t@/data' });
    async function load(backup: ReturnType<typeof dump>, volumeSize?: string): Promise<Server> {
      const copy = await Server.create(subject);
      onTestFinished(() => copy.remove());
      if (volumeSize !== undefined) {
        execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${volumeSize}`, 'tmpfs', copy.folder]);
        onTestFinished(() => void execFileSync('umount', ['--lazy', copy.folder]));
      }
      backup.data.write(copy.folder, backup.data.indexOf(source.folder));
      copy.load(backup);
      return copy;
    }
    beforeAll(async () => {
      source = await Server.create(subject);
      await source.initialize();
      // The server does not log these.
      if (flavor === 'mariadb') source.ask("INSTALL SONAME 'ha_archive'; INSTALL SONAME 'ha_blackhole'");
      source.ask(`CREATE DATABASE busy; USE busy; CREATE TABLE keyless (n INT); CREATE TABLE stop (n INT);
DELIMITER //
CREATE PROCEDURE fill() WHILE NOT EXISTS (SELECT * FROM stop) DO INSERT INTO keyless VALUES (1); DO SLEEP(0.003); END WHILE//`);
    });
    afterAll(() => source?.remove());

    it.runIf(process.getuid() === 0)('replays a log that is larger than the volume', async () => {
      const megabytes = flavor === 'mariadb' ? 220 : 360;
      const archive = await begin();
      const backup = dump();
      onTestFinished(() => void source.ask('DROP TABLE busy.churn, busy.heap; FLUSH BINARY LOGS'));
      source.ask(`USE busy; CREATE TABLE churn (id INT KEY, n INT, v LONGBLOB); INSERT INTO churn VALUES (1, 0, REPEAT('a', 1 << 20));
        CREATE TABLE heap (n INT) ENGINE = MEMORY; INSERT INTO heap VALUES (0);
        ${'UPDATE churn SET n = n + 1; UPDATE heap SET n = n + 1;'.repeat(megabytes / 2)}`);
      await archive.save();
      const copy = await load(backup, `${megabytes}m`);
      expect((await archive.replay(copy, backup)).notes).toEqual([expect.stringContaining('was purged')]);
      await copy.start();
      expect(Number(copy.ask('SELECT n FROM busy.churn'))).toBe(megabytes / 2);
    });

    it.runIf(flavor === 'mariadb')('continues the history of system-versioned tables', async () => {
      const period = 's TIMESTAMP(6) AS ROW START, e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)';
      const each = (sql: string) =>
        ['keyless', 'keyed', 'split'].map((name) => `${sql.replaceAll('^', `h.${name}`)};`).join('');
      onTestFinished(() => void source.ask('DROP DATABASE h'));
      source.ask(`CREATE DATABASE h; USE h; CREATE TABLE keyless (n INT) WITH SYSTEM VERSIONING;
        CREATE TABLE keyed (n INT KEY, ${period}) WITH SYSTEM VERSIONING;
        CREATE TABLE split (n INT) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME INTERVAL 1 DAY PARTITIONS 3;
        ${each('INSERT INTO ^ (n) VALUES (1), (2); UPDATE ^ SET n = n + 10')}`);
      const archive = await begin();
      const backup = dump();
      source.ask(`DELETE HISTORY FROM h.keyed; ${each('UPDATE ^ SET n = n + 10; DELETE FROM ^ WHERE n = 21')}`);
      expect(await archive.save()).toEqual([]);
      const copy = await load(backup);
      await archive.replay(copy, backup);
      await copy.start();
      const print = each('SELECT * FROM ^ FOR SYSTEM_TIME ALL ORDER BY n');
      expect(copy.ask(print)).toBe(source.ask(print));
    });

    it.runIf(flavor === 'mariadb')('replays schema changes that need innodb_strict_mode on and off', async () => {
      const archive = await begin();
      const backup = dump();
      onTestFinished(() => void source.ask('DROP DATABASE w'));
      const columns = (count: number, clause: string) =>
        Array.from({ length: count }, (_, n) => clause.replace('^', `c${n}`));
      source.ask(`CREATE DATABASE w CHARSET latin1; USE w; CREATE TABLE t (n INT) ROW_FORMAT = COMPACT; INSERT INTO t VALUES (1);
        ${columns(31, "ALTER TABLE t ADD ^ VARCHAR(255) NOT NULL DEFAULT REPEAT('a', 255);").join('')}
        ${columns(31, 'ALTER TABLE t DROP ^;').join('')}
        ALTER TABLE t ADD late VARCHAR(255) NOT NULL DEFAULT REPEAT('a', 255);
        SET innodb_strict_mode = OFF; CREATE TABLE wide (${columns(40, '^ BINARY(255)')})`);
      await archive.measure();
      await archive.save();
      const copy = await load(backup);
      expect(archive.compare((await archive.replay(copy, backup)).markerCounts).result).toBe('passed');
      expect(String(copy.run(['cat', 'mysql/log']))).toMatch(/ALTER TABLE t .*1118.*CREATE TABLE wide.*1118/s);
    });

    describe.runIf(flavor === 'mariadb')('at a marker', () => {
      beforeAll(() => {
        source.ask('CREATE DATABASE m; CREATE TABLE m.t (n INT); INSERT INTO m.t VALUES (1)');
        return () => void source.ask('DROP DATABASE m');
      });

      it('shows a value that is not in the log', async () => {
        const archive = await begin();
        const backup = dump();
        // The server logs an empty transaction for the last statement.
        source.ask('SET sql_log_bin = 0; UPDATE m.t SET n = 2; CREATE TABLE m.plain ENGINE = MyISAM SELECT 1');
        onTestFinished(() => void source.ask('DROP TABLE m.plain'));
        await archive.measure();
        await archive.save();
        const { markerCounts } = await archive.replay(await load(backup), backup);
        expect(archive.compare(markerCounts)).toEqual({
          result: 'failed',
          detail: "values differ from the source's in m.t",
        });
      });

      it('writes nothing to the source', async () => {
        const before = source.ask('SHOW MASTER STATUS');
        expect(await (await begin()).measure()).toBeDefined();
        expect(source.ask('SHOW MASTER STATUS')).toBe(before);
      });

      it('compares nothing if the backup is newer', async () => {
        const archive = await begin();
        expect(await archive.measure()).toBeDefined();
        source.ask('INSERT INTO m.t VALUES (3)');
        const backup = dump();
        await archive.save();
        expect((await archive.replay(await load(backup), backup)).markerCounts).toBeUndefined();
      });

      it.for([
        ['gives way to a schema change', 'SELECT SLEEP(9999) FROM m.t', 'TRUNCATE m.t'],
        ['is discarded after a schema change', 'DO SLEEP(9999)', 'CREATE TABLE m.late (n INT); KILL QUERY @id'],
      ])('a measurement %s', async ([, pause, change]) => {
        const measured = subject.commands.log.measure({
          text: ([program, ...args]) =>
            text(
              spawn(
                program,
                args.map((word) => word.replace('; $scans', `; ${pause}; $scans`)),
                source.options,
              ).stdout,
            ),
          stream: undefined,
        });
        const id = await until('it pauses', () =>
          source.ask(`SELECT id FROM information_schema.processlist WHERE info = '${pause}' AND state = 'User sleep'`),
        );
        source.ask(`SET lock_wait_timeout = 60, @id = ${id}; ${change}`);
        expect(await measured).toBeUndefined();
      });
    });

    it.for([
      ['a physical backup', physicalBackup(flavor), 'CREATE USER late', 'SHOW CREATE USER late'],
      ['a dump', subject.commands, subject.seed, subject.print],
    ] as const)('continues %s that was taken under load', async ([, commands, change, print]) => {
      source.ask('DELETE FROM busy.stop');
      const writer = once(
        spawn('sh', ['-c', `${subject.shell.client} -e 'CALL busy.fill()'`], source.options),
        'close',
      );
      const archive = await begin();
      source.run(commands.survey);
      if (commands.verbatim) mkdirSync(`${source.folder}/perdure-backup.1.999999999`);
      mkdirSync(`${source.data}/lost+found`, { recursive: true });
      const saved = source.run(commands.save);
      expect(saved.includes('lost+found/db.opt')).toBe(false);
      await archive.save({ isUnseen: true });
      expect((await archive.measure()) !== undefined).toBe(flavor === 'mariadb');
      await archive.save({ isUnseen: true });
      source.ask('INSERT INTO busy.stop VALUES (1)');
      await writer;
      expect(readdirSync(source.folder).join()).not.toContain('perdure-backup');
      await archive.save();
      source.ask(`FLUSH BINARY LOGS; ${change}`);
      await archive.save();
      await archive.save();

      const copy = await Server.create({ ...subject, commands });
      onTestFinished(() => copy.remove());
      // The header has the path of the binary log. Both folders have names of the same length.
      saved.write(copy.folder, saved.indexOf(source.folder));
      const backup = { data: saved, locations: 'datadir\t@/data' };
      copy.load(backup);
      const { notes, doubts, markerCounts } = await archive.replay(copy, backup);
      if (flavor === 'mariadb')
        expect(archive.compare(markerCounts)).toMatchObject({ result: 'passed', compared: 'values' });
      if (commands.verbatim) expect(doubts).toEqual([]);
      await copy.start();
      expect(notes).toEqual(commands.verbatim ? [] : [expect.stringContaining('event s.yearly is disabled')]);
      if (notes.length > 0) for (const server of [source, copy]) server.ask('ALTER EVENT s.yearly DISABLE');
      const all = `SELECT COUNT(*) FROM busy.keyless; SHOW REPLICA STATUS; ${print}`;
      expect(copy.ask(all)).toBe(source.ask(all));
    });

    it.for([
      ['ALTER TABLE busy.stop ADD n2 INT DEFAULT 7; ALTER TABLE busy.stop DROP n2', []],
      [
        "SET binlog_format = STATEMENT; INSERT INTO busy.stop VALUES (CRC32(CONCAT('private', UUID())) % 999)",
        [expect.stringContaining('"INSERT INTO busy.stop VALUES(CRC32(CONCAT(…"')],
      ],
    ] as const)('says whether a replay of %s is exact', async ([statement, expected]) => {
      if (flavor === 'mariadb') source.ask('SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10');
      const archive = await begin();
      const backup = dump();
      source.ask(statement);
      expect(await archive.save()).toEqual(expected);
      expect(await archive.save()).toEqual([]);
      expect((await archive.replay(await load(backup), backup)).doubts).toEqual(expected);
    });

    it('reports a table whose engine is not in the log', async () => {
      const archive = await begin();
      onTestFinished(() => void source.ask('DROP DATABASE e'));
      source.ask(`CREATE DATABASE e; USE e; CREATE TABLE usual (n INT); CREATE TABLE named (n INT) ENGINE = MyISAM;
        SET default_storage_engine = MyISAM; CREATE TABLE unnamed (n INT)`);
      expect(await archive.save()).toEqual([expect.stringContaining('e.unnamed got the engine MyISAM')]);
    });

    it.runIf(flavor === 'mariadb')('reports changes of a versioned table with cascades and no key', async () => {
      const archive = await begin();
      onTestFinished(() => void source.ask('DROP DATABASE e'));
      const child = (
        name: string,
        key: string,
      ) => `CREATE TABLE ${name} (id INT ${key}, n INT, FOREIGN KEY (n) REFERENCES p (n) ON DELETE SET NULL)
        WITH SYSTEM VERSIONING; INSERT INTO ${name} VALUES (1, NULL); DELETE FROM ${name};`;
      source.ask(
        `CREATE DATABASE e; USE e; CREATE TABLE p (n INT KEY); ${child('keyed', 'KEY')} ${child('keyless', '')}`,
      );
      expect(await archive.save()).toEqual([expect.stringContaining('rows of e.keyless')]);
    });

    it('is refused while the server logs statements', async () => {
      source.ask('SET GLOBAL binlog_format = MIXED');
      onTestFinished(() => void source.ask('SET GLOBAL binlog_format = ROW'));
      expect(await (await begin()).end()).toEqual({ unavailable: expect.stringContaining('--binlog-format=ROW') });
    });

    it('does not continue a physical backup with a MEMORY table', () => {
      source.ask('CREATE TABLE busy.memory (n INT) ENGINE = MEMORY');
      onTestFinished(() => void source.ask('DROP TABLE busy.memory'));
      const { save, log } = physicalBackup(flavor);
      const messages = source.run(['sh', '-c', '"$@" 2>&1 >/dev/null', 'sh', ...save]);
      expect(log.whyNoBase(String(messages))).toMatch(/MEMORY table .*memory/);
    });

    it('reports a purged log', async () => {
      const archive = await begin();
      source.ask('INSERT INTO busy.stop VALUES (2); FLUSH BINARY LOGS');
      const files = () => source.ask('SHOW BINARY LOGS').match(/binlog\.\d+/g);
      await expect
        .poll(() => source.ask(`PURGE BINARY LOGS TO '${files().at(-1)}'`) || files(), { timeout: 60_000 })
        .toHaveLength(1);
      await expect(archive.save()).rejects.toThrow('purged');
    });

    it('notices other transactions under the same GTIDs', async () => {
      source.ask(`${reset}; INSERT INTO busy.stop VALUES (3)`);
      const archive = await begin();
      source.ask(`${reset}; INSERT INTO busy.stop VALUES (4); INSERT INTO busy.stop VALUES (5)`);
      await expect(archive.save()).rejects.toThrow('diverged');
    });
  });
