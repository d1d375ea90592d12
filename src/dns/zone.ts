import { parseIp } from '../api/shared/cidr.ts';
import type { KubeObject } from '../schema/object.ts';
import { type Address, type Member, type ServiceNames, serviceNames } from './service-names.ts';

const SERVICE_NAME = 'kubernetes.io/service-name';

interface ServiceEntry {
  service: KubeObject | null;
  readonly slices: Map<string, KubeObject>;
  names: ServiceNames | null;
}

export type RecordType = 'A' | 'AAAA' | 'SRV' | 'PTR' | 'CNAME' | 'TXT' | 'SOA' | 'NS' | 'ANY';

export type ZoneRecord = { readonly name: string } & (
  | { readonly type: 'A' | 'AAAA' | 'CNAME' | 'PTR' | 'NS' | 'TXT'; readonly data: string }
  | { readonly type: 'SRV'; readonly data: { readonly port: number; readonly target: string } }
);

interface ZoneAnswer {
  readonly code: 'NOERROR' | 'NXDOMAIN' | 'REFUSED';
  readonly answers: readonly ZoneRecord[];
  readonly additionals: readonly ZoneRecord[];
}

/** One line of a hosts file. */
interface HostEntry {
  readonly ip: string;
  readonly names: readonly string[];
}

/** The longest CNAME chain that resolvers follow. */
const ALIASES_LIMIT = 8;
const REFUSED: ZoneAnswer = { code: 'REFUSED', answers: [], additionals: [] };
const NXDOMAIN: ZoneAnswer = { code: 'NXDOMAIN', answers: [], additionals: [] };
const EMPTY: ZoneAnswer = { code: 'NOERROR', answers: [], additionals: [] };
const PUBLIC_SUFFIX =
  /\.(com|org|net|io|dev|edu|gov|info|co|cloud|app|ai|eu|de|uk|fr|ru|cn|jp|us|ch|nl|at|be|it|es|se|no|pl)$/;

/** Parses the IP in a pod DNS label, where dashes replace dots or colons. Returns null if the label is not an IP. */
function podAddress(label: string): Address | null {
  const v4 = label.replaceAll('-', '.');
  if (parseIp(v4) !== null) return { ip: v4, family: 4 };
  const v6 = label.replaceAll('-', ':');
  return parseIp(v6) === null ? null : { ip: v6, family: 6 };
}

const addressType = (address: Address): 'A' | 'AAAA' => (address.family === 4 ? 'A' : 'AAAA');

/** Parses the IP in a reverse lookup name. Returns null for any other name. */
function reverseAddress(name: string): string | null {
  const v4 = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\.in-addr\.arpa$/.exec(name);
  if (v4 !== null) return `${v4[4]}.${v4[3]}.${v4[2]}.${v4[1]}`;
  if (!name.endsWith('.ip6.arpa')) return null;
  const digits = name.slice(0, -9).split('.').reverse().join('');
  return digits.length === 32 ? expandV6(digits) : null;
}

const expandV6 = (digits: string): string => (digits.match(/.{4}/g) ?? []).join(':');

/** Expands an IPv6 address, so that addresses can be compared as strings. */
function fullAddress(ip: string): string {
  if (!ip.includes(':')) return ip;
  const [head = '', tail] = ip.split('::');
  const left = head === '' ? [] : head.split(':');
  const right = tail === undefined || tail === '' ? [] : tail.split(':');
  const middle = tail === undefined ? [] : new Array(8 - left.length - right.length).fill('0');
  return expandV6(
    [...left, ...middle, ...right]
      .map((part) => part.padStart(4, '0'))
      .join('')
      .toLowerCase(),
  );
}

/**
 * The cluster's DNS zone, updated as Services and EndpointSlices change. A name resolves as soon as its endpoint
 * exists. The only cache is per Service and is dropped on each change, so negative answers are never stale.
 */
export class Zone {
  readonly domain: string;
  #serial = 1;
  readonly #services = new Map<string, ServiceEntry>();
  readonly #byNamespace = new Map<string, Set<string>>();
  readonly #reverse = new Map<string, Map<string, readonly string[]>>();
  readonly #reverseOf = new Map<string, readonly string[]>();
  readonly #unreversed = new Set<string>();
  readonly #listeners = new Set<(namespace: string) => void>();

  constructor(domain = 'cluster.local') {
    this.domain = domain.toLowerCase();
  }

  /** Incremented on every change. */
  get serial(): number {
    return this.#serial;
  }

  setService(service: KubeObject): void {
    this.#entry(service.metadata.namespace ?? '', service.metadata.name ?? '').service = service;
    this.#changed(service.metadata.namespace ?? '', service.metadata.name ?? '');
  }

  removeService(service: KubeObject): void {
    const key = `${service.metadata.namespace}/${service.metadata.name}`;
    const entry = this.#services.get(key);
    if (entry === undefined) return;
    entry.service = null;
    this.#changed(service.metadata.namespace ?? '', service.metadata.name ?? '');
  }

  setSlice(slice: KubeObject): void {
    const name = slice.metadata.labels?.[SERVICE_NAME];
    const namespace = slice.metadata.namespace ?? '';
    if (name === undefined) return;
    this.#entry(namespace, name).slices.set(slice.metadata.name ?? '', slice);
    this.#changed(namespace, name);
  }

  removeSlice(slice: KubeObject): void {
    const name = slice.metadata.labels?.[SERVICE_NAME];
    const namespace = slice.metadata.namespace ?? '';
    if (
      name === undefined ||
      this.#services.get(`${namespace}/${name}`)?.slices.delete(slice.metadata.name ?? '') !== true
    )
      return;
    this.#changed(namespace, name);
  }

  /** After every change, calls the listener with the affected namespace. Returns a function that unsubscribes. */
  onChange(listener: (namespace: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Answers a question. The name is case-insensitive and may have a trailing dot. */
  resolve(question: string, type: RecordType): ZoneAnswer {
    return this.#resolve(question, type, 0);
  }

  #resolve(question: string, type: RecordType, aliases: number): ZoneAnswer {
    const name = question.toLowerCase().replace(/\.$/, '');
    const reverse = reverseAddress(name);
    if (reverse !== null) return this.#pointer(name, reverse, type);
    if (name === this.domain) return EMPTY;
    if (!name.endsWith(`.${this.domain}`)) return this.#isShort(name) ? NXDOMAIN : REFUSED;
    const labels = name.slice(0, -this.domain.length - 1).split('.');
    if (labels.length === 1 && labels[0] === 'dns-version') {
      return type === 'TXT' || type === 'ANY' ? this.#of([{ name, type: 'TXT', data: '1.1.0' }]) : EMPTY;
    }
    if (labels.at(-1) === 'pod') return this.#podName(name, labels, type);
    if (labels.at(-1) !== 'svc') return NXDOMAIN;
    if (labels.length === 1) return EMPTY;
    const namespace = labels.at(-2)!;
    if (labels.length === 2) return this.#byNamespace.has(namespace) ? EMPTY : NXDOMAIN;
    const service = labels.at(-3)!;
    const names = this.#names(`${namespace}/${service}`);
    if (names === null) return NXDOMAIN;
    const rest = labels.slice(0, -3);
    if (names.kind === 'external') return rest.length > 0 ? NXDOMAIN : this.#alias(name, names.target, type, aliases);
    return this.#ofService(name, rest, names, `${service}.${namespace}.svc.${this.domain}`, type);
  }

  /**
   * Whether a pod in the namespace can use `host`. If `need` is 'name', the host only has to resolve. If `need` is
   * 'connection', the host must also have a ready endpoint. Public names outside the cluster are assumed to work.
   */
  resolves(host: string, namespace: string, need: 'name' | 'connection'): boolean {
    const name = host.toLowerCase().replace(/\.$/, '');
    const candidates = [
      `${name}.${namespace}.svc.${this.domain}`,
      `${name}.svc.${this.domain}`,
      `${name}.${this.domain}`,
      name,
    ];
    for (const candidate of candidates) {
      if (this.resolve(candidate, 'ANY').answers.length === 0) continue;
      if (need === 'name') return true;
      return this.#answers(candidate);
    }
    return PUBLIC_SUFFIX.test(name) && !name.endsWith(`.${this.domain}`);
  }

  /**
   * Returns the hosts file entries for pods in a namespace. Every Service is listed under its qualified names, such as
   * `db.shop`. A Service in the pods' own namespace is also listed under its bare name, such as `db`.
   */
  hostsFor(namespace: string): readonly HostEntry[] {
    const out: HostEntry[] = [];
    const own = [...(this.#byNamespace.get(namespace) ?? [])];
    for (const key of own) this.#hosts(key, true, out);
    for (const [other, keys] of this.#byNamespace) {
      if (other === namespace) continue;
      for (const key of keys) this.#hosts(key, false, out);
    }
    return out;
  }

  #hosts(key: string, short: boolean, out: HostEntry[]): void {
    const names = this.#names(key);
    if (names === null) return;
    const [namespace = '', service = ''] = key.split('/');
    const forms = (prefix: string): string[] => {
      const base = `${prefix}.${namespace}`;
      return [`${base}.svc.${this.domain}`, `${base}.svc`, base, ...(short ? [prefix] : [])];
    };
    if (names.kind === 'cluster') for (const { ip } of names.addresses) out.push({ ip, names: forms(service) });
    // A hosts file has no CNAMEs, so an ExternalName that points into the cluster gets the addresses of its target.
    if (names.kind === 'external' && names.target.endsWith(`.${this.domain}`)) {
      for (const { type, data } of this.resolve(names.target, 'ANY').answers)
        if (type === 'A' || type === 'AAAA') out.push({ ip: data, names: forms(service) });
    }
    for (const member of names.members) {
      const { ip, label } = member;
      if (names.kind === 'headless') out.push({ ip, names: [...forms(`${label}.${service}`), ...forms(service)] });
      else if (hasOwnName(member)) out.push({ ip, names: forms(`${label}.${service}`) });
    }
  }

  #answers(name: string): boolean {
    const labels = name.slice(0, -this.domain.length - 1).split('.');
    if (labels.at(-1) !== 'svc') return true;
    const names = this.#names(`${labels.at(-2)}/${labels.at(-3)}`);
    if (names === null || names.kind === 'external') return names !== null;
    const label = labels.length > 3 ? labels[0]! : null;
    const members = label === null || label.startsWith('_') ? names.members : (names.byLabel.get(label) ?? []);
    return members.some((member) => member.serving);
  }

  /** Follows a CNAME. `aliases` counts the chain length, because CNAMEs can form a loop. */
  #alias(name: string, target: string, type: RecordType, aliases: number): ZoneAnswer {
    const follow = type !== 'CNAME' && aliases < ALIASES_LIMIT && target.endsWith(`.${this.domain}`);
    const followed = follow ? this.#resolve(target, type, aliases + 1).answers : [];
    return this.#of([{ name, type: 'CNAME', data: target }, ...followed]);
  }

  /**
   * Whether a name is the short form of a cluster name: `db`, `db.namespace` or `db.namespace.svc`. A resolver sends
   * such a name only after all its search domains have failed, and no nameserver outside the cluster could resolve it.
   * The zone therefore answers NXDOMAIN instead of leaving the name to another nameserver.
   */
  #isShort(name: string): boolean {
    const labels = name.split('.');
    if (labels.length === 1 || labels.at(-1) === 'svc') return true;
    return labels.length === 2 && this.#byNamespace.has(labels[1]!) && !PUBLIC_SUFFIX.test(name);
  }

  #ofService(name: string, rest: readonly string[], names: ServiceNames, full: string, type: RecordType): ZoneAnswer {
    if (rest.length === 0) {
      const addresses = names.kind === 'cluster' ? names.addresses : names.members;
      // The Kubernetes DNS specification requires NXDOMAIN for a headless Service that has no ready endpoint.
      if (addresses.length === 0) return NXDOMAIN;
      if (type === 'SRV') return this.#serviceRecords(names, full, () => true, name);
      return this.#addresses(name, addresses, type);
    }
    if (rest.length === 1) {
      // Resolve `ENDPOINT.SERVICE` names for every Service, as CoreDNS does. The Kubernetes DNS specification requires
      // these names only for headless Services.
      const members = names.byLabel.get(rest[0]!);
      return members === undefined ? NXDOMAIN : this.#addresses(name, members, type);
    }
    if (rest.length !== 2) return NXDOMAIN;
    const [port, protocol] = rest;
    const wanted = names.ports.some((p) => `_${p.name}` === port && `_${p.protocol.toLowerCase()}` === protocol);
    if (!wanted) return NXDOMAIN;
    if (type !== 'SRV' && type !== 'ANY') return EMPTY;
    return this.#serviceRecords(
      names,
      full,
      (p) => `_${p.name}` === port && `_${p.protocol.toLowerCase()}` === protocol,
      name,
    );
  }

  #serviceRecords(
    names: ServiceNames,
    full: string,
    wanted: (port: { name: string; protocol: string }) => boolean,
    name: string,
  ): ZoneAnswer {
    const answers: ZoneRecord[] = [];
    const additionals: ZoneRecord[] = [];
    const extra = (target: string, address: Address): void => {
      additionals.push({ name: target, type: addressType(address), data: address.ip });
    };
    for (const port of names.ports.filter(wanted)) {
      if (port.members === null) {
        answers.push({ name, type: 'SRV', data: { port: port.port, target: full } });
        for (const address of names.addresses) extra(full, address);
        continue;
      }
      for (const member of port.members) {
        const target = `${member.label}.${full}`;
        answers.push({ name, type: 'SRV', data: { port: port.port, target } });
        extra(target, member);
      }
    }
    return answers.length === 0 ? NXDOMAIN : { code: 'NOERROR', answers, additionals };
  }

  #addresses(name: string, addresses: readonly Address[], type: RecordType): ZoneAnswer {
    const wanted = addresses.filter((address) => type === 'ANY' || addressType(address) === type);
    const seen = new Set<string>();
    const answers: ZoneRecord[] = [];
    for (const address of wanted) {
      if (seen.has(address.ip)) continue;
      seen.add(address.ip);
      answers.push({ name, type: addressType(address), data: address.ip });
    }
    return this.#of(answers);
  }

  #podName(name: string, labels: readonly string[], type: RecordType): ZoneAnswer {
    const address = labels.length === 3 ? podAddress(labels[0]!) : null;
    return address === null ? NXDOMAIN : this.#addresses(name, [address], type);
  }

  #pointer(name: string, address: string, type: RecordType): ZoneAnswer {
    this.#reverseAll();
    const found = this.#reverse.get(address);
    if (found === undefined) return REFUSED;
    if (type !== 'PTR' && type !== 'ANY') return EMPTY;
    // List real hostnames before names that are derived from the IP address, because resolvers use the first PTR
    // record. CoreDNS defines no order, so this order is compatible with it.
    const isUnnamed = (data: string): number => Number(podAddress(data.split('.')[0]!) !== null);
    const names = [...found.values()].flat().sort((a, b) => isUnnamed(a) - isUnnamed(b));
    return this.#of(names.map((data) => ({ name, type: 'PTR' as const, data })));
  }

  #of(answers: readonly ZoneRecord[]): ZoneAnswer {
    return answers.length === 0 ? EMPTY : { code: 'NOERROR', answers, additionals: [] };
  }

  #entry(namespace: string, name: string): ServiceEntry {
    const key = `${namespace}/${name}`;
    let entry = this.#services.get(key);
    if (entry === undefined) {
      entry = { service: null, slices: new Map(), names: null };
      this.#services.set(key, entry);
      const keys = this.#byNamespace.get(namespace);
      if (keys === undefined) this.#byNamespace.set(namespace, new Set([key]));
      else keys.add(key);
    }
    return entry;
  }

  #names(key: string): ServiceNames | null {
    const entry = this.#services.get(key);
    if (entry === undefined || entry.service === null) return null;
    entry.names ??= serviceNames(entry.service, entry.slices.values());
    return entry.names;
  }

  #changed(namespace: string, name: string): void {
    const key = `${namespace}/${name}`;
    const entry = this.#services.get(key);
    if (entry !== undefined) entry.names = null;
    if (entry !== undefined && entry.service === null && entry.slices.size === 0) {
      this.#services.delete(key);
      const keys = this.#byNamespace.get(namespace);
      keys?.delete(key);
      if (keys?.size === 0) this.#byNamespace.delete(namespace);
    }
    this.#unreversed.add(key);
    this.#serial++;
    for (const listener of this.#listeners) listener(namespace);
  }

  #reverseAll(): void {
    for (const key of this.#unreversed) {
      for (const ip of this.#reverseOf.get(key) ?? []) {
        const keys = this.#reverse.get(ip);
        keys?.delete(key);
        if (keys?.size === 0) this.#reverse.delete(ip);
      }
      this.#reverseOf.delete(key);
      const names = this.#names(key);
      if (names === null || names.kind === 'external') continue;
      const [namespace = '', service = ''] = key.split('/');
      const full = `${service}.${namespace}.svc.${this.domain}`;
      const byAddress = new Map<string, string[]>();
      const add = (address: Address, name: string): void => {
        const ip = fullAddress(address.ip);
        byAddress.set(ip, [...(byAddress.get(ip) ?? []), name]);
      };
      if (names.kind === 'cluster') for (const address of names.addresses) add(address, full);
      for (const member of names.members) add(member, `${member.label}.${full}`);
      for (const [ip, list] of byAddress) {
        const keys = this.#reverse.get(ip) ?? new Map<string, readonly string[]>();
        keys.set(key, list);
        this.#reverse.set(ip, keys);
      }
      this.#reverseOf.set(key, [...byAddress.keys()]);
    }
    this.#unreversed.clear();
  }
}

const hasOwnName = (member: Member): boolean => member.label !== member.ip.replace(/[.:]/g, '-');
