import { searchBackupTrial } from '../rig/databases/search-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup({ ...searchBackupTrial('elasticsearch', '8.19.4'), isBrief: true });
