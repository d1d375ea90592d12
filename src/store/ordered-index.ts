import type { Entry } from './store.ts';

/** A cell that the key map and the sorted pages share. Replacing its `entry` updates both, without a search. */
interface Slot {
  readonly key: string;
  entry: Entry;
}

/**
 * The maximum number of keys in one page of the index. Longer pages are split. The index is paged because inserting a
 * key into a single array of 150,000 pods would take longer than the rest of the write.
 */
const PAGE = 512;

/** Binary search for the first index at which `isBefore` is false. */
export function firstNot<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

const lowerBound = (page: readonly Slot[], key: string): number => firstNot(page, (slot) => slot.key < key);

/** The index of the page that contains the key, or where it would be inserted. */
const pageOf = (pages: readonly Slot[][], key: string): number =>
  Math.max(0, firstNot(pages, (page) => page[0]!.key <= key) - 1);

/** Returns the `group/plural/` part of a key or prefix. */
export function collectionOf(key: string): string {
  const first = key.indexOf('/');
  const second = key.indexOf('/', first + 1);
  return second < 0 ? key : key.slice(0, second + 1);
}

/** The current entries, sorted by key within each collection. */
export class OrderedIndex {
  readonly #byKey = new Map<string, Slot>();
  /** The pages of each collection. No page is empty. */
  readonly #collections = new Map<string, Slot[][]>();

  get(key: string): Entry | null {
    return this.#byKey.get(key)?.entry ?? null;
  }

  set(entry: Entry): void {
    const known = this.#byKey.get(entry.key);
    if (known === undefined) this.#insert({ key: entry.key, entry });
    else known.entry = entry;
  }

  #insert(slot: Slot): void {
    const { key } = slot;
    this.#byKey.set(key, slot);
    const pages = this.#pages(key);
    if (pages.length === 0) {
      this.#collections.set(collectionOf(key), [[slot]]);
      return;
    }
    const at = pageOf(pages, key);
    const page = pages[at]!;
    page.splice(lowerBound(page, key), 0, slot);
    if (page.length > PAGE) pages.splice(at + 1, 0, page.splice(PAGE / 2));
  }

  delete(key: string): void {
    if (!this.#byKey.delete(key)) return;
    const pages = this.#pages(key);
    const at = pageOf(pages, key);
    const page = pages[at]!;
    page.splice(lowerBound(page, key), 1);
    if (page.length === 0) pages.splice(at, 1);
  }

  /** Returns a new array of the entries whose key starts with `prefix` and sorts after `after`. */
  range(prefix: string, after?: string): Entry[] {
    const entries: Entry[] = [];
    this.#visit(prefix, after === undefined || after < prefix ? prefix : `${after}\0`, (page, start, end) => {
      for (let i = start; i < end; i++) entries.push(page[i]!.entry);
    });
    return entries;
  }

  count(prefix: string): number {
    let count = 0;
    this.#visit(prefix, prefix, (_, start, end) => {
      count += end - start;
    });
    return count;
  }

  #pages(key: string): Slot[][] {
    return this.#collections.get(collectionOf(key)) ?? [];
  }

  /**
   * Visits, in order, the keys that start with `prefix` and do not sort before `from`. `part` is called once per page
   * with the range of matching slots.
   */
  #visit(prefix: string, from: string, part: (page: readonly Slot[], start: number, end: number) => void): void {
    const pages = this.#pages(prefix);
    if (pages.length === 0) return;
    const to = `${prefix}\uffff`;
    const first = pageOf(pages, from);
    const last = pageOf(pages, to);
    for (let at = first; at <= last; at++) {
      const page = pages[at]!;
      part(page, at === first ? lowerBound(page, from) : 0, at === last ? lowerBound(page, to) : page.length);
    }
  }
}
