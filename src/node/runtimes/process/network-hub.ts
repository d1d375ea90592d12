import { existsSync, rmSync } from 'node:fs';
import { ipBatch, ipEnsure, runIp } from './ip-command.ts';

export const BRIDGE = 'pods';
/** The host's link to any cluster's hub is named with this. */
export const LINK_PREFIX = 'perdure-';
const UPLINK = 'machine';
/** Before whatever rules VPNs and the like have. */
const [OURS, OTHERS] = [200, 201];

/** Where ip(8) keeps names of network namespaces. */
export const NAMESPACES = '/run/netns';
export const namespaceFile = (name: string): string => `${NAMESPACES}/${name}`;

/**
 * The network namespace that holds the bridge of the pods, joined to the machine by one pair of links: forwarding rules
 * and bridge filters of the machine have no say between pods. What the machine forwards for others does not get in.
 */
export class Hub {
  /** Of the namespace, and of the machine's end of the pair. */
  readonly name: string;
  /** Of the machine's end. Pods keep what they know of their gateway while it is made anew. */
  readonly #hardware: string;
  /** Links an earlier process left in the namespace. */
  #found: readonly string[] = [];

  constructor(tag: string) {
    this.name = `${LINK_PREFIX}${tag}`;
    this.#hardware = `02:50:${tag.slice(0, 2)}:${tag.slice(2, 4)}:${tag.slice(4, 6)}:01`;
  }

  /** Makes the namespace where there is none that works. Whether it is joined to the machine, as an earlier process left it. */
  async open(): Promise<boolean> {
    const file = namespaceFile(this.name);
    if (existsSync(file)) {
      const said = await runIp(['-n', this.name, '-o', 'link', 'show']).catch(() => null);
      if (said !== null) {
        this.#found = [...said.matchAll(/^\d+: ([^:@]+)[:@]/gm)].map((match) => match[1]!);
        return this.#found.includes(UPLINK);
      }
      // The file has outlived its namespace, as in a container that was started again.
      await runIp(['netns', 'delete', this.name]).catch(() => undefined);
      rmSync(file, { force: true });
    }
    await runIp(['netns', 'add', this.name]);
    return false;
  }

  /**
   * Joins an open hub to the machine, which is `gateway` on it; `network` are the first two numbers of all addresses.
   * `routes`: further commands of ip(8) that need the link.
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
      // It goes by itself when the namespace of its other end does, which takes the kernel a moment.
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
        // A kernel without routing rules; few of those forward anything.
        if (!/not supported/i.test(error.message)) throw error;
      }),
    ]);
  }

  /**
   * Earlier releases had the bridge in the machine's own namespace. Its pods come over with their links, and keep
   * addresses and connections.
   */
  async takeOver(): Promise<void> {
    const said = await runIp(['-o', 'link', 'show', 'master', this.name]).catch(() => '');
    const links = [...said.matchAll(/^\d+: (p[0-9a-f]+)@/gm)].map((match) => match[1]!);
    if (links.length === 0) return;
    await ipBatch(links.map((link) => `link set ${link} netns ${this.name}`));
    this.#found = [...this.#found, ...links];
  }

  async leave(network: string): Promise<void> {
    const undo = [
      `link delete ${this.name}`,
      `netns delete ${this.name}`,
      ...rulesOf(network).map((rule) => `rule delete ${rule}`),
    ];
    await ipBatch(undo, ['-force']).catch(() => undefined);
  }

  /** Whether the link of a pod from before this process was lost with the hub it was on. */
  hasLost(link: string): boolean {
    return !this.#found.includes(link);
  }

  /** One end of the pair in the namespace of a pod as `eth0`, the other on the bridge. */
  async plug(link: string, namespace: string): Promise<void> {
    const lines = [
      `link add ${link} type veth peer name eth0 netns ${namespace}`,
      `link set ${link} master ${BRIDGE} up`,
    ];
    await ipBatch(lines, ['-n', this.name]);
  }
}

/** Only what comes from this machine itself (`iif lo`) finds the way to the pods, whatever it forwards for others. */
const rulesOf = (network: string): string[] => [
  `pref ${OURS} iif lo to ${network}.0.0/16 lookup main`,
  `pref ${OTHERS} to ${network}.0.0/16 unreachable`,
];
