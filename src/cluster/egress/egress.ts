import { existsSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { runNft } from '../../node/runtimes/process/firewall.ts';
import { ipBatch } from '../../node/runtimes/process/ip-command.ts';
import { BRIDGE, LINK_PREFIX, namespaceFile } from '../../node/runtimes/process/network-hub.ts';
import { runnableShim } from '../../node/runtimes/process/shim.ts';
import { tryOut } from '../../node/runtimes/process/tasks.ts';
import { outerAddresses } from '../addresses.ts';
import { Helper } from '../faults/helper.ts';
import type { ClusterNetwork } from '../pod-network.ts';
import { egressRules, hubCommands, RELAY_PORT } from './rules.ts';

const BRIDGE_FILTER = 'net/bridge/bridge-nf-call-iptables';

export interface Egress {
  stop(): Promise<void>;
}

async function prepareHub(hub: string, { pods, serviceRange }: ClusterNetwork): Promise<void> {
  const network = { gateway: pods.gateway, serviceRange, hostAddresses: outerAddresses().filter((one) => isIPv4(one)) };
  // Turn off br_netfilter in the hub, the network namespace of the pod bridge. Otherwise the egress rules would also
  // apply to pod-to-pod traffic. The host is not affected: this sysctl has been per namespace since Linux 5.3.
  if (existsSync(`/proc/sys/${BRIDGE_FILTER}`)) {
    const failure = tryOut([
      ['join', namespaceFile(hub)],
      ['sysctl', BRIDGE_FILTER, '0'],
    ]);
    if (failure !== null) throw new Error(failure);
  }
  // `hubCommands` adds a route that makes the hub treat every address as its own. Install the firewall rules before
  // that route, or the hub would briefly answer for every address.
  await runNft(namespaceFile(hub), egressRules(network));
  await ipBatch(hubCommands(BRIDGE, network), ['-n', hub]);
}

/**
 * Starts the egress relay, through which pods in their own network namespaces reach the same destinations as the host.
 * Throws if the host cannot run the relay. The relay exits when Perdure exits. All rules and routes are inside the hub
 * namespace, and disappear with that namespace.
 */
export async function openEgress(
  network: ClusterNetwork,
  directory: string,
  onFailure: (error: unknown) => void,
): Promise<Egress> {
  const hub = network.pods.link!;
  try {
    await prepareHub(hub, network);
    const relay = new Helper(runnableShim(directory), ['egress', namespaceFile(hub), RELAY_PORT, LINK_PREFIX]);
    await relay.line();
    let isStopping = false;
    // The relay prints only one line, so waiting for a second line detects the relay's exit.
    relay.line().catch((error: unknown) => isStopping || onFailure(error));
    return {
      stop() {
        isStopping = true;
        return relay.stop();
      },
    };
  } catch (error) {
    throw new Error(
      `cannot set up --egress: ${(error as Error).message}. It needs nft and the kernel's nft_tproxy module. Run "perdure doctor", or omit the flag.`,
      { cause: error },
    );
  }
}
