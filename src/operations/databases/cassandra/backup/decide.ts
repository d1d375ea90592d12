// The decision logic for backing up and restoring Cassandra.
import type { StatefulSet } from '../../../base/observed.ts';
import { counted, listed } from '../../../base/text.ts';
import type { CountRow } from '../../cluster-backup.ts';
import type { Survey } from '../client.ts';

export interface SavedNode {
  readonly id: string;
  readonly tokens: readonly string[];
  /** One archive for each data directory. */
  readonly files: readonly string[];
  /** The tables that have SSTables, as KEYSPACE.TABLE. */
  readonly tables: readonly string[];
}

/**
 * Describes the nodes in a backup, ordered by StatefulSet and then by ordinal. The index is stored in the backup, so
 * later releases must be able to read it.
 */
export interface Index {
  readonly namespace: string;
  readonly set: string;
  readonly nodes: readonly SavedNode[];
}

/**
 * Returns a reason unless the members form one complete ring in which every node is up and normal. A backup needs every
 * node, because a write with consistency ONE may exist on only one of them.
 */
export function whyNotWhole({ members, silent, description }: Survey, absent: readonly string[]): string | null {
  if (absent.length > 0) return `every node is needed, and no pod is running for ${listed(absent)}`;
  for (const [name, error] of silent) return `every node is needed, and ${name} does not respond: ${error}`;
  for (const { name, ring } of members) {
    for (const other of members) {
      const state = ring.find(({ address }) => address === other.address)?.state ?? 'absent';
      if (state !== 'UN') return `every node must be up and normal, and ${name} sees ${other.name} as ${state}`;
    }
    const outside = ring
      .map(({ address }) => address)
      .filter((each) => !members.some(({ address }) => address === each));
    if (outside.length > 0)
      return `the ring has nodes outside this backup (${listed(outside)}). List all its StatefulSets in one DataPolicy, and remove dead nodes`;
  }
  if (description instanceof Error) return description.message;
  const versions = new Set(members.map(({ address }) => description.schemas.get(address)));
  return versions.size === 1 && !versions.has(undefined) ? null : 'the nodes do not agree on the schema';
}

export const valuesOf = (layout: string, key: string): readonly string[] =>
  [...layout.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value]) => value!);

/**
 * Returns a reason if a restored copy could find the source cluster through its seed list. The copy has the source's
 * host IDs, so its nodes would replace the source's nodes on contact.
 *
 * A seed is safe if it names a pod or Service of these StatefulSets, because a restore points such names at the copy.
 * Any other host name would still lead to the source. The node's own address is accepted too: the images fill it in
 * when no seed is configured.
 */
export function whySeedsUnsafe(layout: string, address: string, sets: readonly StatefulSet[]): string | null {
  const seeds = valuesOf(layout, 'seeds').flatMap((each) => each.match(/[^\s,]+/g) ?? []);
  if (seeds.length === 0 || !valuesOf(layout, 'provider')[0]?.endsWith('.SimpleSeedProvider'))
    return 'a restored copy could join this cluster, because cassandra.yaml lists no seeds for SimpleSeedProvider';
  const { metadata, spec } = sets[0]!;
  const pod = String.raw`(${sets.map((each) => each.metadata.name).join('|')})-\d+`;
  const service = `(${sets.map((each) => each.spec.serviceName).join('|')})`;
  const own = new RegExp(
    String.raw`^(localhost|127\.0\.0\.1|${pod}|(${pod}\.)?${service}(\.${metadata.namespace}(\.svc(\..*)?)?)?)$`,
  );
  const foreign = seeds.filter(
    (seed) => ![seed, seed.replace(/:\d+$/, '')].some((host) => host === address || own.test(host)),
  );
  return foreign.length === 0
    ? null
    : `a restored copy could join this cluster through ${listed(foreign)}. Name the seeds like ${metadata.name}-0.${spec.serviceName}`;
}

export function whyUnfit(
  { nodes, namespace, set }: Index,
  { metadata }: StatefulSet,
  members: readonly string[],
): string | null {
  if (nodes.length !== members.length)
    return `the backup has the tokens of ${counted(nodes.length, 'node')}, so it needs exactly that many replicas`;
  return metadata.namespace === namespace && metadata.name !== set
    ? `a copy in ${namespace} could join its source through the seeds. Restore it into another namespace`
    : null;
}

/** Given the file paths of a snapshot, returns the tables that have SSTables. */
export const tablesIn = (listing: string): readonly string[] => [
  ...new Set(
    [...listing.matchAll(/^(\w+)\/(\w+)[^/]*\/snapshots\/[^/]+\/[^/\n]+-Data\.db$/gm)].map(
      ([, keyspace, table]) => `${keyspace}.${table}`,
    ),
  ),
];

export function whyUnrestorable(tables: readonly string[]): string | null {
  if (tables.some((name) => name.startsWith('system_cluster_metadata.')))
    return "it has a cluster metadata log, from which a restore cannot remove the source's addresses";
  const absent = ['system.local', 'system_schema.tables'].filter((name) => !tables.includes(name));
  return absent.length === 0 ? null : `its data_file_directories have no snapshot of ${listed(absent)}`;
}

/** Parses `nodetool info --tokens`. */
export function identityIn(text: string): Pick<SavedNode, 'id' | 'tokens'> {
  const id = /^ID\s*: (\S+)/m.exec(text)?.[1];
  const tokens = [...text.matchAll(/^Token\s*: (\S+)$/gm)].map(([, token]) => token!).sort();
  if (id === undefined || tokens.length === 0) throw new Error('nodetool info reported no host ID or no tokens');
  return { id, tokens };
}

/**
 * The tables whose data a restored node must serve. Some system keyspaces are excluded, because the server rewrites or
 * expires their data.
 */
export const comparedTables = ({ tables }: SavedNode): readonly string[] =>
  tables.filter((name) => !/^system(_schema|_traces|_distributed)?\./.test(name));

export const objectName = (table: string, position: number): string => `${table} on node ${position}`;

/**
 * Lists the tables that a restored node serves, according to `nodetool tablestats`. If a table has no SSTables, either
 * its data has expired or it was never loaded. The two cases look the same, so such a table is marked `unread`.
 */
export function servedBy(node: SavedNode, position: number, stats: string): readonly CountRow[] {
  const sstables = new Map<string, number>();
  for (const section of stats.split(/^Keyspace ?: /m).slice(1))
    for (const [, table, count] of section.matchAll(/^\s*Table: (\w+)\n\s*SSTable count: (\d+)/gm))
      sstables.set(`${/^\w+/.exec(section)?.[0]}.${table}`, Number(count));
  return comparedTables(node)
    .filter((table) => sstables.has(table))
    .map((table) => [objectName(table, position), ...(sstables.get(table) === 0 ? ['-', '0', 'unread'] : [])]);
}
