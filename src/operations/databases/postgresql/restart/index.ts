import type { Restarts } from '../../database.ts';
import { keepLog, logRemoved } from './keep-log.ts';
import { nextStart } from './next-start.ts';
import { reconnect } from './reconnect.ts';
import { settings } from './settings.ts';

export const postgresqlRestarts: Restarts = {
  defaultDatabase: 'postgres',
  restart: {
    postgresql: { settings, nextStart, reconnect, keepLog, logRemoved, failoverManager: 'Patroni' },
  },
};
