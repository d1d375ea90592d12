import { expect, it } from 'vitest';
import { followingInput } from './settings.ts';

const UUID = '11111111-2222-3333-4444-555555555555';
const MARIADB = [
  ['Master_Host', 'db-0.db'],
  ['Master_User', 'copy'],
  ['Master_Port', '3307'],
  ['Master_SSL_Allowed', 'Yes'],
  ['Master_SSL_Cert', ''],
  ['SQL_Delay', '3600'],
  ['Password', `it's\\`, 'tab'],
];
const MYSQL = [
  ['Source_Host', 'db-0.db'],
  ['Get_Source_public_key', '1'],
];

it("copies a channel's login and TLS options, but not its delay", () => {
  expect(followingInput('mariadb', 'log.000007|500|0-100-9,3-100-2', MARIADB, []).split('\n').slice(3)).toEqual([
    "SET GLOBAL gtid_slave_pos = '0-100-9,3-100-2';",
    "CHANGE MASTER TO MASTER_HOST = 'db-0.db', MASTER_USER = 'copy', MASTER_PORT = 3307, MASTER_SSL = 1, MASTER_PASSWORD = 'it''s\\\\\ttab', MASTER_USE_GTID = slave_pos;",
    '',
  ]);
});

it('keeps a MariaDB replica on file positions', () => {
  expect(followingInput('mariadb', 'log.000007|500|0-100-9', [...MARIADB, ['Using_Gtid', 'No']], [])).toContain(
    "MASTER_USE_GTID = no, MASTER_LOG_FILE = 'log.000007', MASTER_LOG_POS = 500;",
  );
});

it('starts MySQL after the GTIDs of the dump, or at its file position', () => {
  const byGtids = followingInput('mysql', `||${UUID}:1-9`, MYSQL, []);
  expect(byGtids).toContain(`SET GLOBAL gtid_purged = '${UUID}:1-9';`);
  expect(byGtids).toContain('GET_SOURCE_PUBLIC_KEY = 1, SOURCE_AUTO_POSITION = 1;');
  const byFile = followingInput('mysql', 'log.000007|500|', MYSQL, [['relay', '/d/r|/d/r.index']]);
  expect(byFile.split('\n')[1]).toBe('/d/r|/d/r.index');
  expect(byFile).toContain("SOURCE_LOG_FILE = 'log.000007', SOURCE_LOG_POS = 500;");
  expect(byFile).not.toMatch(/gtid_purged|AUTO_POSITION|RESET/);
});

it("takes another replica's plugins, but never its persisted settings", () => {
  const other = [...MYSQL, ['plugin', 'rpl_semi_sync_replica', 'semisync_replica.so'], ['persisted', 'b3RoZXI=']];
  const [persisted, ...sql] = followingInput('mysql', '||', other, []).split('\n');
  expect(persisted).toBe('');
  expect(sql).toContain("REPLACE INTO mysql.plugin VALUES ('rpl_semi_sync_replica', 'semisync_replica.so');");
  expect(followingInput('mysql', '||', other, [['persisted', 'b3du']])).toMatch(/^b3du\n/);
});
