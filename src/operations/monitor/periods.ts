import type { Sample } from './recording.ts';
import type { Period } from './types.ts';

/** The parts of `periods` that lie within `windows`. Both are ascending and without overlaps. */
export function clip<T extends Period>(periods: readonly T[], windows: readonly Period[]): T[] {
  return periods.flatMap((period) =>
    windows.flatMap((window) => {
      const [fromMs, toMs] = [Math.max(period.fromMs, window.fromMs), Math.min(period.toMs, window.toMs)];
      return toMs > fromMs ? { ...period, fromMs, toMs } : [];
    }),
  );
}

/** Returns the parts of `whole` that `periods` do not cover. All periods must lie within `whole`. */
export function gapsIn(whole: Period, periods: readonly Period[]): Period[] {
  const starts = [whole.fromMs, ...periods.map(({ toMs }) => toMs)];
  return starts
    .map((fromMs, index) => ({ fromMs, toMs: periods[index]?.fromMs ?? whole.toMs }))
    .filter(({ fromMs, toMs }) => toMs > fromMs);
}

/** Converts samples to periods. Each sample's value lasts until the next sample. The result is clipped to `windows`. */
export function periodsOf<T>(
  samples: readonly Sample<T>[] | undefined,
  windows: readonly Period[],
): (Period & { readonly value: T })[] {
  const periods = (samples ?? []).flatMap(({ atMs, value }, index, all) =>
    value === null ? [] : { fromMs: atMs, toMs: all[index + 1]?.atMs ?? Infinity, value },
  );
  return clip(periods, windows);
}

/** Joins adjacent periods whose combined length is less than `stepMs`, and keeps their highest value. */
export function coarsened<T extends Period & { readonly value: number }>(periods: readonly T[], stepMs: number): T[] {
  const joined: T[] = [];
  for (const period of periods) {
    const last = joined.at(-1);
    if (last === undefined || period.toMs - last.fromMs > stepMs) joined.push(period);
    else joined.splice(-1, 1, { ...last, toMs: period.toMs, value: Math.max(last.value, period.value) });
  }
  return joined;
}
