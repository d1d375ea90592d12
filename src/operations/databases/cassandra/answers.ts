// Parses what nodetool and our scripts print.

/** The facts about one server that are read from its configuration and its process. */
export interface Node {
  /** The node's address in the ring. */
  readonly address: string;
  readonly version: string | null;
  /** True if the node accepts CQL connections. */
  readonly listening: boolean;
  /** The free bytes in the fullest data directory. */
  readonly free: number | null;
  /** Whether a start goes on with an interrupted bootstrap, and skips the ranges that it has. */
  readonly resumesBootstrap: boolean;
  /** When a server first started on these volumes, and made the directories of the keyspace `system`. */
  readonly createdAt: number | null;
}

/** Normalizes an IP address for comparison. Java prints IPv6 addresses in full, whereas Kubernetes abbreviates them. */
const canonical = (address: string): string =>
  address.includes(':') ? new URL(`http://[${address.replace(/%.*/, '')}]`).hostname.slice(1, -1) : address;

export function parseNode(text: string, podAddress: string): Node {
  const field = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(text)?.[1] ?? '';
  const free = [...text.matchAll(/^free=(\d+)$/gm)].map(([, size]) => Number(size) * 1024);
  const created = [...text.matchAll(/^created=(\d+)$/gm)].map(([, seconds]) => Number(seconds) * 1000);
  // Cassandra 5 exits instead, unless the property is set.
  const resumesByDefault = !(Number.parseInt(field('version'), 10) >= 5);
  return {
    address: canonical(field('address') || podAddress),
    version: field('version') || null,
    listening: field('listening') === 'true',
    free: free.length === 0 ? null : Math.min(...free),
    resumesBootstrap: field('resets') === '' ? resumesByDefault : field('resets') !== 'true',
    createdAt: created.length === 0 ? null : Math.min(...created),
  };
}

/** A line of `nodetool status`. */
export interface Endpoint {
  readonly address: string;
  readonly id: string | null;
  /**
   * Two letters, such as `UN`. The first stands for Up or Down, and the second for Normal, Leaving, Joining or Moving.
   */
  readonly state: string;
  readonly datacenter: string;
  readonly rack: string;
  /** The size of the node's data, in bytes. */
  readonly load: number | null;
}

const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];

/** The ring as one node sees it. */
export function parseStatus(text: string): readonly Endpoint[] {
  const ring: Endpoint[] = [];
  let datacenter = '';
  for (const line of text.split('\n')) {
    datacenter = /^Datacenter: (.*)/.exec(line)?.[1] ?? datacenter;
    const [, state, address = '', size = '', unit = ''] = /^([UD?][NLJM])\s+(\S+)\s+(\S+)\s+(\S+)/.exec(line) ?? [];
    if (state === undefined) continue;
    ring.push({
      address: canonical(address),
      id: /\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/.exec(line)?.[0] ?? null,
      state,
      datacenter,
      rack: line.trim().split(/\s+/).at(-1) ?? '',
      load: UNITS.includes(unit) ? Math.ceil(Number(size.replace(',', '.')) * 1024 ** UNITS.indexOf(unit)) : null,
    });
  }
  return ring;
}

export interface Keyspace {
  readonly name: string;
  /** Null for SimpleStrategy, whose replication factor applies to the whole ring. */
  readonly datacenter: string | null;
  readonly replicas: number;
}

export interface Description {
  /** The schema version of each node that could be reached, by address. */
  readonly schemas: ReadonlyMap<string, string>;
  /** A keyspace with a replication factor for each of several datacenters has one entry per datacenter. */
  readonly keyspaces: readonly Keyspace[];
}

/** Parses `nodetool describecluster` of Cassandra 4.0 or later. */
export function parseDescription(text: string): Description {
  const schemas = [...text.matchAll(/^\s+([0-9a-f-]{36}): \[(.*)\]/gm)].flatMap(([, version, addresses]) =>
    addresses!.split(', ').map((address) => [canonical(address), version!] as const),
  );
  const keyspaces = [...text.matchAll(/^\s+(\S+) -> Replication class: (\S+) \{(.*)\}/gm)].flatMap(
    ([, name, strategy, options]) =>
      [...options!.matchAll(/([^\s,=][^,=]*)=(\d+)/g)].map(([, key, replicas]) => ({
        name: name!,
        datacenter: strategy === 'SimpleStrategy' ? null : key!,
        replicas: Number(replicas),
      })),
  );
  if (schemas.length === 0 || keyspaces.length === 0)
    throw new Error(
      'nodetool describecluster listed no schema version or no keyspace; Cassandra 4.0 or later is needed',
    );
  return { schemas: new Map(schemas), keyspaces };
}

/** What `nodetool netstats` reports. */
interface Activity {
  /** Such as NORMAL, JOINING, LEAVING, DECOMMISSION_FAILED or DECOMMISSIONED. */
  readonly mode: string;
  /** The number of bytes that the node has yet to stream, or null if the node is not streaming data out. */
  readonly unsent: number | null;
  /** Whether the streams of a bootstrap are running. */
  readonly isReceiving: boolean;
}

export function parseActivity(text: string): Activity {
  const mode = /^Mode: (\w+)/m.exec(text)?.[1];
  if (mode === undefined) throw new Error('nodetool netstats reported no mode');
  const streams = [
    ...text.matchAll(/Sending \d+ files, (\d+) bytes total\. Already sent \d+ files[^,]*, (\d+) bytes/g),
  ];
  const unsent = streams.reduce((sum, [, total, sent]) => sum + Number(total) - Number(sent), 0);
  return { mode, unsent: streams.length === 0 ? null : unsent, isReceiving: /^Bootstrap /m.test(text) };
}
