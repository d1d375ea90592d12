// The decisions of a backup and of a restore. They follow the snapshot chapters of the Elasticsearch and OpenSearch
// manuals.
import { listed, shortened } from '../../../base/text.ts';
import type { ClusterState } from '../state.ts';

/** This StatefulSet annotation names a registered repository that keeps the snapshots. */
export const REPOSITORY_ANNOTATION = 'perdure.dev/snapshot-repository';
/**
 * The index of OpenSearch's security plugin. With that plugin, a user who logs in with a password may restore neither
 * this index nor the cluster's global state.
 */
export const SECURITY_INDEX = '.opendistro_security';

export interface Repository {
  readonly type: string;
  readonly settings: Readonly<Record<string, unknown>>;
}

/**
 * The backup's table of contents, not an Elasticsearch index. It is stored in the backup, so later releases must be
 * able to read it.
 */
export interface Index {
  readonly cluster: string;
  readonly snapshot: { readonly name: string; readonly uuid: string };
  /** The creation times of the user's indices, by name. */
  readonly indices: Readonly<Record<string, string>>;
  /**
   * Where the snapshot is. If the backup contains the repository's files, `archive` is their format (tar or zip). If
   * the snapshot stays in a repository that the user registered, `external` describes that repository.
   */
  readonly location: { readonly archive: string } | { readonly external: Repository };
  /** The parts of the source's configuration that a snapshot does not restore. A restore lists them in a warning. */
  readonly omitted?: readonly string[];
}

export interface Snapshot {
  readonly uuid: string;
  readonly state: string;
  readonly reason?: string;
  readonly indices: readonly string[];
  readonly data_streams?: readonly string[];
  readonly feature_states?: readonly { readonly indices: readonly string[] }[];
  readonly failures?: readonly { readonly index: string; readonly shard_id: number; readonly reason: string }[];
  readonly shards?: { readonly total: number; readonly successful: number };
}

export interface NodeSettings {
  readonly settings?: { readonly path?: { readonly repo?: string | readonly string[] } };
}

export function repositoryRoot(nodes: readonly NodeSettings[]): string | undefined {
  const roots = nodes.map(({ settings }) => [settings?.path?.repo ?? []].flat().flatMap((each) => each.split(',')));
  return roots[0]?.find((root) => root.startsWith('/') && roots.every((each) => each.includes(root)));
}

export function noRepository(registered: readonly string[]): string {
  const existing = registered.length > 0 ? ` (registered: ${listed(registered)})` : '';
  return `a snapshot needs a repository. Mount one ReadWriteMany volume in every member, and set path.repo to its absolute path; a single node can use an emptyDir. List that volume in the pod annotation backup.velero.io/backup-volumes-excludes. Or register a repository, and annotate the StatefulSet with ${REPOSITORY_ANNOTATION}=NAME${existing}`;
}

/** A node reports this UUID until it has joined a cluster. */
const NO_CLUSTER = '_na_';

/**
 * Checks that every member reports `cluster` as its cluster UUID. A member that has lost its volume may bootstrap a
 * new, empty cluster. A snapshot taken through that member would look complete, but would have none of the data.
 */
export function judgeMembership(
  cluster: string,
  members: readonly { readonly name: string; readonly uuid?: string | undefined }[],
): { readonly refusal?: string; readonly warning?: string } {
  const named = (matches: (uuid: string) => boolean): readonly string[] =>
    members.flatMap(({ name, uuid = NO_CLUSTER }) => (matches(uuid) ? name : []));
  const own = named((uuid) => uuid === cluster);
  const unknown = named((uuid) => uuid === NO_CLUSTER);
  const foreign = named((uuid) => uuid !== cluster && uuid !== NO_CLUSTER);
  if (foreign.length > 0)
    return {
      refusal: `the members are not in the same cluster, so a snapshot would lack the data of ${listed(foreign)}`,
    };
  if (unknown.length === 0) return {};
  const doubt = `the cluster UUID of ${listed(unknown)} is unknown`;
  return unknown.length > own.length
    ? {
        refusal: `${doubt}, so the other members may have formed a new cluster. Start the missing members, or scale down`,
      }
    : { warning: `${doubt}. The snapshot has every shard of the cluster that the other members form` };
}

const streamOf = (index: string): string | undefined => /^\.ds-(.+?)(-\d{4}\.\d\d\.\d\d)?-\d{6}$/.exec(index)?.[1];

/** Whether the server or a plugin may create this index by itself. */
export const isInternal = (index: string): boolean =>
  /^(\.|ilm-history-\d|security-auditlog-\d|top_queries-\d)/.test(streamOf(index) ?? index);

const unavailable = ({ shards }: Pick<ClusterState, 'shards'>) =>
  shards.filter(({ copies }) => !copies.some(({ primary, state }) => primary && /STARTED|RELOCATING/.test(state)));

export function whyNoSnapshot(state: ClusterState, outsiders: readonly string[]): string | null {
  if (outsiders.length > 0)
    return `the cluster has nodes outside this backup (${listed(outsiders)}). List all its StatefulSets in one DataPolicy, or use the snapshot API directly`;
  const lost = unavailable(state).filter(({ copies }) => copies.every(({ node }) => node === null));
  return lost.length === 0
    ? null
    : `the snapshot would be partial: no node has ${listed(lost.map(({ index, shard }) => `shard ${shard} of ${index}`))}`;
}

/**
 * Returns a reason if the snapshot is incomplete. `expected` lists the indices that existed both before and after the
 * snapshot.
 */
export function whyPartial(snapshot: Snapshot, expected: readonly string[]): string | null {
  const { state, reason = 'no reason given', failures: [failure] = [], shards, indices } = snapshot;
  if (failure)
    return `the snapshot is partial: shard ${failure.shard_id} of ${failure.index} failed: ${shortened(failure.reason, 300)}`;
  if (state !== 'SUCCESS') return `the snapshot ended as ${state}: ${reason}`;
  if (shards === undefined || shards.successful !== shards.total)
    return 'the snapshot does not report all shards as saved';
  const absent = expected.filter((name) => !isInternal(name) && !indices.includes(name));
  return absent.length === 0 ? null : `the snapshot lacks ${listed(absent)}`;
}

type Plan =
  | { readonly is: 'begun' }
  | { readonly is: 'blocked'; readonly by: readonly string[] }
  | { readonly is: 'due'; readonly request: object; readonly skipped: readonly string[] };

/**
 * Decides which indices to restore from the snapshot. `existing` maps the indices that the new cluster already has to
 * their creation times. The restore never deletes an existing index.
 */
export function planRestore(saved: Index['indices'], snapshot: Snapshot, existing: Index['indices']): Plan {
  // A single request restores all indices, so one restored index shows that the restore has begun.
  if (Object.entries(saved).some(([name, created]) => existing[name] === created)) return { is: 'begun' };
  const features = new Set(snapshot.feature_states?.flatMap(({ indices }) => indices));
  const taken = new Set([SECURITY_INDEX, ...Object.keys(existing).map((name) => streamOf(name) ?? name)]);
  const skipped = snapshot.indices.filter((name) => !features.has(name) && taken.has(streamOf(name) ?? name));
  const by = skipped.filter((name) => !isInternal(name));
  if (by.length > 0) return { is: 'blocked', by };
  const excluded = [...(snapshot.data_streams ?? []).filter((name) => taken.has(name)), ...skipped];
  const request = {
    indices: ['*', ...excluded.map((name) => `-${name}`)],
    include_global_state: !snapshot.indices.includes(SECURITY_INDEX),
  };
  return { is: 'due', request, skipped };
}

/**
 * Counts the primary shards that have not been restored yet. In the result, `stuck` is a shard that no node accepts, if
 * there is such a shard.
 */
export function restoreProgress(state: Pick<ClusterState, 'shards'>) {
  const pending = unavailable(state);
  const stuck = pending.find(({ copies }) =>
    copies.some(
      (copy) =>
        copy.primary &&
        copy.node === null &&
        /^(deciders_no|no_valid)/.test(copy.unassigned_info?.allocation_status ?? ''),
    ),
  );
  return { pending: pending.length, stuck };
}
