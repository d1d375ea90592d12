import { anchorOf, anchorsOf } from './label-index.ts';
import type { PodInfo } from './pod-info.ts';
import { type AffinityTerm, affinityTerms, preferredTerms } from './pod-terms.ts';

/** An affinity term, and the scheduled pods that specify it. The replicas of an application share one entry. */
export interface PlacedTerm {
  readonly term: AffinityTerm;
  /** One of the pods that have the term. All of them are in the same namespace. */
  readonly owner: PodInfo;
  /** The term's score weight. 0 for required anti-affinity, which only filters. */
  readonly weight: number;
  /** The keys of the pods that have the term, by node. */
  readonly carriers: ReadonlyMap<string, ReadonlySet<string>>;
}

interface Group extends PlacedTerm {
  readonly carriers: Map<string, Set<string>>;
}

/** A running pod's required affinity scores like a preferred term of this weight (pkg/scheduler/framework/plugins). */
const HARD_AFFINITY_WEIGHT = 1;
const NO_TERMS: readonly (readonly [AffinityTerm, number])[] = [];

/** The pod's required anti-affinity terms. */
export function antiAffinityTermsOf(pod: PodInfo): readonly (readonly [AffinityTerm, number])[] {
  const terms = affinityTerms(pod.pod.spec.affinity?.podAntiAffinity);
  return terms.length === 0 ? NO_TERMS : terms.map((term) => [term, 0]);
}

/** The pod's terms that affect the scores of other pods, with their weights. Anti-affinity weights are negative. */
export function scoringTermsOf(pod: PodInfo): readonly (readonly [AffinityTerm, number])[] {
  const { podAffinity, podAntiAffinity } = pod.pod.spec.affinity ?? {};
  if (!podAffinity && !podAntiAffinity) return NO_TERMS;
  return [
    ...affinityTerms(podAffinity).map((term) => [term, HARD_AFFINITY_WEIGHT] as const),
    ...preferredTerms(podAffinity).map(({ weight, podAffinityTerm }) => [podAffinityTerm, weight] as const),
    ...preferredTerms(podAntiAffinity).map(({ weight, podAffinityTerm }) => [podAffinityTerm, -weight] as const),
  ];
}

/** The affinity terms of scheduled pods, indexed by the labels they select. */
export class PlacedTerms {
  readonly #termsOf: (pod: PodInfo) => readonly (readonly [AffinityTerm, number])[];
  readonly #groups = new Map<string, Group>();
  readonly #byAnchor = new Map<string, Set<Group>>();

  constructor(termsOf: (pod: PodInfo) => readonly (readonly [AffinityTerm, number])[]) {
    this.#termsOf = termsOf;
  }

  get size(): number {
    return this.#groups.size;
  }

  /** Returns the terms that might select a pod with these labels. The caller must check each one. */
  *about(labels: Readonly<Record<string, string>>): Iterable<PlacedTerm> {
    if (this.#groups.size === 0) return;
    for (const anchor of anchorsOf(labels)) yield* this.#byAnchor.get(anchor) ?? [];
  }

  add(pod: PodInfo): void {
    this.#termsOf(pod).forEach(([term, weight], i) => {
      const key = keyOf(pod, term, weight, i);
      let group = this.#groups.get(key);
      if (group === undefined) {
        group = { term, owner: pod, weight, carriers: new Map() };
        this.#groups.set(key, group);
        const anchor = anchorOf(term.labelSelector);
        const beside = this.#byAnchor.get(anchor);
        if (beside === undefined) this.#byAnchor.set(anchor, new Set([group]));
        else beside.add(group);
      }
      const here = group.carriers.get(pod.nodeName);
      if (here === undefined) group.carriers.set(pod.nodeName, new Set([pod.key]));
      else here.add(pod.key);
    });
  }

  remove(pod: PodInfo): void {
    this.#termsOf(pod).forEach(([term, weight], i) => {
      const key = keyOf(pod, term, weight, i);
      const group = this.#groups.get(key);
      const here = group?.carriers.get(pod.nodeName);
      if (group === undefined || here === undefined) return;
      here.delete(pod.key);
      if (here.size > 0) return;
      group.carriers.delete(pod.nodeName);
      if (group.carriers.size > 0) return;
      this.#groups.delete(key);
      const anchor = anchorOf(term.labelSelector);
      const beside = this.#byAnchor.get(anchor);
      beside?.delete(group);
      if (beside?.size === 0) this.#byAnchor.delete(anchor);
    });
  }
}

/**
 * Returns the key that groups identical terms of different pods. The key includes the term's index (`place`), so that a
 * term counts twice if one pod lists it twice.
 */
const keyOf = (pod: PodInfo, term: AffinityTerm, weight: number, place: number): string =>
  `${pod.namespace}\n${place}\n${weight}\n${JSON.stringify(term)}`;
