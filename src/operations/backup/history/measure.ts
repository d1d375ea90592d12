// Measures the source at the end of a log piece, so that a restore has something to compare the replayed data with.
import { type Context, SILENT } from '../../base/context.ts';
import { counted } from '../../base/text.ts';
import { containerFor } from '../../members/index.ts';
import { stateIn, surveyOf } from '../../workload/survey.ts';
import { memberOf, rowsOf } from '../../workload/transfer/member.ts';
import { type Backup, sourceBytesOf } from '../format.ts';
import { logSourceOf } from '../log-source.ts';
import { countedContents, recordContents } from '../proof/record-contents.ts';
import type { Source } from '../source.ts';
import type { Measurement } from './measurement-file.ts';
import { isLater } from './windows.ts';

export interface MeasureOptions {
  /** Whether the source is measured, which reads all of its rows. Default: only if it is small. */
  readonly measure?: boolean | undefined;
  readonly valueChecksums?: boolean | undefined;
}

/** A database within these limits is read in a moment, so it is measured in every run. */
const SMALL = { rows: 100_000, objects: 200, bytes: 256 * 2 ** 20 };

const BUDGET_MS = 20_000;
/** How long the log waits for the survey of a profile that has no other way to note the source's state. */
const HEAD_START_MS = 5000;

/**
 * Whether the database was small when it was last seen: in the `previous` piece, or else in the backup. One that could not
 * be read in full does not count as small, so it is left alone until the next backup.
 */
export function isSmall(base: Backup, previous: Backup | undefined): boolean {
  const { contents } = (isLater(previous?.status.holdsUntil, base.status.holdsUntil) ? previous! : base).status;
  if (contents?.unknown !== undefined || contents?.unreadCount !== undefined) return false;
  const { total = Number.NaN, objectCount = Number.NaN } = contents ? { ...base.status.contents, ...contents } : {};
  const bytes = sourceBytesOf(base) + (base.status.databaseFiles?.fileBytes ?? 0);
  return total <= SMALL.rows && objectCount <= SMALL.objects && bytes <= SMALL.bytes;
}

/**
 * Call it once the piece is stored. A measurement with a marker is at a later place in the log than that piece's end.
 * There is none if the database turns out to be small no longer.
 */
export type Measure = () => Promise<Measurement | undefined>;

/** The state of the source took too long to note, so the measurement needs a piece of its own. */
export const POSTPONED = 'postponed';

/** Notes the state of the source, with which a later count can tell the rows that the piece must have. */
async function begin(context: Context, source: Source, valueChecksums: boolean, mostBytes: number): Promise<Measure> {
  const { set, profile, commands, leader, member } = source;
  const container = containerFor(set, profile, leader.pod.spec.containers)!;
  const prepare = async (noted?: string) => {
    const survey = commands.survey === undefined ? null : await surveyOf(member, commands.survey, container);
    if ((survey?.bytes ?? 0) > mostBytes) return undefined;
    return recordContents(context, source, survey && { ...survey, state: noted ?? survey.state }, { valueChecksums });
  };
  // Without a count, the source is read before and after the piece's end instead.
  const noting = commands.fromLeader.count && (commands.state ?? commands.survey);
  const state = noting && stateIn(rowsOf(await member.text(noting)));
  const prepared = state === undefined ? await prepare() : undefined;
  return async () => {
    const count = state === undefined ? prepared : await prepare(state);
    if (count === undefined) return undefined;
    const exact = await commands.log?.measure?.(logSourceOf(member));
    if (exact === undefined) return { contents: await count() };
    return { contents: countedContents(context, rowsOf(exact.counts)), marker: exact.cursor };
  };
}

function whyIncomplete({ contents }: Measurement): string | undefined {
  const unread = contents?.unreadCount;
  return contents?.unknown ?? (unread === undefined ? undefined : `${counted(unread, 'table')} could not be read`);
}

/**
 * Call it before the end of the log is found. Undefined if the source is not to be measured. A failure never keeps the
 * log from being saved.
 */
export async function beginMeasuring(
  context: Context,
  source: Source,
  { measure, valueChecksums = false }: MeasureOptions,
  { isCheap, isLogStored }: { readonly isCheap: boolean; readonly isLogStored: boolean },
): Promise<Measure | typeof POSTPONED | undefined> {
  if (!(measure ?? isCheap)) return undefined;
  const overdue = new AbortController();
  const measuring = { ...context, ...(!measure && SILENT), signal: AbortSignal.any([context.signal, overdue.signal]) };
  const { set, profile, member } = source;
  const limited = { ...source, member: memberOf(measuring, set, profile, member.name) };
  const withinBudget = <T>(work: Promise<T>, ms = BUDGET_MS): Promise<T> => {
    const timer = context.clock.setTimer(ms, () => overdue.abort(new Error(`it took more than ${ms / 1000} s`)));
    return work.finally(() => timer.cancel());
  };
  const warn = (why: string): void =>
    context.warn(
      'fallback',
      `the source could not be measured in full (${why}), so a test cannot verify this piece. Until the next backup, only a run with --measure tries again`,
    );
  const failed = ({ message }: Error): Measurement => {
    context.signal.throwIfAborted();
    warn(message);
    return { contents: { unknown: 'the source could not be measured' } };
  };
  const reported = (measurement: Measurement | undefined): Measurement | undefined => {
    const why = measurement && whyIncomplete(measurement);
    if (why !== undefined) warn(why);
    return measurement;
  };
  const checksums = valueChecksums || isCheap || source.commands.log?.isVerbatim === false;
  // A measurement that the user has asked for may take any time, but not while the log waits for it.
  const afterLog = <T>(work: Promise<T>): Promise<T> => (measure ? work : withinBudget(work));
  const headStartMs = source.commands.state === undefined ? HEAD_START_MS : BUDGET_MS;
  const beginning = begin(measuring, limited, checksums, measure ? Number.POSITIVE_INFINITY : SMALL.bytes);
  return (isLogStored ? afterLog(beginning) : withinBudget(beginning, headStartMs)).then(
    (finish) => () => afterLog(finish()).then(reported, failed),
    (error: Error) => (!isLogStored && overdue.signal.aborted ? POSTPONED : async () => failed(error)),
  );
}
