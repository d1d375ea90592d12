import type { KubeObject } from '../../schema/object.ts';
import { parseDocuments, readText } from './documents.ts';
import { type Backup, LATEST_FORMAT, type StoredFile } from './format.ts';
import { formatVersionOf, upgraded } from './old-formats.ts';
import { type BackupStore, DESCRIPTION } from './stores/store.ts';

/**
 * Matches a backup's name, which is the name of a workload or application followed by a timestamp. It ends in a random
 * part if its store could not have kept two backups of one second apart.
 */
export const NAME = /^(.+)-\d{8}t\d{6}z(?:[0-9a-z]{8})?$/;
/**
 * Like NAME, but also matches one workload's part of an application backup. For `shop-20260115t123000z.sts.db`, the
 * groups are `shop`, `2026`, `01`, `15` and `.sts.db`.
 */
export const ENTRY = /^(.+)-(\d{4})(\d\d)(\d\d)t\d{6}z(?:[0-9a-z]{8})?(\.(?:sts|deploy)\..+)?$/;

export const nameAt = (subject: string, time: string): string =>
  `${subject}-${time.replace(/[-:]/g, '').toLowerCase()}`;

export const RANDOM_LENGTH = 8;

export const hasRandomPart = (name: string): boolean => /t\d{6}z[0-9a-z]{8}(\.|$)/.test(name);

export function asBackup(object: KubeObject | undefined): Backup {
  if (object?.kind !== 'Backup' || typeof object.status?.holdsUntil !== 'string' || object.spec === undefined)
    throw new Error(`${DESCRIPTION} does not describe a backup`);
  const name = object.metadata?.name ?? '';
  return upgraded(object as unknown as Backup, name.startsWith('log.') && !NAME.test(name));
}

export const isReadable = (backup: Backup): boolean => formatVersionOf(backup) <= LATEST_FORMAT;
export const storedName = ({ spec }: Backup, file: string): string => (spec.encryption ? `${file}.age` : file);

type DataFile = Omit<StoredFile, 'source'>;

export const dataOf = ({ status: { bytes, sha256 } }: Backup): DataFile => ({ file: 'data', bytes, sha256 });

/**
 * Returns the stored name of a backup driver's file. The prefix marks the file as one that retention may delete. A
 * user's own file in the store, such as `data.sql`, lacks the prefix.
 */
export const driverFile = (name: string): string => `data.file.${name}`;

/**
 * Lists a backup's data files: `data`, a driver's files and the volume archives. Snapshots that restic took in a mover
 * pod are not included.
 */
export const dataFilesOf = (backup: Backup): readonly DataFile[] => [
  ...(backup.spec.method === undefined ? [dataOf(backup)] : []),
  ...(backup.status.files ?? []),
  ...(backup.status.settings ? [backup.status.settings] : []),
  ...(backup.status.volatile ? [backup.status.volatile.file] : []),
  ...(backup.status.volumes ?? []).flatMap(({ archive }) => archive ?? []),
];

/** The IDs of the backup's restic snapshots that were taken in a mover pod, the helper pod that copies volumes. */
export const snapshotsOf = ({ status }: Backup): readonly string[] =>
  [status.databaseFiles, ...(status.volumes ?? []).map(({ restic }) => restic)].flatMap((each) => each?.snapshot ?? []);

/** One command reads a description several times, and parsing it costs more than reading it. */
const parsed = new Map<string, Backup>();
const REMEMBERED = 100;

/** Reads a backup's description. @throws Error if the named entry is not a complete backup */
export async function describedIn(store: BackupStore, name: string): Promise<Backup> {
  const text = await readText(store.read(name, DESCRIPTION));
  const backup = parsed.get(text) ?? asBackup(parseDocuments(text)[0]);
  if (parsed.size >= REMEMBERED) parsed.clear();
  parsed.set(text, backup);
  return structuredClone(backup);
}
