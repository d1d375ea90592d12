import { runNft } from '../../node/runtimes/process/firewall.ts';
import { namespaceFile } from '../../node/runtimes/process/network-hub.ts';
import { runnableShim } from '../../node/runtimes/process/shim.ts';
import type { PodView } from '../../node/runtimes/runtime.ts';
import type { Flow } from '../../proxy/adapters/relays.ts';
import { hostTool } from '../host-tool.ts';
import type { Attempt } from './attempt.ts';
import { Helper } from './helper.ts';
import type { RealHost } from './host.ts';
import { createTable, deleteTable, lossRules, partitionRules, type Sides, setSides, TABLE_PREFIX } from './rules.ts';
import { podName, runningPods } from './scope.ts';

/** The sender or the receiver of a probe packet. */
export interface LinkEnd {
  readonly name: string;
  readonly ip: string;
  readonly namespace: string;
  /** The name of the network interface inside `namespace`. */
  readonly device: string;
}

/** A pod with a network namespace. */
export interface Attached extends LinkEnd {
  readonly pod: PodView;
  /** The name of the pod's network link in the hub (the network namespace that holds the pod bridge). */
  readonly link: string;
}

type Follower = (pods: readonly Attached[]) => Promise<void>;

/**
 * Applies network faults in the hub (the network namespace that holds the pod bridge). Changes run one at a time.
 * Active faults are applied to each new pod before its first container starts.
 */
export class FaultNetwork {
  readonly #host: RealHost;
  readonly #followers = new Set<Follower>();
  #queue: Promise<unknown> = Promise.resolve();
  #tables = 0;
  /** The name of the hub's namespace. */
  readonly hub: string;
  /**
   * The length of each active delay in milliseconds, keyed by fault. A probe allows for these delays before it counts a
   * packet as lost.
   */
  readonly delays = new Map<string, number>();

  /** Throws if pods share the host's network, because rules must not be created in the host's namespace. */
  constructor(host: RealHost) {
    if (host.network.link === null) throw new Error('pods have no network namespaces');
    this.#host = host;
    this.hub = host.network.link;
    host.network.onAdd(async () => {
      for (const follower of [...this.#followers]) await this.#update(follower);
    });
  }

  /** The host's end of its link to the hub. */
  get gateway(): LinkEnd {
    return { name: 'the host', ip: this.#host.network.gateway, namespace: '/proc/self/ns/net', device: this.hub };
  }

  /**
   * Lists the pods that have a network namespace, including those that are still being set up and those adopted from an
   * earlier Perdure process.
   */
  async pods(): Promise<Attached[]> {
    const { network } = this.#host;
    const adopted = (await runningPods(this.#host)).filter(({ pod }) => pod.spec.hostNetwork !== true);
    const all = new Map<string, { readonly pod: PodView; readonly ip: string }>([
      ...adopted.map((one) => [one.pod.metadata.uid ?? '', one] as const),
      ...network.added,
    ]);
    return [...all].flatMap(([uid, { pod, ip }]) => {
      const plug = network.plugOf(uid);
      return plug === null ? [] : [{ pod, ip, name: podName(pod), device: 'eth0', ...plug }];
    });
  }

  /**
   * Calls `follower` now, and again for each new pod until the fault is healed. Healing runs `undo` after the last call
   * of `follower` has finished.
   */
  follow(attempt: Attempt, follower: Follower, undo: () => Promise<void>): Promise<void> {
    attempt.onHeal(() => {
      this.#followers.delete(follower);
      return this.#serialized(undo);
    });
    this.#followers.add(follower);
    return this.#update(follower);
  }

  /**
   * Installs a fault's nftables rules until the fault is healed. `sides` returns the pod addresses that the rules
   * match, and is called again for each new pod. The rules and the initial addresses are installed in one transaction.
   */
  filter(
    attempt: Attempt,
    rules: readonly string[],
    sides: (pods: readonly Attached[]) => Sides,
    flows: () => readonly Flow[] = () => [],
  ): Promise<void> {
    const { id } = attempt;
    let created = false;
    const follower: Follower = async (pods) => {
      const addresses = setSides(id, sides(pods));
      await this.#apply(`${created ? '' : createTable(id, ++this.#tables, rules, flows())}${addresses}`);
      created = true;
    };
    return this.follow(attempt, follower, () => this.#apply(deleteTable(id)));
  }

  /** The number of packets that a fault's rules have dropped. */
  async dropped({ id }: Attempt): Promise<number> {
    return Number(/packets (\d+)/.exec(await this.#list('counter', 'bridge', TABLE_PREFIX + id, 'dropped'))?.[1]);
  }

  /**
   * Sends `count` datagrams and counts how many arrive. They are not delivered to any socket. The wait for the last
   * datagram is limited to `waitMs` plus all active delays.
   */
  async probe(from: LinkEnd, to: LinkEnd, count: number, waitMs: number) {
    const ends = [from, to].flatMap(({ namespace, device, ip }) => [namespace, device, ip]);
    const timeoutMs = [...this.delays.values()].reduce((sum, ms) => sum + ms, waitMs);
    const helper = new Helper(runnableShim(this.#host.directory.path), ['probe', ...ends, count, timeoutMs]);
    const [arrived = 0, fastestMs = 0] = await helper.numbers();
    return { arrived, fastestMs };
  }

  /** Returns why fault rules cannot be used on this host, or null. */
  async withoutRules(): Promise<string | null> {
    const rules = [...partitionRules('both', { addresses: [this.gateway.ip], ports: [53] }), ...lossRules(1)];
    return runNft(namespaceFile(this.hub), createTable('check', 0, rules), true).then(
      () => null,
      (error: Error) => `needs nftables with the bridge family (${error.message})`,
    );
  }

  async deleteAllRules(): Promise<void> {
    const tables = (await this.#list('tables', 'bridge')).matchAll(new RegExp(`${TABLE_PREFIX}(\\w+)`, 'g'));
    await this.#apply([...tables].map(([, id = '']) => deleteTable(id)).join(''));
  }

  #apply(script: string): Promise<void> {
    return runNft(namespaceFile(this.hub), script);
  }

  #list(...what: readonly string[]): Promise<string> {
    return hostTool('nsenter', [`--net=${namespaceFile(this.hub)}`, 'nft', 'list', ...what]);
  }

  #update(follower: Follower): Promise<void> {
    return this.#serialized(async () => {
      if (this.#followers.has(follower)) await follower(await this.pods());
    });
  }

  #serialized(work: () => Promise<void>): Promise<void> {
    const mine = this.#queue.then(work);
    this.#queue = mine.catch(() => undefined);
    return mine;
  }
}
