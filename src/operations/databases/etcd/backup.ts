import type { BackupProfile } from '../backup-profile.ts';
import { CREDENTIALS, ROWS, shell, WATCHDOG } from '../shell/script.ts';
import connect from './connect.sh?raw' with { type: 'text' };
import count from './count.sh?raw' with { type: 'text' };
import durableWrite from './durable-write.sh?raw' with { type: 'text' };
import load from './load.sh?raw' with { type: 'text' };
import login from './login.sh?raw' with { type: 'text' };
import save from './save.sh?raw' with { type: 'text' };
import settings from './settings.sh?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };

const FLAGS = {
  NAME: 'name',
  PEER: 'initial-advertise-peer-urls',
  CLUSTER: 'initial-cluster',
  DATA: 'data-dir',
  WAL: 'wal-dir',
  CLIENTS: 'listen-client-urls',
  CA: 'trusted-ca-file',
  CERT: 'cert-file',
  KEY: 'key-file',
};

/** Patterns that extract flag values from the server's command line, keyed by the variable that the scripts read. */
export const discover = {
  ...Object.fromEntries(
    Object.entries(FLAGS).map(([name, flag]) => [
      `PERDURE_ETCD_${name}`,
      `(?:^|\\s)--?${flag}[= ]\\s*["']?([^\\s"']+)`,
    ]),
  ),
  PERDURE_ETCD_NO_FSYNC: String.raw`(?:^|\s)--?(unsafe-no-fsync)(?!=[fF0])`,
};

/** Builds a command that runs in the container of the running server. */
const inServer = (script: string, ...args: readonly string[]): readonly string[] =>
  shell([ROWS, CREDENTIALS, login, settings, connect, 'set -e', script], ...args);

/** Builds a command that runs on the restored files. */
const onFiles = (script: string, ...args: readonly string[]): readonly string[] =>
  shell(['set -e; LOCATIONS=$1', ROWS, settings, script], '{locations}', ...args);

/** Checks the restored database file with `snapshot status`, which walks every page of the file. */
const CHECK_FILE = `status=$($utility snapshot status "$(location directory)/member/snap/db" 2>&1) || fail "$status"
row detail 'the snapshot matched its own SHA-256, and every page of the database file is intact'`;

/** Snapshots of etcd. A restore makes a new cluster, with new member IDs and a new log. */
export const etcdBackup: BackupProfile = {
  keepsPosition: false,
  verbatim: true,
  loadsEveryMember: true,
  // In etcd 3.4, etcdctl resolves the host name in the member's peer URL during the restore.
  resolvesOwnName: true,
  survey: inServer(survey),
  save: inServer(WATCHDOG + save),
  count: inServer(count, '{state}', '{checksums}'),
  load: onFiles(load, '{host}', '{members}', '{token}'),
  read: inServer("etcdctl get '' --from-key"),
  checks: [{ name: 'snapshot-status', stage: 'files', command: onFiles(CHECK_FILE) }],
  durableWrite: inServer(durableWrite),
  query: inServer('etcdctl get --print-value-only -- "$1"', '{query}'),
  shares: [
    {
      match: '^ETCD_DISASTER_RECOVERY\\n(yes|true|1)$',
      says: 'its start script would replace the data with a snapshot from the volume of the source',
    },
  ],
};
