/**
 * Maps each node that is eligible for a topology spread constraint to its domain. A node's domain is the value of its
 * `topologyKey` label, such as the name of its zone.
 */
export interface Domains {
  /**
   * A cache key that encodes which nodes are eligible. Constraints with the same cache key can share this object until
   * a node changes.
   */
  readonly key: string;
  readonly of: ReadonlyMap<string, string>;
  /** The number of distinct domains. */
  readonly size: number;
}

/**
 * Pod counts by domain. The counts and their minimum are updated incrementally. To save memory, domains without pods
 * are not stored: there may be thousands of domains for each of thousands of selectors.
 */
export class DomainCounts {
  readonly domains: Domains;
  readonly #counts = new Map<string, number>();
  /** Indexed by pod count: the number of domains with that many pods. */
  readonly #domainsWith: number[] = [];
  #minimum = 0;

  /** `pods` maps node names to pod counts, for all nodes. */
  constructor(domains: Domains, pods: ReadonlyMap<string, number>) {
    this.domains = domains;
    for (const [node, count] of pods) {
      const domain = domains.of.get(node);
      if (domain !== undefined && count > 0) this.#counts.set(domain, this.in(domain) + count);
    }
    const empty = domains.size - this.#counts.size;
    this.#domainsWith[0] = empty;
    if (empty === 0 && domains.size > 0) this.#minimum = Number.POSITIVE_INFINITY;
    for (const count of this.#counts.values()) {
      this.#domainsWith[count] = (this.#domainsWith[count] ?? 0) + 1;
      if (count < this.#minimum) this.#minimum = count;
    }
  }

  /** Number of domains. */
  get size(): number {
    return this.domains.size;
  }

  /** The lowest pod count of any domain, or 0 if there are no domains. */
  get minimum(): number {
    return this.#minimum;
  }

  /** The number of pods in a domain, or 0 if it has no eligible node. */
  in(domain: string): number {
    return this.#counts.get(domain) ?? 0;
  }

  /** Records that a pod was added to or removed from a node. */
  change(node: string, by: 1 | -1): void {
    const domain = this.domains.of.get(node);
    if (domain === undefined) return;
    const before = this.in(domain);
    const after = before + by;
    if (after === 0) this.#counts.delete(domain);
    else this.#counts.set(domain, after);
    this.#domainsWith[before]!--;
    this.#domainsWith[after] = (this.#domainsWith[after] ?? 0) + 1;
    if (after < this.#minimum || (before === this.#minimum && this.#domainsWith[before] === 0)) this.#minimum = after;
  }
}
