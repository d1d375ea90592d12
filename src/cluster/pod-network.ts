import { existsSync, readdirSync } from 'node:fs';
import { parsedObject } from '../base/json.ts';
import { podsIn, SharedNetwork } from '../node/runtimes/process/shared-network.ts';
import type { DataDirectory } from './data-directory.ts';
import type { NetworkMode } from './options.ts';

/** The names of the nodes that have run real pods in this data directory. */
export function nodesIn(directory: DataDirectory): string[] {
  const folder = directory.file('nodes');
  return existsSync(folder) ? readdirSync(folder) : [];
}

/** Opens the pod network of a data directory. Pods that survived the previous Perdure process keep their IPs. */
export async function openPodNetwork(
  directory: DataDirectory,
  mode: NetworkMode,
): Promise<Omit<ClusterNetwork, 'serviceRange'>> {
  const pods = new SharedNetwork(directory.instance, mode === 'namespace' ? 'namespaces' : mode);
  const left = nodesIn(directory).flatMap((node) => podsIn(directory.file('nodes', node)));
  for (const { ip } of left) pods.keep(ip);
  await pods.open();
  const uids = left.map(({ uid }) => uid);
  await pods.sweep(uids);
  return { pods, left: uids };
}

/** A cluster's pod network and Service IP range. */
export interface ClusterNetwork {
  readonly pods: SharedNetwork;
  /** In CIDR notation. */
  readonly serviceRange: string;
  /** The UIDs of the pods whose networking was set up by a previous Perdure process. */
  readonly left: readonly string[];
}

const KEPT = 'network.json';

/** The Service range that this data directory used before. Reusing it lets stored Services keep their IPs. */
export function keptServiceRange(directory: DataDirectory): string | null {
  const { serviceRange } = parsedObject<{ readonly serviceRange: string }>(directory.read(KEPT)) ?? {};
  return typeof serviceRange === 'string' ? serviceRange : null;
}

/** Opens the network of a cluster with real pods. Throws RuntimeError if it cannot be created. */
export async function openClusterNetwork(directory: DataDirectory, mode: NetworkMode): Promise<ClusterNetwork> {
  const { pods, left } = await openPodNetwork(directory, mode);
  const kept = pods.mode === 'loopback' ? null : keptServiceRange(directory);
  const serviceRange = await pods.serviceRange(kept);
  // A loopback range (in 127.0.0.0/8) is derived from the data directory, so it need not be stored.
  if (pods.mode !== 'loopback' && serviceRange !== kept) directory.write(KEPT, JSON.stringify({ serviceRange }));
  return { pods, serviceRange, left };
}
