// The types of a Monitor's views. Every view is JSON without nulls, and an absent field means that the value is
// unknown. Times are milliseconds since the epoch.
import type { MemberState } from '../base/facts/member-state.ts';
import type { Chain, Finding, State } from '../base/finding.ts';
import type { SubjectKind } from '../base/subject.ts';
import type { Backups, Checks, History, Logs, Members, Rollout, Topology } from './set-types.ts';

export type * from './set-types.ts';

export interface MonitorStatus {
  readonly connection: 'connecting' | 'live' | 'disconnected';
  /**
   * The time at which the connection entered its current state. While the state is `disconnected`, views show the
   * cluster as of that time.
   */
  readonly sinceMs: number;
  readonly error?: string | undefined;
  /** Set if only this namespace is watched. */
  readonly namespace?: string | undefined;
  readonly unreadable: readonly { readonly what: string; readonly why: string }[];
}

export interface SetName {
  readonly namespace: string;
  readonly name: string;
}

export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

/** `unconfirmed`: no problem was found, but some objects could not be read. `unknown`: not diagnosed yet, or pods cannot be read. */
export type Health = State | 'unconfirmed' | 'unknown';

export interface Fill {
  readonly usedBytes: number;
  readonly capacityBytes: number;
  /** True if the usage figures describe a much larger file system, of which the claim is only a part. */
  readonly shared: boolean;
}

export interface BackupSummary {
  readonly count: number;
  /**
   * The time up to which writes are backed up. It comes from the newest backup that has not failed a test, or from the
   * log archived after that backup.
   */
  readonly holdsUntilMs?: number | undefined;
  /** When a restore test last verified a backup. Backups that have failed a test since then do not count. */
  readonly verifiedMs?: number | undefined;
  readonly lastTestFailed: boolean;
}

export interface SetRow extends SetName {
  readonly health: Health;
  /** The root cause of the set's worst finding. */
  readonly cause?: { readonly reason: string; readonly message: string } | undefined;
  readonly replicas: number;
  readonly ready: number;
  /**
   * The members' states, in ordinal order. In a large StatefulSet, one cell stands for several members that are in the
   * same state.
   */
  readonly cells: readonly {
    readonly name: string;
    readonly count: number;
    readonly state: MemberState | 'unknown';
    readonly leader: boolean;
  }[];
  /** A profile matches the StatefulSet, so it may have a leader. */
  readonly isDatabase: boolean;
  /** The leaders' names, or undefined if unknown. An empty list means that every running member denies being leader. */
  readonly leaders?: readonly string[] | undefined;
  /** Two members claim to lead the same data. */
  readonly splitBrain: boolean;
  /** The most recent failover within the last hour. With a `cause`, `from` still leads, on the volume of `to`. */
  readonly failover?:
    | { readonly atMs: number; readonly from: string; readonly to: string; readonly cause?: string }
    | undefined;
  readonly claims: number;
  /** The fullest of the claims that were measured. */
  readonly fill?: Fill | undefined;
  readonly backups?: BackupSummary | undefined;
}

export interface NodeAlert {
  readonly name: string;
  readonly condition: 'unreachable' | 'not ready' | 'cordoned';
  readonly health: Health;
  readonly cause?: SetRow['cause'];
}

export interface SetsView {
  /** How many of the sets that match the filters are in each state. */
  readonly counts: Readonly<Record<Health, number>>;
  readonly total: number;
  readonly page: number;
  readonly pages: number;
  /** The keys of `rows`, worst first. */
  readonly order: readonly string[];
  readonly rows: Readonly<Record<string, SetRow>>;
  readonly nodes: readonly NodeAlert[];
  readonly moreNodes: number;
  /** The interrupted operations whose StatefulSets do not exist. */
  readonly unfinished?: readonly string[];
}

export interface Explanation extends Pick<Chain, 'subject' | 'headline' | 'evidence' | 'unseen'> {
  readonly health: Health;
  readonly findings: readonly Finding[];
}

/** The range from `fromMs` to `toMs` if both are given, and otherwise the last `lastMs` milliseconds. */
export interface TimeRange {
  readonly lastMs?: number | undefined;
  readonly fromMs?: number | undefined;
  readonly toMs?: number | undefined;
}

/** Selects all StatefulSets, the StatefulSets of one namespace, or a single StatefulSet. */
export interface Scope {
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

/** The parameters and the result of each view. */
export interface Views {
  sets: [
    {
      readonly namespace?: string | undefined;
      readonly search?: string | undefined;
      readonly page?: number | undefined;
    },
    SetsView,
  ];
  timeline: [SetName & TimeRange, { readonly history: History; readonly why: Explanation; readonly members: Members }];
  members: [SetName, Members];
  member: [
    SetName &
      TimeRange & {
        readonly member: string;
        readonly container?: string | undefined;
        readonly previous?: boolean | undefined;
      },
    { readonly history: History; readonly logs?: Logs | undefined },
  ];
  rollout: [SetName, Rollout];
  topology: [Scope & { readonly node?: string | undefined; readonly zone?: string | undefined }, Topology];
  why: [SetName & { readonly kind: SubjectKind }, Explanation];
  checks: [Scope, Checks];
  backups: [Scope, Backups];
  /** This view has no data. Its result supplies only `ViewResult.set` and `ViewResult.namespaces`. */
  frame: [Scope, Record<string, never>];
}

export type ViewName = keyof Views;
export type ViewQuery<Name extends ViewName = ViewName> = { [N in Name]: { readonly view: N } & Views[N][0] }[Name];

export interface ViewResult<Name extends ViewName = ViewName> {
  readonly status: MonitorStatus;
  /** The namespaces that have StatefulSets. */
  readonly namespaces: readonly string[];
  /** Present if the query names a StatefulSet. */
  readonly set?: SetRow | undefined;
  /** Absent while the view is loading, and if there is an error. */
  readonly data?: Views[Name][1] | undefined;
  readonly error?: { readonly reason: 'NotFound' | 'Unreadable' | 'Failed'; readonly message: string } | undefined;
}
