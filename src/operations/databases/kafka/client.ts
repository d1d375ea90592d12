import { askAny, type Peer, type Session } from '../driver.ts';
import { flushVolumes } from '../flush-volumes.ts';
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
  configs: '--command-config',
} as const;
type Tool = keyof typeof CONFIG_OPTIONS;

/** This limit is large enough for the description of 500,000 partitions. */
const MAX_BYTES = 64 * 2 ** 20;

/** The path from which a Kafka tool reads the `input` that was sent with the command. */
export const INPUT_FILE = '/dev/fd/3';

/** Runs Kafka's command-line tools in the members that have a server process. */
export class Client {
  readonly nodes = new Map<string, Node>();
  /** The error of each member that did not respond, keyed by pod name. */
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

  /** Runs a tool on a broker. On a controller-only node, only the quorum and features tools work. */
  run(name: Tool, args: readonly string[], input?: string): Promise<string> {
    return this.#onAny(name, (member) => this.runOn(member, name, args, input));
  }

  /** Calls `ask` for up to three members that can run the tool, until one call succeeds. */
  #onAny<T>(name: Tool, ask: (member: Peer) => Promise<T>): Promise<T> {
    const isForControllers = name === 'metadata-quorum' || name === 'features';
    const able = this.members((each) => each.listening && (each.isBroker || isForControllers));
    if (able.length === 0) return Promise.reject(new Error('no node accepts connections'));
    // Concurrent tools are started in different pods, so that no pod needs the memory of several JVMs.
    const first = Object.keys(CONFIG_OPTIONS).indexOf(name) % able.length;
    const order = [...able.slice(first), ...able.slice(0, first)];
    return askAny(order.slice(0, 3), ask);
  }

  /** The members that are down or did not respond. Their roles are unknown. */
  get missing(): readonly string[] {
    return [...this.silent.keys(), ...this.#session.absent];
  }

  get usesZooKeeper(): boolean {
    return this.members((each) => each.usesZooKeeper).length > 0;
  }

  /**
   * Reads the state of a cluster that uses ZooKeeper. Describing topics needs both the controller and ZooKeeper, so
   * this query fails whenever the cluster is unable to elect partition leaders.
   */
  async #clusterOnZooKeeper(): Promise<Cluster> {
    if (this.members((each) => !each.usesZooKeeper).length > 0) throw new Error('a migration to KRaft is in progress');
    // Run both tools on the same broker. A broker that is cut off would wrongly report all the others as down.
    // Describing the topics first rules that out, because it fails on such a broker.
    return this.#onAny('topics', async (member) => {
      const partitions = parsePartitions(await this.runOn(member, 'topics', ['--describe']));
      const registered = parseBrokers(await this.runOn(member, 'broker-api-versions', []));
      return { nodes: this.nodes, quorum: [], registered, partitions };
    });
  }

  async cluster(): Promise<Cluster> {
    if (this.usesZooKeeper) return this.#clusterOnZooKeeper();
    // A cluster that consists only of controllers has no partitions to protect.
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

  async flush(id: number): Promise<void> {
    const [member] = this.members((each) => each.id === id);
    if (member === undefined) throw new Error(`broker ${id} does not respond`);
    await flushVolumes(this.#session, member);
  }

  /** Returns each broker's disk space, keyed by broker ID. */
  async space(): Promise<ReadonlyMap<number, Space>> {
    const ask = async (member: Peer): Promise<[number, Space]> => [
      this.nodes.get(member.name)!.id,
      parseSpace(await this.#session.exec(member, shell([JAVA, server, space]), { maxBytes: MAX_BYTES })),
    ];
    return new Map(await Promise.all(this.members((each) => each.isBroker).map(ask)));
  }
}
