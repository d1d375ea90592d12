// The trial of streaming replication without Patroni, on every supported major version.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { backUp, psqlIn, restore } from '../rig/databases/commands.ts';
import { canBuild, importImage, versionOf } from '../rig/images/database-images.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { until } from '../rig/waiting.ts';
import { adapterOf } from '../rig/writer.ts';

const sql = ({ kube }: Pick<TrialSet, 'kube'>, text: string, ordinal = 0) => psqlIn(kube, `postgres-${ordinal}`, text);
const DIGEST = "select count(*), md5(string_agg(n || mark, ',' order by n)) from numbers";

async function requireStandbys(t: TrialSet, count: number) {
  await sql(t, `alter system set synchronous_standby_names = 'ANY ${count} (*)'; select pg_reload_conf()`);
  await soon(() => sql(t, 'show synchronous_standby_names')).toContain(`${count}`);
}

/** The test images have no bash, and their entrypoint runs init scripts before the server starts. */
const adaptTo =
  (image: string) =>
  ({ kind, data, spec }) => {
    if (kind === 'ConfigMap') {
      data['replication.sh'] = 'echo host replication all all md5 >>"$PGDATA/pg_hba.conf"';
      data['join.sh'] = data['join.sh']
        .replace('-euo pipefail', '-eu')
        .replace('REPLICATION_PASSWORD', 'POSTGRES_PASSWORD')
        .replace('user=replicator', 'user=postgres')
        .replace('pg_basebackup', 'pg_basebackup --checkpoint=fast --no-sync');
    }
    if (kind !== 'StatefulSet') return;
    const { containers, initContainers } = spec.template.spec;
    Object.assign(initContainers[0], { image, command: ['sh', '/scripts/join.sh'] });
    Object.assign(containers[0], {
      image,
      args: containers[0].args.filter((arg) => !/synchronous|_timeout/.test(arg)),
    });
  };

async function recoversToAPointInTime(t: TrialSet) {
  const store = mkdtempSync(join(tmpdir(), 'perdure-store-'));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const { path, status } = await backUp(t.kube, 'sts/postgres', store, '--with-secrets');
  expect(await restore(t.kube, path, '--test')).toMatchObject({ verified: true });
  await until('the backup has ended', () => Date.now() > Date.parse(status.endedAt));
  await sql(t, "insert into numbers values (-1, 'after the backup')");
  const [digest, at] = [await sql(t, DIGEST), new Date().toISOString()];
  await sql(t, 'delete from numbers');
  await backUp(t.kube, 'sts/postgres', store, '--log');
  const kube = t.kube.in('copy');
  await restore(kube, path, '--at', at);
  for (const ordinal of [0, 1]) await soon(() => sql({ kube }, DIGEST, ordinal)).toBe(digest);
}

for (const major of [13, 14, 15, 16, 17, 18]) {
  const image = `postgres:${major}`;
  const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'postgres' } };
  describeTrial({
    ...{ profile: 'postgresql', variant: `${major}`, folder: 'postgresql', name: 'postgres' },
    images: canBuild(image) ? [] : [null],
    async beforeApply({ perdure, kube }) {
      await importImage(perdure, image);
      await kube.apply({ ...policy, spec: { observeSeconds: 2, rollout: { soakSeconds: 2 } } });
    },
    adapt: adaptTo(image),
    version: versionOf(image),
    client: {
      adapter: adapterOf('postgresql'),
      packages: ['pg@8.16.3'],
      env: { HOST: 'postgres-0.postgres', LOGIN: 'postgres', PASSWORD: 'change-me' },
    },
    prepare: (t) => sql(t, 'create table numbers (n int primary key, mark text)'),
    unsafe: {
      gate: 'NeededForCommits',
      make: (t) => requireStandbys(t, 2).then(() => 'postgres-1'),
      undo: (t) => requireStandbys(t, 1),
    },
    alsoTested: ['backup', 'pitr'],
    extra: { 'recovers to a point in time': recoversToAPointInTime },
  });
}
