import { cassandraBackupTrial } from '../rig/databases/cassandra-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup({ ...cassandraBackupTrial('4.1.10'), variant: 'backup-4', isBrief: true });
