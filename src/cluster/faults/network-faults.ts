import { allOf } from '../../base/promises.ts';
import type { Barrier } from '../../proxy/adapters/relays.ts';
import { type Attempt, Refusal } from './attempt.ts';
import type { Direction } from './fault.ts';
import type { Attached, FaultNetwork, LinkEnd } from './fault-network.ts';
import type { RealHost } from './host.ts';
import { lossRules, partitionRules } from './rules.ts';
import { podsIn, type Scope } from './scope.ts';

const DNS_PORT = 53;
const PROBES = 5;
const PROBE_WAIT_MS = 50;
/**
 * To verify a packet-loss fault, we send enough probes to lose this many on average. For 10% loss, that is 210 probes.
 * The chance that a working fault drops none of them is below one in a billion.
 */
const EXPECTED_DROPS = 21;

/** What a network fault acts on. */
export interface NetworkTarget {
  readonly host: RealHost;
  readonly network: FaultNetwork;
  readonly scope: Scope;
  readonly attempt: Attempt;
}

export async function refuseHostNetwork(host: RealHost, scope: Scope): Promise<void> {
  const exposed = (await podsIn(host, scope)).find(({ pod }) => pod.spec.hostNetwork === true);
  if (exposed !== undefined) throw new Refusal('NeedsNetworkNamespaces', `pod ${exposed.name} uses hostNetwork`);
}

const addresses = (pods: readonly Attached[]): string[] => pods.map(({ ip }) => ip);

/** Splits pods into the two sides of a fault. Without `from`, every pod that is not in `scope` counts as outside. */
function split(pods: readonly Attached[], scope: Scope, from?: Scope) {
  return {
    inside: pods.filter(({ pod }) => scope.includes(pod)),
    outside: pods.filter(({ pod }) => !scope.includes(pod) && (from?.includes(pod) ?? true)),
  };
}

/** Returns the target's pods, and a peer on the other side of the fault. Throws a Refusal if there is nothing to probe. */
export async function endsOf({ host, network, scope }: NetworkTarget, from?: Scope) {
  await refuseHostNetwork(host, scope);
  if (from !== undefined) await refuseHostNetwork(host, from);
  const { inside, outside } = split(await network.pods(), scope, from);
  if (inside.length === 0) throw new Refusal('NothingToHit', 'no pod of the target is running');
  // Prefer a long-lived peer: a terminating pod may lose its namespace during the probe.
  const peer =
    outside.find(({ pod }) => pod.metadata.deletionTimestamp === undefined && pod.spec.restartPolicy === 'Always') ??
    outside[0];
  if (peer === undefined && from !== undefined)
    throw new Refusal('NothingToHit', 'no pod on the other side is running');
  return { inside, peer: peer ?? network.gateway };
}

/** The sender and receiver of each probe. */
export const pathsOf = (inside: readonly LinkEnd[], peer: LinkEnd, direction: Direction) =>
  inside.flatMap((pod) => [
    ...(direction === 'inbound' ? [] : [{ pod, from: pod, to: peer }]),
    ...(direction === 'outbound' ? [] : [{ pod, from: peer, to: pod }]),
  ]);

/**
 * Verifies that a fault drops packets. A probe counts as dropped only if it did not arrive and the fault's nftables
 * drop counter rose.
 */
async function proveDrops(
  { network, attempt }: NetworkTarget,
  paths: ReturnType<typeof pathsOf>,
  { count, least }: { readonly count: number; readonly least: number },
): Promise<void> {
  const probe = async ({ pod, from, to }: (typeof paths)[number]) => {
    const lost = count - (await network.probe(from, to, count, PROBE_WAIT_MS)).arrived;
    const message = `${lost} of ${count} probes from ${from.name} to ${to.name} were lost`;
    if (lost < least) throw new Error(`only ${message}`);
    return { pod, message, lost };
  };
  const results = await allOf(paths.map(probe));
  const counted = await network.dropped(attempt);
  if (!(counted >= paths.length * least)) throw new Error(`the rules dropped only ${counted} packets`);
  for (const { pod, message, lost } of results) attempt.saw('ProbeDropped', pod.name, message, lost);
  attempt.onHeal(async () => {
    const total = await network.dropped(attempt).catch(() => null);
    if (total !== null)
      attempt.saw('PacketsDropped', 'network', `${total} packets were dropped, including the probes`, total);
  });
}

export async function partition(target: NetworkTarget, from: Scope | undefined, direction: Direction): Promise<void> {
  const { host, network, scope, attempt } = target;
  const hasPods = (await podsIn(host, scope)).length > 0;
  // Isolating a node without pods is a valid fault: it cuts off the node's agent, so no pod can start there. But there
  // is no pod to probe, and `endsOf` would throw a Refusal. Skip the probes in that case.
  const ends = hasPods || scope.nodes.length === 0 || from !== undefined ? await endsOf(target, from) : null;
  let [inside, outside] = [new Set<string>(), new Set<string>()];
  const crosses = (near: string, far: string): boolean =>
    inside.has(near) && (from === undefined ? !inside.has(far) : outside.has(far));
  const barrier: Barrier = (source, destination) =>
    (direction !== 'inbound' && crosses(source, destination)) ||
    (direction !== 'outbound' && crosses(destination, source));
  attempt.onHeal(host.relays.raise(barrier));
  const services = {
    addresses: [...new Set([network.gateway.ip, host.api.address])],
    ports: [DNS_PORT, host.api.port],
  };
  let stalled = 0;
  await network.filter(
    attempt,
    partitionRules(direction, from === undefined ? services : null),
    (pods) => {
      const sides = split(pods, scope, from);
      [inside, outside] = [new Set(addresses(sides.inside)), new Set(addresses(sides.outside))];
      return { inside: [...inside], outside: [...outside] };
    },
    () => {
      const connections = host.relays.crossing(barrier);
      stalled = connections.length;
      return connections.flat();
    },
  );
  if (ends !== null)
    await proveDrops(target, pathsOf(ends.inside, ends.peer, direction), { count: PROBES, least: PROBES });
  if (stalled > 0)
    attempt.saw(
      'ConnectionsStalled',
      'network',
      `open connections through Services that were cut: ${stalled}`,
      stalled,
    );
}

export async function losePackets(target: NetworkTarget, percent: number): Promise<void> {
  const { network, scope, attempt } = target;
  const { inside, peer } = await endsOf(target);
  await network.filter(attempt, lossRules(percent), (pods) => ({
    inside: addresses(split(pods, scope).inside),
    outside: [],
  }));
  await proveDrops(target, pathsOf(inside, peer, 'both'), {
    count: Math.ceil((EXPECTED_DROPS * 100) / percent),
    least: 1,
  });
}
