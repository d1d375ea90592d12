import type { Restarts } from '../../database.ts';
import { redisBackup } from '../backup.ts';
import { copies } from './copies.ts';
import { nextStart } from './next-start.ts';
import { reconnect } from './reconnect.ts';
import { rescue } from './rescue.ts';
import { settings } from './settings.ts';

export const redisRestarts: Restarts = {
  configNamesData: true,
  memoryBackup: redisBackup,
  restart: {
    redis: { settings, nextStart, reconnect, copies, rescue, failoverManager: 'Sentinel' },
    'redis-cluster': { settings, nextStart, copies },
  },
};
