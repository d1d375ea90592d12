import { FieldErrors, invalidStatus } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { internalError } from '../../schema/status.ts';
import { type Cidr, cidrContains, formatV4, parseCidr, parseIp } from '../shared/cidr.ts';
import { carryAllocated, normalizeClusterIps } from './service-defaults.ts';
import { fillFamilies } from './service-families.ts';
import {
  allocatesNodePorts,
  isHeadless,
  needsClusterIp,
  needsHealthCheckPort,
  needsNodePort,
  type ServicePort,
} from './service-types.ts';

/**
 * The cluster IPs and node ports allocated for one create or update of a Service. If the write succeeds, call `commit`
 * to release the old values that the Service no longer uses. If it fails, call `rollback` to release the new values.
 * Calling `rollback` twice is safe.
 */
export interface Allocation {
  commit(): void;
  rollback(): void;
}

export interface AllocationRanges {
  /** IPv4 range of cluster IPs. */
  readonly serviceCidr: string;
  /** The range of node ports, including both ends. */
  readonly nodePorts: readonly [low: number, high: number];
}

/**
 * The default ranges. The Service CIDR is only part of the range that cluster installers use by default, so that it
 * does not overlap Perdure's pod and node addresses.
 */
export const DEFAULT_RANGES: AllocationRanges = { serviceCidr: '10.96.0.0/16', nodePorts: [30000, 32767] };

/**
 * Tracks the allocated numbers (IP addresses or ports) in a range. By convention, users who request a specific number
 * choose a low one. `takeNext` therefore uses the lowest `band` numbers only when all others are taken, which makes
 * collisions with such requests rare (KEP-3070, KEP-3668).
 */
class NumberPool {
  readonly #used = new Set<number>();
  readonly #low: number;
  readonly #high: number;
  readonly #band: number;
  #cursor: number;
  constructor(low: number, high: number, band: number) {
    this.#low = low;
    this.#high = high;
    this.#band = Math.min(low + band, high);
    this.#cursor = this.#band;
  }
  contains(value: number): boolean {
    return value >= this.#low && value <= this.#high;
  }
  take(value: number): boolean {
    if (this.#used.has(value)) return false;
    this.#used.add(value);
    return true;
  }
  takeNext(): number | null {
    return (
      this.#scan(this.#cursor, this.#high) ?? this.#scan(this.#band, this.#cursor) ?? this.#scan(this.#low, this.#band)
    );
  }
  release(value: number): void {
    this.#used.delete(value);
  }
  #scan(from: number, to: number): number | null {
    for (let value = from; value <= to; value++) {
      if (!this.take(value)) continue;
      if (value >= this.#band) this.#cursor = value === this.#high ? this.#band : value + 1;
      return value;
    }
    return null;
  }
}

function invalid(draft: Draft, field: string, value: unknown, detail: string): Error {
  const errors = new FieldErrors();
  errors.invalid(field, value, detail);
  return invalidStatus({ group: '', kind: 'Service' }, draft.metadata.name ?? '', errors.list);
}

function ownNodePorts(object: KubeObject | null): Set<number> {
  const ports: readonly ServicePort[] = object === null || !needsNodePort(object) ? [] : (object.spec.ports ?? []);
  const out = new Set(ports.map((port) => port.nodePort ?? 0));
  if (object !== null && needsHealthCheckPort(object)) out.add(object.spec.healthCheckNodePort ?? 0);
  out.delete(0);
  return out;
}

function ownIps(object: KubeObject | null): readonly string[] {
  return object === null || !needsClusterIp(object) || isHeadless(object) ? [] : (object.spec.clusterIPs ?? []);
}

function changesPrimary(draft: Draft, old: KubeObject | null): boolean {
  const before: string | undefined = old !== null && needsClusterIp(old) ? old.spec.clusterIPs?.[0] : undefined;
  return before !== undefined && before !== draft.spec.clusterIPs?.[0];
}

/**
 * Allocates the cluster IPs and node ports of all Services (pkg/registry/core/service/storage/alloc.go). Allocations
 * are tracked only in memory, so call `restore` with the stored Services at startup.
 */
export class ServiceAllocator {
  readonly #ranges: AllocationRanges;
  readonly #cidr: Cidr;
  readonly #ips: NumberPool;
  readonly #ports: NumberPool;

  constructor(ranges: AllocationRanges = DEFAULT_RANGES) {
    this.#ranges = ranges;
    const cidr = parseCidr(ranges.serviceCidr);
    if (cidr === null || cidr.ip.family !== 'IPv4') throw new Error(`not an IPv4 range: ${ranges.serviceCidr}`);
    this.#cidr = cidr;
    const size = 2 ** (32 - cidr.bits);
    const network = Number(cidr.ip.value) - (Number(cidr.ip.value) % size);
    this.#ips = new NumberPool(network + 1, network + size - 2, Math.min(Math.max(16, size / 16), 256));
    const [low, high] = ranges.nodePorts;
    this.#ports = new NumberPool(low, high, Math.min(Math.max(16, Math.floor((high - low + 1) / 32)), 128));
  }

  /**
   * Fills in a Service's cluster IPs, IP families, node ports and health check port. `old` is the stored Service on
   * update, and null on create. As upstream, allocation runs before validation.
   * @throws StatusError 422 for a value that is in use, out of range or unavailable; nothing is allocated in that case
   */
  allocate(draft: Draft, old: KubeObject | null): Allocation {
    // A write to /status reuses the stored spec object, so there is nothing to allocate.
    if (old !== null && draft.spec === old.spec) return { commit() {}, rollback() {} };
    const taken: (() => void)[] = [];
    const rollback = (): void => {
      for (const undo of taken.splice(0).reverse()) undo();
    };
    try {
      this.#fill(draft, old, taken);
    } catch (error) {
      rollback();
      throw error;
    }
    return { rollback, commit: () => this.#releaseUnused(old, draft as KubeObject) };
  }

  /** Releases the cluster IPs and node ports of a deleted Service. */
  release(object: KubeObject): void {
    this.#releaseUnused(object, null);
  }

  /**
   * Marks the cluster IPs and node ports of stored Services as allocated. It is not an error if two stored Services use
   * the same value.
   */
  restore(objects: Iterable<KubeObject>): void {
    for (const object of objects) {
      for (const text of ownIps(object)) {
        const ip = parseIp(text);
        if (ip !== null && cidrContains(this.#cidr, ip)) this.#ips.take(Number(ip.value));
      }
      for (const port of ownNodePorts(object)) this.#ports.take(port);
    }
  }

  #fill(draft: Draft, old: KubeObject | null, taken: (() => void)[]): void {
    if (old === null) normalizeClusterIps(draft, null);
    else carryAllocated(draft, old);
    const service = draft as KubeObject;
    if (needsClusterIp(service)) {
      fillFamilies(draft, old);
      this.#fillIps(draft, old, taken);
    }
    if (needsNodePort(service)) {
      if (old === null) this.#fillNodePorts(draft, taken);
      else this.#updateNodePorts(draft, old, taken);
    }
    if (needsHealthCheckPort(service)) this.#fillHealthCheckPort(draft, old, taken);
  }

  #fillIps(draft: Draft, old: KubeObject | null, taken: (() => void)[]): void {
    const { spec } = draft;
    // If an update changes the primary cluster IP, allocate nothing. Validation runs next and rejects the change, so
    // the client sees that error together with any others.
    if (isHeadless(draft as KubeObject) || changesPrimary(draft, old)) return;
    const had = new Set(ownIps(old));
    const wanted: readonly string[] = spec.clusterIPs ?? [];
    for (const text of wanted) if (!had.has(text)) this.#takeIp(draft, text, wanted, taken);
    if (wanted.length > 0) return;
    const value = this.#ips.takeNext();
    if (value === null) throw internalError(`failed to allocate a serviceIP: range is full`);
    taken.push(() => this.#ips.release(value));
    const text = formatV4(BigInt(value));
    spec.clusterIP = text;
    spec.clusterIPs = [text];
  }

  #takeIp(draft: Draft, text: string, wanted: readonly string[], taken: (() => void)[]): void {
    const refuse = (why: string): Error =>
      invalid(draft, 'spec.clusterIPs', wanted, `failed to allocate IP ${text}: ${why}`);
    const ip = parseIp(text);
    const value = ip === null ? 0 : Number(ip.value);
    if (ip === null || !cidrContains(this.#cidr, ip)) {
      throw refuse('the provided network does not match the current range');
    }
    if (!this.#ips.contains(value)) {
      throw refuse(
        `the provided IP (${text}) is not in the valid range. The range of valid IPs is ${this.#ranges.serviceCidr}`,
      );
    }
    if (!this.#ips.take(value)) throw refuse('provided IP is already allocated');
    taken.push(() => this.#ips.release(value));
  }

  /**
   * Allocates node ports on create. Entries of `spec.ports` share a node port only if they have the same `port` and
   * different protocols, such as 53/TCP and 53/UDP.
   */
  #fillNodePorts(draft: Draft, taken: (() => void)[]): void {
    const ports: ServicePort[] = draft.spec.ports ?? [];
    const byPort = new Map<number, number>();
    for (const [i, port] of ports.entries()) {
      if (!port.nodePort && !allocatesNodePorts(draft)) continue;
      const shared = byPort.get(port.port);
      const requested =
        port.nodePort || shared || ports.find((each) => each.port === port.port && each.nodePort)?.nodePort;
      if (requested && requested !== shared) this.#takePort(draft, i, requested, taken);
      port.nodePort = requested || this.#nextPort(taken);
      byPort.set(port.port, shared ?? port.nodePort);
    }
  }

  /**
   * Allocates node ports on update. Unlike on create, entries of `spec.ports` with the same `port`, such as 53/TCP and
   * 53/UDP, are assigned separate node ports.
   */
  #updateNodePorts(draft: Draft, old: KubeObject, taken: (() => void)[]): void {
    const ports: ServicePort[] = draft.spec.ports ?? [];
    const mine = ownNodePorts(old);
    for (const [i, port] of ports.entries()) {
      if (port.nodePort && !mine.has(port.nodePort)) this.#takePort(draft, i, port.nodePort, taken);
      if (port.nodePort) mine.add(port.nodePort);
      else if (allocatesNodePorts(draft)) port.nodePort = this.#nextPort(taken);
    }
  }

  #takePort(draft: Draft, index: number, port: number, taken: (() => void)[]): void {
    const problem = this.#tryPort(port, taken);
    if (problem !== null) throw invalid(draft, `spec.ports[${index}].nodePort`, port, problem);
  }

  /** Allocates a specific port. Returns an error message if that fails. */
  #tryPort(port: number, taken: (() => void)[]): string | null {
    if (!this.#ports.contains(port))
      return `provided port is not in the valid range. The range of valid ports is ${this.#ranges.nodePorts.join('-')}`;
    if (!this.#ports.take(port)) return 'provided port is already allocated';
    taken.push(() => this.#ports.release(port));
    return null;
  }

  #nextPort(taken: (() => void)[]): number {
    const port = this.#ports.takeNext();
    if (port === null) throw internalError('failed to allocate a nodePort: range is full');
    taken.push(() => this.#ports.release(port));
    return port;
  }

  #fillHealthCheckPort(draft: Draft, old: KubeObject | null, taken: (() => void)[]): void {
    const requested: number = draft.spec.healthCheckNodePort ?? 0;
    if (requested === 0) draft.spec.healthCheckNodePort = this.#nextPort(taken);
    else if (old !== null && needsHealthCheckPort(old)) return;
    else {
      const problem = this.#tryPort(requested, taken);
      if (problem !== null)
        throw internalError(`failed to allocate requested HealthCheck NodePort ${requested}: ${problem}`);
    }
  }

  #releaseUnused(old: KubeObject | null, now: KubeObject | null): void {
    const kept = new Set(ownIps(now));
    for (const text of ownIps(old)) {
      const ip = parseIp(text);
      if (!kept.has(text) && ip !== null && cidrContains(this.#cidr, ip)) this.#ips.release(Number(ip.value));
    }
    const keptPorts = ownNodePorts(now);
    for (const port of ownNodePorts(old)) if (!keptPorts.has(port)) this.#ports.release(port);
  }
}
