// A restored database may back up into its source's store only if the source is gone. Otherwise restores would take
// the backups of either, and retention would delete those of both. Another cluster can be observed only in the store.

import { parseTime, rfc3339 } from '../../base/time.ts';
import { describedIn } from '../backup/description.ts';
import type { Backup } from '../backup/format.ts';
import { historyIdOf, namesakesOf } from '../backup/history/histories.ts';
import { Histories } from '../backup/history/rivals.ts';
import { piecesOfLog } from '../backup/log-pieces.ts';
import { byAge } from '../backup/retention.ts';
import type { StoredBackup } from '../backup/stored.ts';
import { type BackupStore, presentOf } from '../backup/stores/store.ts';
import type { ScheduleSpec } from '../base/backup-schedule.ts';
import { type Context, OperationError, pause } from '../base/context.ts';
import { timeAfter } from '../base/schedule-times.ts';

/** How long a Job may take to ship the log. */
const RUN_MS = 2 * 60_000;
const LONGEST_WAIT_MS = 10 * 60_000;
const POLL_MS = 10_000;
export const TO_REHEARSE =
  'For a rehearsal, give the restored database its own store, with --protect-store or in its BackupSchedule';

const TO_CUT_OVER = 'To move it here, run "perdure switchover" with --to-context. To rehearse, add --test';

/** The source's newest backup or log piece. */
export interface LastWrite {
  readonly time: number;
  /** The time of its newest log piece. */
  readonly logTime?: number | undefined;
  /** The ID of the history that has it. */
  readonly history?: string;
}

async function lastWriteAmong(store: BackupStore, own: readonly Backup[]): Promise<LastWrite> {
  const newest = own[0]!;
  const base = own.find(({ status }) => status.log !== undefined);
  const last = base && (await piecesOfLog(store, base)).at(-1);
  const piece = last && (await describedIn(store, last.name).catch(() => undefined));
  const logTime = piece && parseTime(piece.status.holdsUntil);
  return { time: Math.max(parseTime(newest.status.holdsUntil), logTime ?? 0), logTime, history: historyIdOf(newest) };
}

/** Looks at every workload that goes back to the backup's database, except for `heir`, the UID of the restored one. */
export async function lastWriteOf(stored: StoredBackup, heir?: string): Promise<LastWrite> {
  const [store, { backup }] = [presentOf(stored.store), stored];
  const all = byAge([backup, ...(await namesakesOf(store, backup))]);
  const related = new Histories(all, [], [], undefined).relativesOf([backup]).flat();
  let latest: LastWrite = { time: 0 };
  for (const uid of new Set(related.map(({ spec }) => spec.uid))) {
    if (heir !== undefined && uid === heir) continue;
    const write = await lastWriteAmong(
      store,
      related.filter(({ spec }) => spec.uid === uid),
    );
    if (write.time > latest.time) latest = write;
  }
  return latest;
}

/** The time by which a running source writes to the store again. Null if that is unknown, or too far off to wait for. */
export function nextWriteBy({ time, logTime }: LastWrite, spec: ScheduleSpec | undefined, now: number): number | null {
  if (logTime === undefined || spec?.log === undefined || spec.suspend) return null;
  const shippedBy = (after: number): number => (timeAfter(spec, 'log', after) ?? Number.POSITIVE_INFINITY) + RUN_MS;
  // A source that took a backup while its log was overdue is silent even while it runs.
  const wasShipping = time <= shippedBy(logTime);
  return wasShipping && shippedBy(time) <= now + LONGEST_WAIT_MS ? shippedBy(time) : null;
}

/** Watches the store until `deadline`. @throws OperationError if the source has written to it since `before` */
export async function confirmSilence(
  context: Context,
  stored: StoredBackup,
  before: LastWrite,
  deadline: number,
  { heir, isServing }: { readonly heir?: string | undefined; readonly isServing: boolean },
): Promise<void> {
  if (deadline > context.clock.now()) {
    const confirm = `confirm that its source ships no more log (until ${rfc3339(deadline)})`;
    const description = isServing ? `the database is up; ${confirm}` : `${confirm}; --source-is-gone skips this`;
    context.report({ kind: 'step', step: 'source', description });
    context.report({ kind: 'waiting', reason: 'nothing new in the store' });
  }
  for (;;) {
    const leftMs = deadline - context.clock.now();
    const { time, logTime } = await lastWriteOf(stored, heir);
    if (time > before.time)
      throw new OperationError(
        `its source is still running, and wrote to ${stored.store.address('')} at ${rfc3339(time)}. ${isServing ? TO_REHEARSE : TO_CUT_OVER}`,
      );
    if (leftMs <= 0 && before.logTime !== undefined && logTime === undefined)
      throw new OperationError('the last log piece cannot be read, so its source may still be running. Try again');
    if (leftMs <= 0) return;
    await pause(context, Math.min(POLL_MS, leftMs));
  }
}
