// Finds the log that continues some data: that of its own workload, and then that of each standby that was promoted.

import { OperationError } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { chainOf, endOf, isAfter, type LogPlace, type LogSpan, startOf } from '../../databases/log/span.ts';
import { hasItsFiles } from '../history/links.ts';
import { replacementOf, type Takeover } from '../history/takeovers.ts';
import { completePieces } from '../log-pieces.ts';
import { openBackup, type StoredBackup } from '../stored.ts';
import type { Obstacle, Position } from './record.ts';
import type { Site } from './session.ts';

/** The pieces of one workload's log, and the position from which they continue. */
export interface Leg {
  readonly from: Position;
  readonly pieces: readonly StoredBackup[];
}

export interface Route {
  readonly legs: readonly Leg[];
  /** Where the data is after all legs. */
  readonly end: Position;
  /** Why the store has later writes that the route does not reach. */
  readonly obstacle?: Obstacle | undefined;
}

/** The descriptions of this many pieces are read at once. */
const CONCURRENT_READS = 16;

export const positionOf = ({ name, backup: { spec, status } }: StoredBackup): Position => ({
  uid: spec.uid ?? '',
  span: name.startsWith('log.') ? endOf(status.log!) : status.log!,
  entry: name,
  holdsUntil: status.holdsUntil,
});

const spanOf = ({ backup }: StoredBackup): LogSpan => backup.status.log!;
const isSamePlace = (a: LogPlace, b: LogPlace): boolean => a.term === b.term && a.to === b.to;
const gap = (message: string): Obstacle => ({ reason: 'LogGap', message });

/** The pieces that can be read, up to the first that cannot. */
async function readPieces({ store, keyFile }: Site, pieces: Awaited<ReturnType<typeof completePieces>>) {
  const open = async (piece: (typeof pieces)[number]): Promise<StoredBackup> => {
    if (!hasItsFiles(piece)) throw new OperationError(`${store.address(piece.name)} has lost a file`);
    const opened = await openBackup(store, piece.name, keyFile);
    if (opened.backup.metadata.name === piece.name && opened.backup.status.log !== undefined) return opened;
    throw new OperationError(`${opened.address} is not a piece of this log`);
  };
  const read: StoredBackup[] = [];
  for (let start = 0; start < pieces.length; start += CONCURRENT_READS)
    for (const each of await Promise.allSettled(pieces.slice(start, start + CONCURRENT_READS).map(open))) {
      if (each.status === 'rejected')
        return { read, obstacle: { reason: 'LogUnreadable', message: each.reason.message } };
      read.push(each.value);
    }
  return { read };
}

/** Which of the pieces after `from` can be replayed onto it. */
export function continuing(
  from: Position,
  all: readonly StoredBackup[],
): Pick<Leg, 'pieces'> & Pick<Route, 'obstacle'> {
  const lacksData = ({ backup: { status } }: StoredBackup): boolean =>
    from.span.from < (status.unreplayable?.before ?? 0);
  const unreplayable = all.find(lacksData);
  const replayable = unreplayable === undefined ? all : all.slice(0, all.indexOf(unreplayable));
  const { count, endsAt } = chainOf(from.span, replayable.map(spanOf));
  // A replay can pause only at a mark that is ahead of the data.
  const last = replayable.slice(0, count).findLastIndex((each) => spanOf(each).marked > from.span.to);
  const pieces = replayable.slice(0, last + 1);
  if (endsAt === 'gap') {
    const time = pieces.at(-1)?.backup.status.holdsUntil ?? from.holdsUntil;
    return {
      pieces,
      obstacle: gap(`the log after ${time} is missing, or a failover has discarded writes from before it`),
    };
  }
  const reasons = unreplayable?.backup.status.unreplayable?.reasons;
  return { pieces, obstacle: reasons && gap(`a replay would not give the same data: ${listed(reasons, 3)}`) };
}

async function legFrom(site: Site, statefulSet: string, from: Position, until: LogPlace | undefined) {
  const all = await completePieces(site.store, { statefulSet, uid: from.uid }, from.span.database);
  const wanted = all.filter((each) => isAfter(each, startOf(from.span)) && !isAfter(each, until ?? each));
  const { read, obstacle: unread } = await readPieces(site, wanted);
  const { pieces, obstacle = unread } = continuing(from, read);
  return { leg: { from, pieces }, obstacle };
}

/** The position from which the log of the standby that was promoted at `end` begins. */
async function crossing(
  site: Site,
  statefulSet: string,
  end: Position,
  takeover: Takeover,
): Promise<Position | Obstacle> {
  const { by, fork, time } = takeover;
  const isAtFork = fork?.uid === end.uid && isSamePlace(fork, end.span);
  if (!isAtFork) return { reason: 'SourceReplaced', message: `another database has replaced its source at ${time}` };
  const first = (await completePieces(site.store, { statefulSet, uid: by }, end.span.database)).slice(0, 1);
  const { read, obstacle } = await readPieces(site, first);
  if (read[0]?.backup.status.opensLog) return positionOf(read[0]);
  return obstacle ?? gap(`the store lacks the beginning of the log of the standby that was promoted at ${time}`);
}

export async function routeFrom(
  site: Site,
  statefulSet: string,
  start: Position,
  takeovers: readonly Takeover[],
): Promise<Route> {
  const legs: Leg[] = [];
  for (let from = start; ; ) {
    const takeover = replacementOf(takeovers, from.uid);
    const fork = takeover?.fork?.uid === from.uid ? takeover.fork : undefined;
    const { leg, obstacle } = await legFrom(site, statefulSet, from, fork);
    legs.push(leg);
    const last = leg.pieces.at(-1);
    const end = last === undefined ? from : positionOf(last);
    if (obstacle !== undefined || takeover === undefined) return { legs, end, obstacle };
    const next = await crossing(site, statefulSet, end, takeover);
    if ('reason' in next) return { legs, end, obstacle: next };
    from = next;
  }
}
