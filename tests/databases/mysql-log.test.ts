// The binary log of one server. mysql-pitr.test.ts has the commands, on a cluster.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { physicalBackup } from '../../src/operations/databases/mysql/backup/index.ts';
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

    it.for([
      ['a physical backup', physicalBackup(flavor), 'CREATE USER late', 'SHOW CREATE USER late'],
      ['a dump', subject.commands, subject.seed, subject.print],
    ] as const)('continues %s that was taken under load', async ([, commands, change, print]) => {
      source.ask('DELETE FROM busy.stop');
      const load = once(spawn('sh', ['-c', `${subject.shell.client} -e 'CALL busy.fill()'`], source.options), 'close');
      const archive = await begin();
      source.run(commands.survey);
      if (commands.verbatim) mkdirSync(`${source.folder}/perdure-backup.1.999999999`);
      const saved = source.run(commands.save);
      source.ask('INSERT INTO busy.stop VALUES (1)');
      await load;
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
      const { notes, doubts } = await archive.replay(copy, backup);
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
        [expect.stringContaining('"INSERT INTO busy.stop VALUES(CRC32(CONCAT(?, UUID())) % ?)"')],
      ],
    ] as const)('says whether a replay of %s is exact', async ([statement, expected]) => {
      if (flavor === 'mariadb') source.ask('SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10');
      const archive = await begin();
      const backup = { data: source.run(subject.commands.save), locations: 'datadir\t@/data' };
      source.ask(statement);
      await archive.save();
      const copy = await Server.create(subject);
      onTestFinished(() => copy.remove());
      backup.data.write(copy.folder, backup.data.indexOf(source.folder));
      copy.load(backup);
      expect((await archive.replay(copy, backup)).doubts).toEqual(expected);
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
