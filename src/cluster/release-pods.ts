import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { MessageChannel } from 'node:worker_threads';
import { systemClock } from '../base/clock.ts';
import { ImageCatalog } from '../node/images/catalog.ts';
import { ProcessRuntime } from '../node/runtimes/process/process-runtime.ts';
import { detectSupport } from '../node/runtimes/process/support.ts';
import type { DataDirectory } from './data-directory.ts';
import { releaseDisks } from './faults/recover.ts';
import { keptServiceRange, nodesIn, openPodNetwork } from './pod-network.ts';

/**
 * Cleans up pods that outlived a killed control plane: kills their processes, which releases their mounts, and removes
 * the network namespaces, the bridge and the cgroups. Call this before deleting the pods' directories. Throws if a pod
 * cannot be stopped.
 */
export async function releasePods(directory: DataDirectory): Promise<void> {
  const nodes = nodesIn(directory).filter((node) => existsSync(directory.file('nodes', node, 'sandboxes')));
  if (nodes.length === 0) return;
  await releaseNodes(directory, nodes);
}

/** Like `releasePods`, but only for the given nodes. The pod network is removed even if `nodes` is empty. */
export async function releaseNodes(directory: DataDirectory, nodes: readonly string[]): Promise<void> {
  // The container runtimes do not keep Node.js running, so the process could exit while it waits for the cleanup. An
  // open MessagePort prevents that without a timer.
  const { port1: hold } = new MessageChannel();
  hold.ref();
  try {
    // Thaw any volume that a disk fault left frozen, because a process that is blocked on one cannot be killed.
    await releaseDisks(directory);
    await removeNodes(directory, nodes);
  } finally {
    hold.close();
  }
}

async function removeNodes(directory: DataDirectory, nodes: readonly string[]): Promise<void> {
  const support = detectSupport();
  const { pods: network } = await openPodNetwork(directory, 'auto');
  await network.serviceRange(keptServiceRange(directory));
  for (const node of nodes) {
    const runtime = new ProcessRuntime({
      clock: systemClock,
      catalog: new ImageCatalog([]),
      directory: directory.file('nodes', node),
      dataDirectory: directory.path,
      instance: join(directory.instance, 'nodes', node),
      network,
      support,
    });
    await runtime.start(() => undefined);
    const { sandboxes, containers } = await runtime.list();
    const pods = new Set([...sandboxes.map((sandbox) => sandbox.uid), ...containers.map((one) => one.podUid)]);
    await Promise.all([...pods].map((uid) => runtime.removeSandbox(uid)));
    // Pods that were stopped but not deleted still have their memory-backed volumes mounted.
    runtime.memoryVolumes?.unmountBelow(directory.file('nodes', node, 'pods'));
    await runtime.close();
  }
  await network.close();
}
