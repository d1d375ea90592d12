import { amountText, durationText, momentText, STATE_TEXT } from './format.ts';
import type { Band, LaneInterval, Span, Timeline } from './model.ts';

export function intervalText({ state, node, revision, inferred }: LaneInterval): string {
  return `${STATE_TEXT[state]}${node ? ` on ${node}` : ''}${revision ? `, ${revision}` : ''}${inferred ? ' (inferred)' : ''}`;
}

export const bandText = ({ label, detail }: Band): string => (detail ? `${label}: ${detail}` : label);

export const TIMELINE_COLUMNS = ['Row', 'From', 'For', 'What'];

/** Describes everything in the chart as text. Only the peak of each member's lag is listed. */
export function timelineRows(timeline: Timeline): string[][] {
  const { lanes, tracks = [], lagUnit } = timeline;
  const rowsOf = (name: string, entries: readonly (readonly [Span, string])[]): string[][] =>
    entries
      .filter(([{ fromMs, toMs }]) => toMs >= timeline.fromMs && fromMs <= timeline.toMs)
      .sort(([a], [b]) => a.fromMs - b.fromMs)
      .map(([{ fromMs, toMs }, text]) => [
        name,
        momentText(fromMs, timeline),
        toMs > fromMs ? durationText(toMs - fromMs) : '',
        text,
      ]);
  return [
    ...lanes.flatMap(({ name, intervals, leader = [], lag = [] }) => {
      const peak = lag.filter(({ value }) => value > 0).sort((a, b) => b.value - a.value);
      return rowsOf(name, [
        ...intervals.map((each) => [each, intervalText(each)] as const),
        ...leader.map((each) => [each, 'leader'] as const),
        ...peak.slice(0, 1).map((each) => [each, `peak lag of ${amountText(each.value, lagUnit)}`] as const),
      ]);
    }),
    ...tracks.flatMap(({ name, bands = [], markers = [] }) =>
      rowsOf(name, [
        ...bands.map((each) => [each, bandText(each)] as const),
        ...markers.map(({ atMs, label }) => [{ fromMs: atMs, toMs: atMs }, label] as const),
      ]),
    ),
  ];
}
