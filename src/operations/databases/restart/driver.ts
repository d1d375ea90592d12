// What a change needs to know before it restarts, rebuilds or demotes a member.
import type { Container } from '../../base/observed.ts';
import type { StandbyDriver } from '../standby-driver.ts';
import type { StandbySetDriver } from '../standby-set-driver.ts';
import type { Seeder } from './seeder.ts';

export interface RestartDriver {
  /** Finds the running settings that a restart would change, because the server then reads its configuration again. */
  readonly settings?: SettingsCheck;
  /** Asks a server what it would load at its next start. */
  readonly nextStart?: StartCheck;
  /**
   * Runs in a follower, and logs in to its source as its next connection would. Prints "rejected" and the server's
   * error, or an "unknown" line, or nothing.
   */
  readonly reconnect?: readonly string[];
  /**
   * Builds a command that keeps a server's log for a stopped follower, within the room that the server has. It runs the
   * shell code `lease` on its input, prints "intact" if it has kept the log until then, and releases the log as it ends.
   */
  readonly keepLog?: (lease: string) => readonly string[];
  /** What a follower logs each time that its source no longer has the log that it needs. */
  readonly logRemoved?: RegExp;
  /** What a follower logs if it has received log that its new leader never had. */
  readonly logForked?: RegExp;
  /** What a follower logs before it exits, if only a new copy gets it past a record of the log. */
  readonly cannotReplay?: RegExp;
  /** For a server that may start with other data, and then overwrite the data that it had. */
  readonly copies?: DataCopies;
  /** For a server whose latest writes may be only in its memory, because its volume is full. */
  readonly rescue?: Rescue;
  /** Runs in a leader, and prints the tables that have rows which no follower gets. A switchover empties them. */
  readonly unreplicated?: readonly string[];
  /** The profile's `beforeStop` only makes the leader step down, so it can serve as a switchover. */
  readonly stepsDown?: true;
  /** The program to suggest if the profile has no switchover. */
  readonly failoverManager?: string;
  /** A voter can rejoin with an empty volume, because its identity in the cluster is not stored there. */
  readonly rejoinsEmpty?: true;
  /** For a database whose empty replica replays the leader's log instead of copying its data. */
  readonly seeder?: Seeder;
  /** For a database that Perdure can fail over. */
  readonly standbys?: StandbyDriver;
  /** For such a database whose standbys Perdure can run itself. */
  readonly standbySet?: StandbySetDriver;
}

export interface LoadedData {
  /** Names the files from which a server with the running settings loads its data. */
  readonly source: string | undefined;
  /**
   * Whether it has loaded the copy's files or their successors. Undefined if its files no longer tell, and `evicted` if
   * its new settings have made it drop items.
   */
  readonly files: 'kept' | 'other' | 'evicted' | undefined;
  /** It has loaded as much as the copy has, and clients have removed items since. */
  readonly hasRemovalsByClients: boolean;
}

/** The commands that keep a copy of a server's data on its volume, out of the reach of its next start. */
export interface DataCopies {
  /** Makes the copy under this name. Prints its path and then the server's `LoadedData.source`, or nothing if there is no data. */
  keep(name: string): readonly string[];
  /** Compares what the server has loaded with the copy at `path`. `exec` runs a command in its container. */
  inspect(exec: (command: readonly string[]) => Promise<string>, path: string): Promise<LoadedData>;
  /** Sets the server's data aside below `path`, and returns the copy to `source`, for a restart with the former settings. */
  returnFiles(path: string, source: string): readonly string[];
  /** Runs in a follower, and keeps it from copying a restarted leader for this long. 0 ends that. */
  holdFollower(seconds: number | 'always'): readonly string[];
  /** Sets the server's data aside below `path`, puts the copy in its place, and ends the server's container. */
  putBack(path: string): readonly string[];
}

/** The commands that save a server's memory to another volume. The first two run in the member, the others in a mover. */
export interface Rescue {
  /** Prints what `install` has to know about the server's files. */
  readonly layout: readonly string[];
  /** Prints the data, and keeps writes paused from then on for at least `seconds`. */
  save(seconds: number): readonly string[];
  /** Stores its input in the directory `staging`. */
  receive(staging: string): readonly string[];
  /** Replaces the data files in `directory` with those in `staging`. @throws Error if `layout` is not usable */
  install(staging: string, directory: string, layout: string): readonly string[];
}

export interface SideEffects {
  /** Differences that can lose data or keep a member from starting. */
  readonly dangers: readonly string[];
  readonly notes: readonly string[];
  /** Those findings that only say that the restart applies edited settings, which is what a rollout is for. */
  readonly untried?: readonly string[];
  /** The checks that cannot run. Each holds the restart, as a danger does. */
  readonly unknowns?: readonly string[];
}

export interface SettingsCheck {
  readonly command: readonly string[];
  /** `declared` reads the text of the workload's manifests. */
  judge(printed: string, member: string, declared: () => Promise<string>): SideEffects | Promise<SideEffects>;
}

export interface StartCheck {
  command(restart: Restart): readonly string[];
  judge(printed: string, restart: Restart): SideEffects;
}

export interface Restart {
  readonly member: string;
  readonly leads: boolean;
  /** Another member takes over before this one stops. */
  readonly switchesOver: boolean;
  readonly hasPeers: boolean;
  /** The next pod mounts what this pod mounts, so this pod's files show what the next one finds. */
  readonly keepsMounts: boolean;
  /** The user has accepted the loss of data that is only in memory. */
  readonly allowsDataLoss?: boolean;
  /** Whether the restart deletes the file at this path, and the user has not accepted such a loss. */
  dropsFile(path: string): boolean;
  readonly now: Container;
  readonly next: Container;
}
