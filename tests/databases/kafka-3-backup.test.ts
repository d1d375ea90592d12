import { kafkaBackupTrial } from '../rig/databases/kafka-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup({ ...kafkaBackupTrial('3.9.1', 1), variant: 'backup-3', isBrief: true });
