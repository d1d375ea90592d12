// A local or zonal volume stays where the first pod that mounts it was scheduled. In a restore, that pod is a helper
// pod, so the helpers must be spread across nodes and zones as the workload's members would be.
import { type LabelSelector, labelSelectorMatcher } from '../../../schema/selectors.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';

type PodRules = NonNullable<Pod['spec']['affinity']>['podAffinity'];

type Term = { readonly labelSelector?: LabelSelector | undefined };

/** Helper pods that run at the same time. Each has the label `key`, whose value says which workload it stands in for. */
export interface Helpers {
  readonly key: string;
  /** The workloads, by the value of that label. */
  readonly workloads: Readonly<Record<string, StatefulSet>>;
}

const selects = ({ labelSelector }: Term, { spec }: StatefulSet): boolean =>
  labelSelector !== undefined && labelSelectorMatcher(labelSelector).matches(spec.template.metadata?.labels);

function termsOf({ spec }: StatefulSet): readonly Term[] {
  const { affinity = {}, topologySpreadConstraints = [] } = spec.template.spec;
  const ofRules = (rules: PodRules = {}): readonly Term[] => [
    ...(rules[REQUIRED] ?? []),
    ...(rules.preferredDuringSchedulingIgnoredDuringExecution ?? []).map((each) => each.podAffinityTerm),
  ];
  return [...ofRules(affinity.podAffinity), ...ofRules(affinity.podAntiAffinity), ...topologySpreadConstraints];
}

/** Whether a placement rule of one StatefulSet selects the pods of another. */
export const arePlacedJointly = (sets: readonly StatefulSet[]): boolean =>
  sets.some((set) => termsOf(set).some((term) => sets.some((other) => other !== set && selects(term, other))));

/** Returns pod spec fields that spread helper pods by the same rules that keep the members apart. */
export function spreadLike({ spec: { template } }: StatefulSet, { key, workloads }: Helpers): object {
  const { affinity = {}, topologySpreadConstraints = [] } = template.spec;
  const selectorOf = (values: readonly string[]): object => ({ matchExpressions: [{ key, operator: 'In', values }] });
  const moved = (term: Term): object => {
    const values = Object.keys(workloads).filter((value) => selects(term, workloads[value]!));
    const cleared = { matchLabelKeys: undefined, mismatchLabelKeys: undefined, namespaces: undefined };
    return values.length === 0 ? term : { ...term, ...cleared, labelSelector: selectorOf(values) };
  };
  const movedAll = (rules: PodRules = {}, kept: readonly object[] = []): object => ({
    [REQUIRED]: [...new Set([...kept, ...(rules[REQUIRED] ?? []).map(moved)])],
    preferredDuringSchedulingIgnoredDuringExecution: rules.preferredDuringSchedulingIgnoredDuringExecution?.map(
      (each) => ({ ...each, podAffinityTerm: moved(each.podAffinityTerm) }),
    ),
  });
  // Imitate the scheduler's default behaviour, which spreads a StatefulSet's pods across nodes and zones.
  const defaults = ['kubernetes.io/hostname', 'topology.kubernetes.io/zone'].map((topologyKey) => ({
    weight: 100,
    podAffinityTerm: { topologyKey, labelSelector: selectorOf(Object.keys(workloads)) },
  }));
  const isPlaced =
    topologySpreadConstraints.length > 0 || (affinity.podAffinity ?? affinity.podAntiAffinity) !== undefined;
  // `movedAll` rewrites the rules to select helper pods instead of members. Keep the original required anti-affinity
  // rules as well, because they may also select the running pods of other workloads.
  const podAntiAffinity = isPlaced
    ? movedAll(affinity.podAntiAffinity, affinity.podAntiAffinity?.[REQUIRED])
    : { preferredDuringSchedulingIgnoredDuringExecution: defaults };
  return {
    affinity: { ...affinity, podAffinity: movedAll(affinity.podAffinity), podAntiAffinity },
    topologySpreadConstraints: topologySpreadConstraints.map(moved),
  };
}
