import type { NodeInfo } from '../node-info.ts';
import type { PodInfo } from '../pod-info.ts';
import type { Filter, Verdict } from '../types.ts';

/**
 * A fast check for the common case in which the pod fits on the node. Unlike `shortage`, this function does not collect
 * reasons.
 */
function fits({ requests }: PodInfo, { podCount, maxPods, allocatable, requested }: NodeInfo): boolean {
  return (
    podCount < maxPods &&
    requests.extended === null &&
    (requests.milliCpu === 0 || requests.milliCpu <= allocatable.milliCpu - requested.milliCpu) &&
    (requests.memory === 0 || requests.memory <= allocatable.memory - requested.memory) &&
    (requests.ephemeral === 0 || requests.ephemeral <= allocatable.ephemeral - requested.ephemeral)
  );
}

/**
 * Returns the insufficient resources, or null if the pod fits. If a request exceeds the node's allocatable, the result
 * is marked unresolvable, because preemption cannot help.
 */
function shortage(pod: PodInfo, node: NodeInfo): Verdict | null {
  const { requests } = pod;
  const { allocatable, requested } = node;
  let reasons: string[] | null = null;
  let beyond = false;
  const check = (name: string, wanted: number, has: number, used: number): void => {
    if (wanted === 0 || wanted <= has - used) return;
    reasons ??= [];
    reasons.push(`Insufficient ${name}`);
    beyond ||= wanted > has;
  };
  if (node.podCount + 1 > node.maxPods) reasons = ['Too many pods'];
  check('cpu', requests.milliCpu, allocatable.milliCpu, requested.milliCpu);
  check('memory', requests.memory, allocatable.memory, requested.memory);
  check('ephemeral-storage', requests.ephemeral, allocatable.ephemeral, requested.ephemeral);
  if (requests.extended !== null) {
    for (const [name, wanted] of requests.extended) {
      check(name, wanted, allocatable.extended?.get(name) ?? 0, requested.extended?.get(name) ?? 0);
    }
  }
  return reasons === null ? null : { reasons, unresolvable: beyond };
}

/** The pod's requests must fit in the node's remaining allocatable, and the node must be below its pod limit. */
export const nodeResourcesFit: Filter = {
  name: 'NodeResourcesFit',
  prepare: (pod) => (node) => (fits(pod, node) ? null : shortage(pod, node)),
};
