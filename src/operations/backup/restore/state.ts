import type { JournalState } from '../journal.ts';
import type { Check } from './checks.ts';

/** The facts that the database reported after recovery. Empty if its profile does not report them. */
export interface Recovered {
  /** The time of the newest commit or checkpoint. */
  readonly time?: string;
  /**
   * The time to use instead of the requested target time, if the log's timestamps are too coarse to stop exactly at the
   * target.
   */
  readonly until?: string | undefined;
  readonly position?: number;
  /** The databases that were in the middle of being dropped at the point where recovery stopped. */
  readonly halfDropped?: readonly string[];
  readonly notes?: readonly string[];
}

/** What another process needs to finish or undo a restore. */
export interface RestoreState extends JournalState {
  /** Identifies the data that is being restored. */
  readonly id: string;
  readonly path: string;
  readonly test: boolean;
  readonly logPieces: number;
  /** `loaded`: the volumes hold the recovered data. `started`: the StatefulSet exists, so clients may have written. */
  readonly reached?: 'loaded' | 'started';
  /** True once the backup driver's `restore` has finished, so that a resumed restore does not call it again. */
  readonly isImported?: boolean;
  readonly recovered?: Recovered;
  /**
   * The results of checking the loaded files. `expected` holds the minimum counts that, according to those checks, the
   * database must report once it is running.
   */
  readonly checks?: readonly Check[];
  readonly expected?: Readonly<Record<string, number>>;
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
   * The UID of the replaced database's pod, if it held data outside its claims, such as in memory. If that pod no
   * longer runs when the swap is undone, the data has to be loaded from `RestoreState.safetyCopy`.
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
  /** The address of the database-native backup that was taken just before the workload was stopped. */
  readonly databaseCopy?: string;
  /**
   * Whether the claims hold the workload's data. `after-shutdown`: only if the workload had time to write its files
   * when stopping.
   */
  readonly filesSuffice?: 'always' | 'after-shutdown' | 'never';
}
