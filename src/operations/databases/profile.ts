import { isRecord } from '../../base/json.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import type { ActionName, Connection } from '../base/data-policy.ts';
import type { MemberFacts, SafetyFact } from '../base/member-facts.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { BackupProfile } from './backup-profile.ts';
import type { ClusterBackup, ShardedBackup } from './cluster-backup.ts';
import type { Driver, Report, Responses, Session } from './driver.ts';
import type { ScaleUpDriver } from './scale-up-driver.ts';

export const DATA_PROFILES: ResourceId = { group: 'perdure.dev', version: 'v1alpha1', resource: 'dataprofiles' };

/** Selects the profile of a StatefulSet whose image names match none. */
export const PROFILE_ANNOTATION = 'perdure.dev/data-profile';

export const SAFETY_FACT_NAMES = [
  ...(['identity', 'source', 'receiving', 'applying'] as const),
  ...(['writable', 'writableReason', 'replicasNeeded', 'soleCopies'] as const),
] as const;

export const FACT_NAMES = [
  ...(['role', 'term', 'received', 'applied', 'lag', 'shard', 'version', 'format', 'voters', 'id'] as const),
  ...(['learner', 'persistent', 'directory', 'profile', 'healthy', 'recovering', 'mayStop', 'mayLeave'] as const),
  ...(['healthyReason', 'recoveringReason', 'mayStopReason', 'mayLeaveReason'] as const),
  ...SAFETY_FACT_NAMES,
] as const;

export type FactName = (typeof FACT_NAMES)[number];

/** How to extract a fact from a response. */
export interface Extraction {
  /** A path in a JSON response, such as `.xlog.location`. Of several, the first that exists is used. */
  readonly json?: string | readonly string[];
  /** A regular expression for a text response, or for the value that `json` selects. Group 1 is the fact. */
  readonly match?: string;
  /** Whether the values at two paths are the same: `true` or `false`. */
  readonly same?: readonly [string, string];
  /** Counts the items of the list at this path. */
  readonly count?: string;
  /** With `count`: a path within each item. Items where its value is true are not counted. */
  readonly except?: string;
  /** A path in a JSON response. If the value at this path is true, the fact counts as unknown. */
  readonly unless?: string;
  /** Maps the database's values to Perdure's. Any other value is unknown. */
  readonly map?: Readonly<Record<string, string>>;
}

/** A request to a member. Set one of `http`, `exec` and `sql`. */
export interface Request {
  readonly http?: { readonly port: number; readonly path: string; readonly post?: object };
  /** Runs in the database's container, without a shell. */
  readonly exec?: { readonly command: readonly string[] };
  /** Runs in psql in the database's container, as the superuser. */
  readonly sql?: string;
  /** For actions: the request to send if `http` fails with a 4xx status. */
  readonly otherwise?: Request;
}

/** A query to a member, and the facts to extract from its response. */
interface Observation extends Request {
  /**
   * By default, each member is queried about itself. With `any`, the query goes to any member that responds. In the
   * request, `{member}` is replaced by the name of the pod that the facts are about.
   */
  readonly sendTo?: 'member' | 'any';
  /** Sent only to a member that an earlier query found to be the leader. */
  readonly leaderOnly?: boolean;
  readonly facts: Readonly<Partial<Record<FactName, Extraction>>>;
}

/**
 * An idempotent request that is repeated until its response reports the wanted state. `{member}` and `{id}` are
 * replaced by the pod name and database ID of the member that the action is about.
 */
export interface DeclaredAction extends Request {
  /** Default: any member that is not leaving. */
  readonly sendTo?: 'member' | 'any';
  /**
   * Extracts a value that is `true` once the action is complete. Without this field, the first successful request
   * completes the action.
   */
  readonly until?: Extraction;
  readonly blocked?: Extraction;
  readonly progress?: Extraction;
  readonly remaining?: Extraction;
}

/** How to query and operate the members of one database. Plain data, as in the DataProfile CRD. */
export interface DataProfile {
  readonly name: string;
  /** Image names, without registry and tag. */
  readonly images: readonly string[];
  /** The unit of log positions, such as `bytes`. */
  readonly unit: string;
  /** True if writes need a majority. False if one leader writes and the others replicate it. */
  readonly votes: boolean;
  /**
   * Environment variables for the profile's commands. Each regular expression is matched against the container's
   * command line, and its first group becomes the value.
   */
  readonly discover?: Readonly<Record<string, string>>;
  /** Empty if there is a driver. */
  readonly observe: readonly Observation[];
  /** Built-in profiles only: replaces `observe`. */
  readonly driver?: Driver;
  /**
   * Built-in profiles only: computes the facts about a member that `observe` cannot extract. `own` has that member's
   * responses. `all` has the responses of every member that answered the first query in `observe`. `pods` has the
   * names of all members, including those that did not answer or do not run.
   */
  readonly derive?: (own: Responses, all: readonly Responses[], pods: readonly string[]) => Report;
  /**
   * Built-in profiles only: the safety facts that `driver` or `derive` reports. A listed fact that is missing from a
   * report counts as unknown.
   */
  readonly reports?: readonly SafetyFact[];
  /**
   * Built-in profiles only: the facts that a member must report along with its role. If any is missing, the member is
   * treated as if it had not answered.
   */
  readonly requires?: readonly ('term' | 'received' | 'voters')[];
  /**
   * Built-in profiles only: why a member would not load its files if its container changed from `before` to `after`.
   */
  readonly whyUnreadable?: (
    report: Pick<MemberFacts, 'role' | 'term' | 'appends' | 'soleCopies'>,
    before: Container,
    after: Container,
  ) => Reason | null;
  /** Built-in profiles only: why a member would discard data that it has loaded, if it started in this container. */
  readonly whyDiscarded?: (report: Pick<MemberFacts, 'memory'>, next: Container) => Reason | null;
  /**
   * Built-in profiles only: chooses among profiles that list the same images. The first match is used. A profile
   * without this function always matches.
   */
  readonly matches?: (container: Container, set: StatefulSet) => boolean;
  /**
   * Built-in profiles only: returns the name of another profile if that one fits the running database better. This
   * function runs concurrently with `observe`, and must catch its own errors.
   */
  readonly detect?: (session: Session) => Promise<string | undefined>;
  /**
   * Selects the source of the verdicts `healthy`, `mayStop` and `mayLeave`:
   * - True: the members report the verdicts, and roles are only for display.
   * - False: Perdure computes the verdicts from roles and positions. A verdict that a member reports can still block a
   *   disruption, but never allow one.
   */
  readonly verdicts?: boolean;
  /** How long a query may take. Default: 5. */
  readonly timeoutSeconds?: number;
  /** How often members are queried while nothing is to be done. Default: 60. */
  readonly idleSeconds?: number;
  /**
   * Sent to the leader to request a switchover. `{leader}` and `{candidate}` are replaced by pod names, and `{id}` by
   * the candidate's ID in the database. Success is judged by the observed roles, never by the response.
   */
  readonly handOver?: Request;
  /** Sent to a remaining member to remove another from the membership. `{leaving}` is that pod, and `{id}` its ID. */
  readonly leave?: Request;
  /**
   * The request that makes a member forget the removed pod `{leaving}`, for databases in which each member keeps its
   * own membership list. It is sent to each remaining member until that member reports fewer `voters`.
   */
  readonly forget?: Request;
  /**
   * Built-in profiles only: a command that writes to disk what the member holds only in memory. It prints `sealed` if
   * the member then refuses writes for `{seconds}`, and otherwise `saved`.
   */
  readonly saveBeforeStop?: readonly string[];
  /**
   * Built-in profiles only. `ask` prints the server's PID file, and then a line for each thing that a crash would lose.
   * `signal` makes the server shut down cleanly without waiting for its clients.
   */
  readonly shutdown?: { readonly ask: readonly string[]; readonly signal: 'INT' | 'TERM' };
  readonly actions?: Readonly<Partial<Record<ActionName, DeclaredAction>>>;
  /** Built-in profiles only. */
  readonly scaleUp?: ScaleUpDriver;
  /** Built-in profiles only: a member that has left the membership cannot rejoin with its old data. */
  readonly leavesForGood?: true;
  /** Built-in profiles only: a client can write to a member past its log, so no position shows that it has no data of its own. */
  readonly hasUnloggedWrites?: true;
  readonly backup?: BackupProfile;
  /** Built-in profiles only: used instead of `backup` if the user passes `--physical`. */
  readonly physicalBackup?: BackupProfile;
  /** Built-in profiles only: replaces `backup` if a backup needs several members, or custom code. */
  readonly clusterBackup?: ClusterBackup;
  /** Built-in profiles only: replaces `backup` if the StatefulSet runs as a part of a sharded cluster. */
  readonly shardedBackup?: ShardedBackup;
  /** Run in the database's container before and after a member's claims are copied. */
  readonly hooks?: { readonly pre?: readonly string[]; readonly post?: readonly string[] };
  /**
   * The connection overrides from the DataPolicy that uses this profile. This field is not part of the DataProfile CRD.
   */
  readonly connection?: Connection | undefined;
}

/** Whether the database has a backup mechanism of its own, as opposed to a copy of its claims. */
export const hasOwnBackup = (profile: DataProfile | undefined): boolean =>
  (profile?.clusterBackup ?? profile?.backup) !== undefined;

/** The profile in a DataProfile object; the CRD's schema validates its structure. */
export function profileOf({ metadata, spec }: KubeObject): DataProfile | null {
  if (!isRecord(spec) || !Array.isArray(spec.observe)) return null;
  return { images: [], unit: 'positions', votes: false, ...spec, name: metadata.name ?? '' } as unknown as DataProfile;
}
