// Turns the output of report.sh into a member's report.
import type { LogMark } from '../../../base/failover.ts';
import { type Reason, reasons } from '../../../base/reason.ts';
import type { LeaderReport, ServerReport, StandbyReport } from '../../standby-driver.ts';
import { parseStandbyNames } from '../replication.ts';

interface CommonRow {
  readonly version: number;
  readonly fsync: boolean;
  readonly commandLine: readonly string[];
  /** Each ends with a slash. */
  readonly mounts: readonly string[];
  /** A configuration file with an error, which blocks a reload and the next start. */
  readonly brokenFile: string | null;
}

type LeaderRow = CommonRow &
  Omit<LeaderReport, 'directory' | 'obstacle' | 'waitsFor' | 'ownWait' | 'digest' | 'rewrittenBefore'> & {
    /** Of the WAL before its position, and before that of the mark. */
    readonly digests: readonly [string | null, string | null];
    readonly standbyNames: string;
    /** What a reload or a restart would make of `standbyNames`. */
    readonly nextStandbyNames: string;
    readonly ownStandbyNames: string;
    readonly logicalSlot: string | null;
    /** A role, a database, a subscription or the server, if its commits do not wait until a standby has flushed them. */
    readonly asynchronous: string | null;
  };

type StandbyRow = CommonRow &
  Omit<StandbyReport, 'directory' | 'obstacle' | 'leader' | 'freeBytes'> & {
    readonly hasSource: boolean;
    readonly hasPassword: boolean;
    readonly isDelayed: boolean;
  };

const why = reasons({
  PostgresTooOld: () => 'failover needs PostgreSQL 13 or later',
  PostgresSkipsWait: (p: { fixedIn: string }) =>
    `just after a start, this release of PostgreSQL can acknowledge a commit that no standby has. Upgrade to ${p.fixedIn} or later`,
  PostgresBrokenSettings: (p: { file: string }) => `${p.file} has an error, so the server could not start again`,
  PostgresOutsideVolume: (p: { path: string }) =>
    `${p.path} has WAL or tables, and is not on the volume of the data directory, which is all that a failover moves`,
  PostgresNotDurable: () => 'fsync is off, so no commit is durable',
  PostgresSettingOnCommandLine: (p: { setting: string }) =>
    `${p.setting} is on the server's command line, where Perdure cannot override it. Remove that argument from your manifest or values`,
  PostgresAsynchronous: (p: { scope: string }) =>
    `synchronous_commit is not "on" for ${p.scope}, so a failover could lose acknowledged commits. Set it to on, and reconnect its clients`,
  PostgresWaitRemoved: () =>
    'its configuration files no longer have the wait for standbys, so a reload would end it unseen. The operator puts it back',
  PostgresLogicalSlot: (p: { slot: string }) =>
    `a failover would lose the logical replication slot ${p.slot}, and its consumer could miss changes`,
  PostgresStrongerWait: (p: { needed: number }) =>
    `synchronous_standby_names waits for ${p.needed} standbys, and failover would lower that to 1`,
  PostgresNoSource: () => 'it has no primary_conninfo',
  PostgresReplayDelayed: () => 'its replay is paused or delayed',
});

/** Version 13 is the first that applies a new primary_conninfo without a restart. */
const OLDEST_VERSION = 130000;
/** By major version, the first minor release in which commits wait even before the checkpointer has started. */
const FIRST_SAFE_MINOR: Readonly<Record<number, number>> = { 13: 21, 14: 18, 15: 13, 16: 9, 17: 5 };
const DATA_FOLDERS = /^(pg_wal|pg_tblspc|pg_xact|base|global)\//;
const OUR_WAIT = 'ANY 1 (perdure_';
/** By the exit status of pg_isready. */
const MET: readonly StandbyReport['leader'][] = ['answers', 'starting', 'silent'];

/** A directory of WAL or tables that is on another mount than the data directory. `links` are lines of report.sh. */
function pathOutsideVolume(directory: string, mounts: readonly string[], links: readonly string[]): string | undefined {
  const mountOf = (path: string): string | undefined =>
    mounts.filter((point) => `${path}/`.startsWith(point)).sort((a, b) => b.length - a.length)[0];
  const targets = links.map((line) => line.split('\t'));
  const [, linked] = targets.find(([real = '', target = '']) => mountOf(real) !== mountOf(target)) ?? [];
  const isMountedInside = (point: string): boolean =>
    point.startsWith(`${directory}/`) && DATA_FOLDERS.test(point.slice(directory.length + 1));
  return linked ?? mounts.find(isMountedInside);
}

function commonObstacle(row: CommonRow, outside: string | undefined, setting: string): Reason | null {
  const { version, fsync, commandLine, brokenFile } = row;
  if (version < OLDEST_VERSION) return why.PostgresTooOld({});
  if (!fsync) return why.PostgresNotDurable({});
  if (outside !== undefined) return why.PostgresOutsideVolume({ path: outside });
  if (brokenFile !== null) return why.PostgresBrokenSettings({ file: brokenFile });
  return commandLine.includes(setting) ? why.PostgresSettingOnCommandLine({ setting }) : null;
}

function leaderObstacle(row: LeaderRow): Reason | null {
  const { version, asynchronous, logicalSlot, ownStandbyNames, standbyNames, nextStandbyNames } = row;
  // The wait is the fence, and must also hold if a leader that is cut off reloads or restarts.
  if (standbyNames.startsWith(OUR_WAIT) && !nextStandbyNames.startsWith(OUR_WAIT)) return why.PostgresWaitRemoved({});
  const major = Math.floor(version / 10_000);
  const safeMinor = FIRST_SAFE_MINOR[major] ?? 0;
  if (version % 10_000 < safeMinor) return why.PostgresSkipsWait({ fixedIn: `${major}.${safeMinor}` });
  if (asynchronous !== null) return why.PostgresAsynchronous({ scope: asynchronous });
  if (logicalSlot !== null) return why.PostgresLogicalSlot({ slot: logicalSlot });
  const { needed } = parseStandbyNames(ownStandbyNames);
  return needed > 1 ? why.PostgresStrongerWait({ needed }) : null;
}

function standbyObstacle({ hasSource, hasPassword, commandLine, isDelayed }: StandbyRow): Reason | null {
  if (!hasSource) return why.PostgresNoSource({});
  // attach.sh needs that setting to keep the password out of the server's log.
  if (hasPassword && commandLine.includes('log_min_messages'))
    return why.PostgresSettingOnCommandLine({ setting: 'log_min_messages' });
  return isDelayed ? why.PostgresReplayDelayed({}) : null;
}

function rewrittenBefore(row: LeaderRow, mark: LogMark | undefined): number | null {
  if (mark?.identity !== row.identity || mark.timeline !== row.timeline) return null;
  // A checkpoint removes old segments. Only the standbys' logs can then show a rollback.
  const [, digest] = row.digests;
  const differs = digest !== null && digest !== mark.digest;
  return differs || row.position < mark.position ? mark.position : null;
}

export function reportFrom(printed: string, mark?: LogMark): ServerReport {
  const [directory = '', json = '', status = '', space = '', ...links] = printed.split('\n');
  const row: LeaderRow | StandbyRow = JSON.parse(json);
  const outside = pathOutsideVolume(directory, row.mounts, links);
  if (row.role === 'leader')
    return {
      ...row,
      directory,
      obstacle: commonObstacle(row, outside, 'synchronous_standby_names') ?? leaderObstacle(row),
      digest: row.digests[0],
      rewrittenBefore: rewrittenBefore(row, mark),
      waitsFor: row.standbyNames.startsWith(OUR_WAIT) ? parseStandbyNames(row.standbyNames).names : [],
      ownWait: parseStandbyNames(row.ownStandbyNames).names.filter((name) => name !== '*'),
    };
  const [blocks = 0, blockBytes = 0] = space.split(' ').map(Number);
  return {
    ...row,
    directory,
    obstacle: commonObstacle(row, outside, 'primary_conninfo') ?? standbyObstacle(row),
    ownName: row.ownName.toLowerCase(),
    leader: MET[Number.parseInt(status, 10)] ?? 'unknown',
    freeBytes: blocks * blockBytes,
  };
}
