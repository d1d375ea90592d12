import type { Restarts } from '../../database.ts';
import { redisBackup } from '../backup.ts';
import { PAUSE_WRITES } from '../save-before-stop.ts';
import { copies } from './copies.ts';
import { nextStart } from './next-start.ts';
import { reconnect } from './reconnect.ts';
import { rescue } from './rescue.ts';
import { settings } from './settings.ts';

export const redisRestarts: Restarts = {
  configNamesData: true,
  memoryBackup: redisBackup,
  pauseWrites: { redis: PAUSE_WRITES, 'redis-cluster': PAUSE_WRITES },
  restart: {
    redis: { settings, nextStart, reconnect, copies, rescue, failoverManager: 'Sentinel' },
    'redis-cluster': { settings, nextStart, copies },
  },
};
