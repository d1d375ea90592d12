import { expect } from 'vitest';
import {
  adaptToHost,
  BACKUP_TRIAL,
  CREATE_TABLE,
  clientOf,
  MYISAM_TRIAL,
  mariadbImage,
  mariadbVersion,
  sql,
} from '../rig/databases/mysql.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';

describeTrial({
  profile: 'mariadb',
  folder: 'mariadb',
  images: [mariadbImage()],
  version: mariadbVersion(),
  olderImage: 'mariadb:10.6.21',
  adapt: adaptToHost,
  client: clientOf('mariadb'),
  prepare: (t) => sql(t.kube, 'mariadb-0', CREATE_TABLE),
  facts: (members) =>
    expect(members).toMatchObject(['leader', 'follower', 'follower'].map((role) => ({ role, received: 2 }))),
  unsafe: {
    async make(t) {
      await sql(t.kube, 'mariadb-2', 'STOP SLAVE IO_THREAD');
      return 'mariadb-1';
    },
    code: 'MysqlLastReplica',
    undo: (t) => sql(t.kube, 'mariadb-2', 'START SLAVE'),
  },
  alsoTested: ['backup', 'authentication'],
  extra: {
    ...BACKUP_TRIAL,
    ...MYISAM_TRIAL,
    async 'gates a rollout by bytes if a replica uses file and offset'(t) {
      await sql(t.kube, 'mariadb-1', 'STOP SLAVE; CHANGE MASTER TO MASTER_USE_GTID = no; START SLAVE IO_THREAD');
      await sql(t.kube, 'mariadb-0', 'CREATE DATABASE unapplied');
      const { unit, members } = await t.facts();
      expect(unit).toBe('bytes');
      expect(members[1].received).toBe(members[0].received);
      expect(members[1].applied).toBeLessThan(members[0].received);
      expect(members[1].healthy.why.reason).toBe('MysqlApplierStopped');
      await sql(t.kube, 'mariadb-1', 'START SLAVE');
      await t.kube.ok(['rollout', 'restart', 'sts/mariadb']);
      await soon(async () => (await t.db.status()).reason).toBe('NeededForCommits');
      await t.kube.ok([
        'patch',
        'datapolicy/mariadb',
        '--type=merge',
        '-p={"spec":{"rollout":{"allowDowntime":true}}}',
      ]);
      await t.settled();
      await soon(async () => new Set((await t.facts()).members.map(({ applied }) => applied)).size).toBe(1);
    },
  },
});
