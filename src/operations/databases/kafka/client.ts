import { askAny, type Peer, type Session } from '../driver.ts';
import { CREDENTIALS, JAVA, shell } from '../shell/script.ts';
import {
  type Node,
  parseBrokers,
  parseFormat,
  parseNode,
  parsePartitions,
  parseQuorum,
  parseSpace,
  type Space,
} from './answers.ts';
import login from './login.sh?raw' with { type: 'text' };
import node from './node.sh?raw' with { type: 'text' };
import server from './server.sh?raw' with { type: 'text' };
import space from './space.sh?raw' with { type: 'text' };
import tool from './tool.sh?raw' with { type: 'text' };
import type { Cluster } from './verdicts.ts';

/** Each tool's option for a client configuration file. */
const CONFIG_OPTIONS = {
  topics: '--command-config',
  features: '--command-config',
  'metadata-quorum': '--command-config',
  'reassign-partitions': '--command-config',
  'leader-election': '--admin.config',
  cluster: '--config',
  'broker-api-versions': '--command-config',
} as const;
type Tool = keyof typeof CONFIG_OPTIONS;

/** Enough for the description of 500,000 partitions. */
const MAX_BYTES = 64 * 2 ** 20;

/** Where a tool finds the `input` of its command. */
export const INPUT_FILE = '/dev/fd/3';

/** Kafka's own tools, run in the members that have a server process. */
export class Client {
  readonly nodes = new Map<string, Node>();
  /** Why a member did not respond, by pod name. */
  readonly silent = new Map<string, string>();
  readonly #session: Session;

  private constructor(session: Session) {
    this.#session = session;
  }

  static async of(session: Session): Promise<Client> {
    const client = new Client(session);
    const ask = async (member: Peer): Promise<Node> =>
      parseNode(await session.exec(member, shell([JAVA, server, node])));
    const answers = await Promise.allSettled(session.members.map(ask));
    session.members.forEach(({ name }, index) => {
      const answer = answers[index]!;
      if (answer.status === 'fulfilled') client.nodes.set(name, answer.value);
      else client.silent.set(name, (answer.reason as Error).message);
    });
    return client;
  }

  /** The members whose node satisfies `matches`. */
  members(matches: (node: Node) => boolean): readonly Peer[] {
    return this.#session.members.filter(({ name }) => this.nodes.has(name) && matches(this.nodes.get(name)!));
  }

  runOn(member: Peer, name: Tool, args: readonly string[], input = ''): Promise<string> {
    const command = shell([CREDENTIALS, JAVA, server, login, tool], name, CONFIG_OPTIONS[name], ...args);
    return this.#session.exec(member, command, { input: `${input}\n`, maxBytes: MAX_BYTES });
  }

  /** Runs a tool on a broker. Only the tools for the quorum and the features work on a node that is just a controller. */
  run(name: Tool, args: readonly string[], input?: string): Promise<string> {
    const isForControllers = name === 'metadata-quorum' || name === 'features';
    const able = this.members((each) => each.listening && (each.isBroker || isForControllers));
    if (able.length === 0) return Promise.reject(new Error('no node accepts connections'));
    // Tools that run at once start in different pods, so that no pod needs the memory of several JVMs.
    const first = Object.keys(CONFIG_OPTIONS).indexOf(name) % able.length;
    const order = [...able.slice(first), ...able.slice(0, first)];
    return askAny(order.slice(0, 3), (member) => this.runOn(member, name, args, input));
  }

  get usesZooKeeper(): boolean {
    return this.members((each) => each.usesZooKeeper).length > 0;
  }

  /** Describing topics needs both the controller and ZooKeeper, so the query fails while no leader could be elected. */
  async #clusterOnZooKeeper(): Promise<Cluster> {
    if (this.members((each) => !each.usesZooKeeper).length > 0) throw new Error('a migration to KRaft is in progress');
    const [registered, partitions] = await Promise.all([
      this.run('broker-api-versions', []).then(parseBrokers),
      this.run('topics', ['--describe']).then(parsePartitions),
    ]);
    return { nodes: this.nodes, quorum: [], registered, partitions };
  }

  async cluster(): Promise<Cluster> {
    if (this.usesZooKeeper) return this.#clusterOnZooKeeper();
    // A database that is only controllers has no partitions to protect.
    const hasBrokers = this.members((each) => each.isBroker).length > 0;
    const [quorum, partitions] = await Promise.all([
      this.run('metadata-quorum', ['describe', '--replication']).then(parseQuorum),
      hasBrokers ? this.run('topics', ['--describe']).then(parsePartitions) : [],
    ]);
    return { nodes: this.nodes, quorum, partitions };
  }

  async format(): Promise<string | null> {
    return this.usesZooKeeper ? null : parseFormat(await this.run('features', ['describe']));
  }

  /** By broker ID. */
  async space(): Promise<ReadonlyMap<number, Space>> {
    const ask = async (member: Peer): Promise<[number, Space]> => [
      this.nodes.get(member.name)!.id,
      parseSpace(await this.#session.exec(member, shell([JAVA, server, space]), { maxBytes: MAX_BYTES })),
    ];
    return new Map(await Promise.all(this.members((each) => each.isBroker).map(ask)));
  }
}
