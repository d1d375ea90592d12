import { existsSync, rmSync } from 'node:fs';
import { ipBatch, ipEnsure, runIp } from './ip-command.ts';

export const BRIDGE = 'pods';
/** The name prefix of the host interface that leads to the hub, the network namespace that holds the pod bridge. */
export const LINK_PREFIX = 'perdure-';
const UPLINK = 'machine';
/** Routing rule priorities, chosen to come before the rules of VPNs and similar software. */
const [OURS, OTHERS] = [200, 201];

/** Where ip(8) keeps named network namespaces. */
export const NAMESPACES = '/run/netns';
export const namespaceFile = (name: string): string => `${NAMESPACES}/${name}`;

/**
 * The hub: a network namespace that holds the pod bridge and is connected to the host by one veth pair. The host's
 * forwarding rules and bridge filters therefore do not affect pod-to-pod traffic. Traffic that the host forwards from
 * elsewhere cannot enter.
 */
export class Hub {
  /** The name of both the namespace and the host's end of the veth pair. */
  readonly name: string;
  /** The MAC address of the host's end. It is fixed, so that pods' ARP entries stay valid when the link is recreated. */
  readonly #hardware: string;
  /** The network interfaces that an earlier Perdure process left in the hub namespace. */
  #found: readonly string[] = [];

  constructor(tag: string) {
    this.name = `${LINK_PREFIX}${tag}`;
    this.#hardware = `02:50:${tag.slice(0, 2)}:${tag.slice(2, 4)}:${tag.slice(4, 6)}:01`;
  }

  /** Creates the namespace unless a working one exists. Returns true if it is already connected to the host. */
  async open(): Promise<boolean> {
    const file = namespaceFile(this.name);
    if (existsSync(file)) {
      const output = await runIp(['-n', this.name, '-o', 'link', 'show']).catch(() => null);
      if (output !== null) {
        this.#found = [...output.matchAll(/^\d+: ([^:@]+)[:@]/gm)].map((match) => match[1]!);
        return this.#found.includes(UPLINK);
      }
      // The file in /run/netns no longer refers to a namespace, so delete it. This happens when Perdure runs in a
      // container that was restarted.
      await runIp(['netns', 'delete', this.name]).catch(() => undefined);
      rmSync(file, { force: true });
    }
    await runIp(['netns', 'add', this.name]);
    return false;
  }

  /**
   * Connects an open hub to the host, which gets the address `gateway`. `network` is the first two octets of the pod
   * range. `routes` are additional ip(8) commands that need the link.
   */
  async join(network: string, gateway: string, routes: readonly string[]): Promise<void> {
    const link = [
      `link add ${this.name} address ${this.#hardware} type veth peer name ${UPLINK} netns ${this.name}`,
      `addr add ${gateway}/16 dev ${this.name}`,
      `link set ${this.name} up`,
      ...routes,
    ];
    await ipBatch(link).catch(async (error: Error) => {
      if (!error.message.includes('File exists')) throw error;
      // A link of this name is left from an earlier hub. The kernel removes such a link only some time after the hub's
      // namespace is deleted, so delete it now and retry.
      await runIp(['link', 'delete', this.name]).catch(() => undefined);
      await ipBatch(link);
    });
    const ports = [UPLINK, ...this.#found.filter((one) => /^p[0-9a-f]{14}$/.test(one))];
    await Promise.all([
      ipBatch(
        [
          ...(this.#found.includes(BRIDGE) ? [] : [`link add name ${BRIDGE} type bridge`]),
          `link set ${BRIDGE} up`,
          ...ports.map((one) => `link set ${one} master ${BRIDGE} up`),
        ],
        ['-n', this.name],
      ),
      ipEnsure(rulesOf(network).map((rule) => `rule add ${rule}`)).catch((error: Error) => {
        // The rules stop forwarded traffic from reaching the pods. If the kernel has no policy routing, continue
        // without the rules, because such a host rarely forwards traffic.
        if (!/not supported/i.test(error.message)) throw error;
      }),
    ]);
  }

  async leave(network: string): Promise<void> {
    const undo = [
      `link delete ${this.name}`,
      `netns delete ${this.name}`,
      ...rulesOf(network).map((rule) => `rule delete ${rule}`),
    ];
    await ipBatch(undo, ['-force']).catch(() => undefined);
  }

  /**
   * Whether an adopted pod's link is missing from the hub. The link is lost when the previous hub namespace is
   * destroyed.
   */
  hasLost(link: string): boolean {
    return !this.#found.includes(link);
  }

  /** Creates a veth pair with one end as `eth0` in the pod's namespace and the other on the bridge. */
  async plug(link: string, namespace: string): Promise<void> {
    const lines = [
      `link add ${link} type veth peer name eth0 netns ${namespace}`,
      `link set ${link} master ${BRIDGE} up`,
    ];
    await ipBatch(lines, ['-n', this.name]);
  }
}

/** Routing rules that let only locally generated traffic (`iif lo`) reach the pods, even if the host forwards packets. */
const rulesOf = (network: string): string[] => [
  `pref ${OURS} iif lo to ${network}.0.0/16 lookup main`,
  `pref ${OTHERS} to ${network}.0.0/16 unreachable`,
];
