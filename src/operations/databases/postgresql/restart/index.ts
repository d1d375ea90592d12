import type { Restarts } from '../../database.ts';
import { postgresqlStandbys } from '../failover/index.ts';
import { postgresqlStandbySet } from '../standby-set/index.ts';
import { keepLog, logRemoved } from './keep-log.ts';
import { nextStart } from './next-start.ts';
import { reconnect } from './reconnect.ts';
import { settings } from './settings.ts';
import { unreplicated } from './unlogged.ts';

export const postgresqlRestarts: Restarts = {
  defaultDatabase: 'postgres',
  restart: {
    postgresql: {
      settings,
      nextStart,
      reconnect,
      keepLog,
      logRemoved,
      logForked: /new timeline \d+ forked off current database system timeline/,
      cannotReplay: /FATAL: +(directory ".*" does not exist|recovery aborted because of insufficient parameter)/,
      unreplicated,
      standbys: postgresqlStandbys,
      standbySet: postgresqlStandbySet,
    },
  },
};
