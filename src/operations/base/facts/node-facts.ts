import { matchesNodeTerms } from '../../../api/shared/node-selector.ts';
import { parseTime } from '../../../base/time.ts';
import type { Node, NodeSelector, PersistentVolume } from '../observed.ts';
import { listed } from '../text.ts';
import type { World } from '../world.ts';

export const ZONE_LABEL = 'topology.kubernetes.io/zone';
export const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';
const HOSTNAME_LABEL = 'kubernetes.io/hostname';

export type NodeCondition = NonNullable<Node['status']['conditions']>[number];

export function readyCondition(node: Node): NodeCondition | undefined {
  return node.status.conditions?.find(({ type }) => type === 'Ready');
}

export const isNodeReady = (node: Node): boolean => readyCondition(node)?.status === 'True';

/** The node has stopped sending heartbeats (Ready is Unknown). */
export const isUnreachable = (node: Node): boolean => readyCondition(node)?.status === 'Unknown';

/** Milliseconds since the Ready condition last changed. */
export const nodeStateFor = (node: Node, world: World): number =>
  world.now - parseTime(readyCondition(node)?.lastTransitionTime);

export const isCordoned = (node: Node): boolean => node.spec.unschedulable === true;

export const isOutOfService = (node: Node): boolean =>
  (node.spec.taints ?? []).some(({ key }) => key === OUT_OF_SERVICE);

/** Returns the reason why no pod can be scheduled to the node, or null if the node's state allows scheduling. */
export function unusable(node: Node): 'unreachable' | 'not ready' | 'cordoned' | null {
  if (isUnreachable(node)) return 'unreachable';
  if (!isNodeReady(node)) return 'not ready';
  return isCordoned(node) ? 'cordoned' : null;
}

const matchesNode = ({ nodeSelectorTerms }: NodeSelector, { metadata }: Node): boolean =>
  matchesNodeTerms(nodeSelectorTerms, { name: metadata.name ?? '', labels: metadata.labels ?? {} });

export type Topology = readonly {
  readonly key: string;
  readonly operator: string;
  readonly values: readonly string[];
}[];

/** The requirements of a volume's node affinity; null if any node can use it. */
export function topologyOf(volume: PersistentVolume | undefined): Topology | null {
  const terms = volume?.spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  if (terms.length === 0) return null;
  return terms
    .flatMap(({ matchExpressions = [], matchFields = [] }) => [...matchExpressions, ...matchFields])
    .map(({ key, operator, values = [] }) => ({ key, operator, values }));
}

export const namesNode = ({ key, operator }: Topology[number]): boolean =>
  operator === 'In' && (key === HOSTNAME_LABEL || key === 'metadata.name');

/** Describes where a volume can be used, as in `in zone a`, `on node n1` or `on nodes with disk in (ssd)`. */
export function topologyText(topology: Topology): string {
  const texts = topology.map((requirement) => {
    const { key, operator, values } = requirement;
    if (operator === 'In' && key.endsWith('/zone')) return `in zone ${listed(values)}`;
    if (namesNode(requirement)) return `on node ${listed(values)}`;
    return `on nodes with ${key} ${operator.toLowerCase()}${values.length === 0 ? '' : ` (${values.join(', ')})`}`;
  });
  return listed([...new Set(texts)]);
}

/** The nodes that can use a volume: all of them if it has no node affinity. */
export function nodesOfVolume(volume: PersistentVolume, world: World): readonly Node[] {
  const required = volume.spec.nodeAffinity?.required;
  return required === undefined
    ? world.observed.nodes
    : world.observed.nodes.filter((node) => matchesNode(required, node));
}

/** The label that a new node needs in order to use a volume: `topology.kubernetes.io/zone=a`. */
export function topologyLabelOf(volume: PersistentVolume): string | null {
  const requirement = volume.spec.nodeAffinity?.required?.nodeSelectorTerms[0]?.matchExpressions?.[0];
  return requirement?.operator === 'In' ? `${requirement.key}=${requirement.values?.[0]}` : null;
}

/** Whether the cluster's nodes are run by Perdure, in which case a fix can suggest options of `perdure up`. */
export const isPerdure = (world: World): boolean =>
  world.observed.nodes.some(({ status }) => /^perdure-/.test(status.nodeInfo?.containerRuntimeVersion ?? ''));
