import type { FieldSet } from './field-set.ts';

/**
 * This module caches FieldSet nodes, so that equal nodes share one object. The cache is cleared when it has this many
 * entries (`NodeState` objects). Entries that are still needed are rebuilt on demand.
 */
const MOST = 8_192;

/**
 * A partially built FieldSet node, stored as the most recently added child plus the state before it. Each state caches
 * its successors, so nodes that begin with the same children share the same states.
 */
export class NodeState {
  readonly #before: NodeState | null;
  readonly #element: string;
  readonly #child: FieldSet | null;
  /**
   * The first state that was derived from this state. Most states have only one successor, and any further successors
   * are in `#others`.
   */
  #next: NodeState | null = null;
  #others: Map<string, Map<FieldSet, NodeState>> | null = null;
  #node: FieldSet | null = null;
  #sorted: FieldSet | null = null;

  constructor(before: NodeState | null, element: string, child: FieldSet | null) {
    this.#before = before;
    this.#element = element;
    this.#child = child;
  }

  with(element: string, child: FieldSet): NodeState {
    const next = this.#next;
    if (next !== null && next.#element === element && next.#child === child) return next;
    const known = this.#others?.get(element)?.get(child);
    if (known !== undefined) return known;
    const state = new NodeState(this, element, child);
    counted();
    if (next === null) this.#next = state;
    else {
      this.#others ??= new Map();
      const children = this.#others.get(element);
      if (children === undefined) this.#others.set(element, new Map([[child, state]]));
      else children.set(child, state);
    }
    return state;
  }

  /** The finished node, with its children in insertion order or ordered by `sort`. */
  node(sort: ((node: FieldSet) => FieldSet) | null): FieldSet {
    this.#node ??= Object.freeze(this.#build());
    if (sort === null) return this.#node;
    this.#sorted ??= Object.freeze(sort(this.#node));
    return this.#sorted;
  }

  #build(): FieldSet {
    const steps: NodeState[] = [];
    for (let state: NodeState | null = this; state !== null; state = state.#before) steps.push(state);
    const out: Record<string, FieldSet> = {};
    for (const step of steps.reverse()) if (step.#child !== null) out[step.#element] = step.#child;
    return out;
  }
}

let states = 0;
let empty = new NodeState(null, '', null);

function counted(): void {
  states++;
  if (states < MOST) return;
  states = 0;
  empty = new NodeState(null, '', null);
}

/**
 * Returns the empty state from which every node is built. Adding the same children to it in the same order leads to the
 * same cached node. Equal field sets, such as those of pods from one template, are therefore built and stored only
 * once.
 */
export const firstState = (): NodeState => empty;
