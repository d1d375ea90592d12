import type { Target } from '../../client/client.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import { DATA_POLICIES, OVERRIDE_ANNOTATION } from '../../operations/policy/index.ts';
import { isOrphaned } from '../../operations/policy/orphaned.ts';
import type { Dialect } from '../database/dialects.ts';
import { DATABASE } from '../database/in-world.ts';
import { machineCrash } from '../faults/machines.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';
import { NAMESPACE } from './lookup.ts';
import type { OperationDefinition } from './operation.ts';
import { patchSpec } from './spec.ts';
import { CLEAR_FAILURES } from './template.ts';

const POLICIES: Target = { ...DATA_POLICIES, namespace: NAMESPACE };
const DEFINITIONS: Target = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };
const NEWEST = 4;
const MEMBERS = [2, 5] as const;

const setOf = (world: World) => world.history.now(`apps/statefulsets/${NAMESPACE}/${DATABASE}`);
const replicasOf = (world: World): number => setOf(world)?.spec.replicas ?? 0;

function anyMember(random: SeededRandom, world: World): string | null {
  const replicas = replicasOf(world);
  return replicas === 0 ? null : `${DATABASE}-${random.int(0, replicas - 1)}`;
}

/** Installs a DataPolicy CRD with a permissive schema. The real schema has separate tests. */
export async function servePolicies(world: World): Promise<void> {
  const { group, version, resource: plural } = DATA_POLICIES;
  await world.client.create(DEFINITIONS, {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: 'DataPolicy', listKind: 'DataPolicyList', plural, singular: 'datapolicy' },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
        },
      ],
    },
  });
}

const JOINABLE = {
  envFrom: [{ configMapRef: { name: `${DATABASE}-join`, optional: true } }],
  env: [
    { name: 'ETCD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'ETCD_INITIAL_ADVERTISE_PEER_URLS', value: `http://$(ETCD_NAME).${DATABASE}:2380` },
  ],
};

/** Generates a random StatefulSet spec and DataPolicy spec for a database. */
export function drawDatabase(random: SeededRandom, { image, admits }: Dialect): Readonly<Record<string, unknown>> {
  const policy = {
    observeSeconds: random.int(2, 5),
    labelRoles: random.chance(0.3),
    rollout: { soakSeconds: random.int(0, 8) },
    ...(admits && { scaleUp: { join: true, selfJoinSeconds: 0 } }),
  };
  const container = { name: 'main', image: `${image}:1`, ...(admits && JOINABLE) };
  const tolerations = [
    { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 20 },
  ];
  const spec = {
    serviceName: DATABASE,
    replicas: random.pick([3, 3, 5]),
    podManagementPolicy: random.pick(['OrderedReady', 'Parallel']),
    selector: { matchLabels: { app: DATABASE } },
    template: {
      metadata: { labels: { app: DATABASE } },
      spec: { terminationGracePeriodSeconds: 5, tolerations, containers: [container] },
    },
  };
  return { spec, policy };
}

const createDatabase: OperationDefinition = {
  name: 'create-database',
  title: 'creates a StatefulSet that runs a database, with its DataPolicy',
  weight: 0,
  draw: () => null,
  async perform({ client }, { spec, policy }) {
    const metadata = { name: DATABASE };
    await client.create(POLICIES, { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata, spec: policy });
    const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec };
    await client.create({ ...STATEFUL_SETS, namespace: NAMESPACE }, set);
  },
};

const updateDatabase: OperationDefinition = {
  name: 'update-database',
  title: 'gives the database another version, newer or older',
  weight: 14,
  draw: (random, world) => (setOf(world) === null ? null : { version: random.int(1, NEWEST) }),
  perform: (world, { version }) => update(world, version as number),
};

async function update(world: World, version: number): Promise<void> {
  const { image, admits } = world.database?.dialect ?? {};
  const container = { name: 'main', image: `${image}:${version}`, ...(admits && JOINABLE) };
  await patchSpec(world, DATABASE, {
    template: { metadata: { annotations: CLEAR_FAILURES }, spec: { containers: [container] } },
  });
}

const scaleDatabase: OperationDefinition = {
  name: 'scale-database',
  title: 'gives the database more or fewer members',
  weight: 5,
  draw: (random, world) => (setOf(world) === null ? null : { replicas: random.int(...MEMBERS) }),
  perform: (world, { replicas }) => patchSpec(world, DATABASE, { replicas }),
};

const takePartition: OperationDefinition = {
  name: 'take-partition',
  title: 'resets the partition that a DataPolicy manages',
  weight: 2,
  draw: (_random, world) => (setOf(world) === null ? null : {}),
  perform: (world) => patchSpec(world, DATABASE, { updateStrategy: { rollingUpdate: { partition: 0 } } }),
};

const memberLags: OperationDefinition = {
  name: 'member-lags',
  title: 'a follower, or all of them, falls behind for a while',
  weight: 12,
  draw(random, world) {
    const replicas = replicasOf(world);
    const all = Array.from({ length: replicas }, (_, ordinal) => `${DATABASE}-${ordinal}`);
    if (replicas === 0) return null;
    return { members: random.chance(0.5) ? all : [random.pick(all)], forMs: random.int(10_000, 120_000) };
  },
  async perform(world, { members, forMs }) {
    for (const member of members as readonly string[]) world.database?.lag(member, forMs as number);
  },
};

const moveLeader: OperationDefinition = {
  name: 'move-leader',
  title: 'the database makes another member its leader',
  weight: 10,
  draw(random, world) {
    const member = anyMember(random, world);
    return member === null ? null : { member };
  },
  async perform(world, { member }) {
    world.database?.moveTo(member as string);
  },
};

const stopMember: OperationDefinition = {
  name: 'stop-member',
  title: 'deletes, evicts or force-deletes a database member',
  weight: 30,
  draw(random, world) {
    const member = anyMember(random, world);
    return member === null ? null : { member, how: random.pick(['delete', 'delete', 'evict', 'evict', 'force']) };
  },
  async perform({ client }, { member, how }) {
    const target = { ...PODS, namespace: NAMESPACE };
    const name = member as string;
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace: NAMESPACE } };
    if (how === 'evict') await client.createSub(target, name, 'eviction', eviction);
    else await client.delete(target, name, how === 'force' ? { gracePeriodSeconds: 0 } : {});
  },
};

/** `kubectl drain` requests all of a node's evictions at once. */
const evictTogether: OperationDefinition = {
  name: 'evict-members',
  title: "evicts the database's leader and another member at the same moment",
  weight: 10,
  draw(random, world) {
    const [leader = null, other] = [world.database?.leader, anyMember(random, world)];
    return leader === null || other === null || other === leader ? null : { members: [leader, other] };
  },
  async perform(world, { members }) {
    await Promise.all(
      (members as readonly string[]).map((member) => stopMember.perform(world, { member, how: 'evict' })),
    );
  },
};

const loseOperator: OperationDefinition = {
  name: 'lose-operator',
  title: 'the node of a member loses power, and the operator was running on it',
  weight: 1,
  draw(random, world) {
    const node = world.history.now(`core/pods/${NAMESPACE}/${anyMember(random, world)}`)?.spec.nodeName;
    return node === undefined ? null : { name: node, forMs: random.int(120_000, 240_000) };
  },
  async perform(world, parameters) {
    machineCrash.inject(world, parameters);
    world.supervisor.holdDown(world.policies!.name, parameters.forMs as number);
  },
};

const letGo: OperationDefinition = {
  name: 'let-member-go',
  title: 'overrides the policy once for a member, regardless of its data',
  weight: 1,
  draw(random, world) {
    const member = anyMember(random, world);
    return member === null ? null : { member };
  },
  async perform({ client }, { member }) {
    await client.patch(POLICIES, DATABASE, 'merge', { metadata: { annotations: { [OVERRIDE_ANNOTATION]: member } } });
  },
};

export const pausePolicy: OperationDefinition = {
  name: 'pause-policy',
  title: 'pauses a DataPolicy for a while',
  weight: 1,
  draw: (random) => ({ forMs: random.int(5_000, 60_000) }),
  async perform(world, { forMs }) {
    const pause = (paused: boolean) => world.client.patch(POLICIES, DATABASE, 'merge', { spec: { paused } });
    world.clock.setTimer(forMs as number, () => void pause(false).catch(() => undefined));
    await pause(true);
  },
};

/** User operations for simulated runs that have a database. */
export const DATA_OPERATIONS: readonly OperationDefinition[] = [
  createDatabase,
  updateDatabase,
  scaleDatabase,
  takePartition,
  memberLags,
  moveLeader,
  stopMember,
  evictTogether,
  loseOperator,
  letGo,
  pausePolicy,
];

const POLL_MS = 30_000;
const MAX_ROUNDS = 40;

/** One run in this many has the simulated user delete the DataPolicy after the faults end. */
const WITHOUT_POLICY_EVERY = 4;

/** The round of the repairs in which a run tries `evictBesideLaggard`. Most databases have recovered by then. */
const LAGGARD_ROUND = 6;

/** Evicts the leader while its first follower lags. During the faults, another hold usually comes first. */
async function evictBesideLaggard(world: World): Promise<void> {
  const { database, clock } = world;
  const [laggard] = database?.followers().toSorted() ?? [];
  if (laggard === undefined) return;
  database?.lag(laggard, 2 * POLL_MS);
  await new Promise<void>((resolve) => clock.setTimer(POLL_MS, resolve));
  const member = database?.leader ?? null;
  if (member !== null) await stopMember.perform(world, { member, how: 'evict' }).catch(() => undefined);
}

/** A rollout or scale-down stays held after its policy is deleted, until the user lets it continue. */
async function continueWithoutPolicy(world: World): Promise<void> {
  const set = setOf(world);
  if (!set || !isOrphaned(set)) return;
  const patch = { metadata: { annotations: { [OVERRIDE_ANNOTATION]: DATABASE } } };
  await world.client.patch({ ...STATEFUL_SETS, namespace: NAMESPACE }, DATABASE, 'merge', patch).catch(() => undefined);
}

/**
 * Simulates the user's repairs after faults end, so that the cluster can converge:
 * - Lagging members catch up, and the DataPolicy is unpaused.
 * - The set gets the newest image, which reads all data formats.
 * - If the policy cannot request a switchover from this database, the user makes ordinal 0 the leader.
 *
 * Some runs first delete the policy, even if it is in the middle of an operation.
 */
export async function repairDatabase(world: World): Promise<void> {
  const { database, client, clock } = world;
  if (database === null) return;
  if (world.history.revision % WITHOUT_POLICY_EVERY === 0)
    await client.delete(POLICIES, DATABASE).catch(() => undefined);
  // Allow downtime for fewer than three members, because stopping either of two voting members loses the majority.
  const allowDowntime = (setOf(world)?.spec.replicas ?? 0) < 3;
  const annotations = { [OVERRIDE_ANNOTATION]: null };
  const none = { metadata: { annotations }, spec: { paused: false, rollout: { allowDowntime } } };
  for (let round = 0; round < MAX_ROUNDS; round++) {
    await client.patch(POLICIES, DATABASE, 'merge', none).catch(() => undefined);
    await continueWithoutPolicy(world);
    database.heal();
    const { leader, dialect } = database;
    const image: string = setOf(world)?.spec.template.spec.containers[0].image ?? '';
    if (!image.endsWith(`:${NEWEST}`)) await update(world, NEWEST).catch(() => undefined);
    const first = `${DATABASE}-0`;
    if (!dialect.handsOver && leader !== null && leader !== first) database.moveTo(first);
    // Only a user override helps once the switchover limit is reached, or if a crashed member is to be scaled away.
    const { reason, subject } = world.history.now(`perdure.dev/datapolicies/${NAMESPACE}/${DATABASE}`)?.status ?? {};
    const pod = world.history.now(`core/pods/${NAMESPACE}/${subject}`);
    const isCrashed = reason === 'LeaveUnknown' && pod?.status.containerStatuses?.[0].state.waiting !== undefined;
    // A real etcd that is not a member exits, but its simulated pod keeps running.
    const isOutside = reason === 'LeaveUnknown' && dialect.admits && !database.voters.has(database.idOf(subject));
    if (reason === 'SwitchoverLimitReached' || isCrashed || isOutside)
      await letGo.perform(world, { member: subject }).catch(() => undefined);
    if (round === LAGGARD_ROUND && dialect.handsOver) await evictBesideLaggard(world);
    await new Promise<void>((resolve) => clock.setTimer(POLL_MS, resolve));
  }
}
