import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { fromConda } from '../images/releases.ts';
import type { Kube } from '../kubectl.ts';
import { has } from '../process.ts';
import { restoresUnderLoad } from '../trials/restore-trial.ts';
import { imageOf } from '../trials/trial.ts';
import type { TrialSet } from '../trials/trial-set.ts';
import { backUp } from './commands.ts';

/** `mysql:VERSION`, with the server and the clients. */
export function mysqlImage(version: string) {
  const [server, client] = [
    fromConda(`mysql-server=${version}`, 'mysqld'),
    fromConda(`mysql-client=${version}`, 'mysql'),
  ];
  if (server === null || client === null) return null;
  return imageOf(`mysql:${version}`, server, { path: [join(server, '..'), join(client, '..')] });
}

/** `mariadb`, with Debian's programs. */
export const mariadbImage = () => imageOf('mariadb', has('mariadb-install-db') ? '/usr/sbin/mariadbd' : null);

export const mariadbVersion = () =>
  /\d+\.\d+\.\d+/.exec(String(spawnSync('/usr/sbin/mariadbd', ['--version']).stdout))?.[0];

/** Runs statements as root, on the pod's own server, and returns what they print. */
export async function sql(kube: Kube, pod: string, statements: string): Promise<string> {
  const client = `MYSQL_PWD=\${MYSQL_ROOT_PASSWORD:-$MARIADB_ROOT_PASSWORD} mysql --no-defaults -uroot -S /tmp/mysql.sock -N --default-character-set=utf8mb4`;
  return (
    await kube.ok(['exec', '-i', pod, '--', 'sh', '-c', client], { input: statements, timeoutMs: 300_000 })
  ).trim();
}

/** The independent client, which writes to whichever member accepts writes. */
export const clientOf = (name: string) => ({
  adapter: join(import.meta.dirname, '../writers/clients/mysql.mjs'),
  packages: ['mysql2@3.27.0'],
  env: { HOSTS: [0, 1, 2].map((ordinal) => `${name}-${ordinal}.${name}`).join(), PASSWORD: 'change-me' },
});

export const CREATE_TABLE = 'CREATE DATABASE trial; CREATE TABLE trial.numbers (n INT PRIMARY KEY)';

export const SEED = `CREATE DATABASE shop; USE shop;
CREATE TABLE items (n INT PRIMARY KEY, text TEXT, bytes BLOB, twice INT AS (n * 2), KEY (twice)) CHARSET utf8mb4;
INSERT INTO items (n, text, bytes) VALUES ${Array.from({ length: 2000 }, (_, n) => `(${n}, 'ü''😀;${n}', UNHEX(SHA2(${n}, 256)))`)};
CREATE TABLE \`odd \`\` 'name\` (n INT PRIMARY KEY);
CREATE TABLE first (n SERIAL PRIMARY KEY); CREATE TABLE second (n SERIAL PRIMARY KEY); CREATE TABLE stop (n INT PRIMARY KEY);
CREATE VIEW even AS SELECT n FROM items WHERE n % 2 = 0;
CREATE TRIGGER pair AFTER INSERT ON first FOR EACH ROW INSERT INTO second VALUES (NEW.n);
CREATE USER reader IDENTIFIED BY 'reader'; GRANT SELECT ON shop.* TO reader;
DELIMITER //
CREATE PROCEDURE fill() WHILE NOT EXISTS (SELECT * FROM stop) DO INSERT INTO first VALUES (); DO SLEEP(0.02); END WHILE//`;
export const DIGEST = `SELECT COUNT(*), BIT_XOR(CRC32(CONCAT(n, HEX(text), HEX(bytes), twice))) FROM shop.items; SELECT COUNT(*) FROM shop.even;
SHOW GRANTS FOR reader; SELECT routine_definition FROM information_schema.routines WHERE routine_schema = 'shop';
SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = 'shop'`;

export const BACKUP_TRIAL = {
  'restores a backup that was taken under write load': (t: TrialSet) =>
    restoresUnderLoad(t, {
      run: sql,
      seed: SEED,
      load: 'CALL shop.fill()',
      stop: 'INSERT INTO shop.stop VALUES (1)',
      pairs: "SELECT CONCAT((SELECT COUNT(*) FROM shop.first), ',', (SELECT COUNT(*) FROM shop.second))",
      digest: DIGEST,
      query: 'SELECT COUNT(*) = 2000 FROM items',
      verifier: 'check-table',
      async isolated(copy, pod, source) {
        await sql(copy, pod, 'CREATE DATABASE only_in_copy');
        await sql(t.kube, source, 'CREATE DATABASE only_in_source');
        expect(await sql(t.kube, source, "SHOW DATABASES LIKE 'only%'")).toBe('only_in_source');
        expect(await sql(copy, pod, "SHOW DATABASES LIKE 'only%'")).toBe('only_in_copy');
      },
    }),
};

/** Group Replication takes only InnoDB tables. */
export const MYISAM_TRIAL = {
  async 'calls a backup with a MyISAM table a live copy'(t: TrialSet) {
    const { name } = (await t.facts()).members.find(({ role }) => role === 'leader');
    await sql(t.kube, name, 'CREATE TABLE shop.plain (n INT PRIMARY KEY) ENGINE = MyISAM');
    const store = mkdtempSync(join(tmpdir(), 'perdure-myisam-'));
    const { status } = await backUp(t.kube, `sts/${t.set}`, store).finally(() => rmSync(store, { recursive: true }));
    expect(status.consistency).toBe('live');
  },
};

/** The pods see the host's files, and its MariaDB settings are not those of an image. The host may also be busy. */
export function adaptToHost({ kind, spec }): void {
  if (kind === 'DataPolicy') spec.connection = { timeoutSeconds: 60 };
  if (kind !== 'StatefulSet') return;
  spec.template.spec.volumes.push({ name: 'no-settings', emptyDir: {} });
  spec.template.spec.containers[0].volumeMounts.push({ name: 'no-settings', mountPath: '/etc/mysql' });
}

export const galeraImage = () => (existsSync('/usr/lib/galera/libgalera_smm.so') ? mariadbImage() : null);
export const GRASTATE = '/var/lib/mysql/data/grastate.dat';
/** Makes the start script of the Galera example bootstrap the cluster. */
export const MARK_SAFE = ['sed', '-i', 's/^safe_to_bootstrap:.*/safe_to_bootstrap: 1/', GRASTATE];

/** Small files keep state transfers short. */
export function adaptGalera(object): void {
  adaptToHost(object);
  if (object.kind === 'StatefulSet')
    object.spec.template.spec.containers[0].args.push(
      '--innodb-log-file-size=8M',
      '--wsrep-provider-options=gcache.size=16M',
    );
}
