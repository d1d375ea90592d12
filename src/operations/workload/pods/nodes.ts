import { matchesNodeTerms, type NodeTerm } from '../../../api/shared/node-selector.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { selects } from '../../base/facts/selects.ts';
import { tolerates } from '../../base/facts/toleration-facts.ts';
import type { Node, NodeSelector, Pod } from '../../base/observed.ts';
import { nameOf } from '../objects.ts';

export const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' } as const;

export const affinitiesOf = (volumes: readonly (KubeObject | null)[]): readonly NodeSelector[] =>
  volumes.flatMap((volume) => volume?.spec.nodeAffinity?.required ?? []);

export const nodesWithin = (selectors: readonly NodeSelector[], nodes: readonly KubeObject[]): readonly KubeObject[] =>
  nodes.filter((node) =>
    selectors.every(({ nodeSelectorTerms = [] }) =>
      matchesNodeTerms(nodeSelectorTerms as readonly NodeTerm[], {
        name: nameOf(node),
        labels: node.metadata.labels ?? {},
      }),
    ),
  );

/** Whether a node's cordon, taints and labels allow a new pod with this spec. */
export function admitsPod(node: Node, pod: Pod): boolean {
  const { nodeSelector = {}, affinity } = pod.spec;
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const taints = [...(node.spec?.taints ?? []), ...(node.spec?.unschedulable ? [CORDON] : [])];
  return (
    selects({ matchLabels: nodeSelector }, node.metadata.labels) &&
    nodesWithin(required === undefined ? [] : [required], [node as KubeObject]).length > 0 &&
    taints.every((taint) => taint.effect === 'PreferNoSchedule' || tolerates(pod, taint))
  );
}
