import type { BackupDriver, ShardedBackup } from '../../../cluster-backup.ts';
import { ROWS, shell } from '../../../shell/script.ts';
import { LOGIN } from '../../client.ts';
import { findSets, isSharded } from './discover.ts';
import { type Index, whyUnfit } from './layout.ts';
import { count, isRouter, restore } from './restore.ts';
import { save } from './save.ts';
import survey from './survey.sh?raw' with { type: 'text' };

const driver: BackupDriver<Index> = {
  save,
  whyUnfit: (index, _set, members) => whyUnfit(index, members),
  restoresUnready: true,
  startsLate: isRouter,
  restore,
  count,
};

export const shardedBackup: ShardedBackup = {
  driver,
  isSharded,
  findSets,
  survey: shell([ROWS, ...LOGIN, survey]),
  verbatim: true,
  keepsPosition: false,
  namesPeers: (line) => /(?<!\/)configdb/i.test(line),
};
