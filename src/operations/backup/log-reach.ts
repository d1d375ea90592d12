import { hasItsSize } from './catalog.ts';
import { describedIn } from './description.ts';
import type { Backup } from './format.ts';
import { continues, isAfter, type LogPlace, startOf } from './log.ts';
import { piecesOfLog } from './log-pieces.ts';
import { AccessDenied, type BackupStore } from './stores/store.ts';

/**
 * The maximum number of archived log pieces to check in a restic store. Each read from restic starts a process and
 * takes about a second.
 */
const RESTIC_PIECES = 3;

interface LogReach {
  /** The latest time that can be restored: the end of the last piece before any damage or gap. */
  readonly until: string | undefined;
  /** The first piece that is damaged, or that follows a gap. */
  readonly brokenAt?: string;
}

/**
 * Finds how far the archived log continues after a backup. The log is stored in pieces, and `newest` is how many of the
 * latest pieces to check. The check reads their descriptions and file sizes, but not their content.
 */
export async function logReachOf(
  store: BackupStore,
  backup: Backup,
  newest = Number.POSITIVE_INFINITY,
): Promise<LogReach> {
  const { log } = backup.status;
  if (log === undefined) return { until: undefined };
  const pieces = (await piecesOfLog(store, backup)).filter((each) => isAfter(each, startOf(log)));
  const first = Math.max(0, pieces.length - (store.repository ? Math.min(newest, RESTIC_PIECES) : newest));
  let reach: LogPlace = pieces[first - 1] ?? startOf(log);
  let until: string | undefined;
  for (const { name } of pieces.slice(first)) {
    const piece = await describedIn(store, name).catch((error: unknown) =>
      error instanceof AccessDenied ? undefined : null,
    );
    if (piece === undefined) break;
    const span = piece?.status.log;
    if (!piece || !span || !continues(reach, span) || !(await hasItsSize(store, piece)))
      return { until, brokenAt: name };
    [reach, until] = [span, piece.status.holdsUntil];
  }
  return { until };
}
