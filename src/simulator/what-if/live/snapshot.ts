import { podRequests } from '../../../api/shared/pod-requests.ts';
import { isFinished } from '../../../api/shared/pod-state.ts';
import type { Client, Target } from '../../../client/client.ts';
import {
  CONTROLLER_REVISIONS,
  NODES,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  POD_DISRUPTION_BUDGETS,
  PODS,
  SERVICES,
  STATEFUL_SETS,
  STORAGE_CLASSES,
} from '../../../client/resources.ts';
import { DATA_PROFILES } from '../../../operations/databases/profile.ts';
import { DATA_POLICIES, type PolicyStatus } from '../../../operations/policy/index.ts';
import { isPartitionManaged } from '../../../operations/policy/partition.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { isStatus, StatusError } from '../../../schema/status.ts';
import type { Trouble } from '../doubts.ts';
import { WhatIfError } from '../what-if-error.ts';
import { inferClasses, inferNodes, inferPriorityClasses, inferVolumes } from './inferred.ts';

const PRIORITY_CLASSES: ResourceId = { group: 'scheduling.k8s.io', version: 'v1', resource: 'priorityclasses' };
const PAGE = 500;

/** The total resource requests of a node's pods that are left out of the simulation. */
export interface Taken {
  readonly milliCpu: number;
  readonly memory: number;
  readonly pods: number;
}

/** A cluster's StatefulSets and their dependencies at one point in time. */
export interface Snapshot {
  /** Milliseconds since the epoch. */
  readonly takenMs: number;
  readonly sets: readonly KubeObject[];
  /** StatefulSet pods, and pods without a controller. */
  readonly pods: readonly KubeObject[];
  readonly claims: readonly KubeObject[];
  readonly revisions: readonly KubeObject[];
  readonly budgets: readonly KubeObject[];
  readonly services: readonly KubeObject[];
  readonly volumes: readonly KubeObject[];
  readonly classes: readonly KubeObject[];
  readonly priorityClasses: readonly KubeObject[];
  readonly nodes: readonly KubeObject[];
  readonly policies: readonly KubeObject[];
  readonly profiles: readonly KubeObject[];
  /**
   * The leader and member states of each set's database, by `namespace/name`. `withMembers` in data.ts fills this in.
   */
  readonly found: ReadonlyMap<string, PolicyStatus>;
  /** By `namespace/name`. `withTroubles` in troubles.ts fills this in. */
  readonly troubles?: ReadonlyMap<string, Trouble>;
  /** Resources requested by other pods, by node. */
  readonly taken: ReadonlyMap<string, Taken>;
  readonly notes: readonly string[];
}

async function listAll(client: Client, target: Target): Promise<KubeObject[]> {
  const items: KubeObject[] = [];
  let page: string | undefined;
  do {
    const answer = await client.list(target, { limit: PAGE, ...(page === undefined ? {} : { continue: page }) });
    items.push(...answer.items);
    page = answer.continue;
  } while (page !== undefined);
  return items;
}

/**
 * Reads the objects of one namespace (or of all, if null) and the cluster-scoped objects. Writes nothing, and does not read
 * Secrets or ConfigMaps. Resources that cannot be listed are inferred or skipped, with a note.
 * @throws WhatIfError if StatefulSets or pods cannot be listed, or there is no StatefulSet
 */
export async function readSnapshot(client: Client, namespace: string | null, takenMs: number): Promise<Snapshot> {
  const notes: string[] = [];
  const place = namespace === null ? {} : { namespace };
  const nameOf = (target: Target): string =>
    `${target.resource}${target.namespace === undefined ? '' : ` in ${target.namespace}`}`;
  const list = async (target: Target, needed = false, what = nameOf(target)): Promise<KubeObject[]> => {
    try {
      return await listAll(client, target);
    } catch (error) {
      if (!(error instanceof StatusError)) throw error;
      // Most clusters do not have Perdure's CRDs installed.
      if (target.group === DATA_POLICIES.group && error.status.code === 404) return [];
      if (needed)
        throw new WhatIfError(`cannot list ${what}: ${error.message}. Use credentials with permission to list them.`);
      notes.push(`${what} could not be read and were skipped: ${error.message}`);
      return [];
    }
  };
  const listOrInfer = (target: Target, infer: () => KubeObject[], assumption: string): Promise<KubeObject[]> =>
    listAll(client, target).catch((error: unknown) => {
      if (!isStatus(error, 'Forbidden')) throw error;
      const inferred = infer();
      if (inferred.length > 0) notes.push(`you have no permission to list ${target.resource}, so ${assumption}`);
      return inferred;
    });
  const [sets, here, claims, revisions, budgets, services] = await Promise.all([
    list({ ...STATEFUL_SETS, ...place }, true),
    list({ ...PODS, ...place }, true),
    list({ ...PERSISTENT_VOLUME_CLAIMS, ...place }),
    list({ ...CONTROLLER_REVISIONS, ...place }),
    list({ ...POD_DISRUPTION_BUDGETS, ...place }),
    list({ ...SERVICES, ...place }),
  ]);
  const nodes = await listOrInfer(
    NODES,
    () => inferNodes(here),
    'only the nodes of these pods are simulated, as Ready; their zones, taints and capacity are unknown',
  );
  const volumes = await listOrInfer(
    PERSISTENT_VOLUMES,
    () => inferVolumes(claims, here),
    'each volume is assumed to be tied to the node of its pod',
  );
  const classes = await listOrInfer(
    STORAGE_CLASSES,
    () => inferClasses(claims, sets),
    'each class is assumed to provision volumes',
  );
  const priorityClasses = await listOrInfer(
    PRIORITY_CLASSES,
    () => inferPriorityClasses(here, sets),
    'priorities are taken from the pods',
  );
  if (sets.length === 0)
    throw new WhatIfError(
      `no StatefulSet found ${namespace === null ? 'in this cluster' : `in namespace ${namespace}. Select another with -n, or all with -A`}.`,
    );
  if (nodes.length === 0)
    throw new WhatIfError(
      'no node is known: none can be listed and no pod is scheduled. Simulate the manifests with -f instead.',
    );
  const everywhere = namespace === null ? here : await list(PODS, false, 'pods of other namespaces');
  const simulated = here.filter(isSimulated);
  const uids = new Set(simulated.map(({ metadata }) => metadata.uid));
  const others = everywhere.filter(({ metadata }) => !uids.has(metadata.uid)).filter(takesRoom);
  if (others.length > 0) notes.push(`${others.length} other pods stay on their nodes and count towards resource usage`);
  const bound = new Set(claims.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`));
  return {
    takenMs,
    sets,
    pods: simulated,
    claims,
    revisions: revisions.filter(({ metadata }) => metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet')),
    budgets,
    // Skips the `kubernetes` Service, which has no selector.
    services: services.filter(({ spec }) => spec?.selector !== undefined),
    volumes: volumes.filter(({ spec }) => {
      const claim: { namespace?: string; name?: string } | undefined = spec?.claimRef;
      return claim === undefined || bound.has(`${claim.namespace}/${claim.name}`);
    }),
    classes,
    priorityClasses: priorityClasses.filter(({ metadata }) => !metadata.name?.startsWith('system-')),
    nodes,
    // If a DataPolicy manages a set's partition, a simulated rollout makes no progress without that policy. In that
    // case, a failure to list the policies is an error, not just a note.
    policies: await list({ ...DATA_POLICIES, ...place }, sets.some(isPartitionManaged)),
    profiles: await list(DATA_PROFILES),
    found: new Map(),
    taken: takenBy(others),
    notes,
  };
}

const takesRoom = (pod: KubeObject): boolean => Boolean(pod.spec?.nodeName) && !isFinished(pod);

function isSimulated(pod: KubeObject): boolean {
  const owner = pod.metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (owner === undefined) return !isFinished(pod) && pod.metadata.annotations?.[MIRROR] === undefined;
  return owner.kind === 'StatefulSet';
}

/** Annotation on mirror pods. The kubelet creates them for static pods; clients cannot. */
const MIRROR = 'kubernetes.io/config.mirror';

function takenBy(pods: readonly KubeObject[]): ReadonlyMap<string, Taken> {
  const taken = new Map<string, Taken>();
  for (const { spec } of pods) {
    const before = taken.get(spec.nodeName) ?? { milliCpu: 0, memory: 0, pods: 0 };
    const { milliCpu, memory } = podRequests(spec);
    taken.set(spec.nodeName, {
      milliCpu: before.milliCpu + milliCpu,
      memory: before.memory + memory,
      pods: before.pods + 1,
    });
  }
  return taken;
}
