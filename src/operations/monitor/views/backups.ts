import { parseTime } from '../../../base/time.ts';
import { isReachablePath, TASKS } from '../../base/backup-schedule.ts';
import { NOTHING_OBSERVED, type StatefulSet } from '../../base/observed.ts';
import { quoter } from '../../base/quote.ts';
import { shellQuote } from '../../base/text.ts';
import { backupsOf, recordsOf, restoresOf, summaryOf } from '../backup-records.ts';
import type { Backups, Scope, SetBackups } from '../types.ts';
import { setsIn, type ViewContext } from './context.ts';

const MAX_SETS = 100;
const MAX_RECORDS = 100;

function backupsOfSet(set: StatefulSet, { cache, flags: { reach = '' } }: ViewContext): SetBackups {
  const { namespace = '', name = '' } = set.metadata;
  const quote = quoter({ ...NOTHING_OBSERVED, pods: cache.ofSet('pods', set) });
  const records = recordsOf(set, cache);
  const backups = backupsOf(set, records).map((backup) => ({ ...backup, path: quote(backup.path) }));
  const { schedules } = records;
  const path = backups[0]?.path;
  const key = schedules.some(({ spec }) => spec.encryptionKey) ? ' --key-file KEY_FILE' : '';
  const test = isReachablePath(path) ? `perdure restore ${shellQuote(path)} --test${key}${reach}` : undefined;
  return {
    namespace,
    name,
    summary: summaryOf(set, records),
    backups: backups.slice(0, MAX_RECORDS),
    restores: restoresOf(records, quote).slice(0, MAX_RECORDS),
    schedules: schedules.map(({ metadata, spec, status }) => ({
      name: metadata.name ?? '',
      schedule: spec.backup.schedule,
      suspended: spec.suspend === true,
      windows: (status?.windows ?? [])
        .map(({ from, until }) => ({ fromMs: parseTime(from), toMs: parseTime(until) }))
        .filter(({ fromMs, toMs }) => toMs > fromMs),
      errors: TASKS.flatMap((task) => {
        const error = status?.tasks?.[task]?.error;
        return error === undefined ? [] : `${task}: ${quote(error)}`;
      }),
    })),
    commands: { backup: `perdure backup ${shellQuote(`sts/${name}`)} STORE -n ${shellQuote(namespace)}${reach}`, test },
  };
}

/** Builds the backups view from the Backup and Restore objects in the cluster, without reading any backup store. */
export function backupsView(scope: Scope, context: ViewContext): Backups | undefined {
  const { cache } = context;
  const hasData = (set: StatefulSet): boolean =>
    scope.name !== undefined ||
    Boolean(set.spec.volumeClaimTemplates?.length) ||
    cache.ofSet('backups', set).length > 0;
  const sets = setsIn(scope, context).filter(hasData);
  if (!cache.isComplete) return undefined;
  const unreadable = cache.problemOf('backups');
  if (unreadable !== undefined) return { unreadable, sets: [], more: 0 };
  return {
    sets: sets.slice(0, MAX_SETS).map((set) => backupsOfSet(set, context)),
    more: Math.max(0, sets.length - MAX_SETS),
  };
}
