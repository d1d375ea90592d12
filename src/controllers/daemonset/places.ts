import { matchesPodPlacement } from '../../api/shared/node-selector.ts';
import { isFinished, isTerminating } from '../../api/shared/pod-state.ts';
import { untolerated } from '../../api/shared/tolerations.ts';
import { parseTime } from '../../base/time.ts';
import type { Node, Pod } from '../framework/objects.ts';
import { nodeOf, tolerationsOf } from './pod.ts';
import type { DaemonSet } from './types.ts';

/** The state of one node for a DaemonSet. */
export interface Place {
  readonly node: string;
  /** True if the node should run a pod of the DaemonSet. */
  readonly wanted: boolean;
  /**
   * True if a pod that is already on the node may keep running. Unlike `wanted`, this field ignores NoSchedule taints.
   */
  readonly mayStay: boolean;
  /**
   * The pods that are on the node, or pinned to it by node affinity. Scheduled pods come before unscheduled ones.
   * Within each group, the oldest comes first.
   */
  readonly pods: readonly Pod[];
}

type Fit = Pick<Place, 'wanted' | 'mayStay'>;
const NOT: Fit = { wanted: false, mayStay: false };

/** Whether a node should run the set's pod (upstream: NodeShouldRunDaemonPod). */
function fitOf(set: DaemonSet): (node: Node) => Fit {
  const { spec } = set.spec.template;
  const tolerations = tolerationsOf(spec);
  return ({ metadata: { name = '', labels = {} }, spec: { taints = [] } }) => {
    if (spec.nodeName && spec.nodeName !== name) return NOT;
    if (!matchesPodPlacement(spec, { name, labels })) return NOT;
    if (untolerated(taints, tolerations, ['NoSchedule', 'NoExecute']) === null) return { wanted: true, mayStay: true };
    return { wanted: false, mayStay: untolerated(taints, tolerations, ['NoExecute']) === null };
  };
}

function scheduledAndOldFirst(a: Pod, b: Pod): number {
  const waits = ({ spec }: Pod): number => (spec.nodeName ? 0 : 1);
  const createdAt = ({ metadata }: Pod): number => parseTime(metadata.creationTimestamp) || 0;
  return (
    waits(a) - waits(b) || createdAt(a) - createdAt(b) || ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1)
  );
}

export interface Places {
  readonly nodes: readonly Place[];
  /** Unscheduled pods whose node affinity pins them to a deleted node. No other controller removes them. */
  readonly stranded: readonly Pod[];
}

export function placesOf(set: DaemonSet, nodes: readonly Node[], pods: readonly Pod[]): Places {
  const byNode = new Map<string, Pod[]>();
  for (const pod of pods) {
    // A pod that has finished and is terminating needs no further action.
    const node = isFinished(pod) && isTerminating(pod) ? null : nodeOf(pod);
    if (node === null) continue;
    const there = byNode.get(node);
    if (there === undefined) byNode.set(node, [pod]);
    else there.push(pod);
  }
  const fitness = fitOf(set);
  const places = nodes.map((node): Place => {
    const { name = '' } = node.metadata;
    const there = byNode.get(name) ?? [];
    byNode.delete(name);
    return { node: name, ...fitness(node), pods: there.length > 1 ? there.sort(scheduledAndOldFirst) : there };
  });
  return { nodes: places, stranded: [...byNode.values()].flat().filter(({ spec }) => !spec.nodeName) };
}
