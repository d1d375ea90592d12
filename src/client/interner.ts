import type { JsonRecord } from '../base/json.ts';

/**
 * The Interner's table of shared values is cleared when it reaches about this many bytes. Otherwise the table would
 * keep the parts of outdated objects in memory forever.
 */
const MAX_BYTES = 2_000_000;
const ENTRY_BYTES = 64;
/** Limits hashes to 30 bits, because V8 can use such small integers as Map keys without allocating memory. */
const HASH_MASK = 2 ** 30 - 1;

const mix = (hash: number, value: number): number => Math.imul(hash ^ (hash >>> 15) ^ value, 0x9e3779b1);

function hashOfText(text: string): number {
  let hash = text.length;
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
  return hash;
}

/** Whether two values have the same keys in the same order, and identical children. */
function isShallowCopy(known: unknown, value: string | object): boolean {
  if (typeof known !== 'object' || known === null || typeof value !== 'object') return known === value;
  if (Array.isArray(known) || Array.isArray(value))
    return (
      Array.isArray(known) &&
      Array.isArray(value) &&
      known.length === value.length &&
      known.every((item, i) => item === value[i])
    );
  const keys = Object.keys(known);
  let count = 0;
  for (const key in value)
    if (key !== keys[count++] || (known as JsonRecord)[key] !== (value as JsonRecord)[key]) return false;
  return count === keys.length;
}

/**
 * Lets cached objects share their equal parts, such as `managedFields`, or the containers of a workload's pods. No field is dropped or
 * changed.
 */
export class Interner {
  readonly #byHash = new Map<number, unknown>();
  #bytes = 0;
  /** The hash of the value that `intern` returned last. */
  #hash = 0;

  /**
   * Returns a frozen equivalent of `value`. Modifies the argument in place. Frozen parts are skipped, because they are
   * already shared.
   */
  intern<T>(value: T): T {
    if (typeof value === 'string') return this.#shared(value, hashOfText(value), value.length);
    if (typeof value !== 'object' || value === null || Object.isFrozen(value)) {
      this.#hash = typeof value === 'object' ? 0 : Number(value) | 0;
      return value;
    }
    let hash = Array.isArray(value) ? 1 : 2;
    if (Array.isArray(value))
      for (let i = 0; i < value.length; i++) {
        value[i] = this.intern(value[i]);
        hash = mix(hash, this.#hash);
      }
    else
      for (const key in value) {
        value[key] = this.intern(value[key]);
        hash = mix(mix(hash, hashOfText(key)), this.#hash);
      }
    return this.#shared(value, hash, 0);
  }

  #shared<T extends string | object>(value: T, hash: number, textBytes: number): T {
    this.#hash = hash & HASH_MASK;
    const known = this.#byHash.get(this.#hash);
    if (isShallowCopy(known, value)) return known as T;
    this.#bytes += ENTRY_BYTES + textBytes;
    if (this.#bytes > MAX_BYTES) {
      this.#byHash.clear();
      this.#bytes = 0;
    }
    this.#byHash.set(this.#hash, Object.freeze(value));
    return value;
  }
}
