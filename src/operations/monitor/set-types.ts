// The types of the views of one StatefulSet. As in types.ts, an absent field means that the value is unknown, and times
// are milliseconds since the epoch.
import type { MemberStatus, Phase } from '../base/data-policy.ts';
import type { MemberState } from '../base/facts/member-state.ts';
import type { CheckFinding } from '../check/survey.ts';
import type { Gate } from '../policy/gate-list.ts';
import type { BackupSummary, Fill, NodeAlert, Period, SetName } from './types.ts';

/** An event, a step of a DataPolicy, a new revision or a backup. */
export interface Note {
  readonly atMs: number;
  readonly source: 'event' | 'policy' | 'revision' | 'backup';
  readonly warning: boolean;
  readonly reason: string;
  /** The name of the object that the note is about. */
  readonly subject: string;
  readonly message: string;
  readonly count?: number | undefined;
}

export interface MemberInterval extends Period {
  readonly state: MemberState | 'unknown';
  readonly node?: string | undefined;
  readonly pod?: string | undefined;
  readonly revision?: string | undefined;
  readonly inferred?: boolean | undefined;
}

export interface History extends Period {
  readonly lanes: readonly {
    readonly name: string;
    readonly intervals: readonly MemberInterval[];
    readonly leader: readonly Period[];
    readonly lag: readonly (Period & { readonly value: number })[];
  }[];
  readonly lagUnit?: string | undefined;
  /** Whether a majority of the replicas was ready. This covers only the recorded periods. */
  readonly majority: readonly (Period & { readonly held: boolean })[];
  /** The newest first. */
  readonly notes: readonly Note[];
  readonly moreNotes: number;
}

export interface MemberReport extends Omit<MemberStatus, 'observedAt'> {
  readonly observedMs: number;
  readonly whyNotStop?: string | undefined;
  readonly whyUnhealthy?: string | undefined;
}

export interface ClaimInfo {
  readonly name: string;
  readonly phase: string;
  readonly size?: string | undefined;
  readonly fill?: Fill | undefined;
  /** Where the volume can be used, such as `in zone a` or `on node n1`. */
  readonly tiedTo?: string | undefined;
}

export interface MemberInfo {
  readonly name: string;
  readonly state: MemberState | 'unknown';
  readonly node?: string | undefined;
  readonly revision?: string | undefined;
  readonly restarts: number;
  readonly claims: readonly ClaimInfo[];
  readonly report?: MemberReport | undefined;
}

export interface Members {
  readonly members: readonly MemberInfo[];
  readonly more: number;
  /** Where the reports are from. Absent if there are none. */
  readonly source?: 'members' | 'policy' | undefined;
  /**
   * `yes` if the monitor queries the members directly, by running commands in their pods while the UI shows this
   * StatefulSet. Any other value is the reason why it does not.
   */
  readonly querying: 'yes' | 'disabled' | 'no-profile' | 'needs-secret';
  /** The error from querying the members directly. It is set when the reports come from the DataPolicy instead. */
  readonly queryError?: string | undefined;
  readonly profile?: string | undefined;
  readonly unit?: string | undefined;
  /** The DataPolicy's condition `CanFailOver`, as it stands now. Absent if failover is off. */
  readonly failover?: { readonly isPossible?: boolean | undefined; readonly why: string } | undefined;
}

export interface Logs {
  readonly containers: readonly string[];
  readonly container: string;
  readonly lines?: readonly { readonly atMs?: number | undefined; readonly text: string }[] | undefined;
  readonly error?: string | undefined;
}

export interface Revision {
  readonly name: string;
  readonly number: number;
  readonly createdMs: number;
  readonly images: readonly string[];
  readonly pods: number;
  readonly isTarget: boolean;
  /** The changes since the previous revision. Values of environment variables are masked. */
  readonly changes: readonly { readonly path: string; readonly before?: string; readonly after?: string }[];
}

export interface Rollout {
  readonly strategy: 'RollingUpdate' | 'OnDelete';
  readonly policy?: { readonly name: string; readonly phase?: Phase | undefined; readonly message: string } | undefined;
  /** The command that overrides the policy's hold once. */
  readonly override?: string | undefined;
  /**
   * One step for each member, in update order. A `partitioned` member is held back by a partition that the user set. A
   * `manual` member is updated only when the user deletes its pod.
   */
  readonly steps: readonly {
    readonly name: string;
    readonly step: 'done' | 'updating' | 'next' | 'waiting' | 'partitioned' | 'manual';
    readonly state: MemberState | 'unknown';
    readonly revision?: string | undefined;
  }[];
  readonly partition?: number | undefined;
  /** The conditions that must hold before the member whose step is `next` is updated. */
  readonly gates: readonly Gate[];
  /** The newest first. */
  readonly revisions: readonly Revision[];
  readonly image: string;
}

export interface PlacedMember extends Omit<MemberInfo, 'report' | 'restarts' | 'revision'> {
  readonly set: SetName;
  readonly leader: boolean;
  /** True if this entry is only a claim that no member uses, as after a scale-down. */
  readonly leftover: boolean;
}

export interface TopologyNode {
  readonly name: string;
  readonly condition: NodeAlert['condition'] | 'ready' | 'unknown';
  readonly members: readonly PlacedMember[];
  readonly more: number;
}

/** What a set would have left after losing a node or zone. `onlyCopy` means that all its members are in that node or zone. */
export interface Impact extends SetName {
  readonly members: readonly string[];
  readonly leaders: readonly string[];
  readonly replicas: number;
  readonly readyAfter: number;
  readonly losesMajority: boolean;
  readonly onlyCopy: boolean;
  /** The number of claims that no surviving node could mount. Absent if volumes or nodes cannot be read. */
  readonly stranded?: number | undefined;
}

export interface Topology {
  /**
   * Nodes that have no zone label are listed under the zone ''. A member is in a zone's `waiting` list if it has no
   * node and its volumes are tied to that zone.
   */
  readonly zones: readonly {
    readonly name: string;
    readonly nodes: readonly TopologyNode[];
    readonly waiting: readonly PlacedMember[];
  }[];
  readonly unplaced: readonly PlacedMember[];
  readonly moreNodes: number;
  readonly moreSets: number;
  /** The impact of losing the selected node or zone, worst first. */
  readonly impact?: readonly Impact[] | undefined;
}

export interface Checks {
  readonly findings: readonly CheckFinding[];
  readonly checked: number;
  /** The number of StatefulSets that were skipped, because the view checks at most `MAX_SETS` (views/checks.ts). */
  readonly unchecked: number;
  readonly ignored: number;
  readonly unreadable: readonly string[];
}

export interface BackupRecord {
  readonly name: string;
  readonly path: string;
  readonly holdsUntilMs: number;
  readonly logUntilMs?: number | undefined;
  readonly state: 'verified' | 'untested' | 'failed';
  readonly testedMs?: number | undefined;
  readonly bytes?: number | undefined;
  readonly consistency?: string | undefined;
}

export interface RestoreRecord {
  readonly atMs: number;
  readonly backup: string;
  readonly test: boolean;
  /** `started`: the database came up, but its contents were not checked. `base`: the backup was verified, but not its log. */
  readonly result: 'verified' | 'base' | 'started' | 'failed';
  readonly rpoSeconds?: number | undefined;
  readonly rtoSeconds?: number | undefined;
  readonly message?: string | undefined;
}

export interface SetBackups extends SetName {
  readonly summary: BackupSummary;
  /** Backups and restores are both sorted newest first. */
  readonly backups: readonly BackupRecord[];
  readonly restores: readonly RestoreRecord[];
  readonly schedules: readonly {
    readonly name: string;
    readonly schedule: string;
    readonly suspended: boolean;
    readonly errors: readonly string[];
    /** The periods that its store can recover, oldest first. */
    readonly windows: readonly { readonly fromMs: number; readonly toMs: number }[];
  }[];
  /** The commands that take a backup and that test the newest backup. */
  readonly commands: { readonly backup: string; readonly test?: string | undefined };
}

export interface Backups {
  /** Why the cluster's backup records cannot be read. If this field is set, nothing is known about backups. */
  readonly unreadable?: string | undefined;
  readonly sets: readonly SetBackups[];
  readonly more: number;
}
