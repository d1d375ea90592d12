import { adaptToHost, CREATE_TABLE, clientOf, mariadbImage, mysqlImage } from '../../rig/databases/mysql.ts';
import { until } from '../../rig/waiting.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, hasSole, lines, PASSWORD, SOLE, swapVolume, theOneThat } from './common.ts';

export const sql = (s: Stage, pod: string, statements: string, password = PASSWORD) =>
  s.exec(
    pod,
    ['env', `MYSQL_PWD=${password}`, 'mysql', '--no-defaults', '-uroot', '-S/tmp/mysql.sock', '-N'],
    statements,
  );

/** Unlike root, it obeys read_only. */
export const CREATE_WRITER = `CREATE USER IF NOT EXISTS writer IDENTIFIED BY '${PASSWORD}'; GRANT ALL ON trial.* TO writer`;

/** Stores each number as a dump prints it, for physical backups. It is stored twice, because the redo log may split one copy. */
const ADD_MARK = `ALTER TABLE trial.numbers ADD mark VARCHAR(40) AS (REPEAT(CONCAT("('", n, "')"), 2)) STORED INVISIBLE`;

/** Where the two servers differ. */
interface Dialect {
  readonly options: readonly string[];
  readonly lock: string;
  readonly semiSync: string;
  readonly forgetHistory: string;
  /** Gives the session's next transaction the GTID of another cluster. */
  readonly otherOrigin: string;
  readonly byGtid: string;
  /** Takes settings in MySQL's spelling. */
  readonly changeSource: (settings: string) => string;
}

function subjectOf(name: string, dialect: Dialect): Omit<Subject, 'image' | 'install'> {
  const { lock, semiSync, changeSource } = dialect;
  const UNLOCK = 'SET GLOBAL read_only = 0';
  const DETACH = `STOP REPLICA; RESET REPLICA ALL; ${UNLOCK}`;
  const EMPTY = `${DETACH}; DROP DATABASE IF EXISTS trial; DROP DATABASE IF EXISTS other; ${dialect.forgetHistory}`;
  const WRITE_SOLE = `INSERT INTO trial.numbers VALUES (${SOLE})`;
  const pointTo = (pod: string) =>
    `${lock}; ${changeSource(`SOURCE_HOST = '${pod}.${name}', SOURCE_USER = 'root', SOURCE_PASSWORD = '${PASSWORD}', SOURCE_CONNECT_RETRY = 2, ${dialect.byGtid}`)}`;
  const rebuild = (s: Stage, pod: string) => () => sql(s, pod, `${EMPTY}; ${pointTo(`${name}-0`)}; START REPLICA`);
  const restartLinks = (s: Stage) =>
    Promise.all(s.members.slice(1).map((pod) => sql(s, pod, 'STOP REPLICA; START REPLICA')));
  return {
    name,
    example: name,
    sets: { [name]: 3 },
    fixedLeader: true,
    adapt(object) {
      if (object.kind !== 'StatefulSet') return;
      adaptToHost(object);
      object.spec.template.spec.containers[0].args.push('--innodb-buffer-pool-size=32M', ...dialect.options);
    },
    client: { ...clientOf(name), env: { HOSTS: `${name}-0.${name}`, LOGIN: 'writer', PASSWORD } },
    prepare: (s) =>
      sql(
        s,
        `${name}-0`,
        `${CREATE_TABLE}; ${ADD_MARK}; CREATE TABLE trial.ballast (n SERIAL PRIMARY KEY, mark INT); ${CREATE_WRITER}`,
      ),
    leader: theOneThat(async (s, pod) => (await sql(s, pod, 'SELECT @@read_only')) === '0'),
    read: async (s, pod) => lines(await sql(s, pod, 'SELECT n FROM trial.numbers')),
    inBackup: (n) => `('${n}')`,
    hasPhysicalBackup: true,
    troubles: {
      async 'stopped-link'(s, { replica }) {
        await sql(s, replica, 'STOP REPLICA IO_THREAD');
        return { writes: 'quiet', repair: () => sql(s, replica, 'START REPLICA') };
      },
      async 'far-behind'(s, { leader, replica }) {
        await sql(s, replica, 'STOP REPLICA SQL_THREAD');
        await sql(s, leader, 'INSERT INTO trial.ballast VALUES ();'.repeat(200));
        return { repair: () => sql(s, replica, 'START REPLICA') };
      },
      async 'wrong-password'(s, { replica }) {
        const change = (from: string, to: string) =>
          sql(
            s,
            replica,
            `${UNLOCK}; SET sql_log_bin = 0; ALTER USER root@localhost IDENTIFIED BY '${to}', root@'%' IDENTIFIED BY '${to}'; ${lock}`,
            from,
          );
        await change(PASSWORD, 'other');
        return { repair: () => change('other', PASSWORD) };
      },
      async 'read-only'(s, { leader }) {
        await sql(s, leader, lock);
        return { member: leader, writes: 'refused', repair: () => sql(s, leader, UNLOCK) };
      },
      async 'sole-copy'(s, { leader, replica, last }) {
        for (const pod of [replica, last]) await sql(s, pod, 'STOP REPLICA IO_THREAD');
        await sql(s, leader, `SET GLOBAL ${semiSync} = 0; ${WRITE_SOLE}`);
        const repair = () =>
          sql(s, leader, `DELETE FROM trial.numbers WHERE n = ${SOLE}; SET GLOBAL ${semiSync} = 1`).then(() =>
            restartLinks(s),
          );
        return { member: leader, keepsSoleCopy: hasSole(s), repair };
      },
      async 'no-leader'(s, { leader, replica }) {
        await sql(s, leader, pointTo(replica));
        return { member: leader, writes: 'refused', repair: () => sql(s, leader, DETACH) };
      },
      async 'two-leaders'(s, { last }) {
        await sql(s, last, `${DETACH}; ${WRITE_SOLE}`);
        return { member: last, keepsSoleCopy: hasSole(s), repair: rebuild(s, last) };
      },
      async 'empty-replica'(s, { leader, replica }) {
        await sql(s, replica, `${EMPTY}; ${pointTo(leader)}`);
        return { writes: 'quiet', repair: () => sql(s, replica, 'START REPLICA') };
      },
      async 'foreign-member'(s, { leader, replica }) {
        await sql(s, replica, `${EMPTY}; ${dialect.otherOrigin}; CREATE DATABASE other`);
        await sql(s, replica, pointTo(leader));
        return { repair: rebuild(s, replica) };
      },
      async 'empty-leader'(s, { leader }) {
        const putBack = await swapVolume(s, leader);
        const lists = (databases: string) =>
          until(
            `${leader} has started`,
            async () => (await sql(s, leader, "SHOW DATABASES LIKE 'trial'")) === databases,
          );
        await lists('');
        async function repair() {
          await putBack();
          await lists('trial');
          await restartLinks(s);
        }
        return { member: leader, writes: 'refused', repair };
      },
      'hanging-member': hangingMember,
      'full-disk': fullDisk,
    },
  };
}

export const mysql: Subject = {
  image: 'mysql:9.6.0',
  install: () => [mysqlImage('9.6.0')],
  ...subjectOf('mysql', {
    options: ['--innodb-log-writer-threads=OFF', '--innodb-use-native-aio=OFF', '--plugin-load-add=mysql_clone.so'],
    lock: 'SET GLOBAL super_read_only = 1',
    semiSync: 'rpl_semi_sync_source_enabled',
    forgetHistory: 'RESET BINARY LOGS AND GTIDS',
    otherOrigin: "SET gtid_next = '11111111-2222-3333-4444-555555555555:1'",
    byGtid: 'SOURCE_AUTO_POSITION = 1, SOURCE_SSL = 1, SOURCE_RETRY_COUNT = 1000000',
    changeSource: (settings) => `CHANGE REPLICATION SOURCE TO ${settings}`,
  }),
};

export const mariadb: Subject = {
  image: 'mariadb:10.11.19',
  install: () => [mariadbImage()],
  ...subjectOf('mariadb', {
    options: [],
    lock: 'SET GLOBAL read_only = 1',
    semiSync: 'rpl_semi_sync_master_enabled',
    forgetHistory: "RESET MASTER; SET GLOBAL gtid_slave_pos = ''",
    otherOrigin: "SET GLOBAL gtid_slave_pos = '7-900-5'; SET sql_log_bin = 0",
    byGtid: 'SOURCE_USE_GTID = slave_pos',
    changeSource: (settings) => `CHANGE MASTER TO ${settings.replaceAll('SOURCE_', 'MASTER_')}`,
  }),
};
