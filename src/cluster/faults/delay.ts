import { allOf } from '../../base/promises.ts';
import { ipBatch, runIp } from '../../node/runtimes/process/ip-command.ts';
import { BRIDGE, namespaceFile } from '../../node/runtimes/process/network-hub.ts';
import { runnableShim } from '../../node/runtimes/process/shim.ts';
import { Helper } from './helper.ts';
import { endsOf, type NetworkTarget, pathsOf } from './network-faults.ts';
import { DELAY_PREFIX } from './rules.ts';

/**
 * The number of probe packets that measure the delay. It is high enough that one should arrive even while a packet-loss
 * fault is active.
 */
const PROBES = 20;
/** Extra time to wait for a probe, because on a busy host the relay that delays packets may run late. */
const EXTRA_WAIT_MS = 2_000;
const POD_LINK = /^p[0-9a-f]{14}$/;

/**
 * Lists the links in the hub (the network namespace that holds the pod bridge), each with the bridge that it is
 * attached to.
 */
async function linksIn(hub: string): Promise<Map<string, string | undefined>> {
  const lines = (await runIp(['-n', hub, '-o', 'link', 'show'])).split('\n');
  return new Map(lines.map((line) => [/^\d+: ([^:@]+)/.exec(line)?.[1] ?? '', / master (\S+)/.exec(line)?.[1]]));
}

/** Moves the matching pod links to bridge `to`. A link may disappear at any moment, which is not an error. */
async function replug(
  hub: string,
  wanted: (link: string, bridge: string | undefined) => boolean,
  to: string,
): Promise<void> {
  const left = async (): Promise<string[]> =>
    [...(await linksIn(hub))].flatMap(([link, bridge]) => (POD_LINK.test(link) && wanted(link, bridge) ? [link] : []));
  const commands = (await left()).map((link) => `link set ${link} master ${to}`);
  if (commands.length === 0) return;
  await ipBatch(commands, ['-force', '-n', hub]).catch(async (error: unknown) => {
    if ((await left()).length > 0) throw error;
  });
}

/**
 * Undoes delay faults. A delay fault moves its target's pods to an extra bridge, so this function moves the pods back
 * to the main bridge and deletes the extra bridges. Pass a bridge name as `only` to undo a single fault.
 */
export async function removeDelays(hub: string, only?: string): Promise<void> {
  const isDelay = (name = ''): boolean => (only === undefined ? name.startsWith(DELAY_PREFIX) : name === only);
  await replug(hub, (_, bridge) => isDelay(bridge), BRIDGE);
  for (const link of (await linksIn(hub)).keys()) if (isDelay(link)) await runIp(['-n', hub, 'link', 'delete', link]);
}

/**
 * Delays the target's traffic by moving its pods to a second bridge. A slow link connects that bridge to the main pod
 * bridge. Traffic between the moved pods is not delayed.
 */
export async function delay(target: NetworkTarget, delayMs: number): Promise<void> {
  const { host, network, scope, attempt } = target;
  const { hub } = network;
  const { inside, peer } = await endsOf(target);
  attempt.hold(inside.map(({ name }) => `the link of pod ${name}`));
  const bridge = DELAY_PREFIX + attempt.id;
  const [near, far] = [`${bridge}-near`, `${bridge}-far`];
  const relay = new Helper(runnableShim(host.directory.path), ['delay', namespaceFile(hub), near, far, delayMs]);
  attempt.onHeal(() => relay.stop());
  await relay.line();
  network.delays.set(attempt.id, delayMs);
  attempt.onHeal(() => network.delays.delete(attempt.id));
  let built = false;
  await network.follow(
    attempt,
    async (pods) => {
      const build = [
        `link add name ${bridge} up type bridge`,
        `link set ${near} master ${bridge}`,
        // A frame that a pod sent just before its move arrives here later. If the bridge learned from that frame, it
        // would look for the pod behind this port, and drop the pod's traffic.
        `link set ${near} type bridge_slave learning off`,
        `link set ${near} up`,
        `link set ${far} master ${BRIDGE} up`,
      ];
      if (!built) await ipBatch(build, ['-n', hub]);
      built = true;
      const links = new Set(pods.filter(({ pod }) => scope.includes(pod)).map(({ link }) => link));
      await replug(hub, (link, current) => links.has(link) && current === BRIDGE, bridge);
    },
    () => removeDelays(hub, bridge),
  );
  await allOf(
    pathsOf(inside, peer, 'both').map(async ({ pod, from, to }) => {
      const { arrived, fastestMs } = await network.probe(from, to, PROBES, EXTRA_WAIT_MS);
      if (arrived === 0) throw new Error(`no probe from ${from.name} reached ${to.name}`);
      const message = `the fastest probe from ${from.name} to ${to.name} took ${fastestMs} ms`;
      if (fastestMs < delayMs) throw new Error(message);
      attempt.saw('ProbeDelayed', pod.name, message, fastestMs);
    }),
  );
}
