import type { FieldSet } from './field-set.ts';

/** The maximum number of cached `NodeState` objects. At this limit, the cache is cleared and refills on demand. */
const MOST = 8_192;

/**
 * A FieldSet node under construction. `with` adds one child and returns the next state. The states are cached in a
 * trie, so adding the same children in the same order always reaches the same state.
 */
export class NodeState {
  readonly #before: NodeState | null;
  readonly #element: string;
  readonly #child: FieldSet | null;
  /** The first result of `with`. Later results go in `#others`, a map that most states never need. */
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
 * Returns the root of the trie, a state without children. Every node is built from here. Equal field sets, such as
 * those of pods from one template, therefore share one object.
 */
export const firstState = (): NodeState => empty;
