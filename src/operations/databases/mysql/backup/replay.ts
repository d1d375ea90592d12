// Replays the archived binary log onto a loaded backup, or onto a standby.
import type { ReplayAccess, Replayed } from '../../log-driver.ts';
import { shell } from '../../shell/script.ts';
import type { Flavor } from '../client.ts';
import { type GtidSet, isWithin, union } from '../gtid-set.ts';
import { parseGtids } from './events.ts';
import measureQueries from './measure-queries.sh?raw' with { type: 'text' };
import { cursorAfter, placeOf } from './place.ts';
import { countsIn, rowsIn, valueIn } from './printed.ts';
import { type Relayed, type Replay, relayLog, type Step, wholeSecond } from './relay-log.ts';
import replayScript from './replay.sh?raw' with { type: 'text' };
import { replayInput } from './replay-input.ts';
import { onFiles, provideHeader, WORK } from './scripts.ts';
import tables from './tables.sh?raw' with { type: 'text' };

const UNORDERED =
  'the timestamps in the binary log go backwards near --at, as after SET timestamp or a very slow statement, so recovery may have stopped too early or too late';
const rerun = (statement: string): string =>
  `the binary log has only the text of "${statement}", so the replay may have computed other values than the source. A backup taken after that statement has the right ones`;

const gtidsAt = (cursor: string): GtidSet => parseGtids(placeOf(cursor).gtids);
const isOfMariadb = (source: string): boolean => /^\d+-\d+$/.test(source);

/** The number of the last transaction of a source. In MariaDB, the servers of replication domain 0 share one sequence. */
function lastNumberOf(source: string, gtids: GtidSet): bigint {
  const isSame = (other: string): boolean => (isOfMariadb(source) ? other.startsWith('0-') : other === source);
  const ends = [...gtids].flatMap(([other, intervals]) => (isSame(other) ? intervals.at(-1)![1] : []));
  return ends.reduce((a, b) => (a > b ? a : b), 0n);
}

/** Whether the data has a transaction that is later than `place`. A MariaDB position names only its last server. */
function isPast(data: GtidSet, place: GtidSet): boolean {
  const [source] = data.keys();
  const hasOneDomain = [...data.keys()].every((each) => isOfMariadb(each) && each.startsWith('0-'));
  if (source === undefined || !hasOneDomain) return !isWithin(data, place);
  return lastNumberOf(source, data) > lastNumberOf(source, place);
}

/** The GTID after which the replayed transactions are numbered. */
function lastOf(logged: GtidSet): Replay['last'] {
  const [source] = [...logged.keys()].filter((each) => !each.includes(':')).sort();
  if (source === undefined) throw new Error('the restored server has no GTIDs');
  return { source, number: lastNumberOf(source, logged) };
}

/** The source's transactions that are known to be in the data, and the GTIDs that the server has logged itself. */
async function startOf(flavor: Flavor, access: ReplayAccess): Promise<{ snapshot: GtidSet; logged: GtidSet }> {
  if (access.own !== undefined) {
    await provideHeader(flavor, access);
    return { snapshot: gtidsAt(access.from), logged: gtidsAt(access.own) };
  }
  const loaded = await access.text(shell([`grep -aE '^perdure-(snapshot|logged)' ${WORK}/results`]));
  return {
    snapshot: parseGtids(valueIn(loaded, 'perdure-snapshot')),
    logged: parseGtids(valueIn(loaded, 'perdure-logged')),
  };
}

export async function replay(flavor: Flavor, access: ReplayAccess): Promise<Replayed> {
  const { snapshot, logged } = await startOf(flavor, access);
  const restored = union(gtidsAt(access.from), snapshot);
  const archived = gtidsAt(access.to);
  const measured = access.marker === undefined ? undefined : gtidsAt(access.marker);
  const precedesBackup = measured !== undefined && isWithin(measured, restored) && isPast(snapshot, measured);
  const marker = precedesBackup ? undefined : measured;
  const last = lastOf(logged);
  const at = access.at && (isOfMariadb(last.source) ? wholeSecond(access.at) : access.at);
  let relayed!: Relayed;
  async function* steps(): AsyncGenerator<Step> {
    relayed = yield* relayLog({ pieces: access.pieces, restored, archived, last, at, marker });
  }
  const isResumed = `is_resumed=${access.own === undefined ? '' : 'true'}`;
  await access.feed(onFiles(flavor, 'replay', isResumed, tables, measureQueries, replayScript), replayInput(steps()));
  const { count, isUnordered, doubtful } = relayed;
  const doubts = [...(isUnordered ? [UNORDERED] : []), ...(doubtful === undefined ? [] : [rerun(doubtful)])];
  const result = await access.text(shell([`cat ${WORK}/replayed`]));
  const markerCounts = rowsIn(result, 'marker').length > 0 ? countsIn(result) : undefined;
  const progressTo = (own: GtidSet): Pick<Replayed, 'progress'> =>
    at ? {} : { progress: { reached: cursorAfter(union(restored, archived)), own: cursorAfter(own) } };
  if (count === 0) return { until: at, doubts, markerCounts, ...progressTo(logged) };
  const applied = Math.max(0, Number(lastNumberOf(last.source, parseGtids(valueIn(result, 'applied'))) - last.number));
  if (applied !== count)
    throw new Error(
      `the server applied ${applied} of ${count} transactions. ${rowsIn(result, 'error').slice(-3).join(' ')}`,
    );
  const notes = rowsIn(result, 'note').map(String);
  if (/^\d+\t\d+\t\d+\t/m.test(result))
    notes.push('XA transactions were prepared where recovery stopped. See XA RECOVER');
  return { until: at, notes, doubts, markerCounts, ...progressTo(parseGtids(valueIn(result, 'state'))) };
}
