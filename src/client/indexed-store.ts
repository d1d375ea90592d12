import type { KubeObject } from '../schema/object.ts';
import { keyOf } from './meta.ts';

/** Returns the index values of an object; most objects have zero or one. */
export type IndexFunction<T> = (object: T) => readonly string[];

/** Holds the latest version of an object. Indexes point to the slot, so they need no update unless the indexed values change. */
interface Slot<T> {
  object: T;
}

/**
 * The slots that share one index value. A lone slot is stored without a Set, because many label values match only one
 * object and a Set takes ten times the memory.
 */
type Bucket<T> = Slot<T> | Set<Slot<T>>;

interface Index<T> {
  readonly of: IndexFunction<T>;
  readonly buckets: Map<string, Bucket<T>>;
}

/** The name of the namespace index, which every store has. */
export const BY_NAMESPACE = 'namespace';

/** Objects by key, with secondary indexes that are updated on every change so that lookups never scan. */
export class IndexedStore<T extends KubeObject> {
  readonly #slots = new Map<string, Slot<T>>();
  readonly #indexes = new Map<string, Index<T>>();

  constructor() {
    this.addIndex(BY_NAMESPACE, (object) => [object.metadata.namespace ?? '']);
  }

  /** Does nothing if an index with this name exists, so the users of an informer can share indexes by name. */
  addIndex(name: string, of: IndexFunction<T>): void {
    if (this.#indexes.has(name)) return;
    const index: Index<T> = { of, buckets: new Map() };
    this.#indexes.set(name, index);
    for (const slot of this.#slots.values()) for (const value of of(slot.object)) place(index, value, slot);
  }

  get size(): number {
    return this.#slots.size;
  }

  get(key: string): T | undefined {
    return this.#slots.get(key)?.object;
  }

  /** Returns a new array. */
  values(): T[] {
    return objectsOf(this.#slots.values());
  }

  /** Returns a new array of the objects indexed under `value`. */
  under(index: string, value: string): T[] {
    const bucket = this.#bucket(index, value);
    if (bucket === undefined) return [];
    return bucket instanceof Set ? objectsOf(bucket) : [bucket.object];
  }

  /** The number of objects indexed under `value`. */
  countUnder(index: string, value: string): number {
    const bucket = this.#bucket(index, value);
    if (bucket === undefined) return 0;
    return bucket instanceof Set ? bucket.size : 1;
  }

  #bucket(index: string, value: string): Bucket<T> | undefined {
    const found = this.#indexes.get(index);
    if (found === undefined) throw new Error(`no index ${index}`);
    return found.buckets.get(value);
  }

  /** Returns the replaced object, if any. */
  set(object: T): T | undefined {
    const key = keyOf(object);
    const known = this.#slots.get(key);
    const previous = known?.object;
    const slot = known ?? { object };
    if (known === undefined) this.#slots.set(key, slot);
    else known.object = object;
    for (const index of this.#indexes.values()) reindex(index, slot, previous);
    return previous;
  }

  /** Returns the deleted object, if any. */
  delete(key: string): T | undefined {
    const slot = this.#slots.get(key);
    if (slot === undefined) return undefined;
    this.#slots.delete(key);
    for (const index of this.#indexes.values()) for (const value of index.of(slot.object)) remove(index, value, slot);
    return slot.object;
  }
}

const objectsOf = <T>(slots: Iterable<Slot<T>>): T[] => [...slots].map(({ object }) => object);

function reindex<T>(index: Index<T>, slot: Slot<T>, previous: T | undefined): void {
  const before = previous === undefined ? [] : index.of(previous);
  const now = index.of(slot.object);
  for (const value of before) if (!now.includes(value)) remove(index, value, slot);
  for (const value of now) if (!before.includes(value)) place(index, value, slot);
}

function place<T>({ buckets }: Index<T>, value: string, slot: Slot<T>): void {
  const bucket = buckets.get(value);
  if (bucket instanceof Set) bucket.add(slot);
  else buckets.set(value, bucket === undefined ? slot : new Set([bucket, slot]));
}

function remove<T>({ buckets }: Index<T>, value: string, slot: Slot<T>): void {
  const bucket = buckets.get(value);
  if (bucket instanceof Set ? bucket.delete(slot) && bucket.size === 0 : bucket === slot) buckets.delete(value);
}
