import type { BackupProfile } from '../backup-profile.ts';
import { assign, ROWS, shell } from '../shell/script.ts';
import checkTables from './check-tables.sh?raw' with { type: 'text' };
import checkValues from './check-values.sh?raw' with { type: 'text' };
import { type Flavor, loginTo } from './client.ts';
import count from './count.sh?raw' with { type: 'text' };
import load from './load.sh?raw' with { type: 'text' };
import rowsSed from './rows.sed?raw' with { type: 'text' };
import rowsSql from './rows.sql?raw' with { type: 'text' };
import save from './save.sh?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };
import tables from './tables.sh?raw' with { type: 'text' };

const QUERY = `result=$(sql \${2:+--database="$2"} -e "$1")
[ "$result" = NULL ] || printf '%s\\n' "$result"`;

/** SQL dumps of MySQL and MariaDB. */
export function dumpBackup(flavor: Flavor): BackupProfile {
  const inServer = (script: string, ...args: readonly string[]): readonly string[] =>
    shell([ROWS, ...loginTo(flavor), 'set -ef', tables, script], ...args);
  const dump = inServer([assign('ROWS_SQL', rowsSql), assign('ROWS_SED', rowsSed), save].join('\n'));
  return {
    keepsPosition: false,
    survey: inServer(survey),
    save: dump,
    count: inServer(count, '{state}', '{checksums}'),
    load: shell([`set -e; flavor=${flavor} LOCATIONS=$1`, ROWS, load], '{locations}'),
    read: dump,
    checks: [
      { name: 'table-checksums', stage: 'files', command: shell([ROWS, checkValues]) },
      { name: 'check-table', stage: 'server', command: inServer(checkTables) },
    ],
    query: inServer(QUERY, '{query}', '{database}'),
  };
}
