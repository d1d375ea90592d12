import { SAFETY_FACTS } from '../../base/member-facts.ts';
import { dumpBackup, physicalBackup } from '../mysql/backup/index.ts';
import { shutdownOf } from '../mysql/client.ts';
import { replicationDriver } from '../mysql/replication.ts';
import type { DataProfile } from '../profile.ts';

export const mariadb: DataProfile = {
  name: 'mariadb',
  hasUnloggedWrites: true,
  images: ['mariadb'],
  unit: 'transactions',
  votes: false,
  reports: SAFETY_FACTS,
  observe: [],
  driver: replicationDriver('mariadb'),
  shutdown: shutdownOf('mariadb'),
  backup: dumpBackup('mariadb'),
  physicalBackup: physicalBackup('mariadb'),
};
