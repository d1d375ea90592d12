import type { RestartDriver } from '../../restart/driver.ts';
import { assign, ROWS, shell } from '../../shell/script.ts';
import keepWalSql from '../keep-wal.sql?raw' with { type: 'text' };
import limitWal from '../limit-wal.sh?raw' with { type: 'text' };
import { LOGIN } from '../login.ts';
import source from '../source.sh?raw' with { type: 'text' };
import script from './keep-log.sh?raw' with { type: 'text' };
import keepLogSql from './keep-log.sql?raw' with { type: 'text' };

export const keepLog: NonNullable<RestartDriver['keepLog']> = (lease) =>
  shell([
    'set -e; wal_user=restart',
    ROWS,
    ...LOGIN,
    source,
    assign('LEASE', lease),
    assign('SAVE_SQL', keepWalSql + keepLogSql),
    limitWal,
    script,
  ]);

export const logRemoved = /requested WAL segment \w+ has already been removed/;
