// User operations for simulated runs with a sharded database: one or two StatefulSets under one DataPolicy.
import { sleep } from '../../base/clock.ts';
import type { Target } from '../../client/client.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import { DATA_PROFILES } from '../../operations/databases/profile.ts';
import { DATA_POLICIES, OVERRIDE_ANNOTATION } from '../../operations/policy/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { DATABASE } from '../database/in-world.ts';
import { SHARDED_PROFILE } from '../database/sharded.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';
import { NAMESPACE } from './lookup.ts';
import type { OperationDefinition } from './operation.ts';
import { patchSpec } from './spec.ts';
import { CLEAR_FAILURES } from './template.ts';

const POLICIES: Target = { ...DATA_POLICIES, namespace: NAMESPACE };
const API_VERSION = 'perdure.dev/v1alpha1';
const SETS = [`${DATABASE}-data`, DATABASE];
const RETRY_MS = 5000;

const setsOf = (world: World): readonly KubeObject[] =>
  SETS.flatMap((name) => world.history.now(`apps/statefulsets/${NAMESPACE}/${name}`) ?? []);

const membersOf = (world: World): readonly string[] =>
  setsOf(world).flatMap(({ metadata, spec }) =>
    Array.from({ length: spec.replicas }, (_, at) => `${metadata.name}-${at}`),
  );

const withMember =
  (more: (random: SeededRandom) => object = () => ({})): OperationDefinition['draw'] =>
  (random, world) =>
    membersOf(world).length === 0 ? null : { member: random.pick(membersOf(world)), ...more(random) };

export function drawShardedDatabase(random: SeededRandom): Readonly<Record<string, unknown>> {
  const replicas = random.chance(0.5)
    ? { [DATABASE]: random.int(4, 5) }
    : Object.fromEntries(SETS.map((name) => [name, random.int(2, 3)]));
  const policy = {
    sets: Object.keys(replicas),
    observeSeconds: random.int(2, 5),
    rollout: { soakSeconds: random.int(0, 8) },
  };
  return { replicas, policy, podManagementPolicy: random.pick(['OrderedReady', 'Parallel']) };
}

const createSharded: OperationDefinition = {
  name: 'create-sharded',
  title: 'creates a sharded database with its DataProfile and DataPolicy',
  weight: 0,
  draw: () => null,
  async perform({ client }, { replicas, policy, podManagementPolicy }) {
    const metadata = { name: DATABASE };
    await client.create(DATA_PROFILES, {
      apiVersion: API_VERSION,
      kind: 'DataProfile',
      metadata,
      spec: SHARDED_PROFILE,
    });
    await client.create(POLICIES, { apiVersion: API_VERSION, kind: 'DataPolicy', metadata, spec: policy });
    for (const [name, count] of Object.entries(replicas as Record<string, number>)) {
      const labels = { app: name };
      const pod = { terminationGracePeriodSeconds: 5, containers: [{ name: 'main', image: 'sharded:1' }] };
      const template = { metadata: { labels }, spec: pod };
      const spec = {
        serviceName: name,
        replicas: count,
        podManagementPolicy,
        selector: { matchLabels: labels },
        template,
      };
      const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec };
      await client.create({ ...STATEFUL_SETS, namespace: NAMESPACE }, set);
    }
  },
};

async function update(world: World, version: unknown): Promise<void> {
  const template = {
    metadata: { annotations: CLEAR_FAILURES },
    spec: { containers: [{ name: 'main', image: `sharded:${version}` }] },
  };
  for (const { metadata } of setsOf(world)) await patchSpec(world, metadata.name ?? '', { template });
}

const updateSharded: OperationDefinition = {
  name: 'update-sharded',
  title: 'gives all StatefulSets of the database another version',
  weight: 4,
  draw: (random) => ({ version: random.int(1, 3) }),
  perform: (world, { version }) => update(world, version),
};

const scaleSharded: OperationDefinition = {
  name: 'scale-sharded',
  title: 'adds a member to one StatefulSet, or removes one or two',
  weight: 7,
  draw(random, world) {
    if (setsOf(world).length === 0) return null;
    const { metadata, spec } = random.pick(setsOf(world));
    const change = membersOf(world).length <= 3 ? random.pick([-1, 1, 2]) : random.pick([-2, -1, -1, 1]);
    return {
      name: metadata.name,
      replicas: Math.max(metadata.name === DATABASE ? 1 : 0, Math.min(5, spec.replicas + change)),
    };
  },
  perform: (world, { name, replicas }) => patchSpec(world, name as string, { replicas }),
};

const replicaLags: OperationDefinition = {
  name: 'replica-lags',
  title: 'a member falls out of sync for a while',
  weight: 4,
  draw: withMember((random) => ({ forMs: random.int(10_000, 90_000) })),
  perform: async (world, { member, forMs }) => world.sharded?.lag(member as string, forMs as number),
};

const evictMember: OperationDefinition = {
  name: 'evict-member',
  title: 'evicts a member, and retries a few times or gives up at once',
  weight: 14,
  draw: withMember((random) => ({ attempts: random.pick([1, 6, 12]) })),
  async perform({ client, clock }, { member, attempts }) {
    const name = member as string;
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace: NAMESPACE } };
    const evict = () => client.createSub({ ...PODS, namespace: NAMESPACE }, name, 'eviction', eviction);
    for (let attempt = 0; attempt < (attempts as number); attempt++) {
      if (await evict().catch(() => false)) return;
      await sleep(clock, RETRY_MS);
    }
  },
};

const override = ({ client }: World, value: unknown) =>
  client.patch(POLICIES, DATABASE, 'merge', { metadata: { annotations: { [OVERRIDE_ANNOTATION]: value } } });

const overrideMember: OperationDefinition = {
  name: 'override-member',
  title: 'overrides the policy once for a member',
  weight: 1,
  draw: withMember(),
  perform: async (world, { member }) => void (await override(world, member)),
};

export const SHARDED_OPERATIONS: readonly OperationDefinition[] = [
  createSharded,
  updateSharded,
  scaleSharded,
  replicaLags,
  evictMember,
  overrideMember,
];

const POLL_MS = 30_000;
const MAX_ROUNDS = 60;

/**
 * Simulates the user's repairs after faults end. The user unpauses the policy and ensures at least three members. If a
 * member disappeared before its data was moved away (drained), the policy keeps waiting for the drain. The user then
 * ends that wait with an override.
 */
export async function repairSharded(world: World): Promise<void> {
  const { sharded, client, clock } = world;
  for (let round = 0; round < MAX_ROUNDS; round++) {
    const { reason } = world.history.now(`perdure.dev/datapolicies/${NAMESPACE}/${DATABASE}`)?.status ?? {};
    const repairs = [
      override(world, reason === 'GoneBeforeDrained' ? 'drain' : null),
      client.patch(POLICIES, DATABASE, 'merge', { spec: { paused: false } }),
      membersOf(world).length < 3 && patchSpec(world, DATABASE, { replicas: 3 }),
      new Set(setsOf(world).map(({ spec }) => spec.template.spec.containers[0].image)).size > 1 && update(world, 3),
    ];
    await Promise.allSettled(repairs);
    sharded?.heal();
    await sleep(clock, POLL_MS);
  }
}
