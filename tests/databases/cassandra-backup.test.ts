import { cassandraBackupTrial } from '../rig/databases/cassandra-backup.ts';
import { describeBackup } from '../rig/trials/backup-trial.ts';

describeBackup(cassandraBackupTrial('5.0.8'));
