// The durations in Perdure's own flags and fields. Those that Kubernetes defines have Go's grammar; see time.ts.

const UNIT_MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const;
const PART = String.raw`([0-9]{1,9}(\.[0-9]{1,9})?)(ms|[smhdw])`;

export const DURATION_PATTERN = `^(0|(${PART})+)$`;

/** Parses a duration such as `250ms`, `1.5h`, `1h30m` or `30d` into milliseconds. Returns NaN if the text is malformed. */
export function durationMs(text: string): number {
  if (!new RegExp(DURATION_PATTERN).test(text)) return Number.NaN;
  const parts = [...text.matchAll(new RegExp(PART, 'g'))];
  return parts.reduce((sum, [, count, , unit]) => sum + Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS], 0);
}

/** Like `durationMs`, but a number without a unit means seconds. Only for scenarios, where a mistake deletes nothing. */
export const secondsOrDurationMs = (text: string): number => durationMs(/^[\d.]+$/.test(text) ? `${text}s` : text);
