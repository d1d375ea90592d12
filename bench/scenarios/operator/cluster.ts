import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemRandom } from '../../../src/base/random.ts';
import { HttpClient } from '../../../src/client/http.ts';
import { parseKubeconfig } from '../../../src/client/kubeconfig.ts';
import { CLUSTER_ROLE_BINDINGS, NAMESPACES, SERVICE_ACCOUNTS, STATEFUL_SETS } from '../../../src/client/resources.ts';
import { credentials } from '../../../src/cluster/credentials.ts';
import { DataDirectory } from '../../../src/cluster/data-directory.ts';
import { choosePort } from '../../../src/cluster/free-port.ts';
import { DATA_POLICIES } from '../../../src/operations/base/data-policy.ts';
import { MUTATING, VALIDATING, WEBHOOK, webhooksOf } from '../../../src/operations/operator/configuration.ts';
import { clusterBinding } from '../../../src/operations/operator/install/access.ts';
import { waitFor } from '../../load.ts';
import { root } from '../../server.ts';
import { database, MEMBERS } from './databases.ts';
import { Gateway } from './gateway.ts';

export const PATIENCE_MS = 600_000;
const NAMESPACE_COUNT = 100;

/** Unlike `perdure up`, a test cluster has no DataPolicy controller of its own. */
const API_SERVER = `
import { readFileSync } from 'node:fs';
import { startCluster } from './dist/testing.js';
const cluster = await startCluster({ listen: true, nodes: 50 });
for (const name of ['data-policy', 'data-profile', 'backup', 'restore', 'backup-schedule'])
  await cluster.apply(readFileSync('charts/perdure-operator/definitions/' + name + '.yaml', 'utf8'));
await cluster.apply(readFileSync('examples/operator/operator.yaml', 'utf8'));
process.on('disconnect', () => process.exit()).send(cluster.kubeconfig);`;

/** The namespace of `db-INDEX`, which has a policy, and of `other-INDEX`, which has none. */
export const placeOf = (index: number): { namespace: string } => ({ namespace: `n${index % NAMESPACE_COUNT}` });

export interface OperatedCluster {
  readonly client: HttpClient;
  readonly gateway: Gateway;
  readonly serverPid: number;
  readonly operatorPid: number;
  readonly metricsPort: number;
}

async function forEach(count: number, one: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await one(next++);
  };
  await Promise.all(Array.from({ length: 16 }, worker));
}

/** The other sets have no pods, which the operator would never read. */
async function populate(client: HttpClient, policies: number, others: number): Promise<void> {
  const sets = (index: number) => ({ ...STATEFUL_SETS, ...placeOf(index) });
  await forEach(NAMESPACE_COUNT, (i) => client.create(NAMESPACES, { metadata: { name: placeOf(i).namespace } }));
  await forEach(others, (i) => client.create(sets(i), database(`other-${i}`, 0)));
  await forEach(policies, (i) => client.create(sets(i), database(`db-${i}`, MEMBERS)));
  await forEach(policies, async (i) => {
    const name = `db-${i}`;
    await waitFor(async () => (await client.get(sets(i), name)).status.readyReplicas === MEMBERS, PATIENCE_MS, 500);
    const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name }, spec: {} };
    await client.create({ ...DATA_POLICIES, ...placeOf(i) }, policy);
  });
}

/** Waits for the backlog of Events. A test cluster keeps so little history that they would expire the operator's first list. */
async function untilQuiet(client: HttpClient): Promise<void> {
  let last = 0;
  const isQuiet = async (): Promise<boolean> => {
    const before = last;
    last = Number((await client.list(NAMESPACES, { limit: 1 })).resourceVersion);
    return last - before < 100;
  };
  await waitFor(isQuiet, PATIENCE_MS, 1000);
}

async function pointWebhooksAt(client: HttpClient, port: number): Promise<void> {
  for (const resource of [VALIDATING, MUTATING]) {
    const webhooks = webhooksOf(await client.get(resource, WEBHOOK)).map((webhook) => ({
      ...webhook,
      clientConfig: { url: `https://127.0.0.1:${port}${webhook.clientConfig.service?.path ?? ''}` },
    }));
    await client.patch(resource, WEBHOOK, 'merge', { webhooks });
  }
}

/** Has the token of the operator's ServiceAccount. */
async function kubeconfigOf(client: HttpClient, server: string, ca: string): Promise<string> {
  const namespace = 'perdure';
  const accounts = { ...SERVICE_ACCOUNTS, namespace };
  const { status } = await client.createSub<{ status: { token: string } }>(accounts, WEBHOOK, 'token', { spec: {} });
  return JSON.stringify({
    clusters: [{ name: 'bench', cluster: { server, 'certificate-authority-data': btoa(ca) } }],
    users: [{ name: 'bench', user: { token: status.token } }],
    contexts: [{ name: 'bench', context: { cluster: 'bench', user: 'bench', namespace } }],
    'current-context': 'bench',
  });
}

/** Fills a new cluster, starts `perdure operator` on it, and calls `measure` at once. The operator logs to standard error. */
export async function withOperator<T>(
  policies: number,
  others: number,
  measure: (cluster: OperatedCluster) => Promise<T>,
): Promise<T> {
  const directory = new DataDirectory(mkdtempSync(join(tmpdir(), 'perdure-bench-operator-')));
  const undo: (() => unknown)[] = [() => rmSync(directory.path, { recursive: true })];
  const node = (...args: string[]): ChildProcess => {
    const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 2, 2, 'ipc'] });
    undo.push(() => child.kill('SIGKILL'));
    return child;
  };
  try {
    const server = node('--input-type=module', '--eval', API_SERVER);
    const [kubeconfig] = await Promise.race([once(server, 'message'), once(server, 'exit')]);
    if (typeof kubeconfig !== 'string') throw new Error('the API server did not start');
    const connection = await parseKubeconfig(kubeconfig);
    const client = new HttpClient(connection);
    undo.push(() => client.close());
    const port = await choosePort('127.0.0.1', []);
    await client.create(CLUSTER_ROLE_BINDINGS, clusterBinding('perdure'));
    await pointWebhooksAt(client, port);
    await populate(client, policies, others);
    await untilQuiet(client);
    const { authority, serving } = credentials(directory, systemRandom, Date.now(), ['127.0.0.1']);
    const gateway = new Gateway(connection.server, connection.certificateAuthority!, serving);
    undo.push(() => gateway.close());
    directory.write('kubeconfig', await kubeconfigOf(client, await gateway.listen(), authority.certificate));
    const metricsPort = await choosePort('127.0.0.1', []);
    const operator = node(
      'bin/perdure',
      'operator',
      '--kubeconfig',
      directory.kubeconfig,
      '--webhook',
      String(port),
      '--metrics',
      String(metricsPort),
    );
    return await measure({ client, gateway, serverPid: server.pid!, operatorPid: operator.pid!, metricsPort });
  } finally {
    for (const step of undo.reverse()) step();
  }
}
