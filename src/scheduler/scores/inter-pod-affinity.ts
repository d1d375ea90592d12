import type { PodInfo } from '../pod-info.ts';
import { type AffinityTerm, preferredTerms, talliesOf, termMatcher } from '../pod-terms.ts';
import type { Score, World } from '../types.ts';
import { spanned } from './normalize.ts';

/**
 * Adds `weight` to the score of the topology domain that contains the node, using the term's topology key. To count
 * several matching pods on the node at once, callers multiply the term's weight by the number of pods.
 */
type Add = (term: AffinityTerm, nodeName: string, weight: number) => void;

function addOwn(pod: PodInfo, world: World, add: Add): void {
  const { podAffinity, podAntiAffinity } = pod.pod.spec.affinity ?? {};
  for (const [terms, sign] of [
    [preferredTerms(podAffinity), 1],
    [preferredTerms(podAntiAffinity), -1],
  ] as const) {
    for (const { weight, podAffinityTerm: term } of terms) {
      const tallies = talliesOf(term, pod, world);
      if (tallies !== null) {
        for (const { all } of tallies) for (const [nodeName, pods] of all) add(term, nodeName, sign * weight * pods);
        continue;
      }
      const matcher = termMatcher(term, pod, world);
      for (const other of matcher.candidates()) if (matcher.matches(other)) add(term, other.nodeName, sign * weight);
    }
  }
}

function addExisting(pod: PodInfo, world: World, add: Add): void {
  for (const { term, owner, weight, carriers } of world.drawing(pod.labels)) {
    if (!termMatcher(term, owner, world).matches(pod)) continue;
    for (const [nodeName, keys] of carriers) add(term, nodeName, weight * keys.size);
  }
}

/** Scores the incoming pod's preferred affinity, and the affinity of running pods toward it (pkg/scheduler/framework/plugins). */
export const preferredPodAffinity: Score = {
  name: 'InterPodAffinity',
  weight: 2,
  prepare(pod, world, nodes) {
    const weights = new Map<string, Map<string, number>>();
    const add: Add = (term, nodeName, weight) => {
      const value = world.nodeNamed(nodeName)?.labels[term.topologyKey];
      if (value === undefined) return;
      let byValue = weights.get(term.topologyKey);
      if (byValue === undefined) {
        byValue = new Map();
        weights.set(term.topologyKey, byValue);
      }
      byValue.set(value, (byValue.get(value) ?? 0) + weight);
    };
    addOwn(pod, world, add);
    addExisting(pod, world, add);
    if (weights.size === 0) return null;
    return spanned(nodes, (node) => {
      let sum = 0;
      for (const [key, byValue] of weights) {
        const value = node.labels[key];
        if (value !== undefined) sum += byValue.get(value) ?? 0;
      }
      return sum;
    });
  },
};
