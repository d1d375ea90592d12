import type { Flow } from '../../proxy/adapters/relays.ts';
import type { Direction } from './fault.ts';

/**
 * The name prefix of the nftables tables of network faults. Each fault has its own table, which exists only in the hub
 * (the network namespace that holds the pod bridge).
 */
export const TABLE_PREFIX = 'fault_';
/** The name prefix of the links and the bridge that a delay fault creates. No other link in the hub has this prefix. */
export const DELAY_PREFIX = 'd';

/** The addresses on both sides of a fault. */
export interface Sides {
  readonly inside: readonly string[];
  readonly outside: readonly string[];
}

const tableOf = (id: string): string => `bridge ${TABLE_PREFIX}${id}`;
/**
 * The nftables hooks that a fault filters. `forward` alone would miss the egress relay's traffic, which starts or ends
 * in the hub.
 */
const HOOKS = ['forward', 'input', 'output'];
const DROP = 'counter name dropped drop';

const byDirection = (direction: Direction, rules: (near: string, far: string, port: string) => string[]): string[] => [
  ...(direction === 'inbound' ? [] : rules('ip saddr', 'ip daddr', 'dport')),
  ...(direction === 'outbound' ? [] : rules('ip daddr', 'ip saddr', 'sport')),
];

/**
 * Returns the nftables rules of a partition. They drop three kinds of traffic:
 * - packets between the two sides;
 * - packets between the target and DNS or the API server, if `host` gives their addresses and ports;
 * - Service proxy connections that cross the partition, which are listed in the nftables set `flows`.
 *
 * All other traffic with the host is allowed, because the pods' probes come from there.
 */
export function partitionRules(
  direction: Direction,
  host: { readonly addresses: readonly string[]; readonly ports: readonly number[] } | null,
): string[] {
  const toHost = (near: string, far: string, port: string): string[] =>
    host === null
      ? []
      : [
          `${near} @inside ${far} { ${host.addresses.join(', ')} } meta l4proto { tcp, udp } th ${port} { ${host.ports.join(', ')} } ${DROP}`,
        ];
  return [
    ...byDirection(direction, (near, far, port) => [
      `${near} @inside ${far} @outside ${DROP}`,
      ...toHost(near, far, port),
    ]),
    `ip saddr . tcp sport . ip daddr . tcp dport @flows ${DROP}`,
  ];
}

/**
 * Returns the nftables rules for packet loss. During a delay fault, a packet crosses two bridges (see delay.ts), and
 * meets these rules on both. The `iifname` test skips the second crossing, so that loss is applied only once.
 */
export const lossRules = (percent: number): string[] =>
  byDirection('both', (near, far) => [
    `iifname != "${DELAY_PREFIX}*" ${near} @inside ${far} != @inside numgen random mod 100 <= ${percent - 1} ${DROP}`,
  ]);

export const SILENCE_RULES = byDirection('both', (near) => [`${near} @inside ${DROP}`]);

const addElements = (id: string, set: string, elements: readonly string[]): string =>
  elements.length === 0 ? '' : `add element ${tableOf(id)} ${set} { ${[...new Set(elements)].join(', ')} }\n`;

/**
 * Returns the nftables script that creates a fault's table. Tables with a higher `order` see packets first.
 *
 * Give each new table the highest `order`. A fault is verified by counting the test packets that its table drops, so an
 * older fault must not drop them first.
 */
export function createTable(id: string, order: number, rules: readonly string[], flows: readonly Flow[] = []): string {
  const elements = flows.map(({ from, to }) => `${from.address} . ${from.port} . ${to.address} . ${to.port}`);
  const chain = (hook: string): string =>
    `chain ${hook} {\ntype filter hook ${hook} priority ${-order}; policy accept;\n${rules.join('\n')}\n}\n`;
  return `table ${tableOf(id)} {
counter dropped {}
set inside { type ipv4_addr; }
set outside { type ipv4_addr; }
set flows { type ipv4_addr . inet_service . ipv4_addr . inet_service; }
${HOOKS.map(chain).join('')}}
${addElements(id, 'flows', elements)}`;
}

export const setSides = (id: string, sides: Sides): string =>
  (['inside', 'outside'] as const)
    .map((set) => `flush set ${tableOf(id)} ${set}\n${addElements(id, set, sides[set])}`)
    .join('');

/**
 * Returns the nftables script that deletes a fault's table. The script declares the table first, so that it succeeds
 * even if the table does not exist.
 */
export const deleteTable = (id: string): string => `table ${tableOf(id)} {}\ndelete table ${tableOf(id)}\n`;
