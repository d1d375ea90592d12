// A database is backed up without a key, and its namespace is lost. postgresql.test.ts has PostgreSQL's case.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { imagesFile, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { evaluate, mongoImage } from '../rig/databases/mongodb.ts';
import { adaptToHost, mariadbImage, mariadbVersion, sql } from '../rig/databases/mysql.ts';
import { type Kube, manifestOf } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { retry } from '../rig/waiting.ts';

const SUBJECTS = [
  {
    name: 'mongodb',
    image: mongoImage('7.0.34'),
    replicas: 1,
    // Only the user can supply a value that is no password.
    supplied: ['--from-literal=key=anotherKey'],
    write: (kube: Kube) => evaluate(kube, 'mongodb-0', 'db.items.insertOne({ _id: 1 }).acknowledged'),
    count: (kube: Kube) => evaluate(kube, 'mongodb-0', 'db.items.countDocuments()'),
  },
  {
    name: 'mariadb',
    image: mariadbImage(),
    replicas: 2,
    adapt: adaptToHost,
    write: (kube: Kube) =>
      sql(kube, 'mariadb-0', 'create database if not exists s; create or replace table s.t as select 1 n'),
    count: (kube: Kube) => sql(kube, 'mariadb-1', 'select count(*) from s.t').then(Number),
  },
];

it.for(SUBJECTS)('restores a $name that accepts its new password', async (subject, { onTestFinished, skip }) => {
  const { name, image, replicas, adapt, supplied, write, count } = subject;
  skip(image === null, `${name} is not installed`);
  const store = mkdtempSync(join(tmpdir(), 'perdure-password-'));
  const cluster = await startCluster({ images: imagesFile('new-passwords', [image]) });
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
  objects.find(({ kind }) => kind === 'StatefulSet').spec.replicas = replicas;
  await kube.ok(['create', 'namespace', 'shop']);
  await kube.ok(['apply', '-f', join(root, 'examples/data-policy/definition.yaml')]);
  await kube.ok(['apply', '-f', '-'], { input: manifestOf(objects) });
  await kube.ok(['wait', `sts/${name}`, `--for=jsonpath={.status.readyReplicas}=${replicas}`, '--timeout=300s']);
  await retry('it takes a write', () => write(kube), 300_000);
  const before = await password();
  const { path } = await backUp(kube, `sts/${name}`, store, '--with-secrets');
  await kube.ok(['delete', 'namespace', 'shop']);
  await kube.ok(['create', 'namespace', 'shop']);
  if (supplied) await kube.ok(['create', 'secret', 'generic', name, ...supplied]);
  await restore(kube, path);
  expect(await password()).not.toBe(before);
  expect(await retry('the last member has the data', () => count(kube))).toBe(1);
});
