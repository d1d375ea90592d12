// The way back from a restore that has replaced the database's Secret.
import { expect, it, onTestFinished } from 'vitest';
import { contextOf } from '../../src/operations/base/context.ts';
import { checkNoRevokedPassword } from '../../src/operations/custody/swap/revoked-passwords.ts';
import { createSet } from '../../src/operations/custody/volume-sets/store.ts';
import { resources, startCluster } from '../../src/testing/index.ts';

const namespace = 'default';
const labels = { app: 'db' };
const env = [{ name: 'POSTGRES_PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }];
const workload = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace },
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'postgres:15', env }] } },
  },
};
const secret = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'db', namespace },
  data: { password: btoa(password) },
});

it('is refused only once the password has been changed again', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const set = { namespace, id: 'x-old', createdAt: '', workload, bindings: [], objects: [secret('replaced')] };
  await cluster.operate((context) => createSet(contextOf(context), set));
  await cluster.apply(secret('restored'));
  await cluster.apply(workload);
  const live = await cluster.client.get({ ...resources.STATEFUL_SETS, namespace }, 'db');
  const check = () => cluster.operate((context) => checkNoRevokedPassword(contextOf(context), set, live));
  await check();
  await cluster.advance(5000);
  await cluster.apply(secret('rotated'));
  await expect(check()).rejects.toThrow(/password of postgres has changed.*--accept locked-accounts/);
});
