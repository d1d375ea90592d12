import type { Restarts } from '../../database.ts';
import { seederFor } from '../rebuild/index.ts';
import { keepLogFor } from './keep-log.ts';
import { nextStartFor } from './next-start.ts';
import { reconnectFor } from './reconnect.ts';
import { settingsFor } from './settings.ts';

export const mysqlRestarts: Restarts = {
  configNamesData: true,
  aheadReasons: ['MysqlErrantTransactions', 'MysqlAheadOfSource'],
  restart: {
    mysql: {
      settings: settingsFor('mysql'),
      nextStart: nextStartFor('mysql'),
      reconnect: reconnectFor('mysql'),
      keepLog: keepLogFor('mysql'),
      seeder: seederFor('mysql'),
      failoverManager: 'Group Replication',
    },
    'mysql-group-replication': { nextStart: nextStartFor('mysql'), stepsDown: true },
  },
};
