import type { Restarts } from '../../database.ts';
import { seederFor } from '../../mysql/rebuild/index.ts';
import { keepLogFor } from '../../mysql/restart/keep-log.ts';
import { nextStartFor } from '../../mysql/restart/next-start.ts';
import { reconnectFor } from '../../mysql/restart/reconnect.ts';
import { settingsFor } from '../../mysql/restart/settings.ts';

export const mariadbRestarts: Restarts = {
  configNamesData: true,
  aheadReasons: ['GaleraLeftOut'],
  restart: {
    mariadb: {
      settings: settingsFor('mariadb'),
      nextStart: nextStartFor('mariadb'),
      reconnect: reconnectFor('mariadb'),
      keepLog: keepLogFor('mariadb'),
      seeder: seederFor('mariadb'),
    },
  },
};
