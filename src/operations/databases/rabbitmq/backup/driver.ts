// Backs up the definitions of a running RabbitMQ cluster, but not its messages. Messages can be saved only by copying
// the files of stopped nodes.
import { listed } from '../../../base/text.ts';
import type { BackupDriver, ClusterAccess, ClusterBackup } from '../../cluster-backup.ts';
import { shell } from '../../shell/script.ts';
import { TOOL, tool } from '../tools.ts';
import { countsOf, definitionsIn, type Export, isLink, lostQueueTypes, restorable } from './definitions.ts';
import { VIEW, viewIn, whyNotOneCluster } from './views.ts';

type Driver = BackupDriver<Export>;

const JOIN_MS = 5 * 60_000;
const IMPORT_MS = 60 * 60_000;

const EXPORT = shell([TOOL], 'rabbitmqctl', '--silent', 'export_definitions', '-');
/** Imports definitions from stdin. They go through a file, because rabbitmqctl 3.13 hangs if it has to read stdin. */
export const IMPORT = shell([
  `file=$(mktemp 2>/dev/null || mktemp -p /dev/shm) || exit 1
trap 'rm -f "$file"' EXIT
cat >"$file" || exit 1
set -- rabbitmqctl import_definitions "$file"`,
  TOOL,
]);
/**
 * Prints RabbitMQ's data directory. If the path ends in the node's name, as it does by default, prints the parent
 * directory instead.
 */
const SURVEY = `Own = rabbit:data_dir(),
io:format("~ndata\\tdata\\t~ts~n", [case filename:basename(Own) =:= atom_to_list(node()) of true -> filename:dirname(Own); _ -> Own end]).`;

const INTERNAL_EXCHANGES = `Found = [
  #{vhost => Vhost, name => Name, type => Type, durable => Durable, auto_delete => AutoDelete, internal => true, arguments => rabbit_misc:amqp_table(Arguments)}
  || Exchange <- rabbit_exchange:list(),
  [{_, true}, {_, {resource, Vhost, _, Name}}, {_, Type}, {_, Durable}, {_, AutoDelete}, {_, Arguments}]
    <- [rabbit_exchange:info(Exchange, [internal, name, type, durable, auto_delete, arguments])]],
io:format("~nPERDURE ~s~n", [base64:encode(iolist_to_binary(rabbit_json:encode(Found)))]).`;

/** Prints how many durable queues and streams have messages, or do not tell. */
const MESSAGES = `io:format("~nPERDURE ~b~n", [length([Queue || Queue <- rabbit_amqqueue:list(), amqqueue:is_durable(Queue),
  (catch rabbit_amqqueue:info(Queue, [messages])) =/= [{messages, 0}]])]).`;

/** Exports the definitions, ignoring any warnings that the Erlang runtime prints before them. */
async function exported({ text }: ClusterAccess, member: string): Promise<Export> {
  const json = /^\{".*/ms.exec(await text(member, EXPORT))?.[0];
  if (json === undefined) throw new Error('rabbitmqctl export_definitions printed no definitions');
  const internal = /^PERDURE (.+)$/m.exec(
    await text(member, shell([TOOL], 'rabbitmqctl', 'eval', INTERNAL_EXCHANGES)),
  )?.[1];
  if (internal === undefined) throw new Error('rabbitmqctl eval printed no list of internal exchanges');
  return { definitions: json, internalExchanges: JSON.parse(Buffer.from(internal, 'base64').toString()) };
}

/**
 * Checks that the pods form one complete RabbitMQ cluster, with every node running. Returns the first member's name.
 * @throws Error if the check fails
 */
async function checkCluster(access: ClusterAccess): Promise<string> {
  const session = await access.session();
  const views = session.members.map((member) =>
    tool(session, member, 'rabbitmqctl', 'eval', VIEW)
      .then(viewIn)
      .catch(({ message }: Error) => Promise.reject(new Error(`${member.name} cannot be queried: ${message}`))),
  );
  const why = whyNotOneCluster(await Promise.all(views));
  if (why !== undefined) throw new Error(why);
  return session.members[0]!.name;
}

const save: Driver['save'] = async (access) => {
  const member = await checkCluster(access);
  const index = await exported(access, member);
  await checkCluster(access);
  const all = definitionsIn(index);
  const wanted = restorable(all);
  const hasMessages = !/^PERDURE 0$/m.test(await access.text(member, shell([TOOL], 'rabbitmqctl', 'eval', MESSAGES)));
  return {
    ...{ index, member, isConsistent: true },
    lack: hasMessages
      ? 'this backup lacks the messages in durable queues. To save them, scale the StatefulSet to zero and back it up again'
      : undefined,
    guarantee: 'It has the definitions only, so a restore brings back empty queues and streams.',
    counts: access.wants.counts ? countsOf(wanted, wanted) : undefined,
    missing: [
      { name: 'messages', reason: 'they can be saved only while all nodes are stopped' },
      ...all.parameters.filter(isLink).map(({ component, name }) => ({
        name: `${component} ${name}`,
        reason: "a restore leaves it out, because it would take other brokers' messages",
      })),
    ],
  };
};

const restore: Driver['restore'] = async (access) => {
  await access.until('the members form a separate cluster', () => checkCluster(access).then(Boolean), JOIN_MS);
  const session = await access.session();
  const [member, wanted] = [session.members[0]!, restorable(definitionsIn(access.index))];
  await session.exec(member, IMPORT, {
    input: JSON.stringify(wanted),
    timeoutMs: IMPORT_MS,
  });
  if (access.isTest) return;
  const found = definitionsIn(await exported(access, member.name));
  const lost = lostQueueTypes(found, wanted);
  if (lost.length > 0)
    access.warn(
      'next-step',
      `the import did not set the default queue type (${listed(lost)}). Run rabbitmqctl update_vhost_metadata`,
    );
  const added = found.users
    .map(({ name }) => String(name))
    .filter((name) => !wanted.users.some((each) => each.name === name));
  if (added.length > 0)
    access.warn('next-step', `the new nodes created user ${listed(added)}, which the source did not have`);
};

const count: Driver['count'] = async (access) =>
  countsOf(definitionsIn(await exported(access, access.members[0]!)), restorable(definitionsIn(access.index)));

const driver: Driver = { save, restore, count };

export const clusterBackup: ClusterBackup = {
  driver,
  partial: { has: 'definitions', lacks: 'messages' },
  keepsPosition: false,
  survey: shell([TOOL], 'rabbitmqctl', 'eval', SURVEY),
  namesPeers: (line) => /cluster_formation|cluster_nodes|join_cluster|_CLUSTER_NODE_NAME=/.test(line),
  shares: [
    {
      match: '^[^#\\n]*peer_discovery_backend *= *\\w*(consul|etcd|aws)',
      says: "its nodes would find the source's through an external registry",
    },
    {
      match: '^[^#\\n]*("component" *: *"(shovel|federation-upstream)"|\\{ *shovels *,)',
      says: 'its configuration starts shovels or federation links',
    },
  ],
};
