import { createHash } from 'node:crypto';
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import type { PodTraffic } from '../../../api/shared/pod-traffic.ts';
import { RuntimeError } from '../runtime.ts';
import { connectsFrom } from './dial.ts';
import { firewallOf, missingForRules, runNft } from './firewall.ts';
import { ipBatch, runIp } from './ip-command.ts';
import type { Network, Plug, PodNetwork } from './network.ts';
import { Hub, NAMESPACES, namespaceFile } from './network-hub.ts';

/** Pod networks are 10.100.0.0/16 to 10.199.0.0/16. */
const FIRST_NET = 100;
const NETS = 100;
/** Service ranges in the order they are tried: the conventional one first, then others outside the pod networks. */
const SERVICE_RANGES = [
  ...Array.from({ length: 4 }, (_, step) => `10.${96 + step}.0.0/16`),
  ...Array.from({ length: 50 }, (_, step) => `10.${200 + step}.0.0/16`),
];
/**
 * The metric of the guard routes. These `unreachable` routes for the pod and Service ranges keep cluster traffic from
 * leaving by the default route. The metric is almost the highest possible, so that any other route to the same range
 * takes precedence.
 */
const GUARD_METRIC = '4278198272';

/**
 * Gives each pod a network namespace and connects it to the hub, the namespace that holds this Perdure instance's pod
 * bridge (see network-hub.ts). Needs root.
 */
export class NamespaceNetwork implements Network {
  readonly mode = 'namespaces';
  readonly #tag: string;
  readonly #hub: Hub;
  #prefix: string;
  /** The host's addresses (`ip addr` output) from before the hub was connected. */
  #links = '';
  #services: string | null = null;
  withoutRules: string | null = null;

  constructor(instance: string) {
    const digest = createHash('sha256').update(instance).digest();
    this.#tag = digest.toString('hex').slice(0, 6);
    this.#hub = new Hub(this.#tag);
    this.#prefix = `10.${FIRST_NET + (digest[3]! % NETS)}`;
  }

  get description(): string {
    return `each pod has a network namespace and an address in ${this.#prefix}.0.0/16 on ${this.#hub.name}`;
  }

  get link(): string {
    return this.#hub.name;
  }

  plugOf(uid: string): Plug {
    return { namespace: namespaceFile(this.#name(uid)), link: this.#link(uid) };
  }

  reaches(uid: string, address: string, port: number): Promise<boolean | null> {
    return connectsFrom(namespaceFile(this.#name(uid)), address, port);
  }

  get gateway(): string {
    return `${this.#prefix}.0.1`;
  }

  async open(known: string | null = null): Promise<void> {
    const [links, joined] = await Promise.all([runIp(['-o', '-4', 'addr', 'show']), this.#hub.open()]);
    this.#links = links;
    const own = new RegExp(` ${this.#hub.name} +inet (10\\.\\d+)\\.`).exec(links)?.[1];
    if (own !== undefined) {
      this.#prefix = own;
      this.#services = await this.#heldRange();
      if (joined) return;
    } else this.#prefix = this.#freePrefix(links, known);
    await this.#hub.join(this.#prefix, this.gateway, [
      // If the host loses the pod route, pod traffic must not leave by the default route.
      guard('replace', `${this.#prefix}.0.0/16`),
      ...(this.#services === null ? [] : [`route add local ${this.#services} dev ${this.#hub.name}`]),
    ]);
  }

  /** Picks a /16 that neither the host's network nor another Perdure uses. */
  #freePrefix(links: string, known: string | null): string {
    const first = Number((known ?? this.#prefix).split('.')[1]) - FIRST_NET;
    const free = Array.from({ length: NETS }, (_, step) => `10.${FIRST_NET + ((first + step) % NETS)}`).find(
      (prefix) => !links.includes(` inet ${prefix}.`),
    );
    if (free === undefined)
      throw new RuntimeError('CreatePodSandboxError', 'no network 10.100.0.0 to 10.199.0.0 is free');
    return free;
  }

  async serviceRange(wanted: string | null): Promise<string> {
    const checked = missingForRules(namespaceFile(this.#hub.name));
    this.#services ??= await this.#takeRange(wanted);
    this.withoutRules = await checked;
    return this.#services;
  }

  /**
   * Returns the Service range that an earlier Perdure process claimed, or null. `#takeRange` claims a range by adding a
   * local route on the host's link to the hub. That route stays until the link is deleted.
   */
  async #heldRange(): Promise<string | null> {
    const query = ['-4', 'route', 'show', 'table', 'local', 'type', 'local', 'dev', this.#hub.name];
    const routes = await runIp(query).catch(() => '');
    return /^(?:local )?(\d+\.\d+\.0\.0\/16)/m.exec(routes)?.[1] ?? null;
  }

  async #takeRange(wanted: string | null): Promise<string> {
    for (const range of wanted === null ? SERVICE_RANGES : [wanted, ...SERVICE_RANGES]) {
      if (this.#links.includes(` inet ${range.split('.').slice(0, 2).join('.')}.`)) continue;
      try {
        // A local route makes every address in the range an address of the host. Adding the route fails if the range is
        // already claimed.
        await ipBatch([`route add local ${range} dev ${this.#hub.name}`, guard('replace', range)]);
        return range;
      } catch (error) {
        if (!(error as Error).message.includes('File exists')) throw error;
      }
    }
    throw new RuntimeError('CreatePodSandboxError', 'no free address range for Services');
  }

  isInside(address: string): boolean {
    const own = [this.#prefix, this.#services?.split('.').slice(0, 2).join('.') ?? '127', '127'];
    return own.some((prefix) => address.startsWith(`${prefix}.`));
  }

  address(number: number): string {
    return `${this.#prefix}.${number >> 8}.${number & 255}`;
  }

  async add(uid: string, ip: string): Promise<PodNetwork> {
    const name = this.#name(uid);
    await runIp(['netns', 'add', name]);
    await this.#plug(uid, ip);
    return { ip, namespace: namespaceFile(name) };
  }

  async restrict(uid: string, traffic: PodTraffic | null, nodes: readonly string[]): Promise<void> {
    const namespace = namespaceFile(this.#name(uid));
    if (!existsSync(namespace)) return;
    await runNft(namespace, firewallOf(traffic, { gateway: this.gateway, services: this.#services, nodes }));
  }

  async restore(uid: string, ip: string, pid: number): Promise<void> {
    const name = this.#name(uid);
    const file = namespaceFile(name);
    if (statSync(file, { throwIfNoEntry: false })?.ino !== statSync(`/proc/${pid}/ns/net`).ino) {
      rmSync(file, { force: true });
      await runIp(['netns', 'attach', name, String(pid)]);
    }
    if (!this.#hub.hasLost(this.#link(uid))) return;
    await runIp(['-n', name, 'link', 'delete', 'eth0']).catch(() => undefined);
    await this.#plug(uid, ip);
  }

  async #plug(uid: string, ip: string): Promise<void> {
    const name = this.#name(uid);
    await this.#hub.plug(this.#link(uid), name);
    await ipBatch(
      [
        `link set lo up`,
        `addr add ${ip}/16 dev eth0`,
        `link set eth0 address ${macOf(ip)} up`,
        `route add default via ${this.gateway}`,
      ],
      ['-n', name],
    );
  }

  async remove(uid: string): Promise<void> {
    const name = this.#name(uid);
    // Delete the pod's link before its namespace. A process that is slow to exit keeps the namespace alive, and with
    // the link in place the pod's IP address would remain in use.
    await runIp(['-n', this.#hub.name, 'link', 'delete', this.#link(uid)]).catch(() => undefined);
    if (existsSync(namespaceFile(name))) await runIp(['netns', 'delete', name]);
  }

  async sweep(uids: readonly string[]): Promise<void> {
    const known = new Set(uids.map((uid) => this.#name(uid)));
    const names = existsSync(NAMESPACES) ? readdirSync(NAMESPACES) : [];
    const strays = names.filter((name) => name.startsWith(`${this.#hub.name}-`) && !known.has(name));
    if (strays.length > 0)
      await ipBatch(
        strays.map((name) => `netns delete ${name}`),
        ['-force'],
      ).catch(() => undefined);
  }

  async close(): Promise<void> {
    await this.#hub.leave(this.#prefix);
    const ranges = [`${this.#prefix}.0.0/16`, ...(this.#services === null ? [] : [this.#services])];
    this.#services = null;
    for (const range of ranges) await ipBatch([guard('delete', range)]).catch(() => undefined);
  }

  #name(uid: string): string {
    return `perdure-${this.#tag}-${createHash('sha256').update(uid).digest('hex').slice(0, 12)}`;
  }

  #link(uid: string): string {
    return `p${this.#tag}${createHash('sha256').update(uid).digest('hex').slice(0, 8)}`;
  }
}

/**
 * Derives a pod's MAC address from its IP. If the pod gets the same IP after a reboot, it also gets the same MAC, so
 * its peers' ARP entries stay valid.
 */
const macOf = (ip: string): string =>
  ['02', '51', ...ip.split('.').map((byte) => Number(byte).toString(16).padStart(2, '0'))].join(':');

const guard = (verb: 'replace' | 'delete', range: string): string =>
  `route ${verb} unreachable ${range} metric ${GUARD_METRIC}`;
