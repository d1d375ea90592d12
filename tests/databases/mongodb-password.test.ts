// A MongoDB is backed up without a key, and its namespace is lost.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { imagesFile, startCluster } from '../rig/cluster.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { evaluate, mongoImage } from '../rig/databases/mongodb.ts';
import { root } from '../rig/paths.ts';
import { retry } from '../rig/waiting.ts';

const image = mongoImage('7.0.34');

it.skipIf(image === null)('restores a MongoDB that accepts its new password', async ({ onTestFinished }) => {
  const store = mkdtempSync(join(tmpdir(), 'perdure-password-'));
  const cluster = await startCluster({ images: imagesFile('mongodb-password', [image]) });
  onTestFinished(async () => {
    await cluster.remove();
    rmSync(store, { recursive: true, force: true });
  });
  const kube = cluster.kube.in('shop');
  const password = async () => (await kube.json(['get', 'secret', 'mongodb'])).data.password;
  await kube.ok(['create', 'namespace', 'shop']);
  await kube.ok(['apply', '-f', join(root, 'examples/data-policy/definition.yaml')]);
  await kube.ok(['apply', '-f', join(root, 'examples/mongodb/mongodb.yaml')]);
  await kube.ok(['scale', 'sts/mongodb', '--replicas=1']);
  await retry(
    'it takes a write',
    () => evaluate(kube, 'mongodb-0', 'db.items.insertOne({ _id: 1 }).acknowledged'),
    300_000,
  );
  const before = await password();
  const { path } = await backUp(kube, 'sts/mongodb', store, '--with-secrets');
  await kube.ok(['delete', 'namespace', 'shop']);
  await kube.ok(['create', 'namespace', 'shop']);
  await kube.ok(['create', 'secret', 'generic', 'mongodb', '--from-literal=key=anotherKey']);
  await restore(kube, path);
  expect(await password()).not.toBe(before);
  expect(await evaluate(kube, 'mongodb-0', 'db.items.countDocuments()')).toBe(1);
});
