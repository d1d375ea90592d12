import { labelSelectorMatcher } from '../schema/selectors.ts';
import type { PodInfo } from './pod-info.ts';
import type { PodTally } from './tallies.ts';
import type { World } from './types.ts';

export interface AffinityTerm {
  readonly topologyKey: string;
  // biome-ignore lint/suspicious/noExplicitAny: a label selector as stored
  readonly labelSelector?: any;
  readonly namespaces?: readonly string[];
  // biome-ignore lint/suspicious/noExplicitAny: a label selector as stored
  readonly namespaceSelector?: any;
}

const NONE: readonly AffinityTerm[] = [];

/** Required terms of a podAffinity or podAntiAffinity. */
// biome-ignore lint/suspicious/noExplicitAny: affinity as stored
export function affinityTerms(affinity: any): readonly AffinityTerm[] {
  return affinity?.requiredDuringSchedulingIgnoredDuringExecution ?? NONE;
}

/** Preferred terms with their weight. */
export function preferredTerms(
  // biome-ignore lint/suspicious/noExplicitAny: affinity as stored
  affinity: any,
): readonly { readonly weight: number; readonly podAffinityTerm: AffinityTerm }[] {
  return affinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
}

interface TermMatcher {
  matches(pod: PodInfo): boolean;
  /**
   * Returns the scheduled pods that could match. If the term lists namespaces, only pods in those namespaces are
   * returned.
   */
  candidates(): Iterable<PodInfo>;
}

/**
 * Matches pods against an affinity term of the pod `owner`, first by namespace and then by labels. If the term neither
 * lists nor selects namespaces, the namespace of `owner` is used.
 */
export function termMatcher(term: AffinityTerm, owner: PodInfo, world: World): TermMatcher {
  const labels = term.labelSelector ? labelSelectorMatcher(term.labelSelector) : null;
  const selector = term.namespaceSelector ? labelSelectorMatcher(term.namespaceSelector) : null;
  const listed = term.namespaces ?? [];
  const names = listed.length === 0 && selector === null ? [owner.namespace] : listed;
  const inScope = (namespace: string): boolean =>
    names.includes(namespace) ||
    (selector?.matches(world.listers.namespace(namespace)?.metadata.labels ?? {}) ?? false);
  return {
    matches: (pod) => labels !== null && inScope(pod.namespace) && labels.matches(pod.labels),
    candidates: () => {
      if (selector !== null) return world.allPods();
      return names.length === 1 ? world.podsOf(names[0]!) : names.flatMap((name) => [...world.podsOf(name)]);
    },
  };
}

/**
 * Returns per-node counts of the pods that match an affinity term of the pod `owner`, with one tally for each
 * namespace. Returns null if the term has a `namespaceSelector`; use `termMatcher` for such a term.
 */
export function talliesOf(term: AffinityTerm, owner: PodInfo, world: World): readonly PodTally[] | null {
  const { labelSelector, namespaceSelector, namespaces = [] } = term;
  if (namespaceSelector) return null;
  if (!labelSelector) return [];
  const names = namespaces.length === 0 ? [owner.namespace] : namespaces;
  return names.map((namespace) => world.tally(namespace, labelSelector));
}
