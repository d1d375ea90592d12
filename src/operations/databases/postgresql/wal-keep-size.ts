// Raises wal_keep_size from 0, with which a checkpoint removes WAL that has not been shipped. Any other value is the
// choice of the user, or of Patroni, which never sets 0.
import type { Command } from '../backup-profile.ts';
import type { LogMembers, LogNeeds, LogSetting } from '../log/settings.ts';
import { assign } from '../shell/script.ts';
import alter from './wal-keep-size.sh?raw' with { type: 'text' };
import stateSql from './wal-keep-size.sql?raw' with { type: 'text' };

const MIB = 2 ** 20;
const MOST_BYTES = 1024 * MIB;
/** The share of the free space that the kept WAL may take. */
const SHARE = 0.25;
const LEAST_SEGMENTS = 2;
const READ_STATE = `printf '%s\\n' "$STATE_SQL" | sql -d postgres -v free="$(($(stat -f -c '%a * %S' pg_wal/)))"`;

type InServer = (scripts: readonly string[], ...args: readonly string[]) => Command;

interface WalState {
  readonly member: string;
  readonly keeps: number;
  readonly isOnCommandLine: boolean;
  /** The value comes from ALTER SYSTEM. */
  readonly isAltered: boolean;
  readonly segmentBytes: number;
  readonly freeBytes: number;
  readonly unloaded: string | null;
}

function affordableBytes({ freeBytes, segmentBytes }: WalState, claimBytes = Number.POSITIVE_INFINITY): number {
  const bytes = Math.min(MOST_BYTES, SHARE * Math.min(freeBytes, claimBytes));
  return Math.floor(bytes / segmentBytes) * segmentBytes;
}

function obstacleOn(state: WalState, claimBytes: number | undefined): string | undefined {
  const { member, isOnCommandLine, unloaded, segmentBytes } = state;
  const bytes = affordableBytes(state, claimBytes);
  const hasRoom = bytes >= LEAST_SEGMENTS * segmentBytes;
  if (!hasRoom) return `${member} has too little free space to keep WAL with wal_keep_size. Enlarge its volume`;
  if (isOnCommandLine)
    return `${member} has wal_keep_size=0 on its command line. In your manifest, change that argument to wal_keep_size=${bytes / MIB}MB`;
  if (unloaded !== null)
    return `setting wal_keep_size on ${member} needs a reload, which would also apply the edits to ${unloaded}. Check them, and run "SELECT pg_reload_conf()"`;
  return undefined;
}

export function walNeeds(states: readonly WalState[], claimBytes: number | undefined, inServer: InServer): LogNeeds {
  const lacking = states.filter(({ keeps }) => keeps === 0);
  const [obstacle] = lacking.flatMap((state) => obstacleOn(state, claimBytes) ?? []);
  if (obstacle !== undefined) return { obstacle };
  // One value for all, because a replica that is cloned later copies it.
  const bytes = Math.min(...lacking.map((state) => affordableBytes(state, claimBytes)));
  const value = `${bytes / MIB}MB`;
  const settings = lacking.map(({ member, isAltered }): LogSetting => {
    const undoWith = isAltered ? 'ALTER SYSTEM SET wal_keep_size = 0' : 'ALTER SYSTEM RESET wal_keep_size';
    return {
      member,
      name: 'wal_keep_size',
      value,
      undoWith,
      make: inServer([alter], `ALTER SYSTEM SET wal_keep_size = '${value}'`, String(bytes)),
      undo: inServer([alter], undoWith, '0'),
    };
  });
  return { settings };
}

export const walKeepSize =
  (inServer: InServer) =>
  async ({ all, claimBytes }: LogMembers): Promise<LogNeeds> => {
    const command = inServer([assign('STATE_SQL', stateSql), READ_STATE]);
    const states = await Promise.all(all.map(async (each) => ({ ...(await each.json(command)), member: each.name })));
    return walNeeds(states as WalState[], claimBytes, inServer);
  };
