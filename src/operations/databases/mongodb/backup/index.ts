import type { BackupProfile } from '../../backup-profile.ts';
import { assign, shell } from '../../shell/script.ts';
import { LOGIN, ROOM_MIB } from '../client.ts';
import { SCRIPTS, withConnect } from '../scripts.ts';
import adoptPassword from './adopt-password.sh?raw' with { type: 'text' };
import dump from './dump.sh?raw' with { type: 'text' };
import helpers from './helpers.js?raw' with { type: 'text' };
import stages from './load.js?raw' with { type: 'text' };
import load from './load.sh?raw' with { type: 'text' };
import { oplog } from './log.ts';
import save from './save.sh?raw' with { type: 'text' };
import { inServer, onFiles } from './scripts.ts';
import setLogins from './write-logins.js?raw' with { type: 'text' };
import writeLogins from './write-logins.sh?raw' with { type: 'text' };

/**
 * Selects the database for the user's query. `query` below then evaluates the query as a mongosh expression. If the
 * result is a cursor, only its first document is printed.
 */
const QUERY = `db = admin.getSiblingDB(env.PERDURE_DATABASE || 'test');`;

const SET_PASSWORD = `const { admin } = open(LOCAL);
if (admin.runCommand({ usersInfo: env.account }).users.length > 0) admin.runCommand({ updateUser: env.account, pwd: env.new });`;

/** The survey decides where the dump runs. This margin lets the free memory change a little afterwards. */
const MARGIN_MIB = 60;

const DUMP = shell([
  ...LOGIN,
  `stand_in_below ${ROOM_MIB - MARGIN_MIB} dump`,
  'set -e',
  assign('script', withConnect(SCRIPTS.header)),
  'header=$(mongo_shell "$script")',
  dump,
  save,
]);

/** A backup consists of one line with the server's settings, followed by a mongodump archive. */
export const mongodbBackup: BackupProfile = {
  keepsPosition: false,
  // mongodump copies each document's BSON unchanged. It also records a CRC per collection, and mongorestore verifies
  // those CRCs.
  verbatim: true,
  survey: inServer('survey'),
  state: inServer('survey'),
  save: DUMP,
  count: inServer('count', '{state}', '{checksums}'),
  load: onFiles('load', [assign('stage', withConnect(stages)), load]),
  // A server, mongosh and mongorestore run there side by side.
  loaderMemory: '512Mi',
  adoptPassword: onFiles('password', [assign('script', withConnect(SET_PASSWORD)), adoptPassword]),
  logins: {
    read: inServer('readLogins'),
    write: onFiles('password', [assign('script', withConnect(setLogins)), writeLogins]),
  },
  log: oplog,
  read: DUMP,
  checks: [{ name: 'validate', stage: 'server', command: inServer('validate') }],
  durableWrite: inServer('durableWrite'),
  query: shell(
    [
      ...LOGIN,
      'export PERDURE_DATABASE="$2"',
      assign('script', withConnect(helpers + QUERY)),
      `mongo_shell "$script const result = (\n$1\n); if (result != null) emit(EJSON.stringify(result.toArray ? result.toArray()[0] ?? false : result))"`,
    ],
    '{query}',
    '{database}',
  ),
  // Detects the setting externalAccess.externalMaster of Bitnami's chart.
  shares: [
    {
      match: String.raw`^\s*current_primary=[\w.-]+:\d+`,
      says: 'it would join a replica set outside this StatefulSet',
    },
  ],
};
