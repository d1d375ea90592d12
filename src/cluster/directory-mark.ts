import { join } from 'node:path';
import { parsedObject } from '../base/json.ts';
import { type Place, settle } from './directory-place.ts';
import { entriesOf, foreignIn, isFirstRelease, MARK } from './directory-shape.ts';
import { readIfThere, writeDurably } from './durable-file.ts';

/**
 * The version of the data directory's format. This release can open this version and all earlier ones. A directory
 * without a marker file (perdure.json) has version 1.
 */
export const FORMAT = 1;

interface Mark extends Partial<Place> {
  /** An explanation for anyone who finds the file. */
  readonly about: string;
  readonly format: number;
  /**
   * True once the store has held API objects. If the store is later found empty, its data was lost, and it must not be
   * treated as a new cluster.
   */
  readonly objects?: boolean;
}

const ABOUT = 'This is a Perdure data directory. "perdure reset" removes the files that Perdure created here.';

export type Finding = 'ours' | 'free' | 'foreign';

/**
 * Classifies a directory: `ours` holds a cluster, `free` is empty or missing, `foreign` holds other files. Throws if
 * its format is newer than this release supports.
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
  // A power loss may have emptied the marker file. `isFirstRelease` then recognizes the directory by its other files,
  // and the marker is rewritten later.
  return typeof format === 'number' || isFirstRelease(path, names) ? 'ours' : 'foreign';
}

/** Throws an error with advice if the directory cannot be used as a data directory. Writes nothing. */
export function admitDirectory(path: string): void {
  if (inspectDirectory(path) !== 'foreign') return;
  const names = foreignIn(entriesOf(path) ?? []);
  const some = names.length === 0 ? '' : ` (${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''})`;
  throw new Error(
    `${path} contains files that Perdure did not create${some}; nothing was written. Set --data-dir to an empty or new directory, such as ${join(path, 'perdure-data')}.`,
  );
}

/**
 * Writes the marker file in `path`. Returns the directory's location and the cluster's instance ID. Host networks and
 * cgroups are named after that ID.
 *
 * The existing marker records the directory's previous location, which reveals a move or copy since the last start.
 * Perdure's first release wrote no marker, so the caller also passes the last known path as `dataDir`.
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

/**
 * Detects a lost store: throws if the store is `empty` although the marker file says that it has held API objects. If
 * the store has objects, records that in the marker file for later starts.
 */
export function checkObjects(path: string, empty: boolean): void {
  const mark = parsedObject<Mark>(readIfThere(join(path, MARK)));
  if (empty && mark?.objects === true)
    throw new Error(
      `the objects of the cluster in ${path} are gone: ${join(path, 'store', 'data.mdb')} is missing or empty. Check that its disk is mounted, restore it from a backup, or start over with "perdure reset".`,
    );
  // Record `objects: true` only once the store holds objects. An interrupted first start leaves an empty store, which
  // must not be mistaken for data loss.
  if (!empty && mark?.objects !== true)
    writeDurably(join(path, MARK), `${JSON.stringify({ ...mark, objects: true }, null, 2)}\n`);
}
