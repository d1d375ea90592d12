// Turns the output of report.sh into a member's report.
import { type Reason, reasons } from '../../../base/reason.ts';
import type { LeaderReport, ServerReport, StandbyReport } from '../../standby-driver.ts';
import { parseStandbyNames } from '../replication.ts';

interface CommonRow {
  readonly version: number;
  readonly fsync: boolean;
  readonly commandLine: readonly string[];
}

type LeaderRow = CommonRow &
  Omit<LeaderReport, 'directory' | 'obstacle' | 'waitsFor' | 'ownWait'> & {
    readonly standbyNames: string;
    readonly ownStandbyNames: string;
    readonly logicalSlot: string | null;
    /** A role, a database or the server, if its commits do not wait until a standby has flushed them. */
    readonly asynchronous: string | null;
  };

type StandbyRow = CommonRow &
  Omit<StandbyReport, 'directory' | 'obstacle' | 'leader' | 'freeBytes'> & {
    readonly hasSource: boolean;
    readonly isDelayed: boolean;
  };

const why = reasons({
  PostgresTooOld: () => 'failover needs PostgreSQL 13 or later',
  PostgresNotDurable: () => 'fsync is off, so no commit is durable',
  PostgresSettingOnCommandLine: (p: { setting: string }) =>
    `${p.setting} is on the server's command line, where Perdure cannot override it. Remove that argument from your manifest or values`,
  PostgresAsynchronous: (p: { scope: string }) =>
    `synchronous_commit is not "on" for ${p.scope}, so a failover could lose acknowledged commits. Set it to on`,
  PostgresLogicalSlot: (p: { slot: string }) =>
    `a failover would lose the logical replication slot ${p.slot}, and its consumer could miss changes`,
  PostgresStrongerWait: (p: { needed: number }) =>
    `synchronous_standby_names waits for ${p.needed} standbys, and failover would lower that to 1`,
  PostgresNoSource: () => 'it has no primary_conninfo',
  PostgresReplayDelayed: () => 'its replay is paused or delayed',
});

/** Version 13 is the first that applies a new primary_conninfo without a restart. */
const OLDEST_VERSION = 130000;
const OUR_WAIT = 'ANY 1 (perdure_';
/** By the exit status of pg_isready. */
const MET: readonly StandbyReport['leader'][] = ['answers', 'starting', 'silent'];

function commonObstacle({ version, fsync, commandLine }: CommonRow, setting: string): Reason | null {
  if (version < OLDEST_VERSION) return why.PostgresTooOld({});
  if (!fsync) return why.PostgresNotDurable({});
  return commandLine.includes(setting) ? why.PostgresSettingOnCommandLine({ setting }) : null;
}

function leaderObstacle({ asynchronous, logicalSlot, ownStandbyNames }: LeaderRow): Reason | null {
  if (asynchronous !== null) return why.PostgresAsynchronous({ scope: asynchronous });
  if (logicalSlot !== null) return why.PostgresLogicalSlot({ slot: logicalSlot });
  const { needed } = parseStandbyNames(ownStandbyNames);
  return needed > 1 ? why.PostgresStrongerWait({ needed }) : null;
}

function standbyObstacle({ hasSource, isDelayed }: StandbyRow): Reason | null {
  if (!hasSource) return why.PostgresNoSource({});
  return isDelayed ? why.PostgresReplayDelayed({}) : null;
}

export function reportFrom(printed: string): ServerReport {
  const [directory = '', json = '', status = '', space = ''] = printed.split('\n');
  const row: LeaderRow | StandbyRow = JSON.parse(json);
  if (row.role === 'leader')
    return {
      ...row,
      directory,
      obstacle: commonObstacle(row, 'synchronous_standby_names') ?? leaderObstacle(row),
      waitsFor: row.standbyNames.startsWith(OUR_WAIT) ? parseStandbyNames(row.standbyNames).names : [],
      ownWait: parseStandbyNames(row.ownStandbyNames).names.filter((name) => name !== '*'),
    };
  const [blocks = 0, blockBytes = 0] = space.split(' ').map(Number);
  return {
    ...row,
    directory,
    obstacle: commonObstacle(row, 'primary_conninfo') ?? standbyObstacle(row),
    ownName: row.ownName.toLowerCase(),
    leader: MET[Number.parseInt(status, 10)] ?? 'unknown',
    freeBytes: blocks * blockBytes,
  };
}
