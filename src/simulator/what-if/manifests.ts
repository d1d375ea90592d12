import type { Target } from '../../client/client.ts';
import { inOrder, type Manifest, removedVersion, writtenManifests } from '../../client/manifests/index.ts';
import { NAMESPACES, NODES } from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { World, WorldNode } from '../world/world.ts';
import type { Stage } from './stage.ts';
import { standInsFor } from './stand-ins.ts';
import { WhatIfError } from './what-if-error.ts';

/** The nodes to create if the manifests contain no Nodes. */
export interface Machines {
  readonly count: number;
  /** Assigned to the nodes round-robin. */
  readonly zones: readonly string[];
}

const ZONE = 'topology.kubernetes.io/zone';
const SERVED_BY_NOBODY = ['kubernetes.io/no-provisioner', 'perdure.dev/local', 'csi.perdure.dev'];
const POLL_MS = 50;
const LONGEST_MS = 30_000;

/** Converts a Node object to a simulated node with the same labels, zone and capacity. */
export function worldNode(node: KubeObject): WorldNode {
  const { labels = {}, name = '' } = node.metadata;
  const capacity: Readonly<Record<string, string>> | undefined = node.status?.allocatable ?? node.status?.capacity;
  const zone = labels[ZONE];
  return {
    name,
    labels,
    ...(zone === undefined ? {} : { zone }),
    ...(capacity === undefined ? {} : { capacity }),
  };
}

const machinesOf = ({ count, zones }: Machines): WorldNode[] =>
  Array.from({ length: count }, (_, index) => {
    const zone = zones[index % Math.max(1, zones.length)];
    return { name: `node-${index + 1}`, ...(zone === undefined ? {} : { zone }) };
  });

/** Returns the third-party provisioners that the StorageClasses in `objects` use. */
export function foreignProvisioners(objects: readonly KubeObject[]): readonly string[] {
  const named = objects.flatMap((object) => (object.kind === 'StorageClass' ? [String(object.provisioner)] : []));
  return [...new Set(named)].filter((name) => !SERVED_BY_NOBODY.includes(name));
}

/**
 * Builds the starting point of a scenario: a new cluster with the manifests applied. Throws WhatIfError if the
 * manifests contain no StatefulSet.
 */
export function stageOfManifests(given: readonly Manifest[], machines: Machines): Stage {
  for (const { source, object } of given) {
    const removed = removedVersion(object.apiVersion, object.kind);
    if (removed !== null) throw new WhatIfError(`${source}: ${removed}.`);
  }
  const { manifests, leftOut } = writtenManifests(given);
  const objects = manifests.map(({ object }) => object);
  if (!objects.some(({ kind }) => kind === 'StatefulSet'))
    throw new WhatIfError('the manifests contain no StatefulSet. Add one with -f.');
  const nodes = objects.filter(({ kind }) => kind === 'Node');
  const rest = manifests.filter(({ object }) => object.kind !== 'Node');
  const ours = (kind: string): Manifest[] =>
    rest.filter(({ object }) => object.kind === kind && object.apiVersion === 'perdure.dev/v1alpha1');
  const data = { policies: ours('DataPolicy'), profiles: ours('DataProfile') };
  const unknown = rest.filter(
    (each) => targetOf(each.object) === null && !data.policies.includes(each) && !data.profiles.includes(each),
  );
  const standIns = standInsFor(objects);
  const known = inOrder([
    ...standIns.objects.map((object) => ({ source: 'stand-in', object })),
    ...rest.filter(({ object }) => targetOf(object) !== null),
  ]);
  return {
    nodes: nodes.length > 0 ? nodes.map(worldNode) : machinesOf(machines),
    provisionerAliases: foreignProvisioners(objects),
    notes: [
      ...standIns.notes,
      ...(leftOut.length === 0 ? [] : [`skipped, because their controllers create them: ${leftOut.join(', ')}`]),
      ...unknown.map(
        ({ source, object }) =>
          `${source}: ${object.kind} ${object.metadata.name} was skipped: ${object.apiVersion} is not a built-in API`,
      ),
    ],
    data,
    async prepare(world) {
      for (const node of nodes) await createNode(world, node);
    },
    bringUp: (world) => applyAll(world, known),
  };
}

/** Creates a Node with its labels, annotations, taints and `unschedulable`. The kubelet fills in the rest. */
export async function createNode(world: World, { metadata, spec }: KubeObject): Promise<void> {
  const { name, labels = {}, annotations = {} } = metadata;
  const { taints, unschedulable } = spec ?? {};
  await world.client.create(NODES, {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name, labels, annotations },
    spec: { taints, unschedulable },
  });
}

async function applyAll(world: World, manifests: readonly Manifest[]): Promise<void> {
  const namespaces = new Set(manifests.flatMap(({ object }) => targetOf(object)?.namespace ?? []));
  for (const name of namespaces) await ensureNamespace(world, name);
  await accounts(world, namespaces);
  for (const manifest of manifests) {
    const target = targetOf(manifest.object);
    if (target !== null) await apply(world, target, manifest);
  }
}

/** Throws WhatIfError if the API server rejects the object. */
export async function apply({ client }: World, target: Target, { source, object }: Manifest): Promise<void> {
  const { name = object.metadata.generateName ?? '' } = object.metadata;
  try {
    const options = { fieldManager: 'perdure-simulate', force: true };
    if (object.metadata.name === undefined) await client.create(target, object, options);
    else await client.patch(target, name, 'apply', object, undefined, options);
  } catch (error) {
    throw new WhatIfError(`${source}: ${object.kind} ${name} was rejected: ${(error as Error).message}`);
  }
}

export async function ensureNamespace({ client }: World, name: string): Promise<void> {
  try {
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  } catch (error) {
    if (!isStatus(error, 'AlreadyExists')) throw error;
  }
}

/** Waits for each namespace's default ServiceAccount, without which pods cannot be created. */
async function accounts({ clock, history }: World, namespaces: ReadonlySet<string>): Promise<void> {
  const deadlineMs = clock.monotonic() + LONGEST_MS;
  const missing = (): boolean =>
    [...namespaces].some((name) => history.now(`core/serviceaccounts/${name}/default`) === null);
  while (missing() && clock.monotonic() < deadlineMs) {
    await new Promise<void>((resolve) => void clock.setTimer(POLL_MS, resolve));
  }
}
