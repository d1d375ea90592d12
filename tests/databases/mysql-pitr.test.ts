import { adaptToHost, DIGEST, mariadbImage, mariadbVersion, mysqlImage, SEED, sql } from '../rig/databases/mysql.ts';
import { soon } from '../rig/soon.ts';
import { describePitr, type PitrTrial } from '../rig/trials/pitr-trial.ts';
import { until } from '../rig/waiting.ts';

const MYSQL_TIME = "SELECT DATE_FORMAT(UTC_TIMESTAMP(6), '%Y-%m-%dT%T.%fZ');";
/** MariaDB logs whole seconds, so each transaction gets its own. */
const MARIADB_TIME = "DO SLEEP(1.01 - MICROSECOND(NOW(6)) / 1e6); SELECT DATE_FORMAT(UTC_TIMESTAMP(), '%Y-%m-%dT%TZ');";
const MYSQL_OPTIONS = ['--plugin-load-add=mysql_clone.so', '--innodb-redo-log-capacity=8M'];

const trialOf = (name: string, time: string, options: readonly string[]): Omit<PitrTrial, 'version' | 'image'> => ({
  profile: name,
  folder: 'mysql/backup',
  kinds: [[], ['--physical']],
  adapt(object) {
    adaptToHost(object);
    if (object.kind === 'StatefulSet') object.spec.template.spec.containers[0].args.push(...options);
  },
  run: sql,
  async ready(kube) {
    await kube.ok(['rollout', 'status', `sts/${name}`]);
    await until('it replicates', async () =>
      (await sql(kube, `${name}-1`, 'SHOW REPLICA STATUS')).includes('\tYes\tYes\t'),
    );
  },
  seed: `${SEED} CREATE TABLE marks (n INT PRIMARY KEY)//`,
  load: 'CALL shop.fill()',
  stop: "INSERT INTO shop.stop VALUES (1); ALTER TABLE shop.items ADD later INT; UPDATE shop.items SET bytes = x'00ff' WHERE n < 9",
  commit: (numbers) =>
    numbers
      .map((n) => `BEGIN; INSERT INTO shop.marks VALUES (${n}); INSERT INTO shop.marks VALUES (-${n}); COMMIT; ${time}`)
      .join(''),
  holds: (last) => `SELECT COUNT(*) = ${2 * last} AND MAX(n) = ${last} AND SUM(n) = 0 FROM marks`,
  digest: `${DIGEST}; SELECT * FROM shop.marks; SELECT COUNT(*), SUM(n) FROM shop.first; SELECT COUNT(*), SUM(n) FROM shop.second`,
  async failOver(kube, kill) {
    const marks = (ordinal: number) => sql(kube, `${name}-${ordinal}`, 'SELECT * FROM shop.marks');
    await soon(() => marks(1)).toBe(await marks(0));
    await kill();
    await sql(kube, `${name}-1`, 'STOP REPLICA; RESET REPLICA ALL; SET GLOBAL read_only = 0');
  },
  async breakLog(kube) {
    const run = (statements: string) => sql(kube, `${name}-1`, statements);
    const files = await run('INSERT INTO shop.stop VALUES (2); FLUSH BINARY LOGS; SHOW BINARY LOGS');
    await soon(() =>
      run(`PURGE BINARY LOGS TO '${files.match(/binlog\.\d+/g).at(-1)}'; SHOW BINARY LOGS`),
    ).not.toContain('\n');
  },
});

describePitr({ ...trialOf('mariadb', MARIADB_TIME, []), version: mariadbVersion(), image: mariadbImage() });
describePitr({ ...trialOf('mysql', MYSQL_TIME, MYSQL_OPTIONS), version: '8.0.33', image: mysqlImage('8.0.33') });

const GROUP = 'mysql-group-replication';
describePitr({
  ...trialOf(GROUP, MYSQL_TIME, MYSQL_OPTIONS),
  version: '8.4.2',
  image: mysqlImage('8.4.2'),
  async ready(kube) {
    await kube.ok(['rollout', 'status', `sts/${GROUP}`]);
    const states = 'SELECT member_state FROM performance_schema.replication_group_members';
    await until('both are ONLINE', async () => (await sql(kube, `${GROUP}-1`, states)) === 'ONLINE\nONLINE');
  },
  async failOver(kube, kill) {
    await sql(kube, `${GROUP}-0`, 'STOP GROUP_REPLICATION');
    await soon(() => sql(kube, `${GROUP}-1`, 'SELECT @@read_only')).toBe('0');
    await kill();
  },
});
