// The backup of ZooKeeper: the leader's snapshots and transaction log. A restore loads the data into every member,
// because otherwise empty members could form the quorum.
import { type BackupDriver, type ClusterAccess, type ClusterBackup, JoinedOtherCluster } from '../../cluster-backup.ts';
import { ROWS, shell } from '../../shell/script.ts';
import { CONNECT, escaped, REQUESTS } from '../protocol.ts';
import { askClientPort, counterOf, entriesIn, epochOf, inServer, type Server } from '../server.ts';
import DURABLE_WRITE from './durable-write.sh?raw' with { type: 'text' };
import FINISH from './finish.sh?raw' with { type: 'text' };
import LOG from './log.sh?raw' with { type: 'text' };
import { inOrder, leaderIn, logsFrom, outsiderIn, snapshotsIn, zxidOf } from './plan.ts';

/** Describes a backup's files. This is stored in the backup, so later releases must be able to read it. */
interface Index {
  readonly snapshots: readonly string[];
  readonly logs: readonly string[];
  /** The ID of a transaction that the saved log contains, as `0x…`. */
  readonly zxid: string;
  /** A member's ID minus its ordinal. Null for a standalone server without an ID. */
  readonly idOffset: number | null;
}

type Driver = BackupDriver<Index>;

const FLUSH_MS = 60_000;
const START_MS = 15 * 60_000;

const SURVEY = inServer(`${ROWS}
row data snapshots "$data/version-2"
row data logs "$log/version-2"
row data myid "$data/myid"
[ -z "$dynamic" ] || row missing 'dynamic configuration' 'a restored ensemble has the members that its manifests name'`);
const LIST = inServer('ls "$data/version-2" "$log/version-2"');
const SERVERS = inServer(`sed -n '/^[[:space:]]*server[.]/p' "\${dynamic:-$configuration}"`);
const SAVE_SNAPSHOT = inServer('cat "$data/version-2/$1"', '{file}');
/**
 * Checks that a snapshot file is complete. An uncompressed snapshot must end with the string "/". Snappy-compressed
 * snapshots are not checked until a restore, because the images have no program that reads Snappy.
 */
const IS_FINISHED = inServer(
  `cd "$data/version-2" && case $1 in
  *.snappy) ;;
  *.gz) gzip -t "$1" 2>/dev/null ;;
  *) [ "$(tail -c 5 "$1" | od -An -tx1)" = ' 00 00 00 01 2f' ] ;;
esac && echo finished || :`,
  '{file}',
);
const SAVE_LOG = inServer(`set -e; cd "$log/version-2"\n${LOG}`, '{file}');
/**
 * Searches the log `{file}` for `{bytes}`. The bytes may include a newline, which grep cannot match. So `tr` first
 * swaps newlines with `{letter}`, in both the log and the pattern. That letter must not occur in `{bytes}`.
 */
const FIND = inServer(
  `LC_ALL=C bash -c 'tr "\\n$2" "$2\\n" <"$0" | grep -qaFf <(printf "$1" | tr "\\n" "$2")' "$log/version-2/$1" "$2" "$3" && echo found || :`,
  ...['{file}', '{bytes}', '{letter}'],
);

const onFiles = (script: string, ...args: readonly string[]): readonly string[] =>
  shell(['set -e; LOCATIONS=$1', ROWS, script], '{locations}', ...args);
const LOAD = onFiles('mkdir -p "$(location "$2")"; cat >"$(location "$2")/$3"', '{role}', '{file}');

const ordinalOf = (pod: string): number => Number(pod.replace(/.*-/, ''));
const filesOf = async ({ text }: ClusterAccess, member: string) => (await text(member, LIST)).split('\n');

async function serversOf(access: ClusterAccess): Promise<ReadonlyMap<string, Server | Error>> {
  const session = await access.session();
  const answers = session.members.map(
    async (member) => [member.name, await askClientPort(session, member).catch((error: Error) => error)] as const,
  );
  return new Map(await Promise.all(answers));
}

function checkEnsemble({ set: { metadata } }: ClusterAccess, server: Server): void {
  if (server.ensemble?.length === 0) throw new Error('its configuration file lists no servers');
  const outsider = outsiderIn(server, metadata.name ?? '', metadata.namespace ?? '');
  if (outsider !== undefined)
    throw new Error(
      `the ensemble includes ${outsider}, which is not a pod of this StatefulSet. Copy its claims with --volumes only`,
    );
}

function idOffsetOf(servers: ReadonlyMap<string, Server | Error>): number | null {
  const offsets = new Set(
    [...servers].flatMap(([name, each]) =>
      each instanceof Error || !each.id ? [] : Number(each.id) - ordinalOf(name),
    ),
  );
  if (offsets.size > 1)
    throw new Error("the servers' IDs do not follow their ordinals, so a restore could not assign them");
  return [...offsets][0] ?? null;
}

/**
 * Waits until the leader's log file has this transaction. A majority of followers can commit a transaction before the
 * leader has written it.
 */
async function untilLogged(access: ClusterAccess, member: string, zxid: bigint): Promise<void> {
  if (counterOf(zxid) === 0) return;
  // In a log record, the 8-byte zxid is followed by a timestamp whose first two bytes are zero. Search for all ten.
  const bytes = Buffer.alloc(10);
  bytes.writeBigUInt64BE(zxid);
  const letter = [...'BCDEFGHIJ'].find((each) => !bytes.includes(each))!;
  const isLogged = async (): Promise<boolean> => {
    const [file = ''] = logsFrom(zxid, await filesOf(access, member));
    return (await access.text(member, FIND, { file, letter, bytes: escaped(bytes) })) !== '';
  };
  await access.until(`${member} has written the committed transactions to its log`, isLogged, FLUSH_MS);
}

const save: Driver['save'] = async (access) => {
  const servers = await serversOf(access);
  const [member, leader] = leaderIn(servers);
  checkEnsemble(access, leader);
  if ((leader.ensemble?.length ?? 1) === 1 && (access.set.spec.replicas ?? 1) > 1)
    throw new Error(`${member} runs alone, so the other members may have other data`);
  const idOffset = idOffsetOf(servers);
  const position = async (): Promise<bigint> => {
    const [name, { zxid }] = leaderIn(await serversOf(access));
    if (name === member && epochOf(zxid!) === epochOf(leader.zxid!)) return zxid!;
    throw new Error('a leader was elected during the copy. Try again');
  };
  const before = await filesOf(access, member);
  const snapshots = snapshotsIn(before);
  if (snapshots[0] === undefined) throw new Error(`${member} has no snapshot`);
  const answers = await Promise.all(snapshots.map((file) => access.text(member, IS_FINISHED, { file })));
  if (answers.every((answer) => answer === ''))
    throw new Error(`the latest snapshots of ${member} are truncated or unreadable (${snapshots.join(', ')})`);
  for (const file of snapshots) await access.save(file, member, SAVE_SNAPSHOT, { file });
  // A snapshot includes some of the writes that were made while it was being taken, so it is inconsistent without the
  // log of those writes. Read the leader's position now, after the snapshots, and save the log at least that far.
  const zxid = await position();
  await untilLogged(access, member, zxid);
  // Choose the logs from both the earlier and the current listing. If a needed log was purged in between, saving it
  // then fails, instead of the backup silently lacking it.
  const logs = logsFrom(zxidOf(snapshots[0]), [...before, ...(await filesOf(access, member))]);
  for (const file of logs) await access.save(file, member, SAVE_LOG, { file });
  await position();
  const index = { snapshots, logs, zxid: `0x${zxid.toString(16)}`, idOffset };
  // Ephemeral znodes expire in a restored copy, so the number of znodes cannot verify a restore. The number is recorded
  // because retention uses it.
  const counts = [
    ['znodes', leader.znodes ?? '-', counterOf(zxid) > 0 ? '1' : '-'],
    ...(counterOf(zxid) > 0 ? [[`transaction ${index.zxid}`]] : []),
  ];
  return {
    ...{ index, member, isConsistent: true, counts: access.wants.counts ? counts : undefined },
    guarantee: `It is the whole tree as of one transaction, ${index.zxid} or later.`,
  };
};

const load: Driver['load'] = async ({ index, member, feed, text }) => {
  for (const role of ['snapshots', 'logs'] as const)
    for (const file of index[role]) await feed(file, LOAD, { role, file });
  const id = index.idOffset === null ? '' : ordinalOf(member) + index.idOffset;
  await text(onFiles(FINISH, '{epoch}', '{id}'), { epoch: epochOf(BigInt(index.zxid)), id });
};

/**
 * Throws if a restored member's configuration lists a server that is not a restored pod. The check does not wait for a
 * quorum, because a wrongly configured ensemble may never form one.
 */
async function refuseOutsiders({ set: { metadata }, text, until }: ClusterAccess, member: string): Promise<void> {
  let configuration = '';
  const isRead = async (): Promise<boolean> => {
    configuration = await text(member, SERVERS);
    return true;
  };
  await until(`${member} runs ZooKeeper`, isRead, START_MS);
  const outsider = outsiderIn({ ensemble: entriesIn(configuration) }, metadata.name ?? '', metadata.namespace ?? '');
  if (outsider !== undefined)
    throw new JoinedOtherCluster(`the ensemble includes ${outsider}, which is not a restored pod`);
}

const restore: Driver['restore'] = async (access) => {
  access.progress('waiting until all members are in the quorum');
  await refuseOutsiders(access, access.members[0]!);
  let leader: Server | undefined;
  const allServe = async (): Promise<boolean> => {
    const servers = await serversOf(access);
    [, leader] = leaderIn(servers);
    return [...servers.values()].every((each) => !(each instanceof Error) && each.serves);
  };
  await access.until('all members are in the quorum', allServe, START_MS);
  checkEnsemble(access, leader!);
};

/**
 * Counts the restored znodes, and checks that the log was replayed up to `index.zxid`. The snapshots' file names show
 * how far the replay got: the first leader writes a new snapshot, and names it after the last replayed transaction.
 */
const count: Driver['count'] = async (access) => {
  const { index, members } = access;
  const [, { znodes = '-' }] = leaderIn(await serversOf(access));
  const wanted = BigInt(index.zxid);
  const files = await Promise.all(members.map((member) => filesOf(access, member)));
  const isReached = inOrder('snapshot', files.flat())
    .map(zxidOf)
    .some((zxid) => zxid >= wanted && epochOf(zxid) === epochOf(wanted));
  return [['znodes', znodes], ...(isReached ? [[`transaction ${index.zxid}`]] : [])];
};

const driver: Driver = { save, load, restore, count };

export const clusterBackup: ClusterBackup = {
  driver,
  keepsPosition: false,
  verbatim: true,
  survey: SURVEY,
  durableWrite: inServer(ROWS + DURABLE_WRITE, CONNECT, REQUESTS),
  namesPeers: (line) => /\bserver\.[\d$]|_SERVERS=|\b[23]888\b/.test(line),
};
