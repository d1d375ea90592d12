import type { RestoreRecord } from '../../custody/record.ts';
import type { Check } from '../proof/evidence.ts';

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

/** The record of a restore, with the results that a resumed one cannot get again. */
export type RestoreState = RestoreRecord & {
  /** True once the backup driver's `restore` has finished, so that a resumed restore does not call it again. */
  readonly isImported?: boolean;
  /** True once the loaded data has the logins of the database that it replaces. */
  readonly hasPresentLogins?: boolean;
  readonly recovered?: Recovered;
  /** The results of checking the loaded files. */
  readonly checks?: readonly Check[];
  /** The minimum counts that the database must report once it is running. They come from checking the loaded files. */
  readonly expected?: Readonly<Record<string, number>>;
  /** True once the restored database has passed the `contents` check. */
  readonly hasMatched?: boolean;
  readonly rtoSeconds?: number;
};
