// Groups and counts the errors in a database's logs by the database's own severity. It knows no particular error.
import { parseTime, rfc3339 } from '../../../base/time.ts';
import { conditionOf, containersOf, isReady } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import type { ErrorGroup, TimedLog, Triage } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { type ClientDriver, PROBE_USER } from '../../databases/client-driver.ts';
import { managedBy } from '../../databases/day-two.ts';
import { COMMON_FORMAT, type LogEntry, type LogFormat, type Rank } from '../../databases/log-format.ts';

/** An error that is older than this was probably there before the log's window began. */
const NEW_MS = 480_000;
/** An error has stopped if it has not been logged for this long, nor for twice its usual interval. */
const QUIET_MS = 120_000;
const MIN_REPEATS = 3;
/** Members log errors until the last of them has started and the others have noticed. */
const SETTLE_MS = 5000;
const MAX_LINE_LENGTH = 4000;
const MAX_DETAILS = 3;
/** The lines of a stack trace follow their error at once. */
const SAME_ENTRY_MS = 1000;
const LAST_LINES = 3;

const SOUNDS_BAD =
  /\b(fatal|panic|error|exception|denied|forbidden|cannot|can't|could not|unable|failed|invalid|not permitted)\b|\w(Error|Exception)\b/i;

interface Entry extends LogEntry {
  readonly rank: Rank;
  readonly at: number;
  readonly details: string[];
}

export interface RankedGroup extends ErrorGroup {
  readonly rank: Rank;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly hasEnded: boolean;
  /** It still occurs, or it is from a run that has ended. */
  readonly isCurrent: boolean;
  /** It is a problem even if nothing else is wrong. */
  readonly isAlarming: boolean;
}

/** Cuts at a space, because a part of a secret would not be masked. */
const cut = (line: string): string =>
  line.length <= MAX_LINE_LENGTH ? line : line.slice(0, line.lastIndexOf(' ', MAX_LINE_LENGTH));

function entriesIn({ text, hasEnded }: TimedLog, format: LogFormat | undefined): readonly Entry[] {
  const entries: Entry[] = [];
  const lines = text.split('\n').flatMap((line) => {
    const [, time, rest = ''] = /^(\S+) (.*\S)/.exec(cut(line)) ?? [];
    const at = parseTime(time);
    return Number.isNaN(at) ? [] : [{ at, line: rest }];
  });
  const end = lines.at(-1);
  // What a run logged long before its end did not end it.
  const since = hasEnded && end !== undefined ? end.at - QUIET_MS : 0;
  let last: Entry | undefined;
  for (const { at, line } of lines.filter((each) => each.at >= since)) {
    // An indented line continues a statement or a stack trace.
    if (/^\s/.test(line)) continue;
    const parsed = format?.parse(line) ?? COMMON_FORMAT.parse(line);
    if (parsed?.rank === 'detail') {
      // The detail of a failed statement can hold the data of a row.
      if (last?.rank !== 'error') last?.details.push(parsed.message);
    } else if (parsed !== undefined) {
      last = { ...parsed, rank: parsed.rank, at, details: [] };
      entries.push(last);
    } else if (SOUNDS_BAD.test(line)) {
      if (last !== undefined && last.rank !== 'info' && at - last.at < SAME_ENTRY_MS) last.details.push(line);
      else entries.push({ level: '', rank: 'warning', message: line, at, details: [] });
    }
  }
  const errors = entries.filter(
    ({ rank, message }) => rank !== 'info' && !format?.routine?.test(message) && !message.includes(PROBE_USER),
  );
  if (!hasEnded || end === undefined || errors.some(({ rank }) => rank !== 'warning')) return errors;
  // A program that exits without a labelled error usually gives the reason last.
  const message = lines.slice(-LAST_LINES).map(({ line }) => line.trim());
  return [...errors, { level: '', rank: 'warning', message: message.join(' | '), at: end.at, details: [] }];
}

/** Leaves out the warnings of a start that no readiness probe covers. */
function relevantIn(log: TimedLog, pod: Pod, format: LogFormat | undefined): readonly Entry[] {
  const entries = entriesIn(log, format);
  if (log.hasEnded) return entries;
  const { spec, status } = containersOf(pod).find((each) => each.spec.name === log.container) ?? {};
  const startedAt = spec?.readinessProbe === undefined ? parseTime(status?.state?.running?.startedAt) : Number.NaN;
  return entries.filter(({ rank, at }) => !(rank === 'warning' && at - startedAt < SETTLE_MS));
}

/** The text without its numbers, addresses and IDs. */
const shapeOf = ({ level, message }: Entry): string =>
  `${level} ${message.replace(/\b[\da-f]*\d[\da-f]*\b|\d+/gi, '0')}`;

/** Whether an error has come at the pace of the container's probes for as long as the log goes back. */
function isFromProbes(times: readonly number[], log: TimedLog, pod: Pod): boolean {
  const { spec } = containersOf(pod).find((each) => each.spec.name === log.container) ?? {};
  const periods = [spec?.readinessProbe, spec?.livenessProbe].flatMap((probe) =>
    probe === undefined ? [] : (probe.periodSeconds ?? 10) * 1000,
  );
  if (!isReady(pod) || periods.length === 0 || times.length < 2) return false;
  const [first, last] = [times[0]!, times.at(-1)!];
  const readyAt = parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime);
  const start = Math.max(parseTime(log.text.split(' ', 1)[0]), readyAt);
  if (first - start > Math.min(...periods)) return false;
  const expected = periods.map((period) => (last - first) / period);
  return [...expected, expected.reduce((a, b) => a + b)].some(
    (count) => Math.abs(times.length - 1 - count) <= 1 + count / 4,
  );
}

interface Occurrence {
  readonly pod: string;
  readonly hasEnded: boolean;
  readonly entry: Entry;
}

function groupOf(found: readonly Occurrence[], settledAt: number, world: World): RankedGroup {
  const sorted = found.toSorted((a, b) => a.entry.at - b.entry.at);
  const [first, last] = [sorted[0]!.entry, sorted.at(-1)!.entry];
  const interval = (last.at - first.at) / Math.max(1, sorted.length - 1);
  const isRecent = world.now - last.at < Math.max(QUIET_MS, 2 * interval);
  const since = sorted.filter((each) => !each.hasEnded && each.entry.at > settledAt);
  // One event that every member logs is no repetition.
  const pods = [...new Set(sorted.map(({ pod }) => pod))].sort();
  const repeats = Math.max(...pods.map((name) => since.filter(({ pod }) => pod === name).length));
  const hasEnded = sorted.some((each) => each.hasEnded);
  const needed = last.rank === 'fatal' ? 1 : MIN_REPEATS;
  return {
    pods,
    level: last.level,
    message: [last.message, ...last.details.slice(0, MAX_DETAILS)].join(' | '),
    count: sorted.length,
    first: rfc3339(first.at),
    last: rfc3339(last.at),
    firstMs: first.at,
    lastMs: last.at,
    rank: last.rank,
    hasEnded,
    isCurrent: isRecent || hasEnded,
    isAlarming: isRecent && last.rank !== 'warning' && repeats >= needed,
  };
}

/** Whether a server has rejected the address of the pod from which `why` probes, which says nothing about clients. */
export function rejectsOwnAddress(message: string, pod: Pod | undefined, driver: ClientDriver | undefined): boolean {
  const [, address] = driver?.rejectsAddress?.exec(message) ?? [];
  return address !== undefined && address === pod?.status.podIP;
}

/** The errors of a database, or of one of its pods, without what a Ready member logged while it started. */
export function errorsOf(triage: Triage, world: World, only?: string): readonly RankedGroup[] {
  const { log: format, client } = managedBy(triage.profile)?.diagnosis ?? {};
  const isOwnAttempt = ({ message }: Entry, pod: Pod): boolean => rejectsOwnAddress(message, pod, client);
  const readyAt = (pod: Pod): number =>
    isReady(pod) ? parseTime(conditionOf(pod, 'Ready')?.lastTransitionTime) || 0 : 0;
  const pods = triage.logs.flatMap(({ pod }) => world.pod(triage.namespace, pod) ?? []);
  const settledAt = Math.max(0, ...pods.map(readyAt)) + SETTLE_MS;
  const groups = new Map<string, Occurrence[]>();
  for (const log of triage.logs) {
    const pod = world.pod(triage.namespace, log.pod);
    if (pod === undefined || (only !== undefined && log.pod !== only)) continue;
    const shapes = new Map<string, Entry[]>();
    for (const entry of relevantIn(log, pod, format))
      if ((log.hasEnded || entry.at > readyAt(pod)) && !isOwnAttempt(entry, pod))
        append(shapes, shapeOf(entry), [entry]);
    for (const [shape, entries] of shapes) {
      const times = entries.map(({ at }) => at);
      if (log.hasEnded || !isFromProbes(times, log, pod))
        append(
          groups,
          shape,
          entries.map((entry) => ({ pod: log.pod, hasEnded: log.hasEnded, entry })),
        );
    }
  }
  const counted = triage.counted
    .filter((group) => only === undefined || group.pods.includes(only))
    .map(
      (group): RankedGroup => ({
        ...group,
        rank: 'error',
        firstMs: world.now,
        lastMs: world.now,
        hasEnded: false,
        isCurrent: true,
        isAlarming: group.count >= MIN_REPEATS,
      }),
    );
  return [...[...groups.values()].map((found) => groupOf(found, settledAt, world)), ...counted].toSorted(
    byRelevance(world),
  );
}

/**
 * Current errors come first, and among them the fatal ones, then the new ones. The earliest error is more often the
 * cause than the result. Warnings come last, the most frequent and then the latest first.
 */
function byRelevance(world: World): (a: RankedGroup, b: RankedGroup) => number {
  const classOf = ({ isCurrent, rank, first }: RankedGroup): number =>
    (isCurrent ? 0 : 4) + (rank === 'fatal' ? 0 : rank === 'warning' ? 3 : world.since(first) < NEW_MS ? 1 : 2);
  return (a, b) =>
    classOf(a) - classOf(b) ||
    (a.rank === 'warning' ? b.count - a.count || b.lastMs - a.lastMs : a.firstMs - b.firstMs);
}

function append<T>(lists: Map<string, T[]>, key: string, items: readonly T[]): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [...items]);
  else list.push(...items);
}
