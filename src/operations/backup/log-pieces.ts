import type { Random } from '../../base/random.ts';
import type { LogPlace, LogSpan } from '../databases/log/span.ts';
import type { Backup } from './format.ts';
import { type BackupStore, DESCRIPTION, type Listing } from './stores/store.ts';

/**
 * Identifies the StatefulSet that an archived log belongs to. A restored copy can have the same name as the original,
 * so the UID is included to keep their archives separate.
 */
export type SetOfLog = Pick<Backup['spec'], 'statefulSet' | 'uid'>;

export interface Piece extends LogPlace {
  readonly name: string;
  readonly database: string;
  readonly files: readonly string[];
}

/** The name prefix, in the store, of the archived logs of all StatefulSets with this name. */
export const logsOf = (statefulSet: string): string => `log.${statefulSet}.`;
export const prefixOf = ({ statefulSet, uid }: SetOfLog): string => `${logsOf(statefulSet)}${uid}.`;
const REST = /^(\w+)\.(\d+)-(\d+)-[0-9a-f]{4}$/;

/**
 * Builds the name of a log piece. The name contains the piece's end position, so pieces can be ordered without relying
 * on a clock. A random suffix keeps concurrent runs from choosing the same name.
 */
export const pieceName = (set: SetOfLog, { database, term, to }: LogSpan, random: Random): string =>
  `${prefixOf(set)}${database}.${term}-${to}-${Buffer.from(random.bytes(2)).toString('hex')}`;

export function piecesIn(listing: Listing, set: SetOfLog): readonly Piece[] {
  const prefix = prefixOf(set);
  const pieces = [...listing].flatMap(([name, files]) => {
    if (!name.startsWith(prefix)) return [];
    const [, database, term, to] = REST.exec(name.slice(prefix.length)) ?? [];
    return database === undefined ? [] : { name, files, database, term: Number(term), to: Number(to) };
  });
  return pieces.sort((a, b) => a.term - b.term || a.to - b.to);
}

/** The complete pieces of a workload, oldest first. With `id`, only those of that database. */
export async function completePieces(store: BackupStore, set: SetOfLog, id?: string): Promise<readonly Piece[]> {
  return piecesIn(await store.list(prefixOf(set)), set).filter(
    ({ database, files }) => database === (id ?? database) && files.includes(DESCRIPTION),
  );
}

/** The complete pieces of a backup's log, oldest first. */
export const piecesOfLog = async (store: BackupStore, { spec, status }: Backup): Promise<readonly Piece[]> =>
  status.log === undefined ? [] : completePieces(store, spec, status.log.database);
