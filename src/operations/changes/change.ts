// What all changes to a running StatefulSet have in common.

import type { PlannedStep } from '../base/context.ts';
import { type Context, OperationError, type TransferPath } from '../base/context.ts';
import type { Member, SetFacts } from '../base/facts/set-facts.ts';
import type { KnownData } from '../base/member-facts.ts';
import { listed } from '../base/text.ts';
import type { Note } from '../base/warning.ts';
import type { Journal } from '../custody/journal.ts';
import type { Acceptance } from '../custody/risks.ts';
import type { Permission } from '../workload/permissions.ts';
import type { WorkloadKind } from '../workload/workload.ts';
import type { ChangeState } from './change-record.ts';

export interface ChangeOptions extends Acceptance {
  readonly namespace: string;
  /** The StatefulSet's name. */
  readonly name: string;
  /** Returns the plan, and changes nothing. */
  readonly dryRun?: boolean | undefined;
  /** Called before the plan is carried out. If the callback returns false, the change is cancelled. */
  readonly confirm?: ((plan: ChangePlan) => Promise<boolean>) | undefined;
  /**
   * How long to wait, each time, for a safety check to pass or for a volume or member to become ready. Default: 15
   * minutes. Copying data fails only if it makes no progress: while a member is down for one minute, or for this long
   * if that is shorter, and otherwise for three minutes, or for this long if that is longer.
   */
  readonly timeoutMs?: number | undefined;
}

export interface ChangePlan {
  readonly operation: string;
  readonly namespace: string;
  readonly name: string;
  /** Default: StatefulSet. */
  readonly kind?: WorkloadKind;
  /** Empty if there is nothing to do. */
  readonly steps: readonly PlannedStep[];
  /**
   * The interruption that clients should expect:
   * - `member`: one member at a time is down.
   * - `switchover`: writes pause while the leader changes.
   * - `writes`: writes stop while a member is down.
   * - `all`: reads and writes stop.
   */
  readonly downtime: 'none' | 'member' | 'switchover' | 'writes' | 'all';
  /** The profile that decides whether a member may stop. If null, only readiness and disruption budgets decide. */
  readonly profile: string | null;
  readonly risks: readonly string[];
}

export interface ChangeResult extends ChangePlan {
  /** False after a dry run. */
  readonly done: boolean;
  /** The names under which replaced volumes are kept. */
  readonly keptVolumes: readonly string[];
  /** For each restarted member, the time from its eviction until it was healthy again. */
  readonly restarts: readonly { readonly member: string; readonly seconds: number }[];
  /** The new leader, after a switchover. */
  readonly leader?: string;
  readonly warnings: readonly string[];
  readonly transfers?: readonly TransferPath[];
}

/** A member's restart during this change. `healthyAt` and `crashedAt` are readings of the monotonic clock. */
type Restart = ChangeResult['restarts'][number] & {
  readonly healthyAt: number;
  /** The UID of the member's new pod. */
  readonly uid: string | undefined;
  /** How often the new pod had crashed by `healthyAt`. */
  readonly crashes: number;
  /** The new pod was seen as the leader. */
  readonly hasLed: boolean;
  /** The time at which a crash after `healthyAt` was first seen. */
  crashedAt?: number;
};

export interface Run {
  readonly context: Context;
  readonly options: ChangeOptions;
  readonly journal: Journal<ChangeState>;
  readonly restarts: Restart[];
  /** By follower: the member that keeps its log for it. The hold ends with this process, so the journal has no record. */
  readonly keptLogs: Map<string, { readonly source: string; release(): Promise<void> }>;
  /** The history that the ledger had when the run began. */
  recalled: readonly KnownData[];
}

export interface Step extends PlannedStep {
  run(run: Run): Promise<void>;
}

/** A plan, or a part of one. */
export interface Work {
  readonly steps: readonly Step[];
  readonly downtime?: ChangePlan['downtime'];
  readonly risks?: readonly Note[];
  readonly needs?: readonly Permission[];
  /** How many sets of volumes the steps record, each in a ConfigMap. */
  readonly volumeSets?: number;
}

export const NO_WORK: Work = { steps: [] };
const DOWNTIMES = ['all', 'writes', 'switchover', 'member'] as const;

export const inSequence = (...parts: readonly Work[]): Required<Work> => ({
  steps: parts.flatMap(({ steps }) => steps),
  downtime: DOWNTIMES.find((each) => parts.some(({ downtime }) => downtime === each)) ?? 'none',
  risks: parts.flatMap(({ risks = [] }) => risks),
  needs: parts.flatMap(({ needs = [] }) => needs),
  volumeSets: parts.reduce((sum, { volumeSets = 0 }) => sum + volumeSets, 0),
});

/** Rejects the change. Call it only during planning, when nothing has been changed yet. */
export function refuse(reason: string): never {
  throw new OperationError(`nothing was changed: ${reason}`);
}

/** Finds a member by its pod name or ordinal, and refuses the change if there is no such member. */
export const memberOf = ({ name, members }: SetFacts, wanted: string): Member =>
  members.find((each) => each.name === wanted || `${each.ordinal}` === wanted) ??
  refuse(`sts/${name} has no member ${wanted}; it has ${listed(members.map((each) => each.name)) || 'none'}`);
