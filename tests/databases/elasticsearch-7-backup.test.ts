import { searchBackupTrial } from '../rig/databases/search-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup({ ...searchBackupTrial('elasticsearch', '7.17.29'), variant: 'backup-7', isBrief: true });
