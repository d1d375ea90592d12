import type { SeededRandom } from '../time/seeded-random.ts';

/** Network conditions between one component and the API server. Probabilities apply per request or watch event. */
export interface LinkConditions {
  /** Minimum and maximum latency in ms for requests, responses and watch events. */
  readonly requestMs: readonly [number, number];
  readonly replyMs: readonly [number, number];
  readonly eventMs: readonly [number, number];
  /** The request never arrives. */
  readonly loseRequest: number;
  /** The request is executed, but its response never arrives. */
  readonly loseReply: number;
  /** The request arrives twice, as with a retrying proxy. */
  readonly duplicateRequest: number;
  /** The request is not executed and fails with 429, 500, 503 or 504. */
  readonly refuse: number;
  /** An update that would have succeeded fails with 409. */
  readonly conflict: number;
  /** A list that permits stale data is served from a lagging cache. */
  readonly staleList: number;
  /** The watch stream ends, and events in flight are lost. */
  readonly breakWatch: number;
  /** A resumed watch fails with 410 because its resourceVersion has expired. */
  readonly expireWatch: number;
  /** A resumed watch repeats events that were already delivered. */
  readonly repeatEvents: number;
}

export const CALM: LinkConditions = {
  requestMs: [0.2, 1],
  replyMs: [0.2, 1],
  eventMs: [0.2, 2],
  loseRequest: 0,
  loseReply: 0,
  duplicateRequest: 0,
  refuse: 0,
  conflict: 0,
  staleList: 0,
  breakWatch: 0,
  expireWatch: 0,
  repeatEvents: 0,
};

/** A fault that can hit a single request or watch. LinkConditions gives the probability of each. */
export type LinkFault = {
  [K in keyof LinkConditions]: LinkConditions[K] extends number ? K : never;
}[keyof LinkConditions];

/** Which directions of a link are cut. */
export type Cut = 'none' | 'both' | 'to-server' | 'from-server';

/** The network link between one location (a node or the control plane) and the API server. */
export class Link {
  cut: Cut = 'none';
  #conditions: LinkConditions = CALM;
  /** Active degradations, in the order in which they began. */
  readonly #degradations = new Set<Partial<LinkConditions>>();
  /** The pending faults from `injectOnce`. Each entry is `FAULT RESOURCE`, such as `loseReply pods`. */
  readonly #oneShotFaults = new Set<string>();
  /** Extra delay in ms for the next write to each resource. */
  readonly #delays = new Map<string, number>();

  /** The effective conditions. If several degradations set the same field, the latest wins. */
  get conditions(): LinkConditions {
    return this.#conditions;
  }

  /**
   * Applies worse network conditions to the link. Returns a function that ends this degradation and leaves any others
   * active.
   */
  trouble(conditions: Partial<LinkConditions>): () => void {
    const own = { ...conditions };
    this.#degradations.add(own);
    this.#combine();
    return () => {
      if (this.#degradations.delete(own)) this.#combine();
    };
  }

  /** Arms a one-off fault for a resource. The fault hits the next write, list or watch event that it can apply to. */
  injectOnce(what: LinkFault, resource: string): void {
    this.#oneShotFaults.add(`${what} ${resource}`);
  }

  /** Delays the next write to the resource, so that later writes reach the API server first. */
  delay(resource: string, ms: number): void {
    this.#delays.set(resource, ms);
  }

  /**
   * Whether the fault hits this request, either by chance or because `injectOnce` armed it. If `resource` is '', only
   * chance applies.
   */
  isHitBy(what: LinkFault, resource: string, random: SeededRandom): boolean {
    if (random.chance(this.#conditions[what])) return true;
    return this.#oneShotFaults.size > 0 && this.#oneShotFaults.delete(`${what} ${resource}`);
  }

  /** Returns and clears the extra delay for this resource, in ms. */
  lateness(resource: string): number {
    const ms = this.#delays.get(resource);
    if (ms === undefined) return 0;
    this.#delays.delete(resource);
    return ms;
  }

  #combine(): void {
    this.#conditions = Object.assign({}, CALM, ...this.#degradations);
  }

  /** Clears all faults. */
  heal(): void {
    this.#degradations.clear();
    this.#oneShotFaults.clear();
    this.#delays.clear();
    this.#conditions = CALM;
    this.cut = 'none';
  }

  get reachesServer(): boolean {
    return this.cut === 'none' || this.cut === 'from-server';
  }

  get receivesReplies(): boolean {
    return this.cut === 'none' || this.cut === 'to-server';
  }
}

/** Interpolates linearly within a range of milliseconds. */
export function between(fraction: number, range: readonly [number, number]): number {
  return range[0] + fraction * (range[1] - range[0]);
}
