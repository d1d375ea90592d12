// The backup of a Redis Cluster: an RDB file from each master, and its slots. A restore forms a new cluster with new node IDs.
import { sha256Hex } from '../../../../base/hash.ts';
import { counted } from '../../../base/text.ts';
import type { BackupDriver, ClusterAccess, ClusterBackup, CountRow, RestoreAccess } from '../../cluster-backup.ts';
import { inServer, onFiles, redisBackup } from '../backup.ts';
import { addressOf, run, survey } from '../cluster/client.ts';
import { knows, type Node, SLOTS } from '../cluster/nodes.ts';
import { whyUnhealthy } from '../cluster/verdicts.ts';
import {
  copyRounds,
  type Index,
  inSlotOrder,
  nodesFile,
  shardOf,
  whyChanged,
  whyNotWhole,
  whyStrayKeys,
} from './shards.ts';

type Driver = BackupDriver<Index>;

/** The timeout is long, because loading and replicating a large shard is slow. */
const LOAD_MS = 60 * 60_000;
const JOIN_MS = 5 * 60_000;

/**
 * Fails if slots are migrating, and otherwise prints the replication offset. This check is needed because Redis 8.4 and
 * Valkey 9 can migrate whole slots without showing that in CLUSTER NODES.
 */
const BEFORE_COPY = inServer(`
if cli CLUSTER INFO | grep -q '^cluster_slot_migration_active_[a-z_]*:[1-9]' ||
  cli CLUSTER GETSLOTMIGRATIONS 2>/dev/null | sed -n '/^state$/{n;p;}' | grep -qvxE 'success|failed|cancelled'; then
  echo 'slots are migrating. Try again when that has ended' >&2; exit 1
fi
cli ROLE | sed -n 2p`);

/**
 * Prints the number of keys in each slot, one per line. redis-cli flushes its output after every reply, so `grep ^` is
 * there only to batch the lines into a few large writes.
 */
const KEYS_BY_SLOT = inServer(`seq 0 ${SLOTS - 1} | sed 's/^/CLUSTER COUNTKEYSINSLOT /' | cli | grep ^`);

const WRITE_NODES = [
  ...onFiles(`nodes=$(location nodes)
mkdir -p "\${nodes%/*}/"
printf '%s\\n' "$3" >"$nodes"
own "$nodes"
sync`),
  '{nodes}',
];

const nodeId = (token: string, member: string): string => sha256Hex(`${token} ${member}`).slice(0, 40);

/** The members that respond, and why each of the others does not. */
async function nodesOf(access: ClusterAccess) {
  const session = { ...(await access.session()), maxLag: Number.POSITIVE_INFINITY };
  const { nodes, others } = await survey(session);
  const silent = [...session.members.map(({ name }) => name), ...session.absent]
    .filter((name) => !nodes.some((node) => node.name === name))
    .map((name) => `${name}: ${others[name]?.silent?.split('\n')[0] ?? 'it is not serving'}`);
  return { session, nodes, silent };
}

async function countShard(access: ClusterAccess, shard: number, member: string, state: string, checksums: boolean) {
  const text = await access.text(member, redisBackup.count!, { state, checksums: checksums ? 'true' : '' });
  return text.split('\n').flatMap((line): CountRow[] => (line ? [`shard ${shard}: ${line}`.split('\t')] : []));
}

/**
 * Finds what the backup omits, such as ACL users. The first master's omissions are excluded from the result, because
 * save-cluster.ts already reports them.
 */
async function missingOnOthers(access: ClusterAccess, masters: readonly Node[]) {
  const surveys = await Promise.all(masters.map(({ name }) => access.text(name, redisBackup.survey!)));
  const [first = [], ...others] = surveys.map((text): readonly string[] => text.match(/^missing\t.*/gm) ?? []);
  return [...new Set(others.flat())]
    .filter((row) => !first.includes(row))
    .map((row) => row.split('\t'))
    .map(([, name = '', reason = '']) => ({ name, reason }));
}

const save: Driver['save'] = async (access) => {
  const { session, nodes, silent } = await nodesOf(access);
  const refusal = whyNotWhole(nodes);
  if (refusal !== undefined) throw new Error(silent.length === 0 ? refusal : `${refusal} (${silent.join('; ')})`);
  if (silent.length > 0)
    access.warn('next-step', `cannot rule out that another member has newer data (${silent.join('; ')})`);
  const masters = inSlotOrder(nodes);
  const shards = masters.map(({ ranges }, shard) => ({ file: `shard-${shard}.rdb`, slots: ranges }));
  const copy = async (name: string, shard: number): Promise<readonly CountRow[]> => {
    access.progress(`copying shard ${shard + 1} of ${masters.length} from ${name}`);
    const offset = (await access.text(name, BEFORE_COPY)).trim();
    const strays = whyStrayKeys(masters[shard]!, await access.text(name, KEYS_BY_SLOT));
    if (strays !== undefined) throw new Error(strays);
    await access.save(shards[shard]!.file, name, redisBackup.save);
    return access.wants.counts ? countShard(access, shard, name, offset, access.wants.checksums) : [];
  };
  const hosts = masters.map(({ name }) => session.members.find((each) => each.name === name)?.pod.spec.nodeName);
  const counts: (readonly CountRow[])[] = [];
  for (const round of copyRounds(hosts)) {
    const copies = round.map(async (shard) => {
      counts[shard] = await copy(masters[shard]!.name, shard);
    });
    // Wait for all copies to end before reporting a failure. Otherwise the unfinished backup would be deleted while
    // other copies were still writing to it.
    await Promise.allSettled(copies);
    await Promise.all(copies);
  }
  const change = whyChanged(nodes, (await nodesOf(access)).nodes);
  if (change !== undefined) throw new Error(change);
  return {
    ...{ index: { shards }, member: masters[0]!.name, isConsistent: true },
    guarantee: 'Each shard is a snapshot of one moment; different shards are from different moments.',
    counts: access.wants.counts ? counts.flat() : undefined,
    missing: [
      ...nodes
        .filter(({ masterId, slots, keys }) => masterId === null && slots === 0 && keys > 0)
        .map(({ name, keys }) => ({ name: `${counted(keys, 'key')} on ${name}`, reason: 'it serves no slot' })),
      ...(await missingOnOthers(access, masters)),
    ],
  };
};

const load: Driver['load'] = async ({ index, member, members, token, feed, text }) => {
  const position = members.indexOf(member);
  const shard = index.shards[position];
  if (shard !== undefined) await feed(shard.file, redisBackup.load);
  await text(WRITE_NODES, { nodes: nodesFile(nodeId(token, member), position, index) });
};

async function allNodes(access: ClusterAccess) {
  const found = await nodesOf(access);
  if (found.silent.length > 0) throw new Error(found.silent.join('; '));
  return found;
}

function checkApart(nodes: readonly Node[], { members, token }: RestoreAccess<Index>): void {
  const own = members.map((member) => nodeId(token, member));
  for (const { name, view } of nodes) {
    const other = view.find(({ id, flags }) => !own.includes(id) && !flags.includes('handshake'));
    if (other !== undefined) throw new Error(`${name} lists node ${other.id}, which this restore did not create`);
  }
}

/** Introduces the members to each other, and assigns the replicas. True once nothing is left to do. */
async function join(access: RestoreAccess<Index>): Promise<boolean> {
  const { session, nodes } = await allNodes(access);
  checkApart(nodes, access);
  const first = nodes[0]!;
  for (const node of nodes.filter((each) => !knows(each, first.id)))
    await run(session, node, 'CLUSTER', 'MEET', addressOf(session, first), `${first.port}`, `${first.busPort}`);
  if (!nodes.every((node) => nodes.every(({ id }) => knows(node, id)))) return false;
  const idle = nodes.filter(({ masterId, slots }) => masterId === null && slots === 0);
  for (const node of idle) {
    const master = inSlotOrder(nodes)[shardOf(nodes.indexOf(node), access.index)]!;
    await run(session, node, 'CLUSTER', 'REPLICATE', master.id);
  }
  return idle.length === 0;
}

async function isServing(access: ClusterAccess): Promise<boolean> {
  const { nodes, session } = await allNodes(access);
  for (const node of nodes) {
    const why = whyUnhealthy(node, { nodes, maxLag: session.maxLag });
    if (why !== undefined) throw new Error(`${node.name}: ${why.message}`);
  }
  return whyNotWhole(nodes) === undefined;
}

const restore: Driver['restore'] = async (access) => {
  const { until, text, members, index } = access;
  const isLoading = async (): Promise<boolean> => {
    const { members: all } = await access.facts();
    for (const { name, silent } of all) if (silent !== undefined) throw new Error(`${name}: ${silent}`);
    return all.some(({ recovering }) => recovering?.value);
  };
  await until('all members answer', () => isLoading().then(() => true), JOIN_MS);
  await until('the masters have loaded their data', async () => !(await isLoading()), LOAD_MS);
  checkApart((await allNodes(access)).nodes, access);
  await until('the members form a cluster', () => join(access), JOIN_MS);
  access.progress('waiting for the replicas');
  await until('the cluster serves all slots', () => isServing(access), LOAD_MS);
  const locations = (await text(members[0]!, redisBackup.survey!)).match(/(?<=^data\t).*/gm)!.join('\n');
  for (const member of members.slice(0, index.shards.length)) await text(member, redisBackup.finish!, { locations });
};

const count: Driver['count'] = async (access, checksums) => {
  const { nodes } = await allNodes(access);
  const rows: CountRow[] = [];
  for (const [shard, { slots }] of access.index.shards.entries()) {
    const master = nodes.find(({ ranges }) => ranges.join() === slots.join());
    if (master === undefined) throw new Error(`no master serves exactly the slots of shard ${shard}`);
    rows.push(...(await countShard(access, shard, master.name, '', checksums)));
  }
  return rows;
};

const whyUnfit: Driver['whyUnfit'] = ({ shards }, { spec: { replicas = 1 } }) =>
  replicas < shards.length
    ? `the backup has ${shards.length} shards, too many for ${counted(replicas, 'member')}`
    : null;

const driver: Driver = { save, whyUnfit, load, restoresUnready: true, restore, count };

export const clusterBackup: ClusterBackup = {
  driver,
  keepsPosition: false,
  verbatim: true,
  isInMemory: true,
  survey: redisBackup.survey!,
  durableWrite: redisBackup.durableWrite!,
  query: redisBackup.query!,
  namesPeers: (line) => /cluster meet|--cluster |_NODES=/i.test(line),
  shares: [
    {
      match: `^(REDIS|VALKEY)_CLUSTER_DYNAMIC_IPS\\nno$|^[^#\\n]*cluster-announce-ip[ "']+\\d`,
      says: "its members announce fixed addresses, which are the source's",
    },
  ],
};
