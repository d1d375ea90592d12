// Backs up Cassandra by taking a snapshot on every node. Each snapshot includes the system tables. Those tables hold
// the schema as well as the node's tokens and host ID.
import type { BackupDriver, ClusterBackup } from '../../cluster-backup.ts';
import { DURABLE_WRITE, SURVEY } from './commands.ts';
import { type Index, whyUnfit } from './decide.ts';
import { count, load, restore } from './restore.ts';
import { save } from './save.ts';

const driver: BackupDriver<Index> = { save, whyUnfit, load, restore, count };

export const cassandraBackup: ClusterBackup = {
  driver,
  survey: SURVEY,
  durableWrite: DURABLE_WRITE,
  spansSets: true,
  verbatim: true,
  keepsPosition: false,
};
