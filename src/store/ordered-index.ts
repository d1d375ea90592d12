import type { Entry } from './store.ts';

/** The place of a key in the order: a new revision of it takes no search. */
interface Slot {
  readonly key: string;
  entry: Entry;
}

/** A longer page is split. In one array of 150,000 pods, making room for another costs more than the rest of its write. */
const PAGE = 512;

/** First position at which `isBefore` does not hold. */
function firstNot<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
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

/** The page that has the key, or would take it. */
const pageOf = (pages: readonly Slot[][], key: string): number =>
  Math.max(0, firstNot(pages, (page) => page[0]!.key <= key) - 1);

/** `group/plural/` of a key or prefix. */
export function collectionOf(key: string): string {
  const first = key.indexOf('/');
  const second = key.indexOf('/', first + 1);
  return second < 0 ? key : key.slice(0, second + 1);
}

/** Current entries, each collection in key order. */
export class OrderedIndex {
  readonly #byKey = new Map<string, Slot>();
  /** The pages of each collection; none is empty. */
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

  /** Entries whose key starts with `prefix` and is above `after`; a fresh array. */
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

  /** The parts of pages whose keys start with `prefix` and are not below `from`, in order. */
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
