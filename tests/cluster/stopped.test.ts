// Backups that stop without a failed run, on real kubelets.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { expectNoticed, shipEveryMinute, statusOnce, WAYS, whyLate } from '../rig/backups/stopped.ts';
import { bed, cluster, deleteNamespace, kubeIn, newNamespace } from '../rig/bed/bed.ts';
import { startCli } from '../rig/cli.ts';

const SHARED = ['hung-store', 'dead-webhook'];

beforeAll(() => bed('install-operator'));
afterAll(async () => {
  await cluster.ok(['delete', 'validatingwebhookconfiguration', 'dead-webhook', '--ignore-not-found']);
  await bed('uninstall-operator');
  await Promise.all([...SHARED, 'dead-node'].map(deleteNamespace));
});

it.concurrent.each(SHARED)('is noticed within two scheduled times: %s', async (name) => {
  const kube = await newNamespace(name);
  await shipEveryMinute(kube);
  await expectNoticed(kube, WAYS[name], startCli);
});

it('notices the dead node of its Jobs, and ships again once that is back', async () => {
  const kube = await newNamespace('dead-node');
  await shipEveryMinute(kube);
  const node = (await kube.json(['get', 'pvc', 'backups'])).metadata.annotations['volume.kubernetes.io/selected-node'];
  const way = [() => bed('power-off', node), /which is not Ready|has no node.*taint/];
  await expectNoticed(kube, way, startCli).finally(() => bed('power-on', node));
  await statusOnce(kube, ({ conditions }) => conditions.slice(0, 2).every(({ status }) => status === 'True'));
});

it('is named by why when no operator is left to change a condition', async () => {
  await kubeIn('perdure').ok(['scale', 'deploy', '--all', '--replicas=0']);
  await expect
    .poll(() => whyLate(kubeIn('dead-node'), startCli), { interval: 15_000, timeout: 300_000 })
    .toMatch('no operator');
});
