import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { backUp, restore } from '../rig/databases/commands.ts';
import {
  adaptGalera,
  BACKUP_TRIAL,
  CREATE_TABLE,
  clientOf,
  DIGEST,
  galeraImage,
  MARK_SAFE,
  mariadbVersion,
  sql,
} from '../rig/databases/mysql.ts';
import { Faults } from '../rig/faults.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';

const NAME = 'mariadb-galera';

describeTrial({
  profile: NAME,
  folder: 'galera',
  images: [galeraImage()],
  version: mariadbVersion(),
  olderImage: 'mariadb:10.6.21',
  adapt: adaptGalera,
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
    ...BACKUP_TRIAL,
    async 'restores in place, and after the source is destroyed'(t) {
      await t.kube.ok(['delete', 'namespace', 'copy', '--wait=false']);
      const store = mkdtempSync(join(tmpdir(), 'perdure-galera-'));
      onTestFinished(() => rmSync(store, { recursive: true }));
      const digest = await sql(t.kube, `${NAME}-1`, DIGEST);
      const { path } = await backUp(t.kube, `sts/${NAME}`, store, '--with-secrets');
      async function restores(...flags: string[]) {
        await restore(t.kube, path, ...flags);
        await t.settled(300_000);
        for (const pod of [`${NAME}-0`, `${NAME}-1`]) expect(await sql(t.kube, pod, DIGEST)).toBe(digest);
      }
      await sql(t.kube, `${NAME}-1`, 'DELETE FROM shop.items');
      await restores('--in-place', '--no-safety-copy');
      await t.kube.ok(['delete', 'datapolicy', NAME]);
      await t.kube.ok(['delete', 'sts,pods,pvc', '--all']);
      await restores();
    },
    async 'names the member to bootstrap after a crash of the whole cluster'(t) {
      await t.scale(3);
      await t.settled();
      // The first member cannot log in to its peers, so its start script waits, and the member misses a write.
      await sql(t.kube, `${NAME}-0`, "ALTER USER root@'%' ACCOUNT LOCK; SHUTDOWN");
      await soon(() => sql(t.kube, `${NAME}-1`, "SHOW STATUS LIKE 'wsrep_cluster_size'")).toMatch(/\t2$/);
      await sql(t.kube, `${NAME}-1`, 'INSERT INTO shop.stop VALUES (7)');
      await new Faults(t).kill(`${NAME}-1`, `${NAME}-2`);
      await soon(async () => (await t.facts()).members[0]?.healthy?.why, 120_000).toMatchObject({
        reason: 'GaleraBootstrap',
        params: { member: `${NAME}-1`, isRunning: false },
      });
      expect(JSON.stringify((await t.why()).findings)).toContain(`bootstrap only ${NAME}-1`);
      await t.exec(`${NAME}-1`, MARK_SAFE);
      await soon(() => sql(t.kube, `${NAME}-1`, "ALTER USER root@'%' ACCOUNT UNLOCK")).toBe('');
      await t.settled();
      expect(await sql(t.kube, `${NAME}-0`, 'SELECT MAX(n) FROM shop.stop')).toBe('7');
    },
  },
});
