// Point-in-time recovery from the oplog. A cursor names an entry, as SECONDS:INCREMENT:TERM.
import { parseTime } from '../../../../base/time.ts';
import { LogBroken, type LogDriver, type LogEnd } from '../../log-driver.ts';
import { assign, shell } from '../../shell/script.ts';
import { LOGIN, mongosh, ROOM_MIB } from '../client.ts';
import { SCRIPTS } from '../scripts.ts';
import { fieldsOf } from './bson.ts';
import dump from './dump.sh?raw' with { type: 'text' };
import { changesIn, changesOf, endOfDump, entriesIn, messagesOf, numberIn } from './oplog.ts';
import replay from './replay.js?raw' with { type: 'text' };
import { inServer, onFiles } from './scripts.ts';

const RESULT = '/perdure-restore/replayed';
const REPLAYED = 'replayed\n';
/**
 * Counts the documents and then replays the oplog. Counting must come first, because the replay changes the data, which
 * then no longer matches the backup's counts.
 */
const REPLAY = onFiles('replay', [
  `export PERDURE_REQUEST='' PERDURE_CHECKSUMS=true ${assign('PERDURE_REPLAY', `${replay}return replay;`)}`,
  // The log is streamed, so it needs no room in the pod. mongosh gets no stdin, so it reads descriptor 7.
  `start; exec 7<&0 >${RESULT}`,
  mongosh(`${SCRIPTS.count}
    new Function(env.PERDURE_REPLAY)()(require, 7, Number(env.PERDURE_PORT)).then(() => emit('replayed'))`),
  'stop; sync',
]);

const READ = `verb=$1 PERDURE_REQUEST=$2
stand_in_below ${ROOM_MIB} oplog
dump "$1" --db=local --collection=oplog.rs --query="$2" --out=-`;

function placeOf(cursor: string) {
  const [t = 0, i = 0, term = 0] = cursor.split(':').map(Number);
  return { ts: (BigInt(t) << 32n) + BigInt(i), term: BigInt(term), json: { $timestamp: { t, i } } };
}

/**
 * Yields one piece of the archived log: the oplog entries from the cursor `from` to the cursor `to`, inclusive. Both of
 * those entries must be present, which proves that the oplog was neither truncated nor rolled back during the read.
 */
export async function* pieceOf(
  stream: AsyncIterable<Buffer>,
  from: string,
  to: string,
): AsyncGenerator<Buffer, string> {
  const dropped = (): Error =>
    new LogBroken(
      'its oplog has dropped entries that are not in the store. Raise oplogMinRetentionHours, or save the log more often',
    );
  const isAt = (bytes: Buffer, cursor: string): boolean =>
    numberIn(fieldsOf(bytes), 'ts') === placeOf(cursor).ts && numberIn(fieldsOf(bytes), 't') === placeOf(cursor).term;
  let last: Buffer | undefined;
  for await (const bytes of entriesIn(stream)) {
    // Convert each entry now, so that an entry that cannot be replayed is reported during the backup instead of during
    // a restore.
    if (last !== undefined) changesOf(fieldsOf(bytes));
    else if (!isAt(bytes, from)) throw dropped();
    last = bytes;
    yield bytes;
  }
  if (last === undefined) throw dropped();
  if (!isAt(last, to)) throw new Error('the oplog changed while it was read');
  return to;
}

type Printed = (Omit<LogEnd, 'read'> & { readonly login: string }) | { readonly unavailable: string };

export const oplog: LogDriver = {
  async end(source, earlier, purpose) {
    const end: Printed = JSON.parse(await source.text(inServer('logEnd', JSON.stringify({ earlier, purpose }))));
    if ('unavailable' in end) return end;
    return {
      ...end,
      read(from) {
        const query = JSON.stringify({ ts: { $gte: placeOf(from).json, $lte: placeOf(end.cursor).json } });
        return pieceOf(source.stream(shell([...LOGIN, dump, READ], end.login, query)), from, end.cursor);
      },
    };
  },
  async replay({ pieces, to, at, backup, feed, text }) {
    const changes = changesIn(pieces, await endOfDump(backup()), placeOf(to).ts, at === undefined ? at : parseTime(at));
    await feed(REPLAY, messagesOf(changes));
    const printed = await text(shell([`cat ${RESULT}`]));
    if (!printed.endsWith(REPLAYED)) throw new Error('mongosh exited before the end of the log');
    return { counts: printed.slice(0, -REPLAYED.length) };
  },
};
