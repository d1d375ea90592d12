import { dumpBackup } from '../mysql/backup.ts';
import { replicationDriver } from '../mysql/replication.ts';
import type { DataProfile } from '../profile.ts';

export const mariadb: DataProfile = {
  name: 'mariadb',
  images: ['mariadb'],
  unit: 'transactions',
  votes: false,
  observe: [],
  driver: replicationDriver('mariadb'),
  backup: dumpBackup('mariadb'),
};
