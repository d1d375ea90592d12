// The record of a change, as its journal stores it. Each field is written before the step that it describes begins.

import { nameSuffix } from '../../base/random.ts';
import { rfc3339Micro } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import type { ActionStatus, Connection, DataCopy, PolicyStatus } from '../base/data-policy.ts';
import type { Journal } from '../custody/journal.ts';
import type { Standing } from '../custody/outcome.ts';
import type { OperationRecord } from '../custody/record.ts';
import type { MemberSet, Swap } from '../custody/volume-sets/set.ts';
import type { ChangedId } from '../databases/converter.ts';
import type { AnyPromotion } from './promotion/record.ts';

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

/** A member's volumes are being swapped. In the phase `undoing` it gets its own back, because it may have run on them. */
export interface MemberSwap {
  readonly kind: 'member-swap';
  readonly phase: 'prepared' | 'undoing';
  readonly swap: Swap<MemberSet>;
}

/** The converted or migrated data. */
interface FinishedCopy {
  readonly identity: string | undefined;
  readonly changedId: ChangedId | undefined;
  /** What the old volumes held when they were copied, and how to read that again. */
  readonly source: {
    readonly digests: Readonly<Record<string, string>>;
    /** The directory of each volume that the digests cover. Default: all of it. */
    readonly directory?: string | undefined;
    readonly checksums?: boolean | undefined;
    readonly moverImage?: string | undefined;
  };
}

/** All members are switching to the volume set `id`. Another client can commit it before the copy is finished. */
export type CutOver = { readonly kind: 'cut-over'; readonly id: string } & (
  | { readonly phase: 'preparing'; readonly copy?: undefined }
  | { readonly phase: 'prepared'; readonly copy: FinishedCopy }
  | { readonly phase: 'committed'; readonly copy: FinishedCopy | undefined }
);

export type Replacement =
  | MemberSwap
  | CutOver
  | AnyPromotion
  | { readonly kind: 'password'; readonly phase: 'committed' };

export type CheckLogin = Pick<Connection, 'username' | 'secret'>;

/** What only one operation records. */
interface DetailsByOperation {
  readonly move: object;
  readonly resize: object;
  readonly rebuild: object;
  readonly use: object;
  readonly failover: object;
  readonly switchover: {
    /** The leader that was asked to step down. */
    readonly formerLeader: string | undefined;
  };
  readonly recreate: {
    /** The manifest to which a failed restart returns. */
    readonly former: KubeObject | undefined;
  };
  readonly rotate: {
    /** How the safety checks log in while members have an outdated password in their environment. */
    readonly login: CheckLogin | undefined;
    /** The StatefulSet that the safety checks look at, if the database has several. */
    readonly focus: string | undefined;
  };
  readonly upgrade: {
    /** The address of the backup from before the upgrade. */
    readonly backup: string | undefined;
    /** The managedFields to restore once the StatefulSet has been patched. */
    readonly managedFields: KubeObject['metadata']['managedFields'] | undefined;
  };
  readonly migrate: {
    readonly backup: string | undefined;
  };
}

type Operation = keyof DetailsByOperation;

export type Details = { [Name in Operation]: { readonly operation: Name } & DetailsByOperation[Name] }[Operation];

export interface ChangeState extends OperationRecord {
  readonly command: string;
  readonly details: Details;
  /** Earlier observations of the database, for the safety checks. They stand in for a DataPolicy's status. */
  readonly memory: Pick<PolicyStatus, 'history' | 'formats' | 'members'>;
  /** What worked before the change, and must work again at the end. Undefined if the change replaces the workload. */
  readonly standing: Standing | undefined;
  readonly keptVolumes: readonly string[];
  // A kill can leave each of these three half done, and settle.ts ends them.
  readonly disruption: Disruption | undefined;
  readonly replacement: Replacement | undefined;
  /** The StatefulSet with this UID is being deleted and created again. */
  readonly recreation: { readonly uid: string; readonly before: KubeObject } | undefined;
}

export const newChangeState = (context: Context, command: string, details: Details): ChangeState => ({
  command,
  details,
  token: nameSuffix(context.random, 12),
  startedAt: rfc3339Micro(context.clock.now()),
  created: [],
  memory: {},
  standing: undefined,
  keptVolumes: [],
  disruption: undefined,
  replacement: undefined,
  recreation: undefined,
});

/** Undefined if the record is that of another operation. */
export function detailsOf<Name extends Operation>(
  state: ChangeState | undefined,
  operation: Name,
): DetailsByOperation[Name] | undefined {
  return state?.details.operation === operation ? (state.details as DetailsByOperation[Name]) : undefined;
}

interface Journaled {
  readonly journal: Journal<ChangeState>;
}

/** Changes the record in memory. The next write of the journal stores it. */
export function noteDetails<Name extends Operation>(
  { journal }: Journaled,
  operation: Name,
  details: Partial<DetailsByOperation[Name]>,
): void {
  const { state } = journal;
  if (state.details.operation !== operation) throw new Error(`"${state.command}" is no ${operation}`);
  journal.state = { ...state, details: { ...state.details, ...details } };
}

export function saveDetails<Name extends Operation>(
  run: Journaled,
  operation: Name,
  details: Partial<DetailsByOperation[Name]>,
): Promise<void> {
  noteDetails(run, operation, details);
  return run.journal.save({});
}

/** The address of the backup from before an upgrade or a migration. */
export const backupIn = (state: ChangeState | undefined): string | undefined =>
  (detailsOf(state, 'upgrade') ?? detailsOf(state, 'migrate'))?.backup;

export const cutOverIn = ({ replacement }: ChangeState): CutOver | undefined =>
  replacement?.kind === 'cut-over' ? replacement : undefined;
