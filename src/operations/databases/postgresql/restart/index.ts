import type { Restarts } from '../../database.ts';
import { keepLog } from './keep-log.ts';
import { nextStart } from './next-start.ts';
import { settings } from './settings.ts';

export const postgresqlRestarts: Restarts = {
  defaultDatabase: 'postgres',
  restart: {
    postgresql: { settings, nextStart, keepLog, failoverManager: 'Patroni' },
  },
};
