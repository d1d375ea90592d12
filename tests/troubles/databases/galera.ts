import { adaptGalera, CREATE_TABLE, clientOf, GRASTATE, galeraImage, MARK_SAFE } from '../../rig/databases/mysql.ts';
import { until } from '../../rig/waiting.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, hasSole, lines, PASSWORD, SOLE, swapVolume, WIPE } from './common.ts';
import { CREATE_WRITER, sql } from './mysql.ts';

const NAME = 'mariadb-galera';
const SLEEP = 'DO SLEEP(3600)';

const onEach = (s: Stage, pods: readonly string[], statements: string) =>
  Promise.all(pods.map((pod) => sql(s, pod, statements)));
const option = (setting: string) => `SET GLOBAL wsrep_provider_options = '${setting}'`;
const reaches = (s: Stage, pod: string, status: string, value: string) =>
  until(`${pod} is ${value}`, async () =>
    (await sql(s, pod, `SHOW STATUS LIKE 'wsrep_${status}'`)).endsWith(`\t${value}`),
  );

/** Cuts members off from all others, and returns the repair. */
async function isolate(s: Stage, pods: readonly string[]) {
  await onEach(s, pods, option('gmcast.isolate=1'));
  for (const pod of pods) await reaches(s, pod, 'cluster_status', 'non-Primary');
  for (const pod of s.members.filter((each) => !pods.includes(each))) await reaches(s, pod, 'cluster_size', '2');
  return () => onEach(s, pods, option('gmcast.isolate=0'));
}

async function bootstrapLatest(s: Stage) {
  const seqnoOf = (pod: string) =>
    until(`${pod} knows its position`, async () =>
      Number(/seqno: *(\d+)/.exec(await s.exec(pod, ['cat', GRASTATE]))?.[1]),
    );
  const seqnos = await Promise.all(s.members.map(seqnoOf));
  await s.exec(s.members[seqnos.indexOf(Math.max(...seqnos))], MARK_SAFE);
}

export const galera: Subject = {
  name: 'galera',
  example: NAME,
  sets: { [NAME]: 3 },
  image: 'mariadb:10.11.19',
  install: () => [galeraImage()],
  adapt: (object) => object.kind === 'StatefulSet' && adaptGalera(object),
  client: { ...clientOf(NAME), env: { ...clientOf(NAME).env, LOGIN: 'writer' } },
  prepare: (s) => sql(s, `${NAME}-0`, `${CREATE_TABLE}; ${CREATE_WRITER}`),
  leader: async (s) => s.members[0],
  read: async (s, pod) => lines(await sql(s, pod, 'SET wsrep_dirty_reads = ON; SELECT n FROM trial.numbers')),
  inBackup: (n) => `('${n}')`,
  troubles: {
    'stopped-link': async (s, { replica }) => ({ writes: 'quiet', repair: await isolate(s, [replica]) }),
    async 'far-behind'(s, { replica }) {
      // The lock stops the member's applier, and takes the member out of flow control.
      const client = `MYSQL_PWD=${PASSWORD} setsid mysql --no-defaults -uroot -S/tmp/mysql.sock`;
      await s.exec(replica, ['sh', '-c', `${client} -e 'FLUSH TABLES WITH READ LOCK; ${SLEEP}' >/dev/null 2>&1 &`]);
      const id = await until('the lock is held', () =>
        sql(s, replica, `SELECT id FROM information_schema.processlist WHERE info = '${SLEEP}'`),
      );
      return { repair: () => sql(s, replica, `KILL ${id}`) };
    },
    async 'wrong-password'(s, { replica }) {
      const change = (from: string, to: string) =>
        sql(
          s,
          replica,
          `SET wsrep_on = OFF; ALTER USER root@localhost IDENTIFIED BY '${to}', root@'%' IDENTIFIED BY '${to}'`,
          from,
        );
      await change(PASSWORD, 'other');
      return { repair: () => change('other', PASSWORD) };
    },
    async 'read-only'(s, { leader }) {
      await onEach(s, s.members, 'SET GLOBAL read_only = 1');
      return { member: leader, writes: 'refused', repair: () => onEach(s, s.members, 'SET GLOBAL read_only = 0') };
    },
    async 'sole-copy'(s, { leader, last }) {
      await sql(s, last, 'CREATE TABLE trial.plain (n INT) ENGINE = MyISAM; INSERT INTO trial.plain VALUES (1)');
      return {
        member: last,
        isConfigured: true,
        keepsSoleCopy: async () => (await sql(s, last, 'SELECT n FROM trial.plain')) === '1',
        repair: () => sql(s, leader, 'DROP TABLE IF EXISTS trial.plain'),
      };
    },
    'no-leader': async (s, { leader }) => ({ member: leader, writes: 'refused', repair: await isolate(s, s.members) }),
    async 'two-leaders'(s, { last }) {
      await isolate(s, [last]);
      await sql(s, last, option('pc.bootstrap=YES'));
      await reaches(s, last, 'ready', 'ON');
      await sql(s, last, `INSERT INTO trial.numbers VALUES (${SOLE})`);
      return { member: last, keepsSoleCopy: hasSole(s), repair: () => s.faults.restart(last, WIPE) };
    },
    'empty-replica': 'an empty member receives a state transfer before it accepts connections',
    async 'foreign-member'(s, { replica }) {
      await s.faults.restart(replica, `sed -i 's/^uuid:.*/uuid: 11111111-2222-3333-4444-555555555555/' ${GRASTATE}`);
      return { repair: () => s.faults.restart(replica, WIPE) };
    },
    async 'empty-leader'(s, { leader, replica, last }) {
      // The first member starts a new cluster only if it finds no primary component.
      await isolate(s, s.members);
      for (const pod of [last, replica]) await s.faults.restart(pod);
      const putBack = await swapVolume(s, leader);
      await reaches(s, leader, 'ready', 'ON');
      return {
        member: leader,
        writes: 'refused',
        unreadable: true,
        repair: () => putBack().then(() => bootstrapLatest(s)),
      };
    },
    'hanging-member': hangingMember,
    'full-disk': fullDisk,
  },
};
