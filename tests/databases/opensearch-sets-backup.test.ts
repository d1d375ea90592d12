import { inTwoSets, searchBackupTrial } from '../rig/databases/search-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

const trial = searchBackupTrial('opensearch', '3.5.0');
describeBackup({
  ...trial,
  variant: 'backup-sets',
  isBrief: true,
  manifests: () => inTwoSets(trial.manifests()),
  troubles: {},
});
