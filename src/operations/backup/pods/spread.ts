// A local or zonal volume stays where the first pod that mounts it was scheduled. In a restore, that pod is a helper
// pod, so the helpers must be spread across nodes and zones as the workload's members would be.
import { type LabelSelector, type Labels, labelSelectorMatcher } from '../../../schema/selectors.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';

type PodRules = NonNullable<Pod['spec']['affinity']>['podAffinity'];

/**
 * Returns pod spec fields that spread helper pods by the same rules that keep the members apart. The helper pods must have
 * the labels `matchLabels`, and run at the same time.
 */
export function spreadLike({ spec: { template } }: StatefulSet, matchLabels: Labels): object {
  const { affinity = {}, topologySpreadConstraints = [] } = template.spec;
  const labelSelector = { matchLabels };
  const moved = (term: { readonly labelSelector?: LabelSelector | undefined }): object =>
    term.labelSelector !== undefined && labelSelectorMatcher(term.labelSelector).matches(template.metadata?.labels)
      ? { ...term, labelSelector, matchLabelKeys: undefined, mismatchLabelKeys: undefined, namespaces: undefined }
      : term;
  const movedAll = (rules: PodRules = {}, kept: readonly object[] = []): object => ({
    [REQUIRED]: [...new Set([...kept, ...(rules[REQUIRED] ?? []).map(moved)])],
    preferredDuringSchedulingIgnoredDuringExecution: rules.preferredDuringSchedulingIgnoredDuringExecution?.map(
      (each) => ({ ...each, podAffinityTerm: moved(each.podAffinityTerm) }),
    ),
  });
  // Imitate the scheduler's default behaviour, which spreads a StatefulSet's pods across nodes and zones.
  const defaults = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'].map((topologyKey) => ({
    weight: 100,
    podAffinityTerm: { topologyKey, labelSelector },
  }));
  const isPlaced =
    topologySpreadConstraints.length > 0 || (affinity.podAffinity ?? affinity.podAntiAffinity) !== undefined;
  // Keep the original required rules too, because they may also select the running pods of other workloads.
  const podAntiAffinity = isPlaced
    ? movedAll(affinity.podAntiAffinity, affinity.podAntiAffinity?.[REQUIRED])
    : { preferredDuringSchedulingIgnoredDuringExecution: defaults };
  return {
    affinity: { ...affinity, podAffinity: movedAll(affinity.podAffinity), podAntiAffinity },
    topologySpreadConstraints: topologySpreadConstraints.map(moved),
  };
}
