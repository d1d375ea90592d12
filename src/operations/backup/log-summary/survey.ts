// Reads a workload's whole history, and summarizes it for the log runs that follow.

import { parseTime } from '../../../base/time.ts';
import type { RecoveryWindow } from '../../base/backup-schedule.ts';
import type { Context } from '../../base/context.ts';
import { isAfter, startOf } from '../../databases/log/span.ts';
import { backupsIn } from '../catalog.ts';
import type { Backup } from '../format.ts';
import { historiesOf, isUsable, RECENT_PIECES, readReaches } from '../history/histories.ts';
import type { Reach } from '../history/windows.ts';
import { earliest, hasLength } from '../history/windows.ts';
import type { SetOfLog } from '../log-pieces.ts';
import { piecesOfLog } from '../log-pieces.ts';
import { byAge } from '../retention.ts';
import type { BackupStore } from '../stores/store.ts';
import { AccessDenied } from '../stores/store.ts';
import { DAY_MS } from './recall.ts';
import { SummarySlots } from './slots.ts';
import type { LogSummary } from './summary.ts';
import { piecePrefixOf, thinned } from './summary.ts';

interface Survey {
  readonly reaches: readonly Reach[];
  readonly windows: readonly RecoveryWindow[];
  /** Only a log that continues the newest backup has one. */
  readonly summary?: LogSummary;
}

export async function surveyLog(store: BackupStore, set: SetOfLog, now: number): Promise<Survey> {
  const all = byAge((await backupsIn(store, set.statefulSet)).map(({ backup }) => backup));
  const own = all.filter(({ spec }) => spec.uid === set.uid && spec.method === undefined);
  const [newest] = own;
  const pieces = newest === undefined ? [] : await piecesOfLog(store, newest);
  const reaches = await readReaches(store, all, RECENT_PIECES);
  const histories = await historiesOf(store, all, reaches);
  const { windows = [] } = histories.find(({ backups }) => backups.includes(newest?.metadata.name ?? '')) ?? {};
  const [span, last] = [newest?.status.log, pieces.at(-1)];
  if (newest === undefined || span === undefined || last === undefined) return { reaches, windows };

  const bases = own.filter(({ status }) => status.log?.database === span.database);
  const open: Reach[] = [];
  for (const each of reaches)
    if (bases.includes(each.base) && each.reason === 'NotShipped' && (await isUsable(store, each.base)))
      open.push(each);
  const isOpen = (backup: Backup): boolean => open.some(({ base }) => base === backup);
  if (!isOpen(newest)) return { reaches, windows };
  const reached = bases.find(({ status }) => isAfter(last, startOf(status.log!)));
  const concerned = bases.filter((each) => each === reached || !isAfter(last, each.status.log!));
  const needed = pieces.slice(
    Math.max(
      0,
      pieces.findLastIndex((each) => !isAfter(each, startOf(span))),
    ),
  );
  const summary: LogSummary = {
    version: 1,
    writtenAt: now,
    seen: all
      .filter(({ status }) => parseTime(status.holdsUntil) > now - 2 * DAY_MS)
      .map(({ metadata }) => metadata.name),
    bases: concerned.map((each) => ({ name: each.metadata.name, isOpen: isOpen(each) })),
    pieces: thinned(needed.map(({ name }) => name.slice(piecePrefixOf(newest).length))),
    audited: 0,
    windows,
    openFrom: earliest(...open.map((each) => (hasLength(each) ? each.until : each.from))),
  };
  return { reaches, windows, summary };
}

/** Call it after a backup or retention, so that the next log run need not read the whole log. It never rejects. */
export async function renewSummary(
  { clock, random, warn }: Context,
  store: BackupStore,
  set: SetOfLog,
): Promise<Partial<Pick<Survey, 'windows'>>> {
  try {
    const slots = await SummarySlots.of(store, set, random);
    if (!slots.isInUse) return {};
    await slots.open();
    const { windows, summary } = await surveyLog(store, set, clock.now());
    await slots.close(summary);
    // The bucket may be locked, or the credentials may not delete. The next backup tries again.
    await slots.removeEarlier().catch(() => {});
    return { windows };
  } catch (error) {
    if (!(error instanceof AccessDenied))
      warn('fallback', `the summary of the log was not renewed: ${(error as Error).message}`);
    return {};
  }
}
