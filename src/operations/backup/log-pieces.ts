import type { Random } from '../../base/random.ts';
import type { Backup } from './format.ts';
import { isAfter, type LogPlace, type LogSpan, startOf } from './log.ts';
import { type BackupStore, DESCRIPTION, isOwnFile } from './stores/store.ts';

/** The UID is included, so a restored set never writes to its source's log. */
export type SetOfLog = Pick<Backup['spec'], 'statefulSet' | 'uid'>;

interface Piece extends LogPlace {
  readonly name: string;
  readonly database: string;
  readonly files: readonly string[];
}

const prefixOf = ({ statefulSet, uid }: SetOfLog): string => `log.${statefulSet}.${uid}.`;
const REST = /^(\w+)\.(\d+)-(\d+)-[0-9a-f]{4}$/;

/** The name contains the end position, so a listing is in log order without any clock. Concurrent pieces get different names. */
export const pieceName = (set: SetOfLog, { database, term, to }: LogSpan, random: Random): string =>
  `${prefixOf(set)}${database}.${term}-${to}-${Buffer.from(random.bytes(2)).toString('hex')}`;

async function allPieces(store: BackupStore, set: SetOfLog): Promise<Piece[]> {
  const prefix = prefixOf(set);
  const pieces = [...(await store.list(prefix))].flatMap(([name, files]) => {
    const [, database, term, to] = REST.exec(name.slice(prefix.length)) ?? [];
    return database === undefined ? [] : { name, files, database, term: Number(term), to: Number(to) };
  });
  return pieces.sort((a, b) => a.term - b.term || a.to - b.to);
}

/** The complete pieces of a backup's log, oldest first. */
export async function piecesOfLog(store: BackupStore, { spec, status }: Backup): Promise<readonly Piece[]> {
  if (status.log === undefined) return [];
  return (await allPieces(store, spec)).filter(
    ({ database, files }) => database === status.log?.database && files.includes(DESCRIPTION),
  );
}

/** Deletes the pieces that none of these backups needs, and returns their number. */
export async function pruneLog(store: BackupStore, set: SetOfLog, kept: readonly Backup[]): Promise<number> {
  const spans = kept.flatMap(({ status }) => status.log ?? []);
  const old = (await allPieces(store, set)).filter(
    (piece) =>
      piece.files.every(isOwnFile) &&
      !spans.some((span) => span.database === piece.database && isAfter(piece, startOf(span))),
  );
  for (const { name, files } of old) await store.remove(name, files);
  return old.length;
}
