// Tests an operator against a lost node, in the test's process and as a child process, which could be in any language.
// In your project, import from 'perdure/testing'.
import { type ChildProcess, spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { failover } from './failover.mjs';

const SETS = { ...resources.STATEFUL_SETS, namespace: 'default' };
const PODS = { ...resources.PODS, namespace: 'default' };
const QUEUE = `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: queue }
spec:
  serviceName: queue
  replicas: 2
  selector: { matchLabels: { app: queue } }
  template:
    metadata: { labels: { app: queue } }
    spec: { containers: [{ name: queue, image: 'queue:1' }] }
`;

let cluster: TestCluster;
let folder: string;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'operator-test-'));
  // While all clients are idle, a minute passes in a second.
  cluster = await startCluster({ nodes: 3, clock: 'fast', listen: true });
  await cluster.apply(QUEUE);
  await cluster.waitFor(SETS, 'queue', ({ status }) => status.readyReplicas === 2);
});
afterEach(async () => {
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function losesANode(): Promise<void> {
  const lost = await cluster.client.get(PODS, 'queue-0');
  const node = cluster.node(lost.spec.nodeName);
  node.crash();
  const moved = await cluster.waitFor(
    PODS,
    'queue-0',
    ({ metadata, status }) => metadata.uid !== lost.metadata.uid && status.phase === 'Running',
  );
  expect(moved.spec.nodeName).not.toBe(node.name);
  expect(cluster.doubles).toEqual([]);
  node.boot();
  await cluster.waitFor(resources.NODES, node.name, ({ spec }) => (spec.taints ?? []).length === 0);
}

it('in-process', async () => {
  const end = failover(cluster.client);
  try {
    await losesANode();
  } finally {
    end();
  }
});

const built = existsSync(join(import.meta.dirname, '..', '..', 'dist', 'client.js'));
it.skipIf(!built)('as a child process', async () => {
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(kubeconfig, cluster.kubeconfig!);
  const operator: ChildProcess = spawn(process.execPath, [join(import.meta.dirname, 'failover.mjs')], {
    env: { ...process.env, KUBECONFIG: kubeconfig },
    stdio: 'inherit',
  });
  try {
    await losesANode();
  } finally {
    operator.kill();
  }
});
