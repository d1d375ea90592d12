import { join } from 'node:path';
import { parsedObject } from '../base/json.ts';
import { type Place, settle } from './directory-place.ts';
import { entriesOf, foreignIn, isFirstRelease, MARK } from './directory-shape.ts';
import { readIfThere, writeDurably } from './durable-file.ts';

/** Format of a data directory. A release opens its own and all before it. 1 is also what has no mark. */
export const FORMAT = 1;

interface Mark extends Partial<Place> {
  /** For people who find the file. */
  readonly about: string;
  readonly format: number;
  /** The database has had objects: an empty one is not new, but lost. */
  readonly objects?: boolean;
}

const ABOUT = 'This is a Perdure data directory. "perdure reset" removes the files that Perdure created here.';

export type Finding = 'ours' | 'free' | 'foreign';

/**
 * Whose a directory is: `ours` holds a cluster, `free` holds nothing or is not there. Throws Error for a format this
 * release does not know.
 */
export function inspectDirectory(path: string): Finding {
  const names = entriesOf(path);
  if (names === null || names.length === 0) return 'free';
  const text = names.includes(MARK) ? readIfThere(join(path, MARK)) : null;
  const format = parsedObject<Mark>(text)?.format;
  if (typeof format === 'number' && format > FORMAT)
    throw new Error(
      `${path} was created by a newer Perdure (format ${format}; this release supports up to ${FORMAT}); nothing was changed. Use that release, or choose another --data-dir.`,
    );
  // A mark that a power cut emptied is made again.
  return typeof format === 'number' || isFirstRelease(path, names) ? 'ours' : 'foreign';
}

/** Throws Error that says what to do when a cluster must not be kept in a directory. Writes nothing. */
export function admitDirectory(path: string): void {
  if (inspectDirectory(path) !== 'foreign') return;
  const names = foreignIn(entriesOf(path) ?? []);
  const some = names.length === 0 ? '' : ` (${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''})`;
  throw new Error(
    `${path} contains files that Perdure did not create${some}; nothing was written. Set --data-dir to an empty or new directory, such as ${join(path, 'perdure-data')}.`,
  );
}

/**
 * Marks a directory as ours, with where it is. `dataDir` is where the last process ran that wrote no mark, null when
 * there was none. Returns what the machine's networks and control groups are named after.
 */
export function markDirectory(path: string, dataDir: string | null): Place {
  const before = readIfThere(join(path, MARK));
  const { path: was, place, instance, objects } = parsedObject<Mark>(before) ?? {};
  const known =
    was === undefined || place === undefined || instance === undefined ? null : { path: was, place, instance };
  const settled = settle(path, known, dataDir);
  const text = `${JSON.stringify({ about: ABOUT, format: FORMAT, ...settled, ...(objects === true ? { objects } : {}) } satisfies Mark, null, 2)}\n`;
  if (before !== text) writeDurably(join(path, MARK), text);
  return settled;
}

/** Notes that the database has objects, once it has. Throws Error when it had some before and is empty now. */
export function checkObjects(path: string, empty: boolean): void {
  const mark = parsedObject<Mark>(readIfThere(join(path, MARK)));
  if (empty && mark?.objects === true)
    throw new Error(
      `the objects of the cluster in ${path} are gone: ${join(path, 'store', 'data.mdb')} is missing or empty. Check that its disk is mounted, restore it from a backup, or start over with "perdure reset".`,
    );
  // Not before there are some: a first start may be cut short.
  if (!empty && mark?.objects !== true)
    writeDurably(join(path, MARK), `${JSON.stringify({ ...mark, objects: true }, null, 2)}\n`);
}
