// Parses the status that the members of a Redis Cluster report.
import type { Unknown } from '../../../base/fact.ts';
import { mountHolding } from '../../../base/facts/lasting.ts';
import type { Identity, Writes } from '../../../base/member-facts.ts';
import type { Peer } from '../../driver.ts';
import type { Service } from '../../service.ts';
import { infoOf, versionIn } from '../info.ts';
import { appendsIn, identityOf, memoryIn, writesOf } from '../replication.ts';
import { serviceIn } from '../service.ts';

export const SLOTS = 16_384;

/** A line of CLUSTER NODES. */
interface Entry {
  readonly id: string;
  readonly port: number;
  readonly busPort: number;
  readonly flags: readonly string[];
  /** Null for a master. */
  readonly masterId: string | null;
  readonly ranges: readonly string[];
  readonly slots: number;
  /** Slots that the node is migrating or importing. Only a node's own line has them. */
  readonly open: readonly number[];
}

/** The copy that a master keeps of the keys that are leaving it. */
export interface MovingKeys {
  readonly targetId: string;
  /** The target's replicas, one of which has the moved keys if the target does not return. */
  readonly replicaIds: readonly string[];
  /** The target's `runId` when the copy was made. */
  readonly runId: string;
  /** The `runId` of the member that keeps the copy, at that time. */
  readonly sourceRunId: string;
  readonly ageSeconds: number;
  /** How many keys the count after the batch has found missing. */
  readonly missing: number;
  /** How many keys a failure may have lost, although clients may as well have deleted them. */
  readonly doubtful: number;
  /** A person has asked for the keys to be put back. */
  readonly isWanted: boolean;
  readonly path: string;
}

/** A member that responds. */
export interface Node extends Entry, Pick<Peer, 'name' | 'leaving' | 'outdated'> {
  readonly view: readonly Entry[];
  /** The Kubernetes node that it runs on. */
  readonly host: string | undefined;
  readonly version: string | null;
  /** Changes when the server restarts. */
  readonly runId: string | undefined;
  readonly epoch: number;
  readonly stateOk: boolean;
  readonly loading: boolean;
  readonly syncing: boolean;
  readonly linkUp: boolean;
  readonly offset: number;
  /**
   * The value of `min-replicas-to-write`. If the setting is enabled but its value cannot be read, assume that a write
   * needs every connected replica.
   */
  readonly minReplicas: number;
  readonly goodReplicas: number;
  readonly identity: Identity | Unknown;
  readonly writes: Writes | Unknown;
  /** True if the node persists its data to a PersistentVolumeClaim. */
  readonly durable: boolean;
  readonly appends: boolean;
  readonly service?: Service;
  readonly memory: ReturnType<typeof memoryIn>;
  readonly keys: number;
  /** The number of its function libraries. */
  readonly libraries: number;
  readonly dataBytes: number;
  /** The bytes left until maxmemory is reached; Infinity if there is no limit. */
  readonly freeBytes: number;
  readonly movingKeys?: MovingKeys | undefined;
}

function entryOf(line: string): Entry {
  const [id = '', address = '', flags = '', master = '-', , , , , ...rest] = line.trim().split(' ');
  const [, port, busPort] = /:(\d+)@(\d+)/.exec(address) ?? [];
  const ranges = rest.filter((word) => !word.startsWith('['));
  const sizes = ranges.map((range) => range.split('-').map(Number)).map(([from = 0, to = from]) => to - from + 1);
  return {
    id,
    port: Number(port),
    busPort: Number(busPort),
    flags: flags.split(','),
    masterId: master === '-' ? null : master,
    ranges,
    slots: sizes.reduce((sum, size) => sum + size, 0),
    open: rest.filter((word) => word.startsWith('[')).map((word) => Number.parseInt(word.slice(1), 10)),
  };
}

function movingKeysIn(text: string): MovingKeys | undefined {
  const [, shard, runId = '', sourceRunId = '', age, missing, doubtful, wanted, path = ''] =
    /^moving_keys:(\S+) (\S+) (\S+) (-?\d+) (\d+) (\d+) (yes|no) (.*)/m.exec(text) ?? [];
  const [targetId, ...replicaIds] = shard?.split(',') ?? [];
  if (targetId === undefined) return undefined;
  return {
    targetId,
    replicaIds,
    runId,
    sourceRunId,
    ageSeconds: Number(age),
    missing: Number(missing),
    doubtful: Number(doubtful),
    isWanted: wanted === 'yes',
    path,
  };
}

function isOnClaim(directory: string | undefined, { container, pod }: Peer): boolean {
  const mount = directory === undefined ? undefined : mountHolding(directory, container);
  return pod.spec.volumes?.some((volume) => volume.name === mount?.name && 'persistentVolumeClaim' in volume) ?? false;
}

/** Parses the output of INFO, CLUSTER INFO and CLUSTER NODES. Null while the server loads its data and refuses CLUSTER NODES. */
export function nodeOf(peer: Peer, text: string): Node | null {
  const { name, leaving, outdated } = peer;
  const info = infoOf(text);
  const number = (key: string): number => Number(info.get(key) ?? 0);
  const view = (text.match(/^[0-9a-f]{40} .*/gm) ?? []).map(entryOf);
  const own = view.find(({ flags }) => flags.includes('myself'));
  if (own === undefined) return null;
  return {
    ...{ ...own, name, leaving, outdated, view },
    host: peer.pod.spec.nodeName,
    version: versionIn(info),
    runId: info.get('run_id'),
    epoch: number('cluster_my_epoch'),
    stateOk: info.get('cluster_state') === 'ok',
    loading: info.get('loading') === '1',
    syncing: info.get('master_sync_in_progress') === '1',
    linkUp: info.get('master_link_status') === 'up',
    offset: number(own.masterId === null ? 'master_repl_offset' : 'slave_repl_offset'),
    minReplicas:
      info.get('min_replicas_to_write') === ''
        ? Math.max(1, number('connected_slaves'))
        : number('min_replicas_to_write'),
    goodReplicas: number('min_slaves_good_slaves'),
    ...{ identity: identityOf(info), writes: writesOf(info) },
    durable: info.get('persistent') === 'true' && isOnClaim(/^directory=(.+)/m.exec(text)?.[1], peer),
    appends: appendsIn(info),
    memory: memoryIn(info),
    service: serviceIn(info),
    keys: [...text.matchAll(/^db\d+:keys=(\d+)/gm)].reduce((sum, [, keys]) => sum + Number(keys), 0),
    libraries: number('number_of_libraries'),
    dataBytes: number('used_memory_dataset'),
    freeBytes: number('maxmemory') === 0 ? Number.POSITIVE_INFINITY : number('maxmemory') - number('used_memory'),
    movingKeys: movingKeysIn(text),
  };
}

export const isFailing = ({ flags }: Entry): boolean => flags.some((flag) => /^(fail\??|noaddr|handshake)$/.test(flag));

/** A master that serves slots, and to which no replica is assigned. */
export const isAlone = ({ id, slots, view }: Node): boolean =>
  slots > 0 && !view.some(({ masterId }) => masterId === id);

/** The masters that serve slots. */
export const mastersIn = (nodes: readonly Node[]): readonly Node[] => nodes.filter(({ slots }) => slots > 0);

export const replicasOf = (master: Node, nodes: readonly Node[]): readonly Node[] =>
  nodes.filter(({ masterId }) => masterId === master.id);

/** The master of a node's shard, which may be the node itself. */
export const masterOf = (node: Node, nodes: readonly Node[]): Node | undefined =>
  node.masterId === null ? node : nodes.find(({ id, masterId }) => id === node.masterId && masterId === null);

export const knows = ({ view }: Node, id: string): boolean => view.some((entry) => entry.id === id);

export const owns = ({ ranges }: Entry, slot: number): boolean =>
  ranges.map((range) => range.split('-').map(Number)).some(([from = 0, to = from]) => from <= slot && slot <= to);
