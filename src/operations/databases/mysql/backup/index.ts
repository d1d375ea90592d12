import type { BackupProfile } from '../../backup-profile.ts';
import { assign, ROWS, shell, WATCHDOG } from '../../shell/script.ts';
import { mysqlAccounts } from '../accounts/index.ts';
import type { Flavor } from '../client.ts';
import memoryTables from '../memory-tables.sh?raw' with { type: 'text' };
import adoptPassword from './adopt-password.sh?raw' with { type: 'text' };
import checkTables from './check-tables.sh?raw' with { type: 'text' };
import checkValues from './check-values.sh?raw' with { type: 'text' };
import count from './count.sh?raw' with { type: 'text' };
import durableWrite from './durable-write.sh?raw' with { type: 'text' };
import harm from './harm.sh?raw' with { type: 'text' };
import header from './header.sh?raw' with { type: 'text' };
import load from './load.sh?raw' with { type: 'text' };
import lockLimit from './lock-limit.sh?raw' with { type: 'text' };
import { binaryLog } from './log.ts';
import logins from './logins.sh?raw' with { type: 'text' };
import physicalLoad from './physical-load.sh?raw' with { type: 'text' };
import physicalSave from './physical-save.sh?raw' with { type: 'text' };
import physicalSurvey from './physical-survey.sh?raw' with { type: 'text' };
import privileges from './privileges.sh?raw' with { type: 'text' };
import readLogins from './read-logins.sh?raw' with { type: 'text' };
import rowsSed from './rows.sed?raw' with { type: 'text' };
import rowsSql from './rows.sql?raw' with { type: 'text' };
import save from './save.sh?raw' with { type: 'text' };
import { inServer, LARGE_VALUES, onFiles } from './scripts.ts';
import snapshot from './snapshot.sh?raw' with { type: 'text' };
import state from './state.sh?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };
import surveyMemory from './survey-memory.sh?raw' with { type: 'text' };
import surveyServer from './survey-server.sh?raw' with { type: 'text' };
import temporaryAccount from './temporary-account.sh?raw' with { type: 'text' };
import writeLogins from './write-logins.sh?raw' with { type: 'text' };

const QUERY = `result=$(sql \${2:+--database="$2"} -e "$1")
[ "$result" = NULL ] || printf '%s\\n' "$result"`;

function accountCommands(flavor: Flavor, isLogged: boolean): Pick<BackupProfile, 'adoptPassword' | 'logins'> {
  const onAccounts = (...scripts: readonly string[]) =>
    onFiles(flavor, 'password', `is_logged=${Number(isLogged)}`, temporaryAccount, ...scripts);
  return {
    adoptPassword: onAccounts(adoptPassword),
    logins: {
      read: inServer(flavor, [logins, privileges, readLogins]),
      write: onAccounts(logins, privileges, writeLogins),
    },
  };
}

/** SQL dumps of MySQL and MariaDB. */
export function dumpBackup(flavor: Flavor): BackupProfile {
  const prelude = [
    ...LARGE_VALUES,
    assign('ROWS_SQL', rowsSql),
    assign('ROWS_SED', rowsSed),
    header,
    snapshot,
    WATCHDOG,
    lockLimit,
  ];
  return {
    keepsPosition: false,
    survey: inServer(flavor, [...LARGE_VALUES, memoryTables, surveyMemory, survey, surveyServer, state]),
    state: inServer(flavor, [state]),
    save: inServer(flavor, [...prelude, harm, `save() {\n${save}}`, 'watch_output save "$@"']),
    count: inServer(flavor, [...LARGE_VALUES, 'find_fitting', count], '{state}', '{checksums}'),
    load: onFiles(flavor, 'load', load),
    ...accountCommands(flavor, true),
    accounts: [
      ...mysqlAccounts.conventions,
      { passwords: ['MARIADB_GALERA_MARIABACKUP_PASSWORD'], users: ['MARIADB_GALERA_MARIABACKUP_USER'] },
    ],
    read: inServer(flavor, [...prelude, save]),
    checks: [
      { name: 'table-checksums', stage: 'files', command: shell([ROWS, checkValues]) },
      { name: 'check-table', stage: 'server', command: inServer(flavor, [checkTables]) },
    ],
    durableWrite: inServer(flavor, [durableWrite]),
    query: inServer(flavor, [QUERY], '{query}', '{database}'),
    log: binaryLog(flavor),
    namesPeers: (line) => flavor === 'mariadb' && /gcomm:\/\/[^\s"']/.test(line),
  };
}

/** Physical backups, which copy the data files with mariadb-backup or MySQL's clone plugin. */
export function physicalBackup(flavor: Flavor): BackupProfile {
  const { checks = [], ...dump } = dumpBackup(flavor);
  return {
    ...dump,
    verbatim: true,
    survey: inServer(flavor, [memoryTables, surveyMemory, physicalSurvey, surveyServer, state]),
    save: inServer(flavor, [header, WATCHDOG, lockLimit, harm, physicalSave]),
    load: onFiles(flavor, 'load', physicalLoad),
    // A physical restore writes nothing to the binary log, so replicas cannot get the data by replication.
    loadsEveryMember: true,
    ...accountCommands(flavor, false),
    checks: checks.filter(({ stage }) => stage === 'server'),
  };
}
