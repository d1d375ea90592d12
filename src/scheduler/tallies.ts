import { type LabelMatcher, type LabelSelector, labelSelectorMatcher } from '../schema/selectors.ts';
import { DomainCounts, type Domains } from './domains.ts';
import { anchorOf, anchorsOf } from './label-index.ts';
import type { PodInfo } from './pod-info.ts';

/** The number of pods that match a selector on each node, updated incrementally. */
export interface PodTally {
  readonly namespace: string;
  readonly matcher: LabelMatcher;
  /** Pod counts by node name. Nodes with no matching pod are omitted. */
  readonly all: ReadonlyMap<string, number>;
  /** Like `all`, but excludes terminating pods. */
  readonly live: ReadonlyMap<string, number>;
  /** Groups `live` by topology domain. */
  over(domains: Domains): DomainCounts;
}

/** The maximum number of cached selectors. A dropped tally is recounted on its next use. */
const MOST = 4_096;
/** The maximum number of `DomainCounts` cached per tally. */
const MOST_DOMAINS = 16;

function count(counts: Map<string, number>, node: string, change: 1 | -1): void {
  const next = (counts.get(node) ?? 0) + change;
  if (next > 0) counts.set(node, next);
  else counts.delete(node);
}

class Tally implements PodTally {
  readonly namespace: string;
  readonly matcher: LabelMatcher;
  readonly all: Map<string, number>;
  readonly live: Map<string, number>;
  readonly #byDomain = new Map<string, DomainCounts>();

  constructor(namespace: string, matcher: LabelMatcher, from?: PodTally) {
    this.namespace = namespace;
    this.matcher = matcher;
    this.all = new Map(from?.all);
    this.live = new Map(from?.live);
  }

  over(domains: Domains): DomainCounts {
    const known = this.#byDomain.get(domains.key);
    if (known?.domains === domains) return known;
    if (this.#byDomain.size >= MOST_DOMAINS) this.#byDomain.clear();
    const counts = new DomainCounts(domains, this.live);
    this.#byDomain.set(domains.key, counts);
    return counts;
  }

  /** Adds or removes a pod. */
  count(pod: PodInfo, change: 1 | -1): void {
    if (pod.namespace !== this.namespace || !this.matcher.matches(pod.labels)) return;
    count(this.all, pod.nodeName, change);
    if (pod.terminating) return;
    count(this.live, pod.nodeName, change);
    for (const counts of this.#byDomain.values()) counts.change(pod.nodeName, change);
  }
}

/**
 * Returns a copy of the tally without the pods in `gone`. Every pod in `gone` that matches the selector must have been
 * counted in the tally.
 */
export function without(tally: PodTally, gone: Iterable<PodInfo>): PodTally {
  const copy = new Tally(tally.namespace, tally.matcher, tally);
  for (const pod of gone) copy.count(pod, -1);
  return copy;
}

/**
 * Caches a tally for each selector in use, so that scheduling a pod does not require a scan of the other pods. Each
 * tally is indexed by the first label of its selector. Adding or removing a pod therefore visits only the tallies that
 * are indexed under that pod's labels.
 */
export class Tallies {
  readonly #bySelector = new Map<string, Tally>();
  readonly #byAnchor = new Map<string, Set<Tally>>();
  readonly #pods: (namespace: string, labels: Readonly<Record<string, string>>) => Iterable<PodInfo>;

  constructor(pods: (namespace: string, labels: Readonly<Record<string, string>>) => Iterable<PodInfo>) {
    this.#pods = pods;
  }

  of(namespace: string, selector: LabelSelector): PodTally {
    const key = `${namespace}\n${JSON.stringify(selector)}`;
    const known = this.#bySelector.get(key);
    if (known !== undefined) return known;
    if (this.#bySelector.size >= MOST) {
      this.#bySelector.clear();
      this.#byAnchor.clear();
    }
    const tally = new Tally(namespace, labelSelectorMatcher(selector));
    for (const pod of this.#pods(namespace, selector.matchLabels ?? {})) tally.count(pod, 1);
    this.#bySelector.set(key, tally);
    const anchor = anchorOf(selector);
    const beside = this.#byAnchor.get(anchor);
    if (beside === undefined) this.#byAnchor.set(anchor, new Set([tally]));
    else beside.add(tally);
    return tally;
  }

  add(pod: PodInfo): void {
    this.#count(pod, 1);
  }

  remove(pod: PodInfo): void {
    this.#count(pod, -1);
  }

  #count(pod: PodInfo, change: 1 | -1): void {
    if (this.#bySelector.size === 0) return;
    for (const anchor of anchorsOf(pod.labels)) {
      for (const tally of this.#byAnchor.get(anchor) ?? []) tally.count(pod, change);
    }
  }
}
