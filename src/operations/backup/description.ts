import type { KubeObject } from '../../schema/object.ts';
import { readDocuments } from './documents.ts';
import { type Backup, FORMAT_VERSION } from './format.ts';
import { type BackupStore, DESCRIPTION } from './stores/store.ts';

export function asBackup(object: KubeObject | undefined): Backup {
  if (object?.kind !== 'Backup' || typeof object.status?.holdsUntil !== 'string' || object.spec === undefined)
    throw new Error(`${DESCRIPTION} does not describe a backup`);
  return object as unknown as Backup;
}

export const formatVersionOf = ({ spec }: Backup): number => spec.formatVersion ?? 1;
export const isReadable = (backup: Backup): boolean => formatVersionOf(backup) <= FORMAT_VERSION;
export const dataFileOf = ({ spec }: Backup): string => (spec.encryption === undefined ? 'data' : 'data.age');

/** @throws Error if it is not a complete backup */
export async function describedIn(store: BackupStore, name: string): Promise<Backup> {
  const [found] = await readDocuments(store.read(name, DESCRIPTION));
  return asBackup(found);
}
