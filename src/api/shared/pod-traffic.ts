import { type Cidr, cidrContains, type IpAddress, parseCidr, parseIp } from './cidr.ts';

/** A CIDR with optional exceptions. */
export interface TrafficPeer {
  readonly cidr: string;
  readonly except: readonly string[];
}

export interface TrafficPort {
  /** `TCP`, `UDP` or `SCTP`. */
  readonly protocol: string;
  readonly first: number;
  readonly last: number;
}

/** Allows traffic from or to any of the peers, on any of the ports. Null means all peers or all ports. */
export interface TrafficRule {
  readonly peers: readonly TrafficPeer[] | null;
  readonly ports: readonly TrafficPort[] | null;
}

/**
 * The ingress and egress that NetworkPolicies allow for a pod. A direction is null if no policy covers it, in which
 * case all traffic in that direction is allowed.
 */
export interface PodTraffic {
  readonly ingress: readonly TrafficRule[] | null;
  readonly egress: readonly TrafficRule[] | null;
}

interface TrafficTarget {
  readonly protocol: string;
  readonly port: number;
}

/** Whether the rules allow a new connection with this peer. `port` is the destination port. */
export function letsThrough(
  rules: readonly TrafficRule[] | null,
  peer: string,
  { protocol, port }: TrafficTarget,
): boolean {
  if (rules === null) return true;
  const address = parseIp(peer);
  return rules.some(
    ({ peers, ports }) =>
      (ports === null || ports.some((one) => one.protocol === protocol && one.first <= port && port <= one.last)) &&
      (peers === null || (address !== null && peers.some((one) => isAmong(one, address)))),
  );
}

const within = (range: string, address: IpAddress): boolean => {
  const cidr: Cidr | null = parseCidr(range);
  return cidr !== null && cidrContains(cidr, address);
};

const isAmong = ({ cidr, except }: TrafficPeer, address: IpAddress): boolean =>
  within(cidr, address) && !except.some((range) => within(range, address));
