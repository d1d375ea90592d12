// The dump of a server that changes meanwhile. values.test.ts has the data types.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { mariadb, mysql } from './values/mysql.ts';
import { Server } from './values/server.ts';

const flavor = process.env.PERDURE_DUMP_FLAVOR === 'mysql' ? 'mysql' : 'mariadb';
const subject = { mysql, mariadb }[flavor];
// Debian 13's version has spaces.
const serve = `${subject.shell.serve} ${flavor === 'mariadb' ? "--version='10.11.19-MariaDB-1 from Example'" : ''}`;

describe.skipIf(subject.programs().includes(null))(`a dump of ${flavor}`, () => {
  let source: Server;

  beforeAll(async () => {
    source = await Server.create({ ...subject, shell: { ...subject.shell, serve } });
    await source.initialize();
  });
  afterAll(() => source?.remove());
  beforeEach(() => {
    source.ask(`DROP DATABASE IF EXISTS s; DROP VIEW IF EXISTS sys.mine; CREATE DATABASE s; USE s;
      CREATE TABLE a (n SERIAL, v LONGTEXT); INSERT INTO a (v) VALUES ${Array(16).fill("(REPEAT('a', 2000000))")};
      CREATE TABLE y (n SERIAL); CREATE TABLE z (n SERIAL); CREATE TABLE plain (n INT) ENGINE = MyISAM; INSERT INTO y VALUES (1), (2)`);
  });

  it('lists what it cannot carry', () => {
    source.ask(`USE s; CREATE VIEW sys.mine AS SELECT 1; CREATE TABLE heap ENGINE = MEMORY SELECT 1 n;
      CREATE TABLE t (b BLOB, j JSON); INSERT INTO t (b) VALUES ('x'); UPDATE t SET j = JSON_ARRAY(b)`);
    const kinds = ['volatile', 'emptied', 'missing', 'altered'];
    const listed = kinds.flatMap((wanted) => source.survey().flatMap(([kind, name]) => (kind === wanted ? name : [])));
    expect(listed).toEqual([
      'the rows of table s.heap',
      'the rows of table s.heap',
      'view sys.mine',
      ...(flavor === 'mysql' ? ['the exact values of s.t.j'] : []),
    ]);
  });

  it.runIf(flavor === 'mariadb')("logs in through the server's socket if TCP is denied", () => {
    const { username } = userInfo();
    source.ask(`GRANT ALL ON *.* TO '${username}'@localhost IDENTIFIED VIA unix_socket`);
    onTestFinished(() => void source.ask("ALTER USER root@localhost IDENTIFIED BY ''"));
    const login = ['env', `PERDURE_USERNAME=${username}`, 'PERDURE_PASSWORD=wrong', ...subject.commands.query];
    expect(String(source.run(login, { query: 'SELECT 7' }))).toBe('7\n');
  });

  it('lists prepared XA transactions', () => {
    source.ask("XA START 'p'; INSERT INTO s.z VALUES (); XA END 'p'; XA PREPARE 'p'");
    onTestFinished(() => source.ask("XA ROLLBACK 'p'"));
    expect(source.survey().flat()).toContain('prepared XA transactions');
  });

  it('says so if it cannot list prepared XA transactions', () => {
    // MariaDB needs no privilege for the statement, so the test makes it invalid.
    const survey = subject.commands.survey.map((word) => word.replace("'XA RECOVER'", "'XA INVALID'"));
    expect(String(source.run(survey))).toMatch(/^missing\tany prepared XA transactions\t.*unknown/m);
  });

  it('notices a MyISAM table that has fewer rows than it claims', () => {
    source.ask('INSERT INTO s.plain VALUES (1), (2), (3); FLUSH TABLES');
    const unread = () => source.count().filter((each) => each.unread);
    expect(unread()).toEqual([]);
    writeFileSync(`${source.data}/s/plain.MYD`, Buffer.alloc(7), { flag: 'r+' });
    expect(unread()).toMatchObject([{ name: 's.plain', atLeast: 3 }]);
  });

  it('does not call a MyISAM table corrupt while rows are appended to it', () => {
    source.ask(`USE s; DROP TABLE a; SET GLOBAL event_scheduler = ON;
      DELIMITER //
      CREATE EVENT append ON SCHEDULE AT NOW() DO
        WHILE @@event_scheduler = 'ON' DO INSERT INTO plain VALUES (1); END WHILE//`);
    onTestFinished(() => void source.ask('SET GLOBAL event_scheduler = OFF'));
    const counts = Array.from({ length: 10 }, () => source.count().find(({ name }) => name === 's.plain'));
    expect(counts.filter((each) => each.unread)).toEqual([]);
    expect(counts[0]).not.toEqual(counts[9]);
  });

  it('has the checksums of its own snapshot, whatever is written meanwhile', async () => {
    const saved = await source.saveAround(
      'USE s; UPDATE y SET n = n + 5; INSERT INTO z VALUES (); INSERT INTO plain VALUES (1)',
    );
    const copy = await Server.create(subject);
    onTestFinished(() => copy.remove());
    expect(copy.load({ data: saved, locations: `datadir\t${copy.data}` })).toMatch(/^compared\tvalues\n.*: 4$/m);
    await copy.start();
    expect(copy.ask('SELECT n FROM s.y UNION ALL SELECT n FROM s.z')).toBe('1\n2\n');
  });

  it("gets one account's present password, and no other change of its accounts", async () => {
    const password = `ü 'x" $y\\z`;
    source.ask(`DROP TABLE s.a; CREATE USER boss@localhost IDENTIFIED BY 'old', app@localhost IDENTIFIED BY 'old'`);
    onTestFinished(() => void source.ask('DROP USER boss@localhost, app@localhost'));
    const copy = await Server.create(subject);
    onTestFinished(() => copy.remove());
    copy.load(source.backUp());
    copy.run(subject.commands.adoptPassword, { locations: `datadir\t${copy.data}` }, `boss\n${password}\n`);
    await copy.start();
    const logIn = (user, secret) => () =>
      copy.run(['env', `MYSQL_PWD=${secret}`, 'sh', '-c', `${subject.shell.client} -u${user} -e 'DO 1'`]);
    expect(logIn('boss', password)).not.toThrow();
    expect(logIn('boss', 'old')).toThrow('Access denied');
    expect(logIn('app', 'old')).not.toThrow();
    expect(copy.ask("SELECT user FROM mysql.user WHERE user LIKE 'perdure%'")).toBe('');
  });

  it('gets the present logins', async () => {
    const [changed, locked, dropped, added] = ['changed', 'locked', 'dropped', 'added'].map(
      (each) => `${each}@localhost`,
    );
    source.ask(
      `DROP TABLE s.a; CREATE USER ${[changed, locked, dropped].map((each) => `${each} IDENTIFIED BY 'old'`)}`,
    );
    onTestFinished(() => void source.ask(`DROP USER IF EXISTS ${[changed, locked, dropped, added]}`));
    const copy = await Server.create(subject);
    onTestFinished(() => copy.remove());
    copy.load(source.backUp());
    source.ask(`ALTER USER ${changed} IDENTIFIED BY 'new'; ALTER USER ${locked} ACCOUNT LOCK; DROP USER ${dropped};
      CREATE USER ${added} IDENTIFIED BY 'new'; GRANT SELECT ON s.y TO ${added}`);
    const { read, write } = subject.commands.logins;
    const present = String(source.run(read));
    copy.run(write, { locations: `datadir\t${copy.data}` }, `lock\n${present}`);
    await copy.start();
    const logIn =
      (user, secret, query = 'DO 1') =>
      () =>
        copy.run(['env', `MYSQL_PWD=${secret}`, 'sh', '-c', `${subject.shell.client} -u${user} -e '${query}'`]);
    expect(logIn('changed', 'new')).not.toThrow();
    expect(logIn('added', 'new', 'SELECT * FROM s.y')).not.toThrow();
    for (const user of ['changed', 'locked', 'dropped']) expect(logIn(user, 'old')).toThrow('Access denied');
    expect(String(copy.run(read)).split('\n')).toEqual(expect.arrayContaining(present.match(/^account.*/gm)));
  });

  describe.runIf(flavor === 'mariadb')("with a file system's own directories in its data directory", () => {
    beforeEach(() => {
      const directories = ['lost+found', '.snapshot'].map((name) => `${source.data}/${name}`);
      for (const each of directories) mkdirSync(each);
      source.ask('DROP TABLE s.a');
      return () => directories.forEach((each) => void rmSync(each, { recursive: true }));
    });

    it('leaves them out, and restores an older dump that lists one as a schema', async () => {
      const { data, locations } = source.backUp();
      expect(String(data)).not.toContain('#mysql50#lost');
      const listed = 'CREATE DATABASE /*!32312 IF NOT EXISTS*/ `#mysql50#lost+found`;\n\nUSE `#mysql50#lost+found`;\n';
      const copy = await Server.create(subject);
      onTestFinished(() => copy.remove());
      copy.load({ data: Buffer.from(String(data).replace('\n', `\n${listed}`)), locations });
      await copy.start();
      expect(copy.ask('SELECT n FROM s.y')).toBe('1\n2\n');
    });

    it("still has the user's tables in sys", async () => {
      source.ask('CREATE TABLE sys.own (n INT); INSERT INTO sys.own VALUES (4711)');
      onTestFinished(() => void source.ask('DROP TABLE sys.own'));
      const copy = await Server.create(subject);
      onTestFinished(() => copy.remove());
      copy.load(source.backUp());
      await copy.start();
      expect(copy.ask('SELECT n FROM sys.own')).toBe('4711\n');
    });

    it('refuses if one of them has a table, which could not be restored', () => {
      source.ask('CREATE TABLE `#mysql50#lost+found`.t (n INT)');
      try {
        expect(() => source.backUp()).toThrow(/lost\+found could not be restored/);
      } finally {
        source.ask('DROP TABLE `#mysql50#lost+found`.t');
      }
    });
  });

  it('lets go of a table that a client is waiting for, if its output is stalled', async () => {
    // The script looks for a wait of two digits in seconds. The test accepts any.
    const [program, ...args] = subject.commands.save.map((word) => word.replace('[0-9]{2,}', '[0-9]+'));
    source.ask(
      `USE s; CREATE TABLE wide (v LONGTEXT); INSERT INTO wide VALUES ${Array(40).fill("(REPEAT('w', 200000))")}`,
    );
    // The reader stops at the first row of that table, and keeps the pipe open.
    const script = 'exec 3<&0; { "$@"; echo "status $?" >&2; } | { grep -aqE "w{99}|7{99}"; echo; read -r _ <&3; }';
    const dump = spawn('sh', ['-c', script, 'sh', program, ...args], source.options);
    onTestFinished(() => void dump.stdin.end());
    await once(dump.stdout, 'data');
    source.ask('SET lock_wait_timeout = 60; DROP TABLE s.wide');
    dump.stdin.end();
    expect(await text(dump.stderr)).toMatch(/waiting for locks.*status 1/s);
  });

  it.for([
    'RENAME TABLE y TO x, z TO y, x TO z',
    'ALTER TABLE y RENAME x; ALTER TABLE z RENAME y; ALTER TABLE x RENAME z',
    'CREATE TABLE late (n INT)',
    'TRUNCATE y',
  ])('fails after %s', async (statement) => {
    await expect(source.saveAround(`USE s; ${statement}`)).rejects.toThrow(/schema changed|definition has changed/);
  });
});
