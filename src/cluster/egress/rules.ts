import { cidrContains, parseCidr, parseIp } from '../../api/shared/cidr.ts';

/**
 * The port of the egress relay, the process that forwards the pods' outbound traffic. The relay listens on the loopback
 * interface of the hub (the network namespace that holds the pod bridge).
 */
export const RELAY_PORT = 15_001;
const BRIDGE_MAC = '02:52:00:00:00:02';
const TABLE = 'egress';

/**
 * Traffic to these addresses is never relayed, so that pods reach neither the host's loopback interface nor a cloud
 * metadata service. A metadata service would expose the host's credentials to every pod.
 */
const BLOCKED = [
  '0.0.0.0/8',
  '127.0.0.0/8',
  '169.254.0.0/16',
  // Alibaba Cloud, Azure and Oracle Cloud have metadata services outside the link-local range.
  '100.100.100.200/32',
  '168.63.129.16/32',
  '192.0.0.192/32',
];

/** Whether a pod can send to an address outside the cluster through the relay. */
export function isRelayed(text: string): boolean {
  const address = text.includes(':') ? null : parseIp(text);
  return address !== null && !BLOCKED.some((range) => cidrContains(parseCidr(range)!, address));
}

interface EgressNetwork {
  /** The host's address on the pod network, 10.x.0.1. */
  readonly gateway: string;
  readonly serviceRange: string;
  /** Pods reach these addresses without the relay, so that the Service proxy sees each pod's source address. */
  readonly hostAddresses: readonly string[];
}

const prefixOf = (gateway: string): string => gateway.split('.').slice(0, 2).join('.');

/**
 * The ip(8) commands that make the hub treat every destination as local. The bridge gets 10.x.0.2, which is free
 * because pods never have an address in 10.x.0.0/24.
 */
export const hubCommands = (bridge: string, { gateway }: EgressNetwork): string[] => [
  'link set lo up',
  `link set ${bridge} address ${BRIDGE_MAC}`,
  `addr replace ${prefixOf(gateway)}.0.2/16 dev ${bridge}`,
  'route replace local default dev lo table main',
];

/**
 * Returns the hub's nftables rules. They intercept the pods' outbound packets on the bridge, before these reach the
 * host, and pass TCP and UDP to the relay. If the relay is not running, for example after a crash, the packets are
 * rejected, so leftover rules let no traffic out.
 */
export function egressRules({ gateway, serviceRange, hostAddresses }: EgressNetwork): string {
  const pods = `${prefixOf(gateway)}.0.0/16`;
  const direct = [pods, serviceRange, '224.0.0.0/3', ...hostAddresses];
  const replace = (family: string): string =>
    `table ${family} ${TABLE} {}\ndelete table ${family} ${TABLE}\ntable ${family} ${TABLE}`;
  return `${replace('bridge')} {
chain divert {
type filter hook prerouting priority filter;
${direct.map((range) => `ip daddr ${range} accept`).join('\n')}
meta protocol ip meta pkttype set host ether daddr set ${BRIDGE_MAC}
}
}
${replace('ip')} {
chain relay {
type filter hook prerouting priority mangle;
ip daddr { ${BLOCKED.join(', ')} } accept
ip saddr ${pods} meta l4proto { tcp, udp } tproxy to 127.0.0.1:${RELAY_PORT} meta mark set 1
}
chain refuse {
type filter hook input priority filter;
meta mark 1 accept
meta l4proto tcp reject with tcp reset
reject with icmp type admin-prohibited
}
}
`;
}
