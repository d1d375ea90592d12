import { matchesNodeTerms } from '../../../api/shared/node-selector.ts';
import { NODES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { tolerates } from '../../base/facts/toleration-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { listed, namesOf } from '../../base/text.ts';
import { unlessForbidden } from '../manifests.ts';

export const CORDON = { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' } as const;

/** Why cordons would keep a pod's replacement from starting on these volumes. Null if they would not, or nodes cannot be listed. */
export async function whyCordoned(
  { client }: Context,
  pod: Pod,
  volumes: readonly (KubeObject | null)[],
): Promise<string | null> {
  const { items = [] } = (await client.list<KubeObject>(NODES).catch(unlessForbidden)) ?? {};
  const required = volumes.flatMap((volume) => volume?.spec.nodeAffinity?.required ?? []);
  const nodes = items.filter(({ metadata: { name = '', labels = {} } }) =>
    required.every(({ nodeSelectorTerms }) => matchesNodeTerms(nodeSelectorTerms, { name, labels })),
  );
  return nodes.length > 0 && nodes.every(({ spec }) => spec?.unschedulable) && !tolerates(pod, CORDON)
    ? `${pod.metadata.name} could not start again, because its volumes need a cordoned node (${listed(namesOf(nodes))})`
    : null;
}
