import type { Seeder } from '../../restart/seeder.ts';
import { assign, ROWS, shell, WATCHDOG } from '../../shell/script.ts';
import checkValues from '../backup/check-values.sh?raw' with { type: 'text' };
import harm from '../backup/harm.sh?raw' with { type: 'text' };
import header from '../backup/header.sh?raw' with { type: 'text' };
import load from '../backup/load.sh?raw' with { type: 'text' };
import lockLimit from '../backup/lock-limit.sh?raw' with { type: 'text' };
import rowsSed from '../backup/rows.sed?raw' with { type: 'text' };
import rowsSql from '../backup/rows.sql?raw' with { type: 'text' };
import dump from '../backup/save.sh?raw' with { type: 'text' };
import { inServer, LARGE_VALUES, onFiles } from '../backup/scripts.ts';
import snapshot from '../backup/snapshot.sh?raw' with { type: 'text' };
import surveyDump from '../backup/survey.sh?raw' with { type: 'text' };
import surveyServer from '../backup/survey-server.sh?raw' with { type: 'text' };
import type { Flavor } from '../client.ts';
import checkLog from './check-log.sh?raw' with { type: 'text' };
import follow from './follow.sh?raw' with { type: 'text' };
import measureLeader from './measure-leader.sh?raw' with { type: 'text' };
import measureReplica from './measure-replica.sh?raw' with { type: 'text' };
import offer from './offer.sh?raw' with { type: 'text' };
import position from './position.sh?raw' with { type: 'text' };
import relayLog from './relay-log.sh?raw' with { type: 'text' };
import save from './save.sh?raw' with { type: 'text' };
import scans from './scans.sh?raw' with { type: 'text' };
import settings from './settings.sh?raw' with { type: 'text' };
import { followingInput } from './settings.ts';
import survey from './survey.sh?raw' with { type: 'text' };

/** The dump has the leader's system tables, which only its own release series can use. A replica needs no log of the load. */
const BEFORE_LOAD = `case $version in *" Ver $format"[!0-9]*) ;; *)
  echo "the replica's image has another release series than the primary's $format. Give both the same image first" >&2; exit 1 ;;
esac
binlog='' options="$options --loose-performance-schema=OFF"`;

/** save.sh checks the tables that have no snapshot, and a replica keeps its own persisted settings. */
const PRINT_SURVEY = `printf '%s\\n' "$found" | sed '/^inconsistent/d; /^missing.settings of SET PERSIST/d'`;

const PRINT_POSITION = `sed -n "s/^perdure-position$tab/position$tab/p" "$results"`;

export const seederFor = (flavor: Flavor): Seeder => ({
  survey: inServer(flavor, [...LARGE_VALUES, survey, `found=$(\n${surveyDump}${surveyServer})`, PRINT_SURVEY]),
  readSettings: inServer(flavor, [settings, relayLog]),
  offerSettings: (address, host) => inServer(flavor, [offer, relayLog], address, host),
  sourceVariable: /^(MARIADB|MYSQL)_MASTER_HOST$/,
  save: inServer(flavor, [
    ...[assign('ROWS_SQL', rowsSql), assign('ROWS_SED', rowsSed), header, snapshot, position],
    ...[WATCHDOG, ...LARGE_VALUES, lockLimit, harm, `save() {\n${dump}}`, save],
  ]),
  load: (format) => onFiles(flavor, 'load', assign('format', format), BEFORE_LOAD, load),
  confirmLoad: shell([ROWS, checkValues, PRINT_POSITION]),
  follow: onFiles(flavor, 'follow', follow),
  following: (at, link, own) => followingInput(flavor, at, link, own),
  checkLog: (at) => inServer(flavor, [checkLog], at),
  measureLeader: inServer(flavor, [`{\n${header}} >/dev/null`, snapshot, position, scans, measureLeader]),
  measureReplica: inServer(flavor, [scans, measureReplica]),
});
