import { open, waitFor } from '../load.ts';
import { type SetOptions, statefulSet } from '../objects.ts';
import type { RawClient } from '../raw-client.ts';
import type { Scenario } from '../scenario.ts';
import { collection, create, ready, workloads } from '../workloads.ts';

const STATEFUL_SETS = collection('apps/v1', 'statefulsets');
export const SETS = STATEFUL_SETS('default');

/** Ready replicas over all objects of a kind, from one list. */
export async function readyReplicas(client: RawClient, path: string): Promise<number> {
  const { body } = await client.request('GET', `${path}?resourceVersion=0`);
  let total = 0;
  for (const match of body.toString('latin1').matchAll(/"readyReplicas":(\d+)/g)) total += Number(match[1]);
  return total;
}

function sets(name: string, count: number, options: SetOptions, nodes = 30): Scenario {
  const { replicas, policy, claims } = options;
  const what = `StatefulSets x ${replicas} on ${nodes} nodes, ${policy}${claims ? ', a claim per pod' : ''}`;
  const timed = [create(STATEFUL_SETS, (each) => statefulSet(each, options)), ready(STATEFUL_SETS, replicas)];
  return workloads({ name, what, count, nodes, timed });
}

/** Kubernetes' own limits are 5,000 nodes and 150,000 pods. */
const large = (nodes: number): Scenario =>
  sets(`${nodes}-nodes`, nodes, { replicas: 30, policy: 'Parallel', claims: false }, nodes);

const ordered = (claims: boolean): SetOptions => ({ replicas: 3, policy: 'OrderedReady', claims });

export const bringUps: readonly Scenario[] = [
  sets('100x3', 100, ordered(false)),
  sets('100x3-parallel', 100, { ...ordered(false), policy: 'Parallel' }),
  sets('1000x3', 1000, ordered(false)),
  sets('1000x3-parallel', 1000, { ...ordered(false), policy: 'Parallel' }),
  sets('100x3-claims', 100, ordered(true)),
  sets('300x3-claims', 300, ordered(true)),
  sets('1000x3-claims', 1000, ordered(true)),
  large(1000),
  large(5000),
];

const REPLICAS = 100;

export const hundred: Scenario = {
  name: 'hundred',
  what: `one OrderedReady set of ${REPLICAS} replicas: up, rolled, down`,
  args: ['--runtime', 'simulated', '--nodes', '5'],
  async run(server) {
    const clients = await open(server.endpoint, 1);
    const client = clients[0]!;
    /** Status once it speaks of the newest spec; before that it says nothing. */
    const status = async (): Promise<Record<string, number | string | undefined>> => {
      const set = JSON.parse((await client.request('GET', `${SETS}/one`)).body.toString());
      return set.status.observedGeneration === set.metadata.generation ? set.status : {};
    };
    const timed = async (begin: () => Promise<unknown>, done: () => Promise<boolean>): Promise<number> => {
      const start = performance.now();
      await begin();
      await waitFor(done, 120_000, 2);
      return (performance.now() - start) / 1000;
    };
    const options: SetOptions = { replicas: REPLICAS, policy: 'OrderedReady', claims: false };
    const up = await timed(
      () => client.request('POST', SETS, statefulSet('one', options)),
      async () => (await status()).readyReplicas === REPLICAS,
    );
    const image = JSON.stringify({
      spec: { template: { spec: { containers: [{ name: 'c', image: 'nginx:1.26' }] } } },
    });
    const rolled = await timed(
      () => client.request('PATCH', `${SETS}/one`, image, 'application/strategic-merge-patch+json'),
      async () => {
        const now = await status();
        return (
          now.updatedReplicas === REPLICAS &&
          now.readyReplicas === REPLICAS &&
          now.currentRevision === now.updateRevision
        );
      },
    );
    const down = await timed(
      () =>
        client.request(
          'PATCH',
          `${SETS}/one`,
          JSON.stringify({ spec: { replicas: 0 } }),
          'application/merge-patch+json',
        ),
      async () => (await status()).replicas === 0,
    );
    client.close();
    return [
      { name: 'set of 100: up', value: up, unit: 's' },
      { name: 'set of 100: rolled', value: rolled, unit: 's' },
      { name: 'set of 100: down', value: down, unit: 's' },
    ];
  },
};
