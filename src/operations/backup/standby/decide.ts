// Decides whether a standby can follow its source, or has to be loaded again from a backup.

import { parseTime } from '../../../base/time.ts';
import { listed } from '../../base/text.ts';
import { follows } from '../../databases/log/span.ts';
import type { Backup } from '../format.ts';
import { descendsFrom, type Takeover } from '../history/takeovers.ts';
import { isLater } from '../history/windows.ts';
import type { Copy, Obstacle } from './record.ts';
import type { Route } from './route.ts';

/** A backup may be this far ahead of the log before the log counts as broken. */
const SHIPPING_MS = 150_000;
const MOST_FAILURES = 3;
const MOST_DOUBTS = 10;

/** Data can be continued only by a server that agrees in this. A log driver's replay needs the very same version. */
export const formatOf = ({ status }: Backup): string => String(status.log?.cursors ? status.version : status.format);

/** Whether it is unknown what a copy has. Only a log of integer positions can be replayed twice. */
export const isSpoiled = ({ isChanging, position }: Copy): boolean =>
  isChanging === true && position.span.cursors !== undefined;

/** Records why a copy may differ from its source. */
export function doubted(copy: Copy, found: readonly string[]): Copy {
  const doubts = [...new Set([...(copy.doubts ?? []), ...found])].slice(0, MOST_DOUBTS);
  return doubts.length === 0 ? copy : { ...copy, doubts, doubtedAt: copy.doubtedAt ?? copy.position.holdsUntil };
}

export interface Facts {
  /** The backup that a restore would take. */
  readonly base: Backup;
  readonly takeovers: readonly Takeover[];
  readonly copy: Copy;
  readonly route: Route;
}

/** Why the copy would lack data that the store has, even after its route. */
export function obstacleOf({ base, takeovers, copy, route }: Facts): Obstacle | undefined {
  const { end, legs } = route;
  const { metadata, spec, status } = base;
  const isSameLog = descendsFrom(takeovers, end.uid, spec.uid) && status.log?.database === end.span.database;
  if (!isSameLog || formatOf(base) !== copy.format)
    return {
      reason: 'SourceChanged',
      message: `its log does not lead to ${metadata.name}, as after a restore, an upgrade or a migration of its source`,
    };
  if (route.obstacle !== undefined) return route.obstacle;
  const isAfterFailover = end.uid === spec.uid && status.log!.term > end.span.term;
  if (isAfterFailover && !follows(end.span, status.log!))
    return { reason: 'LogGap', message: `a failover before ${metadata.name} has discarded writes that it has` };
  const isOlderBackup = !end.entry.startsWith('log.') && end.entry !== metadata.name;
  if (isOlderBackup || parseTime(status.holdsUntil) > parseTime(end.holdsUntil) + SHIPPING_MS)
    return { reason: 'LogGap', message: `the log does not reach ${metadata.name}` };
  const hasMoreLog = legs.length > 1 || legs.some(({ pieces }) => pieces.length > 0);
  if (copy.isSealed && hasMoreLog)
    return { reason: 'PromotionAbandoned', message: 'its promotion was begun, and its source has written since' };
  if (copy.doubts?.length) return { reason: 'ReplayDoubtful', message: listed(copy.doubts, 2) };
  if ((copy.failures ?? 0) >= MOST_FAILURES)
    return { reason: 'ReplayFailing', message: `its log could not be replayed after ${copy.position.holdsUntil}` };
  return undefined;
}

/** Whether loading the backup, and then `fresh`, overcomes the obstacle. It never takes a standby back in time. */
export function isWorthSeeding({ base, copy, route }: Facts, { reason }: Obstacle, fresh: Route): boolean {
  // An earlier backup would get the same log, and would lack the same unlogged writes.
  if (['ReplayDoubtful', 'ReplayFailing'].includes(reason))
    return isLater(base.status.holdsUntil, copy.doubtedAt ?? copy.seededFrom);
  if (reason === 'PromotionAbandoned') return true;
  return (
    isLater(fresh.end.holdsUntil, route.end.holdsUntil) ||
    (fresh.obstacle === undefined && !isLater(route.end.holdsUntil, fresh.end.holdsUntil))
  );
}
