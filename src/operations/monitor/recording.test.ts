import { expect, it } from 'vitest';
import { periodsOf } from './periods.ts';
import { KEEP_MS, Recording } from './recording.ts';
import { templateChanges } from './template-diff.ts';

const START = 1_700_000_000_000;

function memoryStore() {
  const store = {
    lines: [] as string[],
    mostBytes: 0,
    read: () => store.lines,
    append: (lines: readonly string[]) => store.replace([...store.lines, ...lines]),
    replace(lines: readonly string[]) {
      store.lines = [...lines];
      store.mostBytes = Math.max(store.mostBytes, lines.join('\n').length);
    },
  };
  return store;
}

/** In seconds since the start. */
const history = (recording: Recording) =>
  periodsOf(recording.series('shop/db', 'pod/').get('db-0'), recording.covered).map(({ fromMs, toMs, value }) => [
    (fromMs - START) / 1000,
    (toMs - START) / 1000,
    value,
  ]);

function observe(recording: Recording, from: number, to: number, valueAt: (second: number) => unknown, step = 1): void {
  for (let second = from; second <= to; second += step) {
    recording.record('shop/db', 'pod/db-0', START + second * 1000, valueAt(second));
    recording.cover(START + second * 1000);
  }
}

it('leaves blank what happened between two runs, while disconnected, and while the host slept', () => {
  const store = memoryStore();
  const first = new Recording(START, store);
  observe(first, 0, 10, (second) => (second < 4 ? 'starting' : 'ready'));
  first.flush(START + 10_000);
  store.lines.push('[17000000');
  const second = new Recording(START + 12_000, store);
  observe(second, 12, 14, () => 'ready');
  second.interrupt();
  observe(second, 16, 18, () => 'ready');
  observe(second, 60, 61, () => 'ready');
  second.flush(START + 61_000);
  expect(history(new Recording(START + 62_000, store))).toEqual([
    [0, 4, 'starting'],
    [4, 10, 'ready'],
    [12, 14, 'ready'],
    [16, 18, 'ready'],
    [60, 61, 'ready'],
  ]);
});

it('keeps 24 hours, with the state that held at their start', () => {
  const store = memoryStore();
  const end = KEEP_MS / 1000 + 3600;
  const recording = new Recording(START, store);
  recording.record('shop/gone', 'replicas', START, 1);
  recording.record('shop/gone', 'replicas', START + 1, null);
  observe(recording, 0, end, (second) => (second < 60 ? 'starting' : 'ready'), 10);
  const later = new Recording(START + end * 1000, store);
  expect([history(later), later.sets()]).toEqual([[[3600, end, 'ready']], ['shop/db']]);
});

it('stays below its size by forgetting the oldest, and claims no time that it has forgotten', () => {
  const store = memoryStore();
  observe(new Recording(START, store, 5000), 0, 1000, (second) => second);
  const kept = history(new Recording(START + 1_000_000, store, 5000));
  expect(store.mostBytes).toBeLessThanOrEqual(5000);
  expect(kept.at(-1)).toEqual([999, 1000, 999]);
  expect(kept.length).toBeGreaterThan(10);
  for (const [from, , value] of kept) expect(Math.floor(from as number)).toBe(value);
});

it('compares templates by name, and masks the values of variables', () => {
  const app = (image: string, env: object[]) => ({ name: 'app', image, env });
  const before = { spec: { containers: [app('db:1', [{ name: 'A', value: 'one' }])] } };
  const env = [
    { name: 'B', value: 'two' },
    { name: 'A', value: 'three' },
  ];
  const after = { $patch: 'replace', spec: { containers: [{ name: 'new', args: ['a', 'b'] }, app('db:2', env)] } };
  expect(templateChanges(before, after, (text) => text)).toEqual([
    { path: 'spec.containers[app].image', before: 'db:1', after: 'db:2' },
    { path: 'spec.containers[app].env[A].value', before: '***', after: '***' },
    { path: 'spec.containers[new].args', after: 'a b' },
    { path: 'spec.containers[app].env[B].value', after: '***' },
  ]);
});
