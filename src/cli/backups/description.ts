import { readDocuments } from '../../operations/backup/documents.ts';
import type { Backup } from '../../operations/backup/index.ts';
import { type BackupStore, DESCRIPTION } from '../../operations/backup/stores/index.ts';
import type { KubeObject } from '../../schema/object.ts';

export function asBackup(object: KubeObject | undefined): Backup {
  if (object?.kind !== 'Backup') throw new Error(`${DESCRIPTION} does not describe a backup`);
  return object as unknown as Backup;
}

/** @throws Error if it is not a complete backup */
export async function describedIn(store: BackupStore, name: string): Promise<Backup> {
  const [found] = await readDocuments(store.read(name, DESCRIPTION));
  return asBackup(found);
}
