// Backs up Elasticsearch and OpenSearch with the snapshot API.
import type { BackupDriver, ClusterBackup } from '../../cluster-backup.ts';
import { ROWS, shell } from '../../shell/script.ts';
import { Api } from './api.ts';
import { countRestored } from './count.ts';
import type { Index } from './decide.ts';
import { restore } from './restore.ts';
import { save } from './save.ts';
import survey from './survey.sh?raw' with { type: 'text' };

/**
 * Builds the backup method for Elasticsearch or OpenSearch. `user` is the name of the database's built-in
 * administrator.
 */
export function searchBackup(user: string): ClusterBackup {
  const driver: BackupDriver<Index> = {
    save: (access) => save(access, user),
    restore: (access) => restore(access, user),
    count: async (access) => countRestored(await Api.of(access, user), access.index),
  };
  return { driver, survey: shell([ROWS, survey]), spansSets: true, verbatim: true, keepsPosition: false };
}
