import type { Container, StatefulSet } from '../base/observed.ts';
import type { AccountDriver } from './account-driver.ts';
import type { BackupProfile } from './backup-profile.ts';
import type { ImageFamily } from './conventions.ts';
import type { Diagnosis } from './diagnosis.ts';
import type { ImageName } from './image-name.ts';
import type { MigrationDriver } from './migration-driver.ts';
import type { DataProfile } from './profile.ts';
import type { RestartDriver } from './restart/driver.ts';
import type { Symptoms } from './service.ts';
import type { TlsDriver } from './tls-driver.ts';
import type { UpgradeDriver } from './upgrade-driver.ts';
import type { ReleaseRules } from './upgrade-paths.ts';

/** Everything Perdure knows about one database. Each folder here defines one, and index.ts lists them. */
export interface Database {
  readonly name: string;
  /**
   * Recognizes the database by its image name, without registry, path and tag. A match does not enable queries or
   * backups: `profile` has a separate list of the images that support those.
   */
  readonly images: RegExp;
  /** The database whose clients can use this one instead. Default: `name`. */
  readonly protocol?: string;
  /** The database that an entrypoint creates. Its default name in images and charts says nothing about the application. */
  readonly initialDatabase?: { readonly variables: RegExp; readonly byDefault: string };
  /** Matches the file name of the server executable. */
  readonly server: RegExp;
  /** One member accepts writes and the others replicate it. */
  readonly hasLeader: boolean;
  /** The database needs a majority of its members. */
  readonly votes: boolean;
  /**
   * Detects a special role, such as an arbiter. Returns only the `Role` fields that differ from the database's
   * defaults. `settings` is the text of the container's variables (one per line), command line and configuration files.
   */
  readonly role?: (container: Container, settings: string, setName: string) => Partial<Role>;
  /** Some images ship a second database. Returns that second database if it is the one that the container runs. */
  readonly runsInstead?: (container: Container) => Database | undefined;
  /**
   * True if the program can also run without state. It then counts as a database only in a StatefulSet that has
   * volumeClaimTemplates.
   */
  readonly needsClaims?: true;
  readonly storage: Storage;
  /** The conventions of its images. Default: those that all of Bitnami's share. */
  readonly families?: readonly ImageFamily[];
  /** Returns the defaults of an image that belongs to no family, or undefined if the image is not known. */
  readonly knownImage?: (image: ImageName, settings: string) => KnownImage | undefined;
  /** The default ports on which members connect to each other. */
  readonly peerPorts?: readonly number[];
  /** Matches the arguments and variables which suggest that a container is configured for replication. */
  readonly replicationSettings?: RegExp;
  /** The server has nothing to flush at shutdown. */
  readonly stopsQuickly?: true;
  /** The server answers probes during crash recovery, or needs no crash recovery. */
  readonly respondsDuringRecovery?: true;
  /** Probe commands and paths that succeed only with a quorum. */
  readonly quorumProbes?: RegExp;
  /** Clients that take most of a second to start on an idle node. */
  readonly slowClients?: RegExp;
  /** Settings that can lose acknowledged writes. */
  readonly unsafeSettings?: RegExp;
  /** Its passwords are part of its data, and a restore cannot give it others. */
  readonly hasFixedPasswords?: true;
  /** `NAME=value` variables that turn authentication off. */
  readonly noAuthentication?: RegExp;
  /** The number of components in a full version number, for example 2 for 17.2. Default: 3. */
  readonly versionParts?: 2;
  readonly removedOptions?: { readonly since: number; readonly options: readonly string[] };
  readonly removedClient?: { readonly since: number; readonly name: string; readonly replacement: string };
  /** How to query and back up the database. Only for databases that were tested with the real server. */
  readonly profile?: DataProfile;
  /**
   * Profiles for other modes of the same images, such as MySQL Group Replication. A variant that matches the container
   * takes precedence over `profile`. A variant can also be chosen later, if querying a running member reveals its mode.
   */
  readonly variants?: readonly DataProfile[];
  /** The variant that manages the failovers of `profile` from a StatefulSet of its own. */
  readonly manager?: DataProfile;
  /** Applies to `profile` and all `variants`. */
  readonly symptoms?: Symptoms;
  readonly tls?: TlsDriver;
  /** What `perdure simulate` assumes about failover in a StatefulSet that uses `profile`. */
  readonly failover?: FailoverAssumptions;
}

/** A database with the parts that day-two changes need. day-two.ts attaches them, so that startup does not load them. */
export interface ManagedDatabase extends Database {
  /** The oldest and newest major version that its profiles were written for. */
  readonly majors?: readonly [number, number];
  readonly releases?: ReleaseRules;
  readonly upgrade?: UpgradeDriver;
  readonly migration?: MigrationDriver;
  readonly diagnosis?: Diagnosis;
  /** Prints a line for each stream of changes whose position another server keeps too, so that older data breaks it. */
  readonly sharedPositions?: readonly string[];
  /** Keyed by profile name, because not every mode of a database supports password changes. */
  readonly accounts?: Readonly<Record<string, AccountDriver>>;
  /** Keyed by profile name. */
  readonly restart?: Readonly<Record<string, RestartDriver>>;
  /** A mounted configuration file can say where the server gets its data. */
  readonly configNamesData?: true;
  /** The backup of a server that keeps its data in memory, and whose files are complete only after a clean shutdown. */
  readonly memoryBackup?: BackupProfile;
  /** By profile name: makes the server hold all writes for `{seconds}`, or ends that if it is 0. Reads and backups go on. */
  readonly pauseWrites?: Readonly<Record<string, readonly string[]>>;
  /** The database that every server has. An application may keep its data there, beside a read-only archive. */
  readonly defaultDatabase?: string;
  /** Whether the pods run a supervisor that starts the server, answers HTTP probes, elects the leader and labels it. */
  readonly isSupervised?: (set: StatefulSet) => boolean;
  /** The reason codes which say that a follower has writes that its leader lacks. */
  readonly aheadReasons?: readonly string[];
}

/** What a database's `restart/` directory exports. */
export type Restarts = Omit<ManagedDatabase, keyof Database | keyof Versions | 'accounts' | 'diagnosis'>;

/** What a database's `upgrade/` directory exports. */
export type Versions = Pick<ManagedDatabase, 'majors' | 'releases' | 'upgrade'>;

/** What the members of one StatefulSet do in their database: the same image may run as a voter, a broker or an arbiter. */
export interface Role {
  readonly votes: boolean;
  /** False for arbiters, Sentinels and routers. */
  readonly storesData: boolean;
}

interface Storage {
  readonly data: DirectorySettings;
  /** The write-ahead log, if it can have a separate directory. */
  readonly log?: DirectorySettings;
  /** Matches the options that choose which files of the data directory the server loads. It needs the flag `g`. */
  readonly fileOptions?: RegExp;
  /** Where images commonly keep data, besides the volumes of `families`. Used when the image is not recognized. */
  readonly usualPaths: readonly string[];
  /** Configuration files and directories that the server reads without being told to. */
  readonly configPaths?: readonly string[];
  /** The server rejects a data directory that contains lost+found. */
  readonly rejectsLostAndFound?: true;
  /** The database is often deployed as a cache, with no volume on purpose. */
  readonly oftenEphemeral?: true;
  /**
   * True if a member can have a role that stores no data. An environment variable or a configuration file sets the
   * role.
   */
  readonly optional?: true;
}

/** How a directory is configured. In each expression, group 1 is the path or a comma-separated list of paths. */
export interface DirectorySettings {
  /** Matches the command line, which takes precedence. */
  readonly option?: RegExp;
  /** Environment variables, in order of precedence. */
  readonly variables?: readonly string[];
  /** Matches a configuration file. */
  readonly file?: RegExp;
  /**
   * Decides between a path in an environment variable and a path in a configuration file:
   * - Unset: the variable wins.
   * - `file-first`: the file wins.
   * - `file-only`: once a file is mounted, the variables and the image's defaults are ignored. Use this for an image
   *   that turns its variables into a configuration file, but skips that step if the user mounts one.
   */
  readonly precedence?: 'file-first' | 'file-only';
}

/** Facts from an image's Dockerfile and entrypoint. */
export interface KnownImage {
  /** Without the registry: `postgres`, `pgvector/pgvector`. */
  readonly repository: string;
  /** The default directories. A relative path is resolved against the working directory. */
  readonly data: string;
  readonly log?: string;
  readonly workingDir?: string;
  /** The image's VOLUME instructions. */
  readonly volumes?: readonly string[];
  readonly user?: 'root' | 'non-root';
  /** Other directories that the server must write to, each with the settings that move it elsewhere. */
  readonly scratch?: readonly { readonly path: string; readonly movedBy: RegExp }[];
  /** An entrypoint that initializes an empty data directory, and that switches from root to the server's user. */
  readonly entrypoint?: {
    /** The variables that only the entrypoint reads. */
    readonly variables: RegExp;
    /** The entrypoint exits unless a variable that matches `anyOf` is set. `variable` is the variable to suggest. */
    readonly password?: { readonly variable: string; readonly anyOf: RegExp };
  };
}

interface FailoverAssumptions {
  /** The leader can change only if the pod template, as JSON, matches this pattern. */
  readonly enabledBy?: RegExp;
  /** How long an automatic failover takes. Infinity if only a switchover changes the leader. */
  readonly afterMs?: number;
  /** How many writes a promoted member may be behind by. */
  readonly maxLostWrites?: number;
  /** A leader that receives SIGTERM switches over before it exits. */
  readonly stepsDown?: true;
  /** Matches a setting on the server's command line with which Perdure's own failover cannot be armed. */
  readonly unarmableWith?: RegExp;
}
