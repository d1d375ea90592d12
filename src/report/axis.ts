import { durationText, wallParts } from './format.ts';
import type { Span, Timeline } from './model.ts';

/** A panel, which shows one period of a timeline. `left` and `width` are percentages of the plot's width. */
export interface PlacedPanel extends Span {
  readonly title: string;
  readonly left: number;
  readonly width: number;
}

const GAP = 1;
/**
 * The fraction of the plot's width that the panels share equally, so that even short periods stay legible. The rest of
 * the width is divided according to the panels' durations.
 */
const EQUAL_SHARE = 0.5;

/** Lays out the panels side by side. A panel for a longer period is wider, but every panel gets a minimum width. */
export function placePanels({ panels, fromMs, toMs }: Timeline): readonly PlacedPanel[] {
  const all = (panels ?? [{ title: '', fromMs, toMs }]).filter((panel) => panel.toMs > panel.fromMs);
  const gap = Math.min(GAP, 10 / all.length);
  const room = 100 - gap * (all.length - 1);
  const weightOf = (panel: Span): number => Math.sqrt(panel.toMs - panel.fromMs);
  const total = all.reduce((sum, panel) => sum + weightOf(panel), 0);
  let next = 0;
  return all.map((panel) => {
    const width = room * (EQUAL_SHARE / all.length + ((1 - EQUAL_SHARE) * weightOf(panel)) / total);
    const left = next;
    next += width + gap;
    return { ...panel, left, width };
  });
}

const positionIn = ({ left, width, fromMs, toMs }: PlacedPanel, atMs: number): number =>
  left + (width * (atMs - fromMs)) / (toMs - fromMs);

export const percent = (value: number): string => `${Number(value.toFixed(3))}%`;

/** Returns the boxes in which a span is drawn. There is one box for each panel that the span overlaps. */
export function boxesOf(span: Span, panels: readonly PlacedPanel[]): { left: string; width: string }[] {
  return panels.flatMap((panel) => {
    const [from, to] = [Math.max(span.fromMs, panel.fromMs), Math.min(span.toMs, panel.toMs)];
    const isInstant = span.fromMs === span.toMs && from === to;
    if (to <= from && !isInstant) return [];
    const left = positionIn(panel, from);
    return [{ left: percent(left), width: percent(positionIn(panel, to) - left) }];
  });
}

/** Returns the horizontal position of a point in time, or undefined if no panel includes that time. */
export function pointOf(atMs: number, panels: readonly PlacedPanel[]): string | undefined {
  const panel = panels.findLast(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs);
  return panel && percent(positionIn(panel, atMs));
}

const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
const STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].flatMap((count) => [count * 1000, count * MINUTE]),
  ...[1, 2, 3, 6, 12].map((count) => count * HOUR),
  ...[1, 2, 7, 14, 30, 90, 365].map((count) => count * DAY),
].sort((a, b) => a - b);
/**
 * The minimum distance between ticks, and the space that a label needs after its tick. Both are percentages of the
 * plot's width.
 */
const TICK_DISTANCE = 10;
const LABEL_ROOM = 5;

/** Returns the axis ticks of a panel, placed at round times. */
export function ticksOf(panel: PlacedPanel, clock: Timeline['clock']): { left: string; text: string }[] {
  const leastMs = ((panel.toMs - panel.fromMs) * TICK_DISTANCE) / panel.width;
  const stepMs = STEPS_MS.find((each) => each >= leastMs) ?? leastMs;
  // On a wall-clock axis, ticks are aligned to local time. On an elapsed-time axis, they are counted from the start of
  // the panel.
  const originMs = clock === 'wall' ? new Date(panel.toMs).getTimezoneOffset() * MINUTE : panel.fromMs;
  const ticks = [];
  for (let atMs = originMs + Math.ceil((panel.fromMs - originMs) / stepMs) * stepMs; ; atMs += stepMs) {
    const left = positionIn(panel, atMs);
    if (left > panel.left + panel.width - LABEL_ROOM) return ticks;
    const { day, minute, second } = wallParts(atMs);
    const wall = stepMs < MINUTE ? second : stepMs >= DAY || minute === '00:00' ? day : minute;
    ticks.push({ left: percent(left), text: clock === 'wall' ? wall : durationText(atMs) });
  }
}
