// What all changes to a running StatefulSet have in common.

import type { KubeObject } from '../../schema/object.ts';
import type { PlannedStep } from '../base/context.ts';
import { type Context, OperationError, type TransferPath } from '../base/context.ts';
import type { ActionStatus, Connection, DataCopy, PolicyStatus } from '../base/data-policy.ts';
import type { Member, SetFacts } from '../base/facts/set-facts.ts';
import type { KnownData } from '../base/member-facts.ts';
import { listed } from '../base/text.ts';
import type { Note } from '../base/warning.ts';
import type { Journal } from '../custody/journal.ts';
import type { Standing } from '../custody/outcome.ts';
import type { OperationRecord } from '../custody/record.ts';
import type { Acceptance } from '../custody/risks.ts';
import type { Swap } from '../custody/swap/volume-set.ts';
import type { ChangedId } from '../databases/converter.ts';
import type { Permission } from '../workload/permissions.ts';
import type { WorkloadKind } from '../workload/workload.ts';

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
   * minutes. Copying data fails only if it makes no progress for three minutes, or for this long if it is given and longer.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * If true, a member may be stopped even if that makes the database unavailable. This option never permits data loss.
   */
  readonly allowDowntime?: boolean | undefined;
  /**
   * The user confirms that the members keep their roles when they restart. This skips the check `whyRolesMayRevert`.
   * The risk is a startup script that makes the first member the leader again after a manual failover.
   */
  readonly trustRoles?: boolean | undefined;
  /**
   * Restarts a member despite these risks:
   * - It may fail to come back.
   * - Its image or settings may change.
   * - If its replication was paused to preserve older data, the restart may resume replication.
   */
  readonly acceptRisks?: boolean | undefined;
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

/**
 * The member that a change is taking down. The member may still be running, be prepared for a restart, or have stopped.
 * Our finalizer may be keeping its pod from being replaced (see gate/hold.ts).
 */
export interface Disruption {
  readonly member: string;
  readonly uid: string;
  readonly wasHealthy: boolean;
  /** The state of the `beforeStop` action that prepared the member. That action has to be undone afterwards. */
  readonly action?: ActionStatus | undefined;
  /** Set if the change overrode a DataPolicy's refusal to evict the member. Names the policy that was annotated. */
  readonly overrides?: string | undefined;
  readonly copy?: DataCopy | undefined;
  /** The new claim to which the member's memory was saved, because its own volume had no room. */
  readonly savedTo?: string | undefined;
}

/**
 * The progress of a change, as saved in its journal (a ConfigMap). Each field is written before the step that it
 * describes begins. The journal is stored in users' clusters, so later Perdure releases must be able to read it.
 */
export interface ChangeState extends OperationRecord {
  readonly command: string;
  /** Earlier observations of the database, for the safety checks. They stand in for a DataPolicy's status. */
  readonly memory?: Pick<PolicyStatus, 'history' | 'formats' | 'members'> | undefined;
  /** What worked before the change. It must work again at the end. */
  readonly standing?: Standing | undefined;
  readonly disruption?: Disruption | undefined;
  /**
   * Present while the volumes of the stopped member are being swapped. In the phase `undoing`, the member is getting
   * its own volumes back, because it may have run on them since.
   */
  readonly swap?: Swap | undefined;
  /** The leader that was asked to step down. */
  readonly formerLeader?: string;
  readonly keptVolumes?: readonly string[];
  /** How the safety checks log in while members have an outdated password in their environment. */
  readonly login?: Pick<Connection, 'username' | 'secret'> | undefined;
  /** The StatefulSet that the safety checks look at, if the change affects several StatefulSets of one database. */
  readonly focus?: string | undefined;
  /** Present while the StatefulSet is being deleted and recreated. */
  readonly replacing?: { readonly uid: string; readonly before: KubeObject } | undefined;
  /** The manifest to which a failed restart returns. */
  readonly former?: KubeObject | undefined;
  /** The managedFields to restore once the StatefulSet has been patched. */
  readonly managedFields?: KubeObject['metadata']['managedFields'] | undefined;
  /** The address of the backup from before an upgrade. */
  readonly backup?: string | undefined;
  /** Present while all members are switching to new volumes. */
  readonly cutOver?: CutOverState | undefined;
}

export interface CutOverState {
  /** The ID of the new `VolumeSet`. */
  readonly id: string;
  /** The identity of the converted or migrated data. */
  readonly identity?: string | undefined;
  readonly changedId?: ChangedId | undefined;
  /** What the old volumes held when they were copied, and how to read that again. */
  readonly copied?: {
    readonly digests: Readonly<Record<string, string>>;
    /** The directory of each volume that the digests cover. Default: all of it. */
    readonly directory?: string | undefined;
    readonly checksums?: boolean | undefined;
    readonly moverImage?: string | undefined;
  };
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
  readonly recalled: readonly KnownData[];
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
