// The backup scripts against a server of this host, without a cluster.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { compareValues, countedIn } from '../../src/operations/backup/proof/contents.ts';
import { rowsOf } from '../../src/operations/backup/transfer/member.ts';
import { dumpBackup } from '../../src/operations/databases/mysql/backup.ts';
import { has } from '../e2e/support/kubectl.ts';

/** With PERDURE_DUMP_FLAVOR=mysql, MySQL's programs must come first on the PATH. */
const flavor = process.env.PERDURE_DUMP_FLAVOR === 'mysql' ? 'mysql' : 'mariadb';

describe.skipIf(flavor === 'mariadb' && !has('mariadb-install-db'))(`a dump of ${flavor}`, () => {
  const commands = dumpBackup(flavor);
  const env = { PATH: `${process.env.PATH}:/usr/sbin`, PERDURE_PORT: '' };
  let folder: string;
  let server: ChildProcess;
  const run = ([program, ...args]: readonly string[], input = '') =>
    execFileSync(program, args, { env, input, encoding: 'utf8', stdio: 'pipe', maxBuffer: 2 ** 26 });
  const sql = (statements: string) =>
    run([flavor, '--no-defaults', '--default-character-set=utf8mb4', '-uroot', `-S${folder}/socket`], statements);
  const survey = (kind: string) => rowsOf(run(commands.survey)).flatMap((row) => (row[0] === kind ? row[1] : []));
  const count = (state = '') => countedIn(rowsOf(run(commands.count.with(-1, state))));

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'perdure-dump-'));
    const options = ['--no-defaults', `--datadir=${folder}/data`, `--user=${userInfo().username}`];
    if (flavor === 'mysql') run(['mysqld', ...options, '--initialize-insecure']);
    else run(['mariadb-install-db', ...options, '--skip-test-db', '--auth-root-authentication-method=normal']);
    const free = createServer().listen(0, '127.0.0.1');
    await once(free, 'listening');
    env.PERDURE_PORT = String((free.address() as AddressInfo).port);
    await once(free.close(), 'close');
    options.push(
      `--socket=${folder}/socket`,
      '--bind-address=127.0.0.1',
      `--port=${env.PERDURE_PORT}`,
      '--loose-mysqlx=OFF',
    );
    server = spawn(`${flavor}d`, options, { env, stdio: 'ignore' });
    await vi.waitFor(() => sql('SELECT 1'), { timeout: 60_000, interval: 200 });
  }, 180_000);
  afterAll(async () => {
    if (server?.kill('SIGKILL')) await once(server, 'close');
    rmSync(folder, { recursive: true });
  });
  beforeEach(() => void sql('DROP DATABASE IF EXISTS s; DROP TABLE IF EXISTS sys.mine; CREATE DATABASE s'));

  it('lists what it changes, and nothing else', () => {
    sql(`SET sql_mode = ''; CREATE TABLE sys.mine (n INT);
      CREATE TABLE s.t (long1 FLOAT, long2 FLOAT, short FLOAT, odd TEXT CHARSET cp932, high TEXT CHARSET ascii, plain TEXT CHARSET cp1250, day JSON, price JSON, doc JSON);
      INSERT INTO s.t VALUES (1234567, 51.50735, 0.1, 0xED40, 0xE9, 'ü', JSON_ARRAY(CURDATE()), JSON_ARRAY(1.5), '{"a": [1.5, 2, "x"]}')`);
    if (flavor === 'mariadb') sql("INSTALL SONAME 'ha_archive'; CREATE TABLE s.old (n INT) ENGINE = ARCHIVE");
    const own = flavor === 'mariadb' ? ['s.old', 's.t.high'] : ['s.t.day', 's.t.price'];
    expect(
      survey('altered')
        .map((name) => name.split(' ').at(-1))
        .sort(),
    ).toEqual([...own, 's.t.long1', 's.t.long2', 's.t.odd', 'sys.mine'].sort());
  });

  it('has checksums that survive a reload, and show one changed value', () => {
    sql(`CREATE TABLE s.\`ü '\`\`\` (\`ü '\`\`\` FLOAT); CREATE TABLE s.T (n INT);
      CREATE TABLE s.t (f FLOAT, d DOUBLE, t TIMESTAMP(3), b BLOB, i BIT(3), e ENUM('a'), p POINT, j JSON, n INT, g INT AS (n + 1));
      INSERT INTO s.t VALUES (1.1, PI(), NOW(3), 0xff00, 5, 'a', POINT(1, 2), '[1.5]', NULL, DEFAULT)`);
    const [state] = survey('state');
    const dump = run(commands.save);
    const objects = count(state);
    sql(dump);
    expect(compareValues({ objects }, count(), false)).toEqual({
      result: 'passed',
      detail: 'the checksums of 3 objects match',
    });
    const [later] = survey('state');
    sql('UPDATE s.t SET f = 1.100001');
    expect(compareValues({ objects }, count(), false).result).toBe('failed');
    expect(compareValues({ objects: count(later) }, objects, false)).toBeNull();
  });

  it.for([
    'RENAME TABLE y TO x, z TO y, x TO z',
    'ALTER TABLE y RENAME x; ALTER TABLE z RENAME y; ALTER TABLE x RENAME z',
  ])('fails after %s', async (swap) => {
    sql("USE s; CREATE TABLE a AS SELECT REPEAT('a', 4000000) v; CREATE TABLE y (n INT); CREATE TABLE z (n INT)");
    const dump = spawn(commands.save[0], commands.save.slice(1), { env });
    const ended = Promise.all([once(dump, 'close'), text(dump.stderr)]);
    let isSwapped = false;
    for await (const chunk of dump.stdout) {
      if (isSwapped || !chunk.includes('a'.repeat(100))) continue;
      sql(`USE s; ${swap}`);
      isSwapped = true;
    }
    expect(await ended).toEqual([[1, null], expect.stringContaining('renamed during the dump')]);
  });
});
