// The pods are simulated, so no webhook ever answers. tests/cluster/adoption.test.ts installs an operator that runs.

import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { CLUSTER_ROLES, DEPLOYMENTS, NODES, ROLE_BINDINGS, STATEFUL_SETS } from '../../src/client/resources.ts';
import { contextOf as operationContextOf } from '../../src/operations/base/context.ts';
import { installOperator, operatorStatus, uninstallOperator, upgradeOperator } from '../../src/operations/index.ts';
import { clusterBinding } from '../../src/operations/operator/install/access.ts';
import { listOwned, owned } from '../../src/operations/operator/install/owned.ts';
import * as status from '../../src/operations/operator/install/status.ts';
import { checkOperator } from '../../src/operations/protect/preflight.ts';
import { observe } from '../../src/operations/why/observe.ts';
import { DataWorld } from '../rig/simulated/data-world.ts';

const REQUEST = { version: '0.3.0', source: { image: 'perdure:0.3.0' }, timeoutMs: 30_000 };
const WRITES = ['create', 'patch', 'delete'];
let db: DataWorld;
afterEach(() => db.stop());

/** `writes`: so many succeed, and all later ones fail. */
function contextOf(writes = Number.POSITIVE_INFINITY) {
  const { client, clock } = db.world;
  const limited = new Proxy(client, {
    get(target, name: string) {
      const method = target[name]?.bind?.(target) ?? target[name];
      if (!WRITES.includes(name)) return method;
      return (...args) => (writes-- > 0 ? method(...args) : Promise.reject(new Error('killed')));
    },
  });
  return { client: limited, clock };
}

const install = (more = {}) => db.settle(installOperator({ ...REQUEST, ...more }, contextOf()));
const installUnready = (more = {}) => expect(install(more)).rejects.toThrow('waiting until the operator is ready');

it('does not call an operator ready whose pods are Ready, but which does not lead or answer', async () => {
  db = await DataWorld.start();
  await installUnready({ values: { namespaces: ['default'] } });
  const { ready, replicas, webhook, problems } = await db.settle(operatorStatus(contextOf()));
  expect([ready, replicas, webhook]).toEqual([false, { ready: 2, wanted: 2 }, 'silent']);
  expect(problems.map(({ reason }) => reason)).toContain('OperatorHasNoLeader');
  expect(problems.map(({ reason }) => reason)).not.toContain('OperatorLacksPermission');
  await db.settle(db.world.client.delete({ ...ROLE_BINDINGS, namespace: 'default' }, 'perdure-ask-members'));
  expect((await db.settle(operatorStatus(contextOf()))).problems.map(({ params }) => params?.denied)).toContainEqual(
    ['patch statefulsets', 'create pods/exec', 'create jobs'].map((each) => `${each} in namespace default`),
  );
});

it('serves no namespace by default, and keeps an earlier installation working until and after it is narrowed', async () => {
  db = await DataWorld.start();
  await installUnready();
  const served = async () => (await db.settle(operatorStatus(contextOf()))).namespaces;
  expect(await served()).toEqual([]);
  const statusOf = status.statusOf;
  vi.spyOn(status, 'statusOf').mockImplementation(async (...args) => ({ ...(await statusOf(...args)), problems: [] }));
  onTestFinished(() => void vi.restoreAllMocks());
  const workload = { namespace: 'default', name: 'db' };
  const access = async () => (await db.settle(checkOperator(operationContextOf(contextOf()), workload))).access;
  expect(await access()).toMatchObject([{ kind: 'RoleBinding', metadata: { namespace: 'default' } }]);
  // As an earlier release left it.
  await db.apply(owned(clusterBinding('perdure')));
  expect(await access()).toEqual([]);
  const upgrade = async (values: object) => {
    const warnings: string[] = [];
    const onProgress = ({ kind, message }) => kind === 'warning' && warnings.push(message);
    const { namespaces } = await db.settle(upgradeOperator({ ...REQUEST, values }, { ...contextOf(), onProgress }));
    expect(await served()).toEqual(namespaces);
    return { namespaces, warnings };
  };
  expect(await upgrade({})).toEqual({ warnings: [expect.stringContaining('--set allNamespaces=false')] });
  expect(await upgrade({ allNamespaces: false })).toEqual({ namespaces: ['default'], warnings: [] });
  expect(await upgrade({ allNamespaces: null })).toEqual({ namespaces: ['default'], warnings: [] });
});

it('keeps earlier values in an upgrade, and refuses a downgrade or a misspelt value', async () => {
  db = await DataWorld.start();
  await installUnready({ values: { replicas: 1, allNamespaces: true } });
  const upgrade = (more: object) => db.settle(upgradeOperator({ ...REQUEST, ...more }, contextOf()));
  await expect(upgrade({ version: '0.2.0' })).rejects.toThrow('--allow-downgrade');
  await expect(upgrade({ values: { replica: 3 } })).rejects.toThrow('there is no value replica');
  await expect(upgrade({ values: { namespaces: ['kube-system'] } })).rejects.toThrow('in default would stop working');
  await expect(upgrade({ values: { excludedNamespaces: ['default'] } })).rejects.toThrow(
    'in default would stop working',
  );
  await expect(upgrade({ version: '0.4.0', source: { image: 'perdure:0.4.0' } })).rejects.toThrow('timed out');
  const { spec } = await db.settle(db.world.client.get({ ...DEPLOYMENTS, namespace: 'perdure' }, 'perdure-operator'));
  expect([spec.replicas, spec.template.spec.containers[0].image]).toEqual([1, 'perdure:0.4.0']);
});

it('installs its alerts if the cluster has their CRDs', async () => {
  db = await DataWorld.start();
  const kinds = ['ServiceMonitor', 'PrometheusRule'];
  for (const kind of kinds) {
    const plural = `${kind.toLowerCase()}s`;
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    await db.apply({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.monitoring.coreos.com` },
      spec: {
        group: 'monitoring.coreos.com',
        scope: 'Namespaced',
        names: { kind, plural },
        versions: [{ name: 'v1', served: true, storage: true, schema }],
      },
    });
  }
  await db.pass(1000);
  await installUnready();
  expect((await db.settle(listOwned(db.world.client))).map(({ kind }) => kind)).toEqual(expect.arrayContaining(kinds));
});

it('warns if all replicas share a node', async () => {
  db = await DataWorld.start();
  const node = (await db.settle(db.world.client.list(NODES))).items[0].metadata.name;
  const warnings = async () => (await db.settle(operatorStatus(contextOf()))).warnings;
  await installUnready({ values: { replicas: 1, nodeSelector: { 'kubernetes.io/hostname': node } } });
  expect(await warnings()).toEqual([]);
  await installUnready({ values: { replicas: 2 } });
  expect(await warnings()).toMatchObject([{ reason: 'OperatorReplicasShareNode', params: { node } }]);
  await db.apply({
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { namespace: 'perdure', name: 'perdure-operator' },
  });
  const observed = await db.settle(observe(db.world.client, { kind: 'StatefulSet', namespace: 'default', name: 'db' }));
  expect(observed.operatorPods).toHaveLength(2);
});

it('leaves a Helm release alone', async () => {
  db = await DataWorld.start();
  const metadata = { name: 'perdure-operator', annotations: { 'meta.helm.sh/release-name': 'mine' } };
  await db.settle(db.world.client.create(CLUSTER_ROLES, { metadata }));
  await expect(install({ takeOver: true })).rejects.toThrow('Helm release mine');
  await expect(db.settle(uninstallOperator({}, contextOf()))).rejects.toThrow('Helm release mine');
});

it('releases a held rollout only if that is accepted, even if the uninstall is interrupted after each write', async () => {
  db = await DataWorld.start();
  db.dataOf('db-1').lag = 5000;
  await db.setImage(2);
  await db.phase('Held');
  db.stopController();
  await installUnready();
  const { risks } = await db.settle(uninstallOperator({ dryRun: true }, contextOf()));
  expect(risks.map(({ reason }) => reason)).toEqual(['RolloutContinues']);
  await expect(db.settle(uninstallOperator({}, contextOf()))).rejects.toThrow('nothing was changed');
  expect(await db.images()).toEqual(['1', '1', '1']);
  let writes = 1;
  while (
    (await db.settle(uninstallOperator({ acceptRisks: true }, contextOf(writes++))).catch(() => 'killed')) === 'killed'
  )
    expect(writes).toBeLessThan(30);
  expect(writes).toBeGreaterThan(3);
  expect(await db.settle(listOwned(db.world.client))).toEqual([]);
  expect((await db.status()).conditions.at(-1)).toMatchObject({ type: 'Ready', status: 'Unknown' });
  await db.until('all run 2', async () => (await db.images()).join() === '2,2,2');
});

it('keeps the partition of a rollout that starts after the last check of an uninstall', async () => {
  db = await DataWorld.start();
  await db.pass(60_000);
  db.stopController();
  await installUnready();
  const { client, clock } = db.world;
  const patch = client.patch.bind(client);
  const newImage = [{ op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'ledger-store:2' }];
  // The policy's status is reset between that check and the release.
  vi.spyOn(client, 'patch').mockImplementation(async (target, ...rest) => {
    if (target.resource === 'datapolicies')
      await patch({ ...STATEFUL_SETS, namespace: 'default' }, 'db', 'json', newImage);
    return patch(target, ...rest);
  });
  await expect(db.settle(uninstallOperator({}, { client, clock }))).rejects.toThrow('"partition":0');
  await db.pass(60_000);
  expect(await db.images()).toEqual(['1', '1', '1']);
});
