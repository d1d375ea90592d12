// Records the database's log positions before and after a backup. Point-in-time recovery needs them to replay the
// archived log onto that backup.
import { parseTime } from '../../base/time.ts';
import type { Context } from '../base/context.ts';
import type { LogCommands } from '../databases/backup-profile.ts';
import { isLogDriver, type LogDriver } from '../databases/log-driver.ts';
import { cursorSpan, type LogSpan, spanUntil } from './log.ts';
import { logSourceOf } from './log-source.ts';
import { markLog, type Source } from './source.ts';
import type { Member } from './transfer/member.ts';

/**
 * Returns the range of the log that the backup covers. Call it after the data has been copied. `messages` is what the
 * profile's `save` command wrote to stderr.
 */
type Finish = (copy: { readonly messages: string; readonly isConsistent: boolean }) => Promise<LogSpan | undefined>;

async function byCommands(member: Member, { mark }: LogCommands): Promise<Finish> {
  const before = await markLog(member, mark);
  return async () => {
    const after = await markLog(member, mark);
    return after.term === before.term ? spanUntil(before.position, after) : undefined;
  };
}

async function byDriver(member: Member, driver: LogDriver): Promise<Finish | undefined> {
  const source = logSourceOf(member);
  const before = await driver.end(source, [], 'backup');
  if ('unavailable' in before) return undefined;
  return async ({ messages, isConsistent }) => {
    if (!isConsistent) throw new Error('it is a live copy');
    const why = driver.whyNoBase?.(messages);
    if (why) throw new Error(why);
    const after = await driver.end(source, [before.cursor], 'backup');
    if ('unavailable' in after || after.diverged.length > 0) throw new Error('the log was reset during the copy');
    return cursorSpan({ position: parseTime(before.time), cursor: before.cursor }, after);
  };
}

/**
 * Starts recording the backup's position in the log. Call this before the copy. A failure is only a warning, because
 * the backup is useful without a log.
 */
export async function beginSpan(context: Context, { member, commands: { log } }: Source): Promise<Finish> {
  const warn = (error: Error): undefined => {
    context.signal.throwIfAborted();
    context.warn(`point-in-time recovery cannot start from this backup: ${error.message}`);
  };
  const finish = log && (await (isLogDriver(log) ? byDriver(member, log) : byCommands(member, log)).catch(warn));
  return async (copy) => finish?.(copy).catch(warn);
}
