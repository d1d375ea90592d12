import type { Lane, Span } from './model.ts';

const MAX_UNFOLDED = 50;
/** When lanes are compared, their interval times are rounded to this fraction of the plot's width. */
const RESOLUTION = 0.01;

/**
 * Shortens a timeline of more than 50 lanes (one row per member) by merging adjacent lanes that look the same. A merged
 * lane is named after its first and last member, such as `db-3 … db-60`.
 */
export function foldLanes(lanes: readonly Lane[], { fromMs, toMs }: Span): readonly Lane[] {
  if (lanes.length <= MAX_UNFOLDED) return lanes;
  const slot = (atMs: number): number => Math.round((Math.max(atMs, fromMs) - fromMs) / (toMs - fromMs) / RESOLUTION);
  const shapeOf = ({ intervals, leader = [], lag = [] }: Lane): string =>
    JSON.stringify([
      intervals.map((each) => [slot(each.fromMs), slot(each.toMs), each.state, each.revision, each.inferred]),
      leader,
      lag.filter(({ value }) => value > 0),
    ]);
  const runs: { readonly shape: string; readonly lanes: Lane[] }[] = [];
  for (const lane of lanes) {
    const shape = shapeOf(lane);
    const last = runs.at(-1);
    if (last?.shape === shape) last.lanes.push(lane);
    else runs.push({ shape, lanes: [lane] });
  }
  return runs.map(({ lanes: [first, ...others] }) =>
    others.length === 0
      ? first!
      : {
          ...first!,
          name: `${first!.name} … ${others.at(-1)!.name}`,
          intervals: first!.intervals.map((each) => ({ ...each, node: undefined })),
        },
  );
}

/** Joins adjacent spans that have the same key. */
export function joinSpans<T extends Span>(spans: readonly T[], keyOf: (span: T) => unknown): T[] {
  const joined: T[] = [];
  for (const span of spans) {
    const last = joined.at(-1);
    if (last?.toMs === span.fromMs && keyOf(last) === keyOf(span)) joined.splice(-1, 1, { ...last, toMs: span.toMs });
    else joined.push(span);
  }
  return joined;
}
