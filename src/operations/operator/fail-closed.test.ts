import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { HttpClient } from '../../client/http.ts';
import { parseKubeconfig } from '../../client/kubeconfig.ts';
import { PODS, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import { startCluster } from '../../testing/index.ts';
import { VALIDATING } from './configuration.ts';
import { withFailClosed } from './fail-closed.ts';
import { accessBinding } from './install/access.ts';

const MANIFESTS = readFileSync(new URL('../../../examples/operator/operator.yaml', import.meta.url), 'utf8');
const MEMBERS = { ...PODS, namespace: 'default' };
/** The pod is never scheduled, so no kubelet overwrites its conditions. */
const OBJECTS = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { schedulerName: none, containers: [{ name: db, image: app }] }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: node-controller, namespace: kube-system }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: node-controller }
subjects: [{ kind: ServiceAccount, name: node-controller, namespace: kube-system }]
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
`;

it.each([
  ['Ignore', 'True'],
  ['Fail', 'False'],
])('admits only a taint eviction while no operator runs, with failurePolicy %s and Ready %s', async (failurePolicy, ready) => {
  const cluster = await startCluster({ listen: true });
  onTestFinished(() => cluster.stop());
  await cluster.apply(OBJECTS);
  const manifests = parseAllDocuments(MANIFESTS).map((each) => each.toJS());
  await cluster.apply([...manifests.filter(({ kind }) => kind === 'ClusterRole'), accessBinding('perdure', 'default')]);
  await cluster.waitFor(MEMBERS, 'db-0', () => true);
  const configuration = manifests.find(({ kind }) => kind === 'ValidatingWebhookConfiguration');
  configuration.webhooks[0].failurePolicy = failurePolicy;
  await cluster.client.create(VALIDATING, {
    ...configuration,
    webhooks: withFailClosed(configuration, ['default/db']),
  });
  const accounts = { ...SERVICE_ACCOUNTS, namespace: 'kube-system' };
  const { status } = await cluster.client.createSub(accounts, 'node-controller', 'token', { spec: {} });
  const { server, certificateAuthority } = await parseKubeconfig(cluster.kubeconfig!);
  const controller = new HttpClient({ server, certificateAuthority, token: status.token });
  onTestFinished(() => controller.close());

  await expect(controller.delete(MEMBERS, 'db-0')).rejects.toThrow('failed calling webhook');
  const conditions = [
    { type: 'Ready', status: ready },
    { type: 'DisruptionTarget', status: 'True', reason: 'DeletionByTaintManager' },
  ];
  await controller.patch(MEMBERS, 'db-0', 'merge', { status: { conditions } }, 'status');
  await expect(cluster.client.delete(MEMBERS, 'db-0')).rejects.toThrow('failed calling webhook');
  await controller.delete(MEMBERS, 'db-0');
});
