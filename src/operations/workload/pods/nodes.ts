import { matchesNodeTerms, type NodeTerm } from '../../../api/shared/node-selector.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { NodeSelector } from '../../base/observed.ts';
import { nameOf } from '../objects.ts';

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
