// Reads the end of the binary log from the files of a server that has stopped.
import { basename } from 'node:path/posix';
import { type Cursor, LogBroken, type LogDriver, type StoppedAccess } from '../../log-driver.ts';
import { shell } from '../../shell/script.ts';
import type { Flavor } from '../client.ts';
import { union } from '../gtid-set.ts';
import { eventsIn, parseGtids, setOf } from './events.ts';
import logRead from './log-read.sh?raw' with { type: 'text' };
import { pieceOf } from './piece.ts';
import { cursorAfter, FIRST_EVENT, placeOf } from './place.ts';
import { rowsIn, valueIn } from './printed.ts';
import { onFiles, provideHeader } from './scripts.ts';
import stoppedLogs from './stopped-logs.sh?raw' with { type: 'text' };

export async function readStopped(
  flavor: Flavor,
  access: StoppedAccess,
  cursor: Cursor,
): ReturnType<NonNullable<LogDriver['readStopped']>> {
  await provideHeader(flavor, access);
  const text = await access.text(onFiles(flavor, 'read', stoppedLogs));
  const from = placeOf(cursor);
  const start = from.resume ?? from;
  const all = rowsIn(text, 'file');
  const first = all.findIndex(([path = '']) => basename(path) === start.file);
  if (first < 0) throw new LogBroken(`its volume lacks ${start.file}, in which the stored log ends`);
  const files = all.slice(first);
  if (files.some(([, , isOpen]) => isOpen !== '0')) throw new LogBroken('the server did not shut down cleanly');
  const parts = files.map(([path = '', size = ''], index) => ({
    file: basename(path),
    content: () => access.stream(shell([logRead], path, String(index === 0 ? start.offset : FIRST_EVENT), size)),
  }));
  // After a clean shutdown, every transaction in the files is committed.
  const archived = parseGtids(from.gtids);
  let gtids = archived;
  for (const { content } of parts)
    for await (const { begins } of eventsIn(content())) if (begins !== undefined) gtids = union(gtids, setOf(begins));
  let unreplayable: readonly string[] = [];
  return {
    time: valueIn(text, 'time'),
    cursor: cursorAfter(gtids),
    async *read() {
      ({ unreplayable } = yield* pieceOf(parts, archived, gtids, from));
      return cursorAfter(gtids);
    },
    unreplayable: () => unreplayable,
  };
}
