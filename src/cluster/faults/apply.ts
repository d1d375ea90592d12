import type { NodeFailures } from '../node-failures.ts';
import { type Attempt, Refusal } from './attempt.ts';
import { delay } from './delay.ts';
import { fillDisks, slowDisks, stallDisks } from './disk-faults.ts';
import type { Fault } from './fault.ts';
import type { FaultNetwork } from './fault-network.ts';
import type { FaultHost, RealHost } from './host.ts';
import { losePackets, type NetworkTarget, partition, refuseHostNetwork } from './network-faults.ts';
import { failNodes, proveDisconnected, requireHealthy } from './node-faults.ts';
import { cutPower, volumesOnNodes } from './power.ts';
import { kill, pause } from './process-faults.ts';
import type { RunningPod, Scope } from './scope.ts';
import { requireLoop } from './volume.ts';

export interface Application {
  readonly host: FaultHost;
  /** Null if pods have no network namespaces. */
  readonly network: FaultNetwork | null;
  readonly failures: NodeFailures;
  readonly scope: Scope;
  /** The other side of a partition. */
  readonly from: Scope | undefined;
  readonly pods: readonly RunningPod[];
  readonly attempt: Attempt;
}

function networkTarget({ host, network, scope, attempt }: Application): NetworkTarget {
  if (host.real === null || network === null) throw new Error('pods have no network namespaces');
  return { host: { ...host, ...host.real } satisfies RealHost, network, scope, attempt };
}

async function powerOff(application: Application): Promise<void> {
  const { host, network, scope, attempt } = networkTarget(application);
  const { nodes } = scope;
  requireHealthy(host, application.failures, nodes);
  await refuseHostNetwork(host, scope);
  const { all: volumes, shared } = await volumesOnNodes(host, nodes);
  requireLoop(volumes);
  if (shared[0] !== undefined)
    throw new Refusal('Conflict', `volume ${shared[0].name} is also in use on another node. Include that node.`);
  attempt.requireFree(volumes.map(({ resource }) => resource));
  // Annotate the nodes as failed even if `cutPower` throws, because they end up powered off either way. Healing depends
  // on the annotation: removing it is what boots a node.
  await cutPower(host, network, { nodes, volumes }, attempt).finally(() =>
    failNodes(host, application.failures, { nodes, failure: 'power-off' }, attempt),
  );
}

/**
 * Applies a fault and verifies its effect. The host must support the fault. A thrown Refusal means that nothing was
 * changed. After any other error, the fault may be partly applied.
 */
export async function apply(fault: Fault, application: Application): Promise<void> {
  const { host, failures, scope, from, pods, attempt } = application;
  switch (fault.kind) {
    case 'power-off':
      return powerOff(application);
    case 'cut-off':
      requireHealthy(host, failures, scope.nodes);
      return failNodes(host, failures, { nodes: scope.nodes, failure: 'cut-off' }, attempt);
    case 'partition':
      await partition(networkTarget(application), from, fault.direction ?? 'both');
      if (from !== undefined) return;
      // Without `from`, the target is cut off from everything, so its node agents lose the API server. That holds even
      // for a one-way partition, because a connection needs both directions.
      attempt.onHeal(failures.partition(scope.nodes));
      return proveDisconnected(host, scope.nodes, attempt);
    case 'kill':
      return kill(host, pods, fault.container, attempt);
    case 'pause':
      return pause(host, pods, fault.container, attempt);
    case 'disk-full':
      return fillDisks(host, pods, attempt);
    case 'disk-slow':
      return slowDisks(host, scope, fault.iops, attempt);
    case 'disk-stall':
      return stallDisks(host, pods, attempt);
    case 'packet-loss':
      return losePackets(networkTarget(application), fault.percent);
    case 'delay':
      return delay(networkTarget(application), fault.delayMs);
  }
}
