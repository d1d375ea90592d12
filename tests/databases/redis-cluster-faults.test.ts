// Cuts the power or the network of a Redis Cluster's masters while a rebalancing moves keys between them.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connectFaults } from '../../src/cluster/faults/remote.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import type { Kube } from '../rig/kubectl.ts';
import { eventually, retry, until } from '../rig/waiting.ts';

const ROUNDS = Number(process.env.PERDURE_ROUNDS ?? 2);
/** The lowest slots, which move first. Each fault uses up at least one. */
const SLOTS = 7;
const KEYS = 15_000;
const PASSWORD = 'a "quoted" one';
const PLACE = 'test.perdure.dev/new-pods';
const TAG = `local tag = 0 while redis.call('CLUSTER', 'KEYSLOT', tag) ~= tonumber(ARGV[1]) do tag = tag + 1 end`;
const FILL = `for n = 1, ${KEYS} do redis.call('SET', KEYS[1] .. ' ' .. n, n) end`;
const COUNT = `local found = 0 for n = 1, ${KEYS} do
  if redis.call('GET', KEYS[1] .. ' ' .. n) == tostring(n) then found = found + 1 end end return found`;

const server = {
  name: 'db',
  image: 'redis:7.0',
  command: `redis-server --dir /data --protected-mode no --appendonly yes --cluster-enabled yes
    --repl-diskless-sync-delay 0 --requirepass $(REDISCLI_AUTH) --masterauth $(REDISCLI_AUTH)`.split(/\s+/),
  env: [{ name: 'REDISCLI_AUTH', value: PASSWORD }],
  readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 2 },
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
};
/** A power cut can leave an end of the append-only file that Redis refuses to load. */
const checker = {
  name: 'check-aof',
  image: server.image,
  command: [
    'sh',
    '-c',
    'for f in /data/appendonlydir/*.incr.aof; do [ ! -s $f ] || echo y | redis-check-aof --fix $f; done',
  ],
  volumeMounts: server.volumeMounts,
};
const SET = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: {
    serviceName: 'db',
    replicas: 6,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: { app: 'db' } },
    template: {
      metadata: { labels: { app: 'db' } },
      spec: {
        terminationGracePeriodSeconds: 2,
        nodeSelector: { [PLACE]: 'here' },
        securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 },
        initContainers: [checker],
        containers: [server],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } },
      },
    ],
  },
};
const POLICY = {
  apiVersion: 'perdure.dev/v1alpha1',
  kind: 'DataPolicy',
  metadata: { name: 'db' },
  spec: { scaleUp: { join: true, rebalance: true, selfJoinSeconds: 0 } },
};

let cluster: Cluster;

const cli = async (kube: Kube, pod: string, ...words: string[]): Promise<string> =>
  (await kube.ok(['exec', pod, '--', 'redis-cli', ...words], { timeoutMs: 30_000 })).trim();
const podsOf = async (kube: Kube) => (await kube.json(['get', 'pods'])).items;

/** How many of the lowest slots the new shard has. Their first owner has those up to 5460. */
async function movedSlots(kube: Kube): Promise<number> {
  const [, last = '0'] = /connected 0(?:-(\d+))?\b/.exec(await cli(kube, 'db-1', 'CLUSTER', 'NODES'));
  return last === '5460' ? 0 : Number(last) + 1;
}

/** Scales the StatefulSet, with its new pods on one node. */
async function grow(kube: Kube, replicas: number, node: number): Promise<void> {
  const { items } = await kube.json(['get', 'nodes']);
  await kube.ok(['label', 'nodes', '--all', `${PLACE}-`]);
  await kube.ok(['label', 'node', items[node].metadata.name, `${PLACE}=here`]);
  await kube.apply({ ...SET, spec: { ...SET.spec, replicas } });
  await kube.ok(['wait', 'sts/db', `--for=jsonpath={.status.readyReplicas}=${replicas}`, '--timeout=200s']);
}

/** Starts three shards, and adds a fourth whose members each have a node of their own. Returns the slots' hash tags. */
async function startRebalancing(kube: Kube): Promise<readonly string[]> {
  await kube.ok(['create', 'namespace', kube.namespace]);
  await grow(kube, 6, 0);
  const addresses = (await podsOf(kube)).map(({ status }) => `${status.podIP}:6379`);
  await cli(kube, 'db-0', '--cluster', 'create', ...addresses, '--cluster-replicas', '1', '--cluster-yes');
  await kube.apply(POLICY);
  await kube.ok(['wait', 'datapolicy/db', '--for=condition=Healthy', '--timeout=200s']);
  const tags: string[] = [];
  for (let slot = 0; slot < SLOTS; slot++) {
    tags.push(`{${await cli(kube, 'db-0', 'EVAL', `${TAG} return tag`, '0', `${slot}`)}}`);
    expect(await cli(kube, 'db-0', 'EVAL', FILL, '1', tags[slot])).toBe('');
  }
  await grow(kube, 7, 1);
  await grow(kube, 8, 2);
  return tags;
}

/** Prints the new shard's view once it imports a slot from $1 to $2, or has the last of them. */
const AWAIT_MOVE = `for _ in $(seq 300); do
  for host in $3; do
    redis-cli -h $host cluster nodes >/data/view
    grep myself /data/view | grep -Eq "\\[[$1-$2]-<-|connected 0-([$2-9]|[0-9][0-9])" && exec cat /data/view
  done
  sleep 0.1
done; exit 1`;

/** The next move of a full slot. Undefined once all have moved. */
async function nextMove(kube: Kube, first: number) {
  if (first === SLOTS) return undefined;
  return retry('a slot moves', async () => {
    const pods = await podsOf(kube);
    const hosts = pods.slice(6).map(({ status }) => status.podIP);
    const script = ['sh', '-c', AWAIT_MOVE, '-', `${first}`, `${SLOTS - 1}`, hosts.join(' ')];
    const lines = (await kube.ok(['exec', 'db-1', '--', ...script])).split('\n');
    const podIn = (line: string) => pods.find(({ status }) => line.includes(` ${status.podIP}:`));
    const own = lines.find((line) => line.includes('myself'));
    const [, slot, source] = /\[(\d+)-<-(\w+)\]/.exec(own) ?? [];
    if (slot === undefined || Number(slot) >= SLOTS) return undefined;
    return { slot: Number(slot), to: podIn(own), from: podIn(lines.find((line) => line.startsWith(source))) };
  });
}

const FAULTS = {
  'power cut': ({ to }) => ({ kind: 'power-off', target: { nodes: [to.spec.nodeName] } }),
  partition({ from, to }, round: number) {
    const { namespace, name } = (round % 2 === 0 ? to : from).metadata;
    return { kind: 'partition', target: { pods: [`${namespace}/${name}`] } };
  },
};

describe.skipIf(!kubectl)('a rebalancing of a Redis Cluster', () => {
  beforeAll(async () => {
    cluster = await startCluster();
  });
  afterAll(() => cluster?.remove());

  it.for(Object.keys(FAULTS))('loses no key in a %s, and goes on by itself', {
    timeout: ROUNDS * 600_000,
  }, async (name) => {
    const faults = connectFaults(cluster.dataDir);
    for (let round = 0; round < ROUNDS; ) {
      const kube = cluster.kube.in(`${name.replace(' ', '-')}-${crypto.randomUUID().slice(0, 8)}`);
      const tags = await startRebalancing(kube);
      let move = await nextMove(kube, 0);
      while (move !== undefined && round < ROUNDS) {
        const { slot, from, to } = move;
        const fault = await faults.inject(FAULTS[name](move, round));
        expect(fault.status).toBe('injected');
        const isFailing = async () => /\bfail\b/.test(await cli(kube, 'db-1', 'CLUSTER', 'NODES'));
        if (name === 'partition') await until('the cluster has noticed', isFailing);
        const hasMoved = async () => (await movedSlots(kube)) > slot;
        if (name === 'power cut' && round % 2 === 1) await until('the replica has the slot', hasMoved);
        await faults.heal(fault.id);
        console.log(`${name} ${++round}: slot ${slot}, from ${from.metadata.name} to ${to.metadata.name}`);
        move = round < ROUNDS ? await nextMove(kube, slot + 1) : undefined;
      }
      await eventually(async () => {
        expect(await movedSlots(kube)).toBeGreaterThan(SLOTS);
        for (const tag of tags) expect(await cli(kube, 'db-1', '-c', 'EVAL', COUNT, '1', tag)).toBe(`${KEYS}`);
        for (const { metadata } of await podsOf(kube))
          expect(await cli(kube, metadata.name, 'CLUSTER', 'INFO')).toContain('cluster_state:ok');
      });
      console.log(`${name}: all ${SLOTS * KEYS} keys can be read after ${round} rounds`);
      await kube.ok(['delete', 'namespace', kube.namespace]);
    }
  });
});
