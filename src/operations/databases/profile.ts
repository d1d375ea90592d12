import { isRecord } from '../../base/json.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import type { BackupProfile } from './backup-profile.ts';

export const DATA_PROFILES: ResourceId = { group: 'perdure.dev', version: 'v1alpha1', resource: 'dataprofiles' };

/** Names the profile of a set whose images do not tell. */
export const PROFILE_ANNOTATION = 'perdure.dev/data-profile';

export type FactName =
  | 'role'
  | 'term'
  | 'received'
  | 'applied'
  | 'version'
  | 'format'
  | 'voters'
  | 'id'
  | 'learner'
  | 'persistent'
  | 'directory';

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
  /** With `count`: a path within each item. Items where its value is true are not counted. */
  readonly except?: string;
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
  /** Environment variables for the profile's commands: the first group of each expression, in the container's command line. */
  readonly discover?: Readonly<Record<string, string>>;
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

/** The profile in a DataProfile object; its structure is checked by the definition (examples/data-profile). */
export function profileOf({ metadata, spec }: KubeObject): DataProfile | null {
  if (!isRecord(spec) || !Array.isArray(spec.observe)) return null;
  return { images: [], unit: 'positions', votes: false, ...spec, name: metadata.name ?? '' } as unknown as DataProfile;
}
