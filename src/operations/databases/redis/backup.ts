import type { Container } from '../../base/observed.ts';
import type { BackupProfile } from '../backup-profile.ts';
import { FREE_MEMORY } from '../shell/budget.ts';
import { assign, ROWS, shell, WATCHDOG } from '../shell/script.ts';
import { confirmMaster } from './backup/sentinels.ts';
import checkRdb from './check-rdb.sh?raw' with { type: 'text' };
import checksum from './checksum.lua?raw' with { type: 'text' };
import count from './count.sh?raw' with { type: 'text' };
import durableWrite from './durable-write.sh?raw' with { type: 'text' };
import finish from './finish.sh?raw' with { type: 'text' };
import harm from './harm.sh?raw' with { type: 'text' };
import load from './load.sh?raw' with { type: 'text' };
import { LOGIN } from './login.ts';
import read from './read.sh?raw' with { type: 'text' };
import readLogins from './read-logins.sh?raw' with { type: 'text' };
import save from './save.sh?raw' with { type: 'text' };
import settings from './settings.sh?raw' with { type: 'text' };
import survey from './survey.sh?raw' with { type: 'text' };
import target from './target.sh?raw' with { type: 'text' };

/** Builds a command that runs in the container of the running server. */
export const inServer = (script: string, ...args: readonly string[]): readonly string[] =>
  shell([ROWS, ...LOGIN, 'set -ef', script], ...args);

/** Builds a command that runs on the restored files. */
export const onFiles = (...scripts: readonly string[]): readonly string[] =>
  shell(['set -e; LOCATIONS=$1 OWNER=$2', ROWS, target, ...scripts], '{locations}', '{owner}');

/**
 * Runs a Redis command, and fails if the reply is an error. When redis-cli reads commands from stdin, its exit status
 * does not reveal errors. The script instead looks for the prefix "(error)", which `--no-raw` turns on.
 */
const QUERY = `reply=$(printf '%s\\n' "$1" | cli -c --no-raw -n "\${2:-0}")
reply=$(printf '%s\\n' "$reply" | sed '/^-> Redirected/d')
case $reply in '(error)'*) echo "$reply" >&2; exit 1 ;; '(nil)' | '(empty '*) exit ;; esac
printf '%s\\n' "\${reply#'(integer) '}"`;

/**
 * Patterns for Sentinel's port, commands, programs and addresses. The word "sentinel" alone is not matched, because it
 * may be part of a name, or of a setting that turns Sentinel off.
 */
const SENTINEL_USES = [
  /\b26379\b/,
  /get-(master|primary)-addr-by-name|\bsentinel +(monitor|master|primar)/i,
  /(-|redis|valkey)-sentinel\b/i,
  /-h +\S*sentinel|sentinel\w*=\S*\w\.\w|sentinel\S*\.svc\b/i,
];

const usesSentinel = (line: string): boolean => SENTINEL_USES.some((use) => use.test(line));
/** Bitnami's start script has a table of default ports, which lists Sentinel's even if there is no Sentinel. */
const onlyPrintsPort = (line: string): boolean => /^[^=]*=\s*echo +\d+\s*$/.test(line);
const isSentinel = ({ name, ports = [] }: Container): boolean =>
  name.includes('sentinel') || ports.some(({ containerPort }) => containerPort === 26379);

/** Snapshots of Redis and Valkey as RDB files, whatever persistence the server is set to. */
export const redisBackup: BackupProfile = {
  // The replication offset restarts at 0 when a server loads an AOF or, before version 7, an RDB file.
  keepsPosition: false,
  verbatim: true,
  confirmLeader: confirmMaster,
  namesPeers: usesSentinel,
  restoreWarning: (containers, settings) =>
    settings.some((line) => usesSentinel(line) && !onlyPrintsPort(line)) && !containers.some(isSentinel)
      ? 'its Sentinels are not in this backup. Unless they still run in this namespace, apply their manifests before a member restarts'
      : undefined,
  survey: inServer(settings + survey),
  save: inServer(settings + WATCHDOG + FREE_MEMORY + harm + save),
  count: inServer(`${assign('CHECKSUM', checksum)}\n${count}`, '{state}', '{checksums}'),
  load: onFiles(load),
  finish: onFiles(...LOGIN, finish),
  logins: { read: inServer(readLogins) },
  read: inServer(read),
  checks: [{ name: 'redis-check-rdb', stage: 'files', command: onFiles(checkRdb) }],
  durableWrite: inServer(settings + durableWrite),
  query: inServer(QUERY, '{query}', '{database}'),
};
