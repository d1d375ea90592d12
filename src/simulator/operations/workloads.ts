import type { Client, Target } from '../../client/client.ts';
import {
  DAEMON_SETS,
  DEPLOYMENTS,
  NAMESPACES,
  PODS,
  REPLICA_SETS,
  REPLICATION_CONTROLLERS,
} from '../../client/resources.ts';
import { SIMULATE } from '../../node/runtimes/simulated.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';
import { present } from './lookup.ts';
import { IMAGES, TROUBLES } from './manifests.ts';
import type { OperationDefinition } from './operation.ts';
import { CLEAR_FAILURES, hasFailureAnnotation } from './template.ts';

type Json = Readonly<Record<string, unknown>>;

/** Stateless workloads have a separate namespace, so that operations on StatefulSet pods and their nodes skip them. */
export const STATELESS = 'stateless';
const TARGETS: Readonly<Record<string, Target>> = {
  Deployment: { ...DEPLOYMENTS, namespace: STATELESS },
  DaemonSet: { ...DAEMON_SETS, namespace: STATELESS },
  ReplicationController: { ...REPLICATION_CONTROLLERS, namespace: STATELESS },
};
export const KINDS: Readonly<Record<string, string>> = {
  front: 'Deployment',
  queue: 'Deployment',
  agent: 'DaemonSet',
  legacy: 'ReplicationController',
};
/** The workloads that are created at the start. */
export const FIRST_WORKLOADS = Object.keys(KINDS);
const PODS_HERE = { ...PODS, namespace: STATELESS };
const ZONE = 'topology.kubernetes.io/zone';

/** Simulated CPU usage for autoscalers: below, at and above the target. */
const LOADS = ['20m', '100m', '300m'];

export const workloads = (world: World): readonly KubeObject[] => [
  ...present(world, 'apps/deployments'),
  ...present(world, 'apps/daemonsets'),
  ...present(world, 'core/replicationcontrollers'),
];

export async function makeStatelessNamespace(client: Client): Promise<void> {
  await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: STATELESS } });
}

function drawStrategy(random: SeededRandom, kind: string): Json {
  const rollingUpdate = random.pick<Json>([
    { maxSurge: 1, maxUnavailable: 0 },
    { maxSurge: 0, maxUnavailable: 1 },
    { maxSurge: 0, maxUnavailable: '50%' },
    ...(kind === 'Deployment' ? [{ maxSurge: '50%', maxUnavailable: 1 }] : []),
  ]);
  return random.chance(0.2)
    ? { type: kind === 'Deployment' ? 'Recreate' : 'OnDelete', rollingUpdate: null }
    : { type: 'RollingUpdate', rollingUpdate };
}

/** A random update strategy for the kind. A ReplicationController has none. */
function drawnStrategy(random: SeededRandom, kind: string): Json {
  if (kind === 'ReplicationController') return {};
  return { [kind === 'Deployment' ? 'strategy' : 'updateStrategy']: drawStrategy(random, kind) };
}

/** Generates a random workload manifest. */
export function drawWorkload(random: SeededRandom, name: string): Json {
  const kind = KINDS[name]!;
  const annotations = random.pick<Json>([
    {},
    { [`${SIMULATE}ready-after`]: '7s' },
    { [`${SIMULATE}stop-delay`]: '5s' },
  ]);
  const isOld = kind === 'ReplicationController';
  const load = { [`${SIMULATE}cpu`]: random.pick(LOADS) };
  return {
    apiVersion: isOld ? 'v1' : 'apps/v1',
    kind,
    metadata: { name },
    spec: {
      ...(kind === 'DaemonSet' ? {} : { replicas: random.int(2, 5) }),
      ...(random.chance(0.3) ? { minReadySeconds: 5 } : {}),
      ...(isOld ? {} : { revisionHistoryLimit: random.int(0, 2) }),
      ...drawnStrategy(random, kind),
      selector: isOld ? { app: name } : { matchLabels: { app: name } },
      template: {
        metadata: { labels: { app: name }, annotations: { ...annotations, ...load } },
        spec: { terminationGracePeriodSeconds: 5, containers: [{ name: 'main', image: random.pick(IMAGES) }] },
      },
    },
  };
}

const createWorkload: OperationDefinition = {
  name: 'create-workload',
  title: 'creates a stateless workload, possibly reusing a name',
  weight: 10,
  draw(random, world) {
    const taken = new Set(workloads(world).map(({ metadata }) => metadata.name));
    const free = Object.keys(KINDS).filter((name) => !taken.has(name));
    return free.length === 0 ? null : { manifest: drawWorkload(random, random.pick(free)) };
  },
  async perform(world, { manifest }) {
    await world.client.create(TARGETS[(manifest as KubeObject).kind]!, manifest as object);
  },
};

const deleteWorkload: OperationDefinition = {
  name: 'delete-workload',
  title: 'deletes a workload with one of the three propagation policies',
  weight: 4,
  draw(random, world) {
    const all = workloads(world);
    if (all.length === 0) return null;
    const { kind, metadata } = random.pick(all);
    return { kind, name: metadata.name, propagationPolicy: random.pick(['Foreground', 'Background', 'Orphan']) };
  },
  async perform(world, { kind, name, propagationPolicy }) {
    await world.client.delete(TARGETS[kind as string]!, name as string, {
      propagationPolicy: propagationPolicy as 'Foreground' | 'Background' | 'Orphan',
    });
  },
};

function drawChange(random: SeededRandom, kind: string): Json {
  const image = { template: { metadata: { annotations: CLEAR_FAILURES }, spec: {} } };
  const containers = [{ name: 'main', image: random.pick(IMAGES) }];
  const roll = { template: { ...image.template, spec: { containers } } };
  const changes: readonly Json[] = [
    roll,
    roll,
    roll,
    { template: { metadata: { annotations: random.pick(TROUBLES) } } },
    drawnStrategy(random, kind),
    ...(kind === 'DaemonSet'
      ? [{ template: { spec: { nodeSelector: random.chance(0.5) ? null : { [ZONE]: 'a' } } } }]
      : [{ replicas: random.int(0, 5) }, { replicas: random.int(0, 5) }]),
    ...(kind === 'Deployment' ? [{ paused: random.chance(0.5) }] : []),
  ];
  return random.pick(changes);
}

const changeWorkload: OperationDefinition = {
  name: 'change-workload',
  title: 'rolls, scales, pauses or moves a workload, or changes its update strategy',
  weight: 130,
  draw(random, world) {
    const all = workloads(world);
    if (all.length === 0) return null;
    const { kind, metadata } = random.pick(all);
    return { kind, name: metadata.name, spec: drawChange(random, kind) };
  },
  async perform(world, { kind, name, spec }) {
    await world.client.patch(TARGETS[kind as string]!, name as string, 'merge', { spec });
  },
};

const losePod: OperationDefinition = {
  name: 'lose-pod',
  title: 'deletes a pod of a workload',
  weight: 25,
  draw(random, world) {
    const pods = present(world, 'core/pods').filter(({ metadata }) => metadata.namespace === STATELESS);
    return pods.length === 0 ? null : { name: random.pick(pods).metadata.name };
  },
  async perform(world, { name }) {
    await world.client.delete(PODS_HERE, name as string);
  },
};

/**
 * User operations on stateless workloads. Only runs with the `workloads` theme (see cluster.ts) use them, so they
 * neither change nor slow down other runs.
 */
export const WORKLOAD_OPERATIONS: readonly OperationDefinition[] = [
  createWorkload,
  deleteWorkload,
  changeWorkload,
  losePod,
];

/**
 * Simulates the user's repairs after faults end. The user fixes bad templates, resumes rollouts, and deletes orphaned
 * ReplicaSets and pods.
 */
export async function repairWorkloads(world: World): Promise<void> {
  const attempt = (call: Promise<unknown>): Promise<unknown> => call.catch(() => undefined);
  for (const { kind, metadata, spec } of workloads(world)) {
    const isBad = hasFailureAnnotation(spec.template);
    const isHeld = spec.paused === true || spec.updateStrategy?.type === 'OnDelete';
    if (!isBad && !isHeld) continue;
    const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } };
    const patch = {
      ...(isBad ? { template: { metadata: { annotations: CLEAR_FAILURES } } } : {}),
      ...(kind === 'Deployment' ? { paused: null } : {}),
      ...(kind === 'DaemonSet' ? { updateStrategy: strategy } : {}),
    };
    await attempt(world.client.patch(TARGETS[kind]!, metadata.name ?? '', 'merge', { spec: patch }));
  }
  const isLeft = ({ metadata }: KubeObject): boolean =>
    metadata.namespace === STATELESS && metadata.ownerReferences === undefined;
  for (const { metadata } of present(world, 'apps/replicasets').filter(isLeft))
    await attempt(world.client.delete({ ...REPLICA_SETS, namespace: STATELESS }, metadata.name ?? ''));
  // A ReplicationController has no rollouts, so fixing its template does not replace bad pods.
  const isStuck = (pod: KubeObject): boolean =>
    pod.metadata.ownerReferences?.[0]?.kind === 'ReplicationController' && hasFailureAnnotation(pod);
  for (const { metadata } of present(world, 'core/pods').filter((pod) => isLeft(pod) || isStuck(pod)))
    await attempt(world.client.delete(PODS_HERE, metadata.name ?? ''));
}
