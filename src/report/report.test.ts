import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { boxesOf, placePanels, ticksOf } from './axis.ts';
import { foldLanes } from './fold.ts';
import { amountText } from './format.ts';
import { renderReport } from './index.ts';
import type { Lane, LaneState, Timeline } from './model.ts';
import { timelineRows } from './timeline-rows.ts';

const span = { fromMs: 0, toMs: 60_000 };
const lane = (name: string, state: LaneState = 'ready'): Lane => ({
  name,
  intervals: [{ ...span, state, node: name }],
});
const timeline = (more: Partial<Timeline>): Timeline => ({
  label: 'db',
  clock: 'elapsed',
  lanes: [],
  ...span,
  ...more,
});

describe('the axis', () => {
  it('keeps every bar and tick inside the plot', () => {
    const lengths = fc.array(fc.integer({ min: 0, max: 1e8 }), { maxLength: 40 });
    const property = fc.property(lengths, fc.nat(1e8), fc.nat(1e9), (all, fromMs, lengthMs) => {
      const panels = placePanels(
        timeline({ panels: all.map((ms, index) => ({ title: '', fromMs: index * 1e8, toMs: index * 1e8 + ms })) }),
      );
      const ticks = panels.flatMap((panel) => ticksOf(panel, 'wall')).map(({ left }) => ({ left, width: '0%' }));
      for (const { left, width } of [...boxesOf({ fromMs, toMs: fromMs + lengthMs }, panels), ...ticks]) {
        expect(Number.parseFloat(left)).toBeGreaterThanOrEqual(0);
        expect(Number.parseFloat(left) + Number.parseFloat(width)).toBeLessThan(100.01);
      }
    });
    fc.assert(property, { seed: 1 });
  });

  it('places a span by its time, and draws one without a length', () => {
    const panels = placePanels(timeline({}));
    expect(boxesOf({ fromMs: 15_000, toMs: 90_000 }, panels)).toEqual([{ left: '25%', width: '75%' }]);
    expect(boxesOf({ fromMs: 30_000, toMs: 30_000 }, panels)).toEqual([{ left: '50%', width: '0%' }]);
  });
});

it('folds equal lanes above 50, and keeps one that differs', () => {
  const lanes = Array.from({ length: 51 }, (_, index) => lane(`db-${index}`, index === 7 ? 'crashing' : 'ready'));
  expect(foldLanes(lanes.slice(1), span)).toHaveLength(50);
  expect(foldLanes(lanes, span).map(({ name, intervals }) => [name, intervals[0]?.node])).toEqual([
    ['db-0 … db-6', undefined],
    ['db-7', 'db-7'],
    ['db-8 … db-50', undefined],
  ]);
});

it('lists what the picture shows', () => {
  const lag = [1024, 35 * 2 ** 20].map((value, index) => ({ fromMs: index * 5000, toMs: (index + 1) * 5000, value }));
  const tracks = [{ name: 'Faults', markers: [{ atMs: 2000, tone: 'bad', label: 'kill' } as const] }];
  expect(timelineRows(timeline({ lanes: [{ ...lane('a'), leader: [span], lag }], tracks }))).toEqual([
    ['a', '0s', '1m00s', 'ready on a'],
    ['a', '0s', '1m00s', 'leader'],
    ['a', '5s', '5s', 'peak lag of 35 MiB'],
    ['Faults', '2s', '', 'kill'],
  ]);
  expect([amountText(0), amountText(1536), amountText(12_000, 'entries')]).toEqual([
    '0 B',
    '1.5 KiB',
    '12,000 entries',
  ]);
});

it('renders a self-contained file in which every string is text', () => {
  const text = '</title></style><img src=x onerror="a()">\u001b[2J\u202e';
  const toned = { text, tone: 'bad' } as const;
  const lanes = [{ name: text, intervals: [{ ...span, state: 'ready', node: text, revision: text } as const] }];
  const tracks = [{ name: text, bands: [{ ...span, ...toned, label: text, detail: text }] }];
  const html = renderReport({
    title: text,
    verdict: toned,
    summary: [{ kind: 'facts', facts: [{ label: text, value: toned }] }],
    sections: [
      {
        heading: text,
        blocks: [
          { kind: 'table', label: text, columns: [text], rows: [[text]] },
          { kind: 'code', title: text, text },
          { kind: 'timeline', timeline: timeline({ label: text, lanes, tracks, panels: [{ ...span, title: text }] }) },
        ],
      },
    ],
  });
  for (const raw of ['<img', '"a()"', '\u001b', '\u202e', '<script', 'url(']) expect(html).not.toContain(raw);
  expect(html).toContain('&lt;img');
  expect(html).toContain('.s-ready');
});
