import { expect, it } from 'vitest';
import { OrderedIndex } from './ordered-index.ts';

const KEYS = 4001;
const keyAt = (n: number): string => `core/pods/ns-${n % 3}/p${n}`;
const bytes = Buffer.alloc(0);

it('answers as a sorted map does while pages are split, emptied and made again', () => {
  const index = new OrderedIndex();
  const model = new Map<string, number>();
  let revision = 0;
  const set = (key: string): void => {
    index.set({ key, revision: ++revision, value: null, bytes });
    model.set(key, revision);
  };
  const remove = (key: string): void => {
    index.delete(key);
    model.delete(key);
  };
  const compare = (someKey: string): void => {
    const sorted = [...model.keys()].sort();
    expect(index.get(someKey)?.revision).toBe(model.get(someKey));
    for (const prefix of ['core/pods/', 'core/pods/a/', 'core/pods/ns-1/', 'core/pods/z/', 'core/nodes/']) {
      const under = sorted.filter((key) => key.startsWith(prefix));
      expect(index.count(prefix)).toBe(under.length);
      for (const after of [undefined, someKey]) {
        const wanted = under.filter((key) => key > (after ?? '')).map((key) => model.get(key));
        expect(
          index
            .range(prefix, after)
            .map((entry) => entry.revision)
            .join(),
        ).toBe(wanted.join());
      }
    }
  };
  // The number of keys is prime: each stride meets all of them, in another order.
  for (const [change, stride] of [
    [set, 1237],
    [set, 7],
    [remove, 3],
    [set, 4000],
  ] as const) {
    for (let i = 0; i < KEYS; i++) {
      const key = keyAt((i * stride) % KEYS);
      change(key);
      if (i % 500 === 0) compare(key);
    }
  }
});
