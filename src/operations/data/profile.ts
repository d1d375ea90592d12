import { isRecord } from '../../base/json.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';

export const DATA_PROFILES: ResourceId = { group: 'perdure.dev', version: 'v1alpha1', resource: 'dataprofiles' };

/** Names the profile of a set whose images do not tell. */
export const PROFILE_ANNOTATION = 'perdure.dev/data-profile';

export type FactName = 'role' | 'term' | 'received' | 'applied' | 'version' | 'format' | 'voters' | 'id';

/** Where a fact stands in an answer. */
export interface Extraction {
  /** A path in a JSON answer, `.xlog.location`, or several: the first that is there counts. */
  readonly json?: string | readonly string[];
  /** A regular expression on a text answer, or on the text found by `json`: its first group. */
  readonly match?: string;
  /** Whether the values at two paths are the same: `true` or `false`. */
  readonly same?: readonly [string, string];
  /** Counts the items of the list at this path. */
  readonly count?: string;
  /** A path: where its value is true, the fact is unknown. */
  readonly unless?: string;
  /** The words of the database for ours; what is not in it is unknown. */
  readonly map?: Readonly<Record<string, string>>;
}

/** One of the ways to speak to a member. */
export interface Request {
  readonly http?: { readonly port: number; readonly path: string; readonly post?: object };
  /** Run in the container of the database, without a shell. */
  readonly exec?: { readonly command: readonly string[] };
  /** Run by psql in the container of the database, as its user. */
  readonly sql?: string;
  /** Of an act: what is asked when `http` is refused with a status of 4xx. */
  readonly otherwise?: Request;
}

/** One question to a member, and the facts in its answer. */
export interface Ask extends Request {
  readonly facts: Readonly<Partial<Record<FactName, Extraction>>>;
}

/** How the members of one database speak: data only. */
export interface DataProfile {
  readonly name: string;
  /** Names of images, without registry and tag. */
  readonly images: readonly string[];
  /** What positions count: `bytes`. */
  readonly unit: string;
  /** True: a majority of voters decides. False: one leader writes, and the others copy it. */
  readonly votes: boolean;
  readonly observe: readonly Ask[];
  /**
   * Asks the leader to hand over to another member; in its texts `{leader}` and `{candidate}` stand for their pods, `{id}` for
   * how the database calls the candidate. That it was done is seen by who leads, never by the answer.
   */
  readonly handOver?: Request;
  /** Asks a member that stays to strike one off that leaves for good: `{leaving}` is its pod, `{id}` how the database calls it. */
  readonly leave?: Request;
  /** Where each member counts the others for itself: asks one to forget `{leaving}`, which is gone, until it tells of fewer `voters`. */
  readonly forget?: Request;
  readonly backup?: BackupProfile;
}

/** Run in the container of the database. An argument that is a name in braces stands for its value, or for nothing. */
type Command = readonly string[];

/** How a database is copied, made anew, and kept apart from the one it was copied from. See docs/backups.md. */
export interface BackupProfile {
  /** Prints all data as files. */
  readonly save: Command;
  /** Takes that where no data are yet. */
  readonly load: Command;
  /** Replays what was loaded, along `{term}` and until `{at}`, before any member runs. Prints what it found as JSON. */
  readonly recover?: Command;
  /** Prints all a running database can read, to prove that it can. */
  readonly read: Command;
  readonly log?: {
    /** Writes the time into the log, and prints where that stands as JSON. */
    readonly mark: Command;
    /** Prints the log from `{from}` of `{fromTerm}` to `{to}` of `{term}`. */
    readonly save: Command;
    /** Takes what `save` printed, one piece after the other; they may overlap. */
    readonly load: Command;
    /** The setting that says how much log a member keeps. */
    readonly keptBy?: string;
  };
  /** Replaced in the commands, variables and configuration of a restored set. */
  readonly rewrite?: readonly { readonly match: string; readonly to: string }[];
  /** Signs in those that a restored set would meet its source. */
  readonly shares?: readonly { readonly match: string; readonly says: string }[];
  /** Tells a member in which namespace it finds the others. */
  readonly namespaceVariable?: string;
  /** ConfigMaps and Endpoints with the labels of the members and one of these say who leads. */
  readonly stateAnnotations?: readonly string[];
}

/** The profile in a DataProfile object; its structure is checked by the definition (examples/data-profile). */
export function profileOf({ metadata, spec }: KubeObject): DataProfile | null {
  if (!isRecord(spec) || !Array.isArray(spec.observe)) return null;
  return { images: [], unit: 'positions', votes: false, ...spec, name: metadata.name ?? '' } as unknown as DataProfile;
}

export const shell = (script: string): readonly string[] => ['sh', '-c', script];
