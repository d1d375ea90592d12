import { failedTo, OperationError } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { rowsOf } from '../../workload/transfer/member.ts';
import { unreplayableFrom } from '../history/windows.ts';
import { compareContents, countedIn } from '../proof/contents.ts';
import { CheckFailed } from './check-failed.ts';
import { LOG_CONTENTS, measuredIn, ofLog } from './checks.ts';
import { applyLog, loaderOf, locationsOf } from './load.ts';
import { loadVolatileRows } from './load-volatile.ts';
import type { DatabaseRun } from './run.ts';
import type { Recovered } from './state.ts';

/** The database stopped before the end of a log whose checksums were right. */
export class LogCutShort extends OperationError {}

function noteDoubts({ found }: DatabaseRun, doubts: readonly string[]): void {
  if (doubts.length === 0) return;
  const detail = [...new Set(doubts)].join('; ');
  found.checks.push({ name: 'replay', proves: 'contents', result: 'unknown', incomplete: true, detail });
}

/** What shipping found in the pieces that are replayed to their end. */
const knownDoubts = ({ stored, pieces, at }: DatabaseRun): readonly string[] =>
  (at === undefined ? pieces : pieces.slice(0, -1)).flatMap(({ backup }) =>
    unreplayableFrom(stored.backup, backup.status),
  );

export async function loadLog(run: DatabaseRun): Promise<void> {
  const { stored, pieces, journal, found, verify } = run;
  const measured = verify ? measuredIn(run) : undefined;
  const result = await applyLog(run, measured?.marker);
  if (result === undefined) return noteDoubts(run, knownDoubts(run));
  const { counts, markerCounts, doubts = [], progress: _, ...replayed } = result;
  noteDoubts(run, doubts.length > 0 ? doubts : knownDoubts(run));
  const { contents } = stored.backup.status;
  if (verify && counts !== undefined && contents?.objects !== undefined) {
    const outcome = compareContents(contents, [], countedIn(rowsOf(counts)), false);
    found.checks.push({ name: 'base-contents', proves: 'contents', ...outcome });
  }
  if (measured?.contents !== undefined && markerCounts !== undefined) {
    const outcome = compareContents(measured.contents, [], countedIn(rowsOf(markerCounts)), false);
    found.checks.push({ name: LOG_CONTENTS, proves: 'contents', ...ofLog(run, outcome) });
  }
  if (found.checks.some(({ result }) => result === 'failed')) throw new CheckFailed(found.checks);
  const time = pieces.at(-1)!.backup.status.holdsUntil;
  await journal.save({ recovered: { time, ...replayed }, checks: found.checks });
}

export async function recover(run: DatabaseRun): Promise<void> {
  const { context, target, pieces, at, journal } = run;
  const end = pieces.at(-1)?.backup.status.log;
  const values = { ...locationsOf(run), term: end?.term ?? '', at: end === undefined ? '' : (at ?? '') };
  const recovered: Recovered = await loaderOf(run)
    .json(target.commands.recover!, values)
    .catch(failedTo(context, 'the data could not be recovered'));
  // Check that the replay reached the end of the archived log. A database treats the first unreadable record as the end
  // of its log, so damage would otherwise go unnoticed.
  if (end !== undefined && at === undefined && (recovered.position ?? 0) < end.marked)
    throw new LogCutShort(
      `the log extends to ${end.time}, but could only be replayed to ${recovered.time}. Choose an earlier time with --at.`,
    );
  if (recovered.halfDropped?.length) {
    const message = `database ${listed(recovered.halfDropped)} was being dropped where recovery stopped, and is unusable`;
    if (values.at !== '' && run.verify)
      throw new OperationError(
        `${message}. Choose a time before ${recovered.time} with --at, or do without it with --no-verify`,
      );
    context.warn('next-step', `${message}. Drop it again`);
  }
  await loadVolatileRows(run);
  await journal.save({ recovered });
}
