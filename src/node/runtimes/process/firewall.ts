import { execFile } from 'node:child_process';
import type { PodTraffic, TrafficPeer, TrafficPort, TrafficRule } from '../../../api/shared/pod-traffic.ts';
import { RuntimeError } from '../runtime.ts';
import { HELPER_ENVIRONMENT } from './support.ts';

const TABLE = 'table inet perdure';
/** The API server's NodePort range. Services listen on these ports on the host's addresses. */
const NODE_PORTS = '30000-32767';

/**
 * The host addresses that a pod's firewall exempts from NetworkPolicies. A pod can always connect to Service IPs and
 * node ports. The Service proxy then applies the policies, once it has chosen an endpoint.
 */
interface HostAddresses {
  /** The host's address on the pod network. */
  readonly gateway: string;
  /** The Service IP range. */
  readonly services: string | null;
  /** The addresses on which node ports listen. */
  readonly nodes: readonly string[];
}

const PORTS = { TCP: 'tcp', UDP: 'udp', SCTP: 'sctp' } as const;

function portMatch({ protocol, first, last }: TrafficPort): string {
  const name = PORTS[protocol as keyof typeof PORTS];
  if (first === 0 && last === 65_535) return `meta l4proto ${name}`;
  return `${name} dport ${first === last ? first : `${first}-${last}`}`;
}

/**
 * Builds the nftables matches for a rule's peers. All single addresses go into one nftables set. Each CIDR range gets
 * its own match, because ranges may overlap, and nftables does not allow that within a set.
 */
function peerMatches(peers: readonly TrafficPeer[], side: 'saddr' | 'daddr'): string[] {
  const isOne = ({ cidr, except }: TrafficPeer): boolean => cidr.endsWith('/32') && except.length === 0;
  const addresses = new Set(peers.filter(isOne).map(({ cidr }) => cidr.slice(0, -'/32'.length)));
  const ranges = peers.filter((peer) => !isOne(peer) && !peer.cidr.includes(':'));
  return [
    ...(addresses.size === 0 ? [] : [`ip ${side} { ${[...addresses].join(', ')} }`]),
    ...ranges.map(({ cidr, except }) =>
      [cidr, ...except.map((range) => `!= ${range}`)].map((one) => `ip ${side} ${one}`).join(' '),
    ),
  ];
}

/** Builds the chains for one direction. A rule with ports gets its own chain, so that its peers are listed only once. */
function chains(rules: readonly TrafficRule[], hook: 'input' | 'output', first: readonly string[]): string {
  const [side, near] = hook === 'input' ? (['saddr', 'iif'] as const) : (['daddr', 'oif'] as const);
  const own: string[] = [];
  const lines = rules.flatMap(({ peers, ports }, index) => {
    const then = ports === null ? 'accept' : `jump ${hook}_${index}`;
    if (ports !== null)
      own.push(`chain ${hook}_${index} {\n${ports.map((port) => `${portMatch(port)} accept\n`).join('')}}\n`);
    return peers === null ? [then] : peerMatches(peers, side).map((match) => `${match} ${then}`);
  });
  const all = [
    `type filter hook ${hook} priority filter; policy accept;`,
    `${near} lo accept`,
    'ct state established,related accept',
    'icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept',
    ...first,
    ...lines,
    'reject with icmpx type admin-prohibited',
  ];
  return `${own.join('')}chain ${hook} {\n${all.join('\n')}\n}\n`;
}

/** Builds the nft(8) script for a pod's network namespace. It replaces any earlier rules atomically. */
export function firewallOf(traffic: PodTraffic | null, { gateway, services, nodes }: HostAddresses): string {
  const { ingress = null, egress = null } = traffic ?? {};
  const host = [...new Set([gateway, ...nodes])].join(', ');
  const incoming = ingress === null ? '' : chains(ingress, 'input', [`ip saddr { ${host} } accept`]);
  const outgoing =
    egress === null
      ? ''
      : chains(egress, 'output', [
          ...(services === null ? [] : [`ip daddr ${services} accept`]),
          `ip daddr { ${host} } meta l4proto { tcp, udp } th dport ${NODE_PORTS} accept`,
        ]);
  const body = incoming + outgoing;
  return `${TABLE} {}\ndelete ${TABLE}\n${body === '' ? '' : `${TABLE} {\n${body}}\n`}`;
}

/**
 * Sample traffic rules for testing the host's nftables support. They use every kind of match and verdict that
 * `firewallOf` can generate.
 */
const SAMPLE: PodTraffic = {
  ingress: [
    {
      peers: [
        { cidr: '192.0.2.1/32', except: [] },
        { cidr: '192.0.2.0/24', except: ['192.0.2.8/29'] },
      ],
      ports: [{ protocol: 'TCP', first: 1, last: 2 }],
    },
  ],
  egress: [],
};

/**
 * Runs nft(8) in a network namespace, or in a new one if `namespace` is null. `check` makes it a dry run. Throws
 * RuntimeError with nft's error message.
 */
export function runNft(namespace: string | null, rules: string, check = false): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { env: { ...HELPER_ENVIRONMENT } };
    const [program, where] = namespace === null ? ['unshare', '--net'] : ['nsenter', `--net=${namespace}`];
    const args = [where, 'nft', ...(check ? ['-c'] : []), '-f', '-'];
    const child = execFile(program, args, options, (error, _, stderr) => {
      const why = stderr.trim().split('\n')[0] || error?.message;
      if (error === null) resolve();
      else reject(new RuntimeError('CreatePodSandboxError', `nft: ${why}`));
    });
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(rules);
  });
}

/** Returns null if this host supports the pod firewall rules, or else a description of what is missing. */
export async function missingForRules(namespace: string | null): Promise<string | null> {
  const host = { gateway: '192.0.2.1', services: '192.0.2.0/24', nodes: [] };
  try {
    await runNft(namespace, firewallOf(SAMPLE, host), true);
    return null;
  } catch (error) {
    return (error as Error).message.includes('failed to execute nft')
      ? 'nft (Debian package nftables) is not installed'
      : `the kernel rejected the nftables rules (${(error as Error).message})`;
  }
}
