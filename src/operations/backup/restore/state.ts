import type { KnownData } from '../../base/member-facts.ts';
import type { JournalState } from '../journal.ts';
import type { Check } from './checks.ts';

/** The facts that the database reported after recovery. Empty if its profile does not report them. */
export interface Recovered {
  /** The time of the newest commit or checkpoint. */
  readonly time?: string;
  /**
   * The point in time that the restore reports as reached. Set if the log's timestamps are too coarse to stop exactly
   * at the requested time.
   */
  readonly until?: string | undefined;
  readonly position?: number;
  /** The databases that were in the middle of being dropped at the point where recovery stopped. */
  readonly halfDropped?: readonly string[];
  readonly notes?: readonly string[];
}

/** What another process needs to finish or undo a restore. */
export interface RestoreState extends JournalState {
  /** Present if `volumes use` or `volumes release` holds the lock. */
  readonly command?: string | undefined;
  /** Identifies the data that is being restored. Empty if the journal is only a lock. */
  readonly id: string;
  readonly path: string;
  readonly test: boolean;
  readonly logPieces: number;
  /** `loaded`: the volumes hold the recovered data. `started`: the StatefulSet exists, so clients may have written. */
  readonly reached?: 'loaded' | 'started';
  /** True once the backup driver's `restore` has finished, so that a resumed restore does not call it again. */
  readonly isImported?: boolean;
  readonly recovered?: Recovered;
  /** The results of checking the loaded files. */
  readonly checks?: readonly Check[];
  /** The minimum counts that the database must report once it is running. They come from checking the loaded files. */
  readonly expected?: Readonly<Record<string, number>>;
  /** True once the restored database has passed the `contents` check. */
  readonly hasMatched?: boolean;
  readonly rtoSeconds?: number;
  /** For an in-place restore, the backup of the data that was replaced. */
  readonly safetyCopy?: string | undefined;
  readonly replaced?: Replaced | undefined;
  readonly swap?: SwapState | undefined;
}

/**
 * The IDs of the two volume sets that an in-place restore swaps: `staged` has the new volumes, and `kept` has the old
 * volumes. The progress of the swap is stored in those sets' own records, not here.
 */
interface SwapState {
  readonly staged: string;
  readonly kept: string;
  readonly isUndoing?: boolean;
  /**
   * The UID of the old database pod. Set only if that pod held data outside its claims, such as in memory. Once the pod
   * has stopped, undoing the swap does not bring that data back. It must be loaded from `RestoreState.safetyCopy`.
   */
  readonly volatilePod?: string | undefined;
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
