import { setTimeout as sleep } from 'node:timers/promises';
import { drive, open } from '../load.ts';
import { bigPod, configMap } from '../objects.ts';
import type { RawClient } from '../raw-client.ts';
import type { Figure, Scenario } from '../scenario.ts';
import { type Server, usage } from '../server.ts';

const MAPS = '/api/v1/namespaces/default/configmaps';
const PODS = '/api/v1/namespaces/default/pods';
const CLIENTS = (process.env.PERDURE_BENCH_CLIENTS ?? '1,16,64').split(',').map(Number);

async function createsAndGets(server: Server): Promise<Figure[]> {
  const figures: Figure[] = [];
  for (const count of CLIENTS) {
    const clients = await open(server.endpoint, count);
    const total = count === 1 ? 2_000 : 15_000;
    const names = Array.from({ length: total }, (_, i) => configMap(`c${count}-${i}`));
    const creates = await drive(clients, total, (client, i) => client.request('POST', MAPS, names[i]!), [201]);
    figures.push({ name: `create 1 KiB, ${count} clients`, value: creates.perSecond, unit: '/s' });
    const gets = await drive(
      clients,
      count === 1 ? 5_000 : 40_000,
      (client, i) => client.request('GET', `${MAPS}/c${count}-${i % total}`),
      [200],
    );
    figures.push({ name: `get 1 KiB, ${count} clients`, value: gets.perSecond, unit: '/s' });
    for (const client of clients) client.close();
  }
  return figures;
}

export const api: Scenario = {
  name: 'api',
  what: 'creates and gets of 1 KiB ConfigMaps, durable store',
  args: ['--runtime', 'simulated', '--nodes', '0'],
  run: createsAndGets,
};

export const list: Scenario = {
  name: 'list',
  what: 'one list of 10,000 pods of 3 KB',
  args: ['--runtime', 'simulated', '--nodes', '0'],
  async run(server) {
    const clients = await open(server.endpoint, 32);
    await drive(clients, 10_000, (client, i) => client.request('POST', PODS, bigPod(`p${i}`)), [201]);
    const times: number[] = [];
    let bytes = 0;
    for (let round = 0; round < 5; round++) {
      const start = performance.now();
      bytes = (await clients[0]!.request('GET', `${PODS}?resourceVersion=0`)).body.length;
      times.push(performance.now() - start);
    }
    for (const client of clients) client.close();
    return [
      { name: 'list 10,000 pods (median of 5)', value: times.sort((a, b) => a - b)[2]!, unit: 'ms' },
      { name: 'size of that list', value: bytes / 2 ** 20, unit: 'MiB' },
    ];
  },
};

const STORED = 15_000;
const UPDATES = 16_000;
const IDLE_MS = 30_000;

export const memory: Scenario = {
  name: 'memory',
  what: `${STORED} ConfigMaps (21 MB), ${UPDATES} updates, then ${IDLE_MS / 1000} s of rest`,
  args: ['--runtime', 'simulated', '--nodes', '0'],
  async run({ endpoint, pids }) {
    if (pids.length === 0) return [];
    const clients = await open(endpoint, 64);
    await drive(clients, STORED, (client, i) => client.request('POST', MAPS, configMap(`c${i}`)), [201]);
    const update = (client: RawClient, i: number) =>
      client.request(
        'PATCH',
        `${MAPS}/c${i % STORED}`,
        JSON.stringify({ data: { payload: String(i).padEnd(1024, 'y') } }),
        'application/merge-patch+json',
      );
    await drive(clients, UPDATES, update, [200]);
    for (const client of clients) client.close();
    const { rssMiB } = usage(...pids);
    await sleep(IDLE_MS);
    return [
      { name: 'memory: after the updates', value: rssMiB, unit: 'MiB' },
      { name: 'memory: after the rest', value: usage(...pids).rssMiB, unit: 'MiB' },
    ];
  },
};
