// Point-in-time recovery from the binary log.
import { LogBroken, type LogDriver, type LogSource } from '../../log-driver.ts';
import { shell } from '../../shell/script.ts';
import type { Flavor } from '../client.ts';
import { formatGtidSet, type GtidSet, isWithin } from '../gtid-set.ts';
import type { Coordinates } from '../server.ts';
import { audit, measure } from './audit.ts';
import type { LastWrite } from './commit-times.ts';
import { parseGtids } from './events.ts';
import logEnd from './log-end.sh?raw' with { type: 'text' };
import logRead from './log-read.sh?raw' with { type: 'text' };
import logTables from './log-tables.sh?raw' with { type: 'text' };
import { MAX_REASONS, pieceOf } from './piece.ts';
import { FIRST_EVENT, type Place, placeOf } from './place.ts';
import { rowsIn, valueIn } from './printed.ts';
import { replay } from './replay.ts';
import { inServer } from './scripts.ts';
import { settings } from './settings.ts';
import { readStopped } from './stopped.ts';

const keyOf = ({ file, offset }: Coordinates): string => `${file}:${offset}`;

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

export const binaryLog = (flavor: Flavor): LogDriver => ({
  end: (source, earlier) => end(flavor, source, earlier),
  measure: (source) => measure(flavor, source),
  audit: audit(flavor),
  settings: flavor === 'mysql' ? settings(flavor) : undefined,
  whyNoBase(messages) {
    const [, verdict = 'its place in the binary log is unknown'] = /^perdure-log-base: (.*)/m.exec(messages) ?? [];
    return verdict === 'ok' ? null : verdict;
  },
  readStopped: (access, from) => readStopped(flavor, access, from),
  replay: (access) => replay(flavor, access),
});
