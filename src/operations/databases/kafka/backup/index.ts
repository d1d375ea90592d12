// Backs up Kafka by consuming its records, and restores it by producing them.
import type { BackupDriver, ClusterBackup } from '../../cluster-backup.ts';
import { SURVEY } from './commands.ts';
import { type Index, whyUnfit } from './decide.ts';
import { count, restore } from './restore.ts';
import { save } from './save.ts';
import { zooKeeperStore } from './zookeeper.ts';

const driver: BackupDriver<Index> = { save, whyUnfit, restore, count };

export const kafkaBackup: ClusterBackup = {
  driver,
  survey: SURVEY,
  spansSets: true,
  metadataStore: zooKeeperStore,
  keepsPosition: false,
  namesPeers: (line) => /controller[._]quorum[._](voters|bootstrap)|zookeeper[._]connect\b/i.test(line),
};
