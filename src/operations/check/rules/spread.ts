import type { LabelSelector } from '../../../schema/selectors.ts';
import { ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { selects } from '../../base/facts/selects.ts';
import { reason } from '../../base/reason.ts';
import { editSet, patchPodSpec } from '../fixes.ts';
import { check } from '../rule.ts';
import type { Target } from '../target.ts';

const HOST_LABEL = 'kubernetes.io/hostname';

interface Term {
  readonly labelSelector?: LabelSelector;
  readonly namespaces?: readonly string[];
  readonly namespaceSelector?: LabelSelector;
}

function spreadTerms({ spec }: Target): readonly Term[] {
  const antiAffinity = spec.affinity?.podAntiAffinity;
  return [
    ...(spec.topologySpreadConstraints ?? []),
    ...(antiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(antiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(
      ({ podAffinityTerm }) => podAffinityTerm,
    ),
  ];
}

/**
 * Whether a term applies to pods in the namespace. The Namespace object is not available, so a namespace selector is
 * checked only for the label `kubernetes.io/metadata.name`. Conditions on other labels are assumed to match.
 */
function coversNamespace({ namespaces = [], namespaceSelector }: Term, namespace: string): boolean {
  if (namespaces.includes(namespace)) return true;
  if (namespaceSelector === undefined) return namespaces.length === 0;
  return (namespaceSelector.matchLabels?.['kubernetes.io/metadata.name'] ?? namespace) === namespace;
}

export const noSpread = check({
  id: 'no-spread',
  severity: 'risk',
  summary: 'Nothing spreads the replicas across nodes or zones',
  rule: {
    text: 'By default, spreading is only one of several scheduler preferences, so replicas can end up on the same node.',
    source: 'spec.template.spec.topologySpreadConstraints',
  },
  overriddenBy: ['admission'],
  find(target) {
    const { replicas, database, set, world } = target;
    if (replicas < 2 || database === null || spreadTerms(target).length > 0) return null;
    const topologySpreadConstraints = [ZONE_LABEL, HOST_LABEL].map((topologyKey) => ({
      maxSkew: 1,
      topologyKey,
      whenUnsatisfiable: 'ScheduleAnyway',
      labelSelector: set.spec.selector,
    }));
    return {
      // `written` means that manifest files are being checked. On a live cluster a note is enough, because the rule
      // `replicas-together` reports where the pods actually run.
      severity: world.observed.written ? 'risk' : 'note',
      says: reason(
        'NoSpreadConstraints',
        { replicas },
        (p) => `nothing spreads the ${p.replicas} replicas across nodes or zones`,
      ),
      ways: [patchPodSpec(target, 'add topology spread constraints', { topologySpreadConstraints })],
    };
  },
});

export const spreadOfOthers = check({
  id: 'spread-of-others',
  severity: 'warning',
  summary: "The spread constraints and anti-affinity do not select the set's own pods",
  rule: {
    text: "A spread constraint or anti-affinity term counts only the pods that its selector matches. To spread a StatefulSet, it must match that set's pods.",
    source: 'spec.template.spec.topologySpreadConstraints[].labelSelector',
  },
  find(target) {
    const { spec, set, replicas } = target;
    const constraints = spec.topologySpreadConstraints ?? [];
    const terms = spreadTerms(target);
    const selectsOwn = terms.some(
      (term) =>
        coversNamespace(term, target.namespace) && selects(term.labelSelector, set.spec.template.metadata?.labels),
    );
    if (replicas < 2 || terms.length === 0 || selectsOwn) return null;
    return {
      ...(constraints.length > 0
        ? {
            says: reason(
              'SpreadSelectsOtherPods',
              {},
              () => "no topology spread constraint selects the StatefulSet's own pods, so they can all run on one node",
            ),
          }
        : {
            // The anti-affinity to another workload may be deliberate, so use a lower severity than `warning`.
            severity: 'risk',
            says: reason(
              'AntiAffinitySelectsOtherPods',
              {},
              () => "no anti-affinity term selects the StatefulSet's own pods, so they can all run on one node",
            ),
          }),
      ways: [
        editSet(
          target,
          `select the labels ${JSON.stringify(set.spec.selector?.matchLabels ?? {})} in the StatefulSet's own namespace`,
        ),
      ],
    };
  },
});

/** The values of a node label that the pod template allows. Empty if it allows any. */
function allowedValues({ spec }: Target, label: string): readonly string[] {
  const selected = spec.nodeSelector?.[label];
  if (selected !== undefined) return [selected];
  const terms = spec.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  return terms.flatMap(({ matchExpressions = [] }) =>
    matchExpressions.flatMap(({ key, operator, values = [] }) => (key === label && operator === 'In' ? values : [])),
  );
}

export const onePlace = check({
  id: 'one-place',
  severity: 'risk',
  summary: 'All replicas are pinned to one node or zone',
  rule: {
    text: 'A node selector or node affinity applies to every replica.',
    source: 'spec.template.spec.nodeSelector, nodeAffinity',
  },
  find(target) {
    const { replicas, spec } = target;
    if (replicas < 2) return null;
    const nodes = spec.nodeName ? [spec.nodeName] : allowedValues(target, HOST_LABEL);
    if (nodes.length === 1)
      return {
        says: reason(
          'PinnedToNode',
          { replicas, node: nodes[0] },
          (p) => `all ${p.replicas} replicas must run on node ${p.node}; if it fails, they all fail`,
        ),
        ways: [editSet(target, 'allow other nodes')],
      };
    const zones = allowedValues(target, ZONE_LABEL);
    if (zones.length !== 1) return null;
    return {
      says: reason(
        'PinnedToZone',
        { replicas, zone: zones[0] },
        (p) => `all ${p.replicas} replicas must run in zone ${p.zone}; if it fails, they all fail`,
      ),
      ways: [editSet(target, 'allow other zones')],
    };
  },
});
