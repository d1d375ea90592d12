import { kafkaBackupTrial } from '../rig/databases/kafka-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup(kafkaBackupTrial('4.1.2', 2));
