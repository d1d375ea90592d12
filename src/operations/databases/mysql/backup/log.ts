// Point-in-time recovery from the binary log.
import {
  LogBroken,
  type LogDriver,
  type LogSource,
  type Measurement,
  type ReplayAccess,
  type Replayed,
} from '../../log-driver.ts';
import { shell } from '../../shell/script.ts';
import type { Flavor } from '../client.ts';
import { formatGtidSet, type GtidSet, isWithin, sizeOf, subtract, union } from '../gtid-set.ts';
import type { Coordinates } from '../server.ts';
import type { LastWrite } from './commit-times.ts';
import { parseGtids } from './events.ts';
import logEnd from './log-end.sh?raw' with { type: 'text' };
import logRead from './log-read.sh?raw' with { type: 'text' };
import logTables from './log-tables.sh?raw' with { type: 'text' };
import measureScript from './measure.sh?raw' with { type: 'text' };
import measureQueries from './measure-queries.sh?raw' with { type: 'text' };
import { MAX_REASONS, pieceOf } from './piece.ts';
import { type Relayed, relayLog, type Step, wholeSecond } from './relay-log.ts';
import replayScript from './replay.sh?raw' with { type: 'text' };
import { replayInput } from './replay-input.ts';
import { inServer, LARGE_VALUES, onFiles } from './scripts.ts';
import tables from './tables.sh?raw' with { type: 'text' };

/** A position in the binary log, stored as JSON in a cursor. Only `gtids` is meaningful on another server. */
interface Place extends Coordinates {
  readonly gtids: string;
  readonly server: string;
  /**
   * A checksum of the bytes before the offset, used to detect a rewritten log. GTIDs cannot show a rewrite, because a
   * server that has lost the end of its log reuses the lost GTIDs for new transactions.
   */
  readonly checksum: string;
  /**
   * Where the next read starts. This is earlier than `file` and `offset` if the log held uncommitted transactions when
   * `gtids` was read.
   */
  readonly resume?: Coordinates;
}

const FIRST_EVENT = 4;
const WORK = '/perdure-restore/mysql';
const UNORDERED =
  'the timestamps in the binary log go backwards near --at, as after SET timestamp or a very slow statement, so recovery may have stopped too early or too late';
const rerun = (statement: string): string =>
  `the binary log has only the text of "${statement}", so the replay may have computed other values than the source. A backup taken after that statement has the right ones`;

const placeOf = (cursor: string): Place => JSON.parse(cursor);
const keyOf = ({ file, offset }: Coordinates): string => `${file}:${offset}`;

const rowsIn = (text: string, kind: string): readonly (readonly string[])[] =>
  text.split('\n').flatMap((line) => (line.startsWith(`${kind}\t`) ? [line.split('\t').slice(1)] : []));

function valueIn(text: string, kind: string, column = 0): string {
  const value = rowsIn(text, kind)[0]?.[column];
  if (value === undefined) throw new Error(`the server reported no ${kind}`);
  return value;
}

/**
 * Returns the position at which archiving must resume: the start of the newest log file whose predecessors are fully
 * archived. Each file's header lists the GTIDs of all earlier files, so only the headers need to be read.
 */
async function findStart(
  flavor: Flavor,
  source: LogSource,
  files: readonly Coordinates[],
  archived: GtidSet,
): Promise<Coordinates> {
  for (const { file } of files.toReversed()) {
    const event = await source.text(inServer(flavor, [`sql --raw -e "SHOW BINLOG EVENTS IN '$1' LIMIT 1, 1"`], file));
    const [, , type = '', , , gtids = ''] = event.split('\t');
    if (/^(Previous_gtids|Gtid_list)$/.test(type) && isWithin(parseGtids(gtids.replace(/[[\]]/g, '')), archived))
      return { file, offset: FIRST_EVENT };
  }
  throw new LogBroken(
    'it has purged binary logs that are not in the store. Raise binlog_expire_logs_seconds, or save the log more often',
  );
}

/** Undefined if a replica applied the transaction, because the file then has the time of that. */
function lastWriteIn(text: string): LastWrite | undefined {
  const [[file = '', seconds = '', gtid = ''] = []] = rowsIn(text, 'written');
  const isOwn = /^\d+-(\d+)-\d+$/.exec(gtid)?.[1] === valueIn(text, 'server');
  return isOwn && /^\d+$/.test(seconds) ? { file, gtid, seconds: Number(seconds) } : undefined;
}

async function end(flavor: Flavor, source: LogSource, earlier: readonly string[]): ReturnType<LogDriver['end']> {
  const text = await source.text(inServer(flavor, [logEnd], ...earlier.map(placeOf).map(keyOf)));
  if (rowsIn(text, 'unavailable').length > 0) return { unavailable: valueIn(text, 'unavailable') };
  const checksumAt = (place: Coordinates) => rowsIn(text, 'checksum').find(([key]) => key === keyOf(place))?.[1];
  const last = { file: valueIn(text, 'end'), offset: Number(valueIn(text, 'end', 1)) };
  const directory = valueIn(text, 'basename').replace(/[^/]*$/, '');
  const [gtids, server, checksum] = [parseGtids(valueIn(text, 'gtids')), valueIn(text, 'server'), checksumAt(last)];
  if (checksum === undefined) return { unavailable: `runs as a user that cannot read ${directory}${last.file}` };
  const now: Place = { gtids: formatGtidSet(gtids), server, ...last, checksum };
  const present = rowsIn(text, 'file').map(([file = '', size]) => ({ file, offset: Number(size) }));
  const indexOf = ({ file }: Coordinates): number => present.findIndex((each) => each.file === file);
  const files = [...present.slice(0, Math.max(0, indexOf(last))), last];
  const numberOf = ({ file }: Coordinates): number => Number(file.split('.').at(-1));
  const isRewritten = (place: Place): boolean =>
    place.server === server &&
    (numberOf(place) > numberOf(last) || (checksumAt(place) ?? place.checksum) !== place.checksum);
  let unreplayable: readonly string[] = [];
  return {
    database: 'binlog',
    time: valueIn(text, 'time').replace(/000Z$/, 'Z'),
    cursor: JSON.stringify(now),
    diverged: earlier.filter((each) => isRewritten(placeOf(each)) || !isWithin(parseGtids(placeOf(each).gtids), gtids)),
    async *read(cursor) {
      const from = placeOf(cursor);
      const archived = parseGtids(from.gtids);
      const own = from.server === server ? from : undefined;
      const start =
        own?.resume && indexOf(own.resume) >= 0 ? own.resume : await findStart(flavor, source, files, archived);
      const parts = files.slice(indexOf(start)).map(({ file, offset }) => {
        const range = [file === start.file ? start.offset : FIRST_EVENT, offset].map(String);
        return { file, content: () => source.stream(shell([logRead], directory + file, ...range)) };
      });
      const piece = yield* pieceOf(parts, archived, gtids, own, lastWriteIn(text));
      const listed = piece.touched.isEmpty
        ? ''
        : await source.text(inServer(flavor, [logTables], String(piece.touched.hasRenames)));
      unreplayable = [...piece.unreplayable, ...piece.touched.problems(rowsIn(listed, 'table'))].slice(0, MAX_REASONS);
      return JSON.stringify({ ...now, resume: piece.pending ?? last });
    },
    unreplayable: () => unreplayable,
  };
}

const countsIn = (text: string): string =>
  rowsIn(text, 'measured')
    .map((row) => `${row.join('\t')}\n`)
    .join('');

async function measure(flavor: Flavor, source: LogSource): Promise<Measurement | undefined> {
  const text = await source.text(inServer(flavor, [...LARGE_VALUES, 'find_fitting', measureQueries, measureScript]));
  const [[gtids = 'NULL'] = []] = rowsIn(text, 'marker');
  return gtids === 'NULL' ? undefined : { cursor: JSON.stringify({ gtids }), counts: countsIn(text) };
}

async function replay(flavor: Flavor, access: ReplayAccess): Promise<Replayed> {
  const loaded = await access.text(shell([`grep -aE '^perdure-(snapshot|logged)' ${WORK}/results`]));
  const snapshot = parseGtids(valueIn(loaded, 'perdure-snapshot'));
  const restored = union(parseGtids(placeOf(access.from).gtids), snapshot);
  const measured = access.marker === undefined ? undefined : parseGtids(placeOf(access.marker).gtids);
  const precedesBackup = measured !== undefined && isWithin(measured, restored) && !isWithin(snapshot, measured);
  const marker = precedesBackup ? undefined : measured;
  const logged = parseGtids(valueIn(loaded, 'perdure-logged'));
  const [source] = logged.keys();
  if (source === undefined || logged.size > 1)
    throw new Error(`the restored server has unexpected GTIDs: ${formatGtidSet(logged)}`);
  const at = access.at && (/^\d+-\d+$/.test(source) ? wholeSecond(access.at) : access.at);
  const last = { source, number: BigInt(sizeOf(logged)) };
  let relayed!: Relayed;
  async function* steps(): AsyncGenerator<Step> {
    const archived = parseGtids(placeOf(access.to).gtids);
    relayed = yield* relayLog({ pieces: access.pieces, restored, archived, last, at, marker });
  }
  await access.feed(onFiles(flavor, 'replay', tables, measureQueries, replayScript), replayInput(steps()));
  const { count, isUnordered, doubtful } = relayed;
  const doubts = [...(isUnordered ? [UNORDERED] : []), ...(doubtful === undefined ? [] : [rerun(doubtful)])];
  const result = await access.text(shell([`cat ${WORK}/replayed`]));
  const markerCounts = rowsIn(result, 'marker').length > 0 ? countsIn(result) : undefined;
  if (count === 0) return { until: at, doubts, markerCounts };
  const applied = sizeOf(subtract(parseGtids(valueIn(result, 'applied')), logged));
  if (applied !== count)
    throw new Error(
      `the server applied ${applied} of ${count} transactions. ${rowsIn(result, 'error').slice(-3).join(' ')}`,
    );
  const notes = rowsIn(result, 'note').map(String);
  if (/^\d+\t\d+\t\d+\t/m.test(result))
    notes.push('XA transactions were prepared where recovery stopped. See XA RECOVER');
  return { until: at, notes, doubts, markerCounts };
}

export const binaryLog = (flavor: Flavor): LogDriver => ({
  end: (source, earlier) => end(flavor, source, earlier),
  measure: (source) => measure(flavor, source),
  whyNoBase(messages) {
    const [, verdict = 'its place in the binary log is unknown'] = /^perdure-log-base: (.*)/m.exec(messages) ?? [];
    return verdict === 'ok' ? null : verdict;
  },
  replay: (access) => replay(flavor, access),
});
