// How a replica is filled from a dump of its leader, for a database whose empty replicas only replay the leader's log.

type Command = readonly string[];

/** How a replica reaches its source, and what else it keeps on its volume. It has a password, so it is never stored. */
export type Settings = readonly (readonly string[])[];

export interface Seeder {
  /** Runs in the leader, and prints the rows of a backup's `survey`. Fails if the leader cannot seed a replica. */
  readonly survey: Command;
  /** Runs in a replica, and prints its `Settings`. A row `obstacle` says why a dump cannot replace such a replica. */
  readonly readSettings: Command;
  /** Runs in the leader, whose address is `address`, and prints `Settings` with an account that may replicate. */
  offerSettings(address: string, host: string): Command;
  /** The variables in which images name a replica's source. */
  readonly sourceVariable: RegExp;
  /** Runs in the leader, and prints a dump that names its position in the log. */
  readonly save: Command;
  /** Runs in a loader, and fills the new volume from the dump. `format` is the leader's. It takes `{locations}`. */
  load(format: string): Command;
  /** Runs in the loader. Fails unless the whole dump was loaded with the source's values, and prints its position. */
  readonly confirmLoad: Command;
  /** Runs in the loader, with the input that `following` builds, and makes the loaded files those of a replica. */
  readonly follow: Command;
  /** `link` says how to reach the leader. `own` is what the replica printed itself, if it answered. */
  following(position: string, link: Settings, own: Settings): string;
  /** Runs in the leader, and fails unless it still has its log from this position on. */
  checkLog(position: string): Command;
  /** Runs in the leader. Prints `position` and that of a snapshot, then a row for each table in it, then `end`. */
  readonly measureLeader: Command;
  /**
   * Runs in the replica. It stops applying changes, prints `paused`, and reads a position. It then prints the same rows
   * as `measureLeader` for that position. It goes on applying changes even if its input ends or never comes.
   */
  readonly measureReplica: Command;
}
