import type { KubeObject } from '../src/schema/object.ts';
import { drive, open, waitFor } from './load.ts';
import type { RawClient } from './raw-client.ts';
import type { Figure, Scenario } from './scenario.ts';
import { peakMiB, usage } from './server.ts';

const NAMESPACES = '/api/v1/namespaces';
const PATIENCE_MS = 1_800_000;

/** Where the objects of a kind are, in a namespace. */
export type Collection = (namespace: string) => string;

export const collection =
  (apiVersion: string, resource: string): Collection =>
  (namespace) =>
    `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${resource}`;

interface Batch {
  readonly clients: readonly RawClient[];
  readonly namespace: string;
  readonly names: readonly string[];
}

/** Something that is done to each object of a batch, or awaited of each. */
export type Step = (batch: Batch) => Promise<unknown>;

export const create =
  (where: Collection, manifest: (name: string) => string): Step =>
  ({ clients, namespace, names }) =>
    drive(clients, names.length, (client, i) => client.request('POST', where(namespace), manifest(names[i]!)), [201]);

export const patch =
  (where: Collection, change: object, subresource = ''): Step =>
  ({ clients, namespace, names }) => {
    const one = (client: RawClient, i: number) =>
      client.request(
        'PATCH',
        `${where(namespace)}/${names[i]}${subresource}`,
        JSON.stringify(change),
        'application/merge-patch+json',
      );
    return drive(clients, names.length, one, [200]);
  };

/** Lists cost the server too. So this polls the youngest object that is not done, and lists only when that one is. */
export const until =
  (where: Collection, isDone: (object: KubeObject) => boolean): Step =>
  async ({ clients: [client], namespace, names }) => {
    for (let last = names.at(-1); last !== undefined; ) {
      await waitFor(async () => isDone(await ask(client!, 'GET', `${where(namespace)}/${last}`)), PATIENCE_MS);
      const { items } = await ask<{ items: KubeObject[] }>(client!, 'GET', where(namespace));
      const done = new Set(items.filter(isDone).map(({ metadata }) => metadata.name));
      last = names.findLast((name) => !done.has(name));
    }
  };

export const ready = (where: Collection, replicas: number): Step =>
  until(where, ({ status }) => status.readyReplicas === replicas);

async function ask<T = KubeObject>(client: RawClient, method: string, path: string, json?: object): Promise<T> {
  const { status, body } = await client.request(method, path, json && JSON.stringify(json));
  if (status >= 300) throw new Error(`${method} ${path}: status ${status}: ${body}`);
  return JSON.parse(body.toString());
}

interface Workloads {
  readonly name: string;
  readonly what: string;
  readonly count: number;
  readonly nodes?: number;
  /** Before the clock starts. */
  readonly prepare?: readonly Step[];
  readonly timed: readonly Step[];
  /** What is so when the clock stops. */
  readonly end?: string;
}

/** Times what controllers do for many objects, in a namespace of its own. */
export function workloads({
  name,
  what,
  count,
  nodes = 30,
  prepare = [],
  timed,
  end = 'all Ready',
}: Workloads): Scenario {
  return {
    name,
    what: `${count} ${what}`,
    args: ['--runtime', 'simulated', '--nodes', String(nodes)],
    async run({ endpoint, pids, tidy }) {
      const clients = await open(endpoint, 8);
      const client = clients[0]!;
      const answers = (path: string, status: number) =>
        waitFor(async () => (await client.request('GET', path)).status === status, PATIENCE_MS);
      const { metadata } = await ask(client, 'POST', NAMESPACES, { metadata: { generateName: 'bench-' } });
      const home = `${NAMESPACES}/${metadata.name}`;
      try {
        await answers(`${home}/serviceaccounts/default`, 200);
        const batch = { clients, namespace: metadata.name!, names: Array.from({ length: count }, (_, i) => `s${i}`) };
        for (const step of prepare) await step(batch);
        const start = performance.now();
        for (const step of timed) await step(batch);
        const figures: Figure[] = [{ name: `${name}: ${end}`, value: (performance.now() - start) / 1000, unit: 's' }];
        if (pids.length > 0) {
          // Says more than wall time where others use the machine too.
          figures.push({ name: `${name}: CPU of the server`, value: usage(...pids).cpuSeconds, unit: 's' });
          figures.push({ name: `${name}: peak memory`, value: peakMiB(...pids), unit: 'MiB' });
        }
        return figures;
      } finally {
        if (tidy) {
          await ask(client, 'DELETE', home);
          await answers(home, 404);
        }
        for (const each of clients) each.close();
      }
    },
  };
}
