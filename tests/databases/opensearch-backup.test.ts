import { searchBackupTrial } from '../rig/databases/search-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup(searchBackupTrial('opensearch', '3.5.0'));
