// Where a member's new volumes go. A pod follows its volumes, so that is also where the member will run.

import type { KubeObject } from '../../../schema/object.ts';
import { selects } from '../../base/facts/selects.ts';
import type { NodeSelector, Pod, StatefulSet } from '../../base/observed.ts';
import { nameOf } from '../../workload/objects.ts';
import { affinitiesOf, nodesWithin } from '../../workload/pods/nodes.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';

export interface Destination {
  readonly zone?: string | undefined;
  readonly node?: string | undefined;
}

export const isGiven = ({ zone, node }: Destination): boolean => (zone ?? node) !== undefined;

export const placeText = ({ zone, node }: Destination): string =>
  [node && `node ${node}`, zone && `zone ${zone}`].filter(Boolean).join(' in ');

export const selectorOf = ({ zone, node }: Destination): NodeSelector => ({
  nodeSelectorTerms: [
    {
      matchExpressions:
        zone === undefined ? [] : [{ key: 'topology.kubernetes.io/zone', operator: 'In', values: [zone] }],
      matchFields: node === undefined ? [] : [{ key: 'metadata.name', operator: 'In', values: [node] }],
    },
  ],
});

/** Whether a pod with these volumes can run at the destination, and nowhere else. */
export function confines(
  volumes: readonly (KubeObject | null)[],
  to: Destination,
  nodes: readonly KubeObject[],
): boolean {
  const possible = nodesWithin(affinitiesOf(volumes), nodes);
  return possible.length > 0 && nodesWithin([selectorOf(to)], possible).length === possible.length;
}

/**
 * Restricts a mover (the helper pod that copies the data) to the nodes where the member could run. Such a node is not
 * cordoned, and satisfies the member's affinity rules. The mover prefers `node`, the member's own node.
 */
export function placedLike(
  mover: KubeObject,
  { spec: { template } }: StatefulSet,
  member: string,
  node: string | undefined,
): KubeObject {
  const { affinity, tolerations } = template.spec;
  const others = { key: 'statefulset.kubernetes.io/pod-name', operator: 'NotIn', values: [member] };
  const apart = (affinity?.podAntiAffinity?.[REQUIRED] ?? []).map(({ labelSelector, ...term }) => ({
    ...term,
    labelSelector: labelSelector && {
      ...labelSelector,
      matchExpressions: [...(labelSelector.matchExpressions ?? []), others],
    },
  }));
  const preferred = node === undefined ? [] : [{ weight: 100, preference: selectorOf({ node }).nodeSelectorTerms![0] }];
  const nodeAffinity = {
    ...mover.spec.affinity?.nodeAffinity,
    preferredDuringSchedulingIgnoredDuringExecution: preferred,
  };
  const rules = { nodeAffinity, podAffinity: affinity?.podAffinity, podAntiAffinity: { [REQUIRED]: apart } };
  return { ...mover, spec: { ...mover.spec, tolerations, affinity: rules } };
}

/**
 * Finds a hard topology spread constraint that keeps a member from running at the destination, and returns its topology
 * key. `others` are the namespace's other pods.
 *
 * Scheduling the mover tests most of the member's placement rules (see `placedLike`). It cannot test spread
 * constraints, because the mover lacks the members' labels and does not count towards the skew.
 */
export function spreadAgainst(
  { spec: { template } }: StatefulSet,
  to: Destination,
  others: readonly Pod[],
  nodes: readonly KubeObject[],
): string | undefined {
  const { topologySpreadConstraints = [], nodeSelector = {}, affinity } = template.spec;
  const eligible = nodesWithin([affinity?.nodeAffinity?.[REQUIRED] ?? []].flat(), nodes).filter(({ metadata }) =>
    selects({ matchLabels: nodeSelector }, metadata.labels),
  );
  return topologySpreadConstraints.find((constraint) => {
    const { topologyKey, maxSkew, whenUnsatisfiable, labelSelector } = constraint;
    const { nodeTaintsPolicy } = constraint as { readonly nodeTaintsPolicy?: string };
    if (
      whenUnsatisfiable !== 'DoNotSchedule' ||
      nodeTaintsPolicy === 'Honor' ||
      !selects(labelSelector, template.metadata?.labels)
    )
      return false;
    const domains = new Map(eligible.map((node) => [nameOf(node), node.metadata.labels?.[topologyKey]]));
    const counts = new Map([...domains.values()].flatMap((domain) => (domain === undefined ? [] : [[domain, 0]])));
    for (const { metadata, spec } of others) {
      const domain = domains.get(spec.nodeName ?? '');
      if (domain !== undefined && selects(labelSelector, metadata.labels)) counts.set(domain, counts.get(domain)! + 1);
    }
    const limit = Math.min(...counts.values()) + maxSkew;
    const candidates = nodesWithin([selectorOf(to)], eligible);
    return (
      candidates.length > 0 &&
      candidates.every((node) => (counts.get(domains.get(nameOf(node)) ?? '') ?? limit) >= limit)
    );
  })?.topologyKey;
}

/**
 * Whether required pod anti-affinity excludes a member from every node of the destination. `others` are the namespace's
 * other pods. Terms with extra fields, such as `namespaces` or `matchLabelKeys`, are left to the scheduler.
 */
export function isKeptApart(
  { spec: { template } }: StatefulSet,
  to: Destination,
  others: readonly Pod[],
  nodes: readonly KubeObject[],
): boolean {
  const labelsOf = new Map(nodes.map((node) => [nameOf(node), node.metadata.labels]));
  const taken = (template.spec.affinity?.podAntiAffinity?.[REQUIRED] ?? []).flatMap(
    ({ topologyKey: key, labelSelector, ...rest }) =>
      Object.keys(rest).length > 0
        ? []
        : others
            .filter(({ metadata }) => selects(labelSelector, metadata.labels))
            .map(({ spec }) => ({ key, domain: labelsOf.get(spec.nodeName ?? '')?.[key] })),
  );
  const isTaken = ({ metadata }: KubeObject): boolean =>
    taken.some(({ key, domain }) => domain !== undefined && metadata.labels?.[key] === domain);
  return isGiven(to) && nodesWithin([selectorOf(to)], nodes).every(isTaken);
}
