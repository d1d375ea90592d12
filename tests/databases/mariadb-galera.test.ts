import { existsSync } from 'node:fs';
import { expect } from 'vitest';
import {
  adaptToHost,
  BACKUP_TRIAL,
  CREATE_TABLE,
  clientOf,
  mariadbImage,
  mariadbVersion,
  sql,
} from '../rig/databases/mysql.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';

const NAME = 'mariadb-galera';

describeTrial({
  profile: NAME,
  folder: 'galera',
  images: [existsSync('/usr/lib/galera/libgalera_smm.so') ? mariadbImage() : null],
  version: mariadbVersion(),
  olderImage: 'mariadb:10.6.21',
  adapt(object) {
    adaptToHost(object);
    if (object.kind === 'StatefulSet')
      object.spec.template.spec.containers[0].args.push(
        '--innodb-log-file-size=8M',
        '--wsrep-provider-options=gcache.size=16M',
      );
  },
  client: clientOf(NAME),
  prepare: (t) => sql(t.kube, `${NAME}-0`, CREATE_TABLE),
  facts: (members) =>
    expect(members).toMatchObject(
      ['leader', 'follower', 'follower'].map((role) => ({ role, voters: 3, mayStop: { value: true } })),
    ),
  unsafe: {
    // Its pod stays Ready, so a PodDisruptionBudget would allow the eviction of another member.
    async make(t) {
      await sql(t.kube, `${NAME}-2`, 'SET GLOBAL wsrep_desync = ON');
      return `${NAME}-1`;
    },
    code: 'GaleraMajority',
    undo: (t) => sql(t.kube, `${NAME}-2`, 'SET GLOBAL wsrep_desync = OFF'),
  },
  afterScaleDown: async (t) =>
    expect(await sql(t.kube, `${NAME}-0`, "SHOW STATUS LIKE 'wsrep_cluster_size'")).toMatch(/\t2$/),
  alsoTested: ['backup', 'authentication'],
  extra: {
    async 'names the member to bootstrap after a full stop'(t) {
      // The first member cannot log in to its peer, so its start script waits.
      await sql(t.kube, `${NAME}-0`, "ALTER USER root@'%' ACCOUNT LOCK");
      await sql(t.kube, `${NAME}-0`, 'SHUTDOWN').catch(() => {});
      await soon(async () => (await t.facts()).members[1].voters).toBe(1);
      await sql(t.kube, `${NAME}-1`, 'CREATE DATABASE latest');
      await sql(t.kube, `${NAME}-1`, 'SHUTDOWN').catch(() => {});
      await soon(async () => (await t.facts()).members[0]?.healthy?.why).toMatchObject({
        reason: 'GaleraBootstrap',
        params: { member: `${NAME}-1`, isRunning: false },
      });
      const { data: _, ...explanation } = await t.why();
      expect(JSON.stringify(explanation)).toContain(`Bootstrap only ${NAME}-1`);
      await t.sh(`${NAME}-1`, 'touch /tmp/bootstrap');
      await soon(() => sql(t.kube, `${NAME}-1`, "ALTER USER root@'%' ACCOUNT UNLOCK")).toBe('');
      await t.settled();
      expect(await sql(t.kube, `${NAME}-0`, "SHOW DATABASES LIKE 'latest'")).toBe('latest');
    },
    ...BACKUP_TRIAL,
  },
});
