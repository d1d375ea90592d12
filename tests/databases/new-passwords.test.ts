// A database is backed up without a key. Its accounts change, and it is restored in place. Then its namespace is lost.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { harmed, perdure } from '../rig/cli.ts';
import { imagesFile, startCluster } from '../rig/cluster.ts';
import { backUp, psqlIn, restore } from '../rig/databases/commands.ts';
import { evaluate, mongoImage } from '../rig/databases/mongodb.ts';
import { adaptToHost, mariadbImage, mariadbVersion, mysqlImage, sql } from '../rig/databases/mysql.ts';
import { hasPostgres } from '../rig/databases/postgres.ts';
import { type Kube, manifestOf } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { retry } from '../rig/waiting.ts';

const succeeds = (kube: Kube, pod: string, script: string) =>
  kube.ok(['exec', pod, '--', 'sh', '-c', script]).then(
    () => true,
    (error) =>
      /denied|is locked|authentication failed|not permitted|not authorized/i.test(error.message)
        ? false
        : Promise.reject(error),
  );
const USERS = ['rotated', 'locked', 'dropped', 'demoted'];

const mysqlFamily = (name: string, replicas: number) => ({
  name,
  replicas,
  adapt: adaptToHost,
  write: (kube: Kube) =>
    sql(kube, `${name}-0`, 'create database if not exists s; drop table if exists s.t; create table s.t as select 1 n'),
  count: (kube: Kube) => sql(kube, `${name}-${replicas - 1}`, 'select count(*) from s.t').then(Number),
  ask: (kube: Kube, text: string) => sql(kube, `${name}-0`, text),
  create: [...USERS, 'secured']
    .map((user) => `create user ${user} identified by 'old'; grant select on s.* to ${user};`)
    .join(''),
  change: `alter user rotated identified by 'new'; alter user locked account lock; drop user dropped; alter user secured require ssl;
    revoke select on s.* from demoted;
    create table s.later (n int); create user added identified by 'new'; grant select on s.later to added; grant select on s.* to added`,
  logsIn: (kube: Kube, user: string, password: string) =>
    succeeds(
      kube,
      `${name}-${replicas - 1}`,
      `MYSQL_PWD=${password} mysql --no-defaults -u${user} -S /tmp/mysql.sock -e 'select * from s.t'`,
    ),
});

const mongoUser = (user: string, pwd: string) => `db.createUser({ user: '${user}', pwd: '${pwd}', roles: ['read'] });`;

const SUBJECTS = [
  {
    name: 'postgres',
    image: hasPostgres ? undefined : null,
    replicas: 2,
    write: (kube: Kube) => psqlIn(kube, 'postgres-0', 'create table if not exists t as select 1 n'),
    count: (kube: Kube) => psqlIn(kube, 'postgres-1', 'select count(*) from t').then(Number),
    ask: (kube: Kube, text: string) => psqlIn(kube, 'postgres-0', text),
    create: `create role readers; grant select on t to readers;
      ${USERS.map((user) => `create user ${user} password 'old' in role readers;`).join('')}`,
    change: `alter role rotated password 'new'; alter role locked nologin; drop role dropped; revoke readers from demoted;
      create user added password 'new' valid until '2999-01-01' in role readers`,
    logsIn: (kube: Kube, user: string, password: string) =>
      succeeds(kube, 'postgres-0', `PGPASSWORD=${password} psql -h $POD_IP -U ${user} postgres -c 'table t'`),
  },
  {
    name: 'mongodb',
    image: mongoImage('7.0.34'),
    replicas: 1,
    // Only the user can supply a value that is no password.
    supplied: ['--from-literal=key=anotherKey'],
    write: (kube: Kube) => evaluate(kube, 'mongodb-0', 'db.items.insertOne({ _id: 1 }).acknowledged'),
    count: (kube: Kube) => evaluate(kube, 'mongodb-0', 'db.items.countDocuments()'),
    ask: (kube: Kube, text: string) => evaluate(kube, 'mongodb-0', `${text}; 1`),
    create: ['rotated', 'dropped', 'demoted'].map((user) => mongoUser(user, 'old')).join(''),
    change: `db.changeUserPassword('rotated', 'new'); db.dropUser('dropped'); db.revokeRolesFromUser('demoted', ['read']);
      ${mongoUser('added', 'new')}`,
    logsIn: (kube: Kube, user: string, password: string) =>
      succeeds(
        kube,
        'mongodb-0',
        `HOME=/tmp mongosh --quiet -u ${user} -p ${password} admin --eval 'db.items.findOne()'`,
      ),
  },
  { ...mysqlFamily('mariadb', 2), image: mariadbImage() },
  { ...mysqlFamily('mysql', 2), image: mysqlImage('9.5.0') },
];

type Subject = (typeof SUBJECTS)[number];

async function expectPresentLogins({ logsIn }: Subject, kube: Kube): Promise<void> {
  await retry('the new password works', async () => expect(await logsIn(kube, 'rotated', 'new')).toBe(true));
  expect(await logsIn(kube, 'added', 'new')).toBe(true);
  for (const user of USERS) expect([user, await logsIn(kube, user, 'old')]).toEqual([user, false]);
}

/** The ways that do not depend on the database. `kept` has the password `new`. */
async function expectOtherWays(subject: Subject, kube: Kube, path: string, kept: string): Promise<void> {
  const { ask, logsIn } = subject;
  await ask(kube, "alter role rotated password 'newer'");
  const use = [
    'volumes',
    'use',
    kept,
    '--accept=replica-data,later-writes',
    '-o',
    'json',
    '-n',
    kube.namespace,
    '--kubeconfig',
    kube.kubeconfig,
  ];
  expect((await harmed(perdure(...use))).warnings.join()).toContain('an earlier login of rotated.');

  const rules = (line: string) => kube.ok(['exec', 'postgres-0', '--', 'sh', '-c', `${line} "$PGDATA/pg_hba.conf"`]);
  await rules("echo 'host all intruder all reject' >>");
  await restore(kube, path, '--in-place', '--overwrite', '--accept=stored-passwords');
  await expectPresentLogins(subject, kube);
  expect(await rules('cat')).toContain('intruder');

  await kube.ok([
    'create',
    'secret',
    'generic',
    'app',
    '--from-literal=URL=postgres://rotated:newest@postgres-0.postgres',
  ]);
  await kube.ok(['create', 'deployment', 'app', '--image=node', '--replicas=0']);
  await kube.ok(['set', 'env', 'deployment/app', '--from=secret/app']);
  await kube.ok(['scale', 'sts/postgres', '--replicas=0']);
  await kube.ok(['wait', '--for=delete', 'pod/postgres-0', '--timeout=300s']);
  const { warnings } = await harmed(restore(kube, path, '--in-place'));
  expect(warnings.join()).toMatch(/could not be asked.* login of ((locked|dropped|demoted)\W*(and )?){3}(,|$)/);
  expect(await logsIn(kube, 'rotated', 'newest')).toBe(true);

  await restore(kube, path, '--in-place', '--old-secrets');
  expect(await logsIn(kube, 'rotated', 'old')).toBe(true);

  const copy = await backUp(
    kube,
    'sts/postgres',
    join(path, '../files'),
    '--volumes=only',
    '--accept=stored-passwords',
  );
  await ask(kube, "alter role rotated password 'new'");
  await expect(restore(kube, copy.path, '--in-place')).rejects.toThrow('--accept other-data');
  const ofFiles = await harmed(restore(kube, copy.path, '--in-place', '--accept=other-data'));
  expect(ofFiles.warnings.join()).toMatch(/an earlier login of rotated\./);
}

it.for(SUBJECTS)('restores the data of a $name, and not its old passwords', async (subject, {
  onTestFinished,
  skip,
}) => {
  const { name, image, replicas, adapt, supplied, write, count, ask } = subject;
  skip(image === null, `${name} is not installed`);
  const store = mkdtempSync(join(tmpdir(), 'perdure-password-'));
  const cluster = await startCluster({ images: imagesFile('new-passwords', image ? [image] : []) });
  onTestFinished(async () => {
    await cluster.remove();
    rmSync(store, { recursive: true, force: true });
  });
  const kube = cluster.kube.in('shop');
  const password = async () => (await kube.json(['get', 'secret', name])).data.password;
  const example = readFileSync(join(root, `examples/${name}/${name}.yaml`), 'utf8').replace(
    /(?<=image: mariadb:)\S+/,
    mariadbVersion,
  );
  const objects = parseAllDocuments(example, { version: '1.1' }).map((each) => each.toJS());
  for (const object of objects) adapt?.(object);
  if (name === 'mariadb')
    objects.find(({ kind }) => kind === 'StatefulSet').spec.template.spec.containers[0].args.push('--event-scheduler');
  objects.find(({ kind }) => kind === 'StatefulSet').spec.replicas = replicas;
  await kube.ok(['create', 'namespace', 'shop']);
  await kube.ok(['apply', '-f', join(root, 'charts/perdure-operator/definitions/data-policy.yaml')]);
  await kube.ok(['apply', '-f', '-'], { input: manifestOf(objects) });
  await kube.ok(['wait', `sts/${name}`, `--for=jsonpath={.status.readyReplicas}=${replicas}`, '--timeout=300s']);
  await retry('it takes a write', () => write(kube), 300_000);
  const before = await password();
  await ask(kube, subject.create);
  const { path } = await backUp(kube, `sts/${name}`, store, '--with-secrets');

  await ask(kube, subject.change);
  const { keptVolumes } = await restore(kube, path, '--in-place');
  await expectPresentLogins(subject, kube);
  if (name === 'postgres') await expectOtherWays(subject, kube, path, keptVolumes);
  if (adapt) expect(await ask(kube, 'show create user secured')).toContain('REQUIRE SSL');
  if (name === 'mariadb') {
    await restore(kube.in('copy'), path);
    const schedulers = [kube, kube.in('copy')].map((each) => ask(each, 'select @@event_scheduler'));
    expect(await Promise.all(schedulers)).toEqual(['ON', 'OFF']);
    await kube.ok(['delete', 'namespace', 'copy']);
  }

  await kube.ok(['delete', 'namespace', 'shop']);
  await kube.ok(['create', 'namespace', 'shop']);
  if (supplied) await kube.ok(['create', 'secret', 'generic', name, ...supplied]);
  await restore(kube, path);
  expect(await password()).not.toBe(before);
  await retry('the last member has the data', async () => expect(await count(kube)).toBe(1));
});
