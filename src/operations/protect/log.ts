// Decides whether a schedule ships the log, and finds out whether a restore test replayed it.
import { whyLogCannotShip } from '../backup/backup-log.ts';
import { openSource } from '../backup/source.ts';
import { BACKUPS } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { workloadOf } from '../workload/database.ts';
import type { Order } from './options.ts';
import { gap } from './reasons.ts';

/** Every three minutes. That leaves a Job two minutes to start and finish within a recovery point of five. */
const LOG_SCHEDULE = '*/3 * * * *';
export const TO_SHIP = `To ship it, run this again with --log-schedule '${LOG_SCHEDULE}'`;

/** The log was asked for, and the database's settings keep it from being shipped. */
export class LogRefused extends OperationError {
  readonly gap: Reason;

  constructor(why: string) {
    super(`${why}\nChange that, or omit --log-schedule`);
    this.gap = gap.NoLogShipping({ why });
  }
}

export async function whyNoLog(context: Context, set: StatefulSet): Promise<string | undefined> {
  return whyLogCannotShip(await openSource(context, await workloadOf(context, set)));
}

/** The log schedule of a new BackupSchedule for which the user chose none, or why it gets none. */
export async function defaultLog(
  context: Context,
  set: StatefulSet,
  { dryRun }: Order,
): Promise<Pick<Order, 'logSchedule' | 'whyNoLog'>> {
  // The check may write a mark to the log, which a dry run must not do.
  const why = dryRun
    ? 'a dry run does not check whether the database allows it. A real run does, and then ships it'
    : await whyNoLog(context, set).catch(({ message }: Error) => message);
  return why === undefined ? { logSchedule: LOG_SCHEDULE } : { whyNoLog: why };
}

/** Whether a restore test of this backup replayed some log, and passed. */
export async function wasReplayed({ client }: Context, namespace: string, path: string | undefined): Promise<boolean> {
  const records = await client.list({ ...BACKUPS, resource: 'restores', namespace }).catch(unlessForbidden);
  return (records?.items ?? []).some(
    ({ spec, status }) => spec.test && spec.path === path && status?.phase === 'Succeeded' && status.logPieces > 0,
  );
}
