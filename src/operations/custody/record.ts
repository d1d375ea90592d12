// What another process needs to finish or undo an operation. It is kept in the operation's journal.

import type { Target } from '../../client/client.ts';
import type { KnownData } from '../base/member-facts.ts';
import type { OperationPhase } from '../base/stored/phases.ts';

export interface Created {
  readonly target: Target;
  readonly name: string;
}

export interface JournalState {
  /** The annotation value that marks every object that the operation created. */
  readonly token: string;
  readonly startedAt: string;
  /** Recorded before each object is created. */
  readonly created: readonly Created[];
}

/** The record of a restore or change. */
export interface OperationRecord extends JournalState {
  /** The command that finishes or undoes it. */
  readonly command: string | undefined;
}

/**
 * - `test`: into a temporary namespace, which no client uses.
 * - `create`: where the workload does not exist.
 * - `swap`: in place, on new volumes.
 * - `overwrite`: in place, on the present volumes.
 * - `lock`: no restore at all. Another command that swaps volumes holds the same lock.
 */
export type RestoreProgress =
  | {
      readonly mode: 'test' | 'create' | 'lock';
      readonly swap?: undefined;
      readonly replaced?: undefined;
      readonly safetyCopy?: undefined;
    }
  | {
      readonly mode: 'swap';
      readonly swap: SwapState;
      readonly replaced?: undefined;
      /** The backup of the data that was replaced, once it has been read back. */
      readonly safetyCopy: string | undefined;
    }
  | {
      readonly mode: 'overwrite';
      readonly swap?: undefined;
      /** Undefined until the workload is about to stop. */
      readonly replaced: Replaced | undefined;
      readonly safetyCopy: string | undefined;
    };

/** The record of an operation that gives a whole workload other data. */
export type RestoreRecord = OperationRecord &
  RestoreProgress & {
    readonly phase: OperationPhase;
    /** Identifies the data that is being restored. */
    readonly id: string;
    readonly path: string;
    readonly logPieces: number;
  };

/** Whether a restore may have stopped the workload, or replaced its data. */
export const hasBegunReplacing = ({ phase, replaced }: RestoreRecord): boolean =>
  phase !== 'preparing' || replaced !== undefined;

/**
 * The IDs of the two volume sets that an in-place restore swaps: `staged` has the new volumes, and `kept` has the old
 * volumes. The progress of the swap is stored in those sets' own records, not here.
 */
interface SwapState {
  readonly staged: string;
  readonly kept: string;
  /**
   * The UID of the old database pod. Set only if that pod held data outside its claims, such as in memory. Once the pod
   * has stopped, undoing the swap does not bring that data back. It must be loaded from `RestoreRecord.safetyCopy`.
   */
  readonly volatilePod?: string | undefined;
  /** The workload's replica count. Set once the others may copy the first member as soon as that leads. */
  readonly replicas?: number | undefined;
}

/**
 * Describes the workload that an in-place restore has begun to overwrite. If the restore is interrupted, later runs
 * inherit this record and `safetyCopy`.
 */
export interface Replaced {
  readonly uid: string | undefined;
  /** The replica count before the workload was stopped. */
  readonly replicas: number;
  /** The data losses in the workload's history, in a journal of format 1. They are now recorded in the ledger. */
  readonly losses?: readonly KnownData[];
  /** The address of the database-native backup that was taken just before the workload was stopped. */
  readonly databaseCopy?: string;
  /**
   * Whether the claims hold the workload's data. `after-shutdown`: only if the workload had time to write its files
   * when stopping.
   */
  readonly filesSuffice?: 'always' | 'after-shutdown' | 'never';
}
