// Decides whether a schedule ships the log, and finds out whether a restore test replayed it.
import { BACKUPS } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import type { LogSetting } from '../databases/log/settings.ts';
import { readLogNeeds } from './log-settings.ts';
import type { Order } from './options.ts';
import { isLogOpen, type ProtectFacts, shipsLog } from './plan.ts';
import { gap } from './reasons.ts';

/** Every three minutes. That leaves a Job two minutes to start and finish within a recovery point of five. */
const LOG_SCHEDULE = '*/3 * * * *';

/** The log was asked for, and the database's settings keep it from being shipped. */
export class LogRefused extends OperationError {
  readonly gap: Reason;

  constructor(why: string) {
    super(`${why}\nChange that, or omit --log-schedule`);
    this.gap = gap.NoLogShipping({ why });
  }
}

interface LogChoice extends Pick<Order, 'logSchedule' | 'whyNoLog'> {
  readonly settings: readonly LogSetting[];
  readonly gaps: readonly Reason[];
}

/**
 * Decides on the log schedule if the user has not, and finds the settings that the log needs.
 * @throws LogRefused if the user asked for a log that cannot be shipped
 */
export async function chooseLog(context: Context, order: Order, facts: ProtectFacts): Promise<LogChoice> {
  const isOpen = isLogOpen(order, facts);
  const nothing = { settings: [], gaps: [] };
  if (!isOpen && !shipsLog(order, facts)) return nothing;
  const chosen = isOpen && { logSchedule: LOG_SCHEDULE };
  const needs = facts.awaitsShell
    ? undefined
    : await readLogNeeds(context, facts, order.dryRun).catch(({ message }: Error) => ({ obstacle: message }));
  context.signal.throwIfAborted();
  if (needs === undefined)
    return { ...nothing, ...chosen, gaps: [gap.NotChecked({ what: 'whether the log can be shipped' })] };
  if ('settings' in needs) return { ...nothing, ...chosen, ...needs };
  const why = needs.obstacle;
  if (isOpen) return { ...nothing, whyNoLog: why };
  if (order.logSchedule !== undefined && !order.dryRun) throw new LogRefused(why);
  return { ...nothing, gaps: [gap.NoLogShipping({ why })] };
}

/** Whether a restore test of this backup replayed some log, and passed. */
export async function wasReplayed({ client }: Context, namespace: string, path: string | undefined): Promise<boolean> {
  const records = await client.list({ ...BACKUPS, resource: 'restores', namespace }).catch(unlessForbidden);
  return (records?.items ?? []).some(
    ({ spec, status }) => spec.test && spec.path === path && status?.phase === 'Succeeded' && status.logPieces > 0,
  );
}
