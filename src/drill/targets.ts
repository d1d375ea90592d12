import type { Fault } from '../cluster/faults/fault.ts';
import { OperationError } from '../operations/base/context.ts';
import { listed } from '../operations/base/text.ts';
import type { FaultStep, Target } from './scenario.ts';

export interface Placement {
  readonly namespace: string;
  readonly nodes: readonly { readonly name: string; readonly zone: string }[];
  /** The database's members. */
  readonly members: readonly { readonly name: string; readonly node: string; readonly leads: boolean }[];
  /** Every pod of the namespace. */
  readonly pods: readonly { readonly name: string; readonly node: string }[];
}

/**
 * Resolves `all`, `leader`, `follower` or a pod name to pods. In a database without a leader, `leader` is the first
 * member and `follower` the last.
 */
function podsNamed(name: string, { members, pods }: Placement): Placement['pods'] {
  const leader = members.find(({ leads }) => leads) ?? members[0];
  if (name === 'all') return members;
  if (name === 'leader') return leader === undefined ? [] : [leader];
  if (name === 'follower') return members.filter((member) => member !== leader && !member.leads).slice(-1);
  return pods.filter((pod) => pod.name === name);
}

/** Resolves a target such as `leader` to the current pod or node names. Throws OperationError if nothing matches. */
export function resolveTarget({ scope, name }: Target, placement: Placement): readonly string[] {
  const { nodes, members } = placement;
  const pods = podsNamed(name, placement);
  const hosts = nodes.filter(
    (node) => name === 'all' || node.name === name || pods.some((pod) => pod.node === node.name),
  );
  const inZone = nodes.filter(({ zone }) => zone === name || hosts.some((host) => host.zone === zone));
  const found = { pod: pods, node: hosts, zone: inZone }[scope];
  if (found.length > 0) return found.map((each) => each.name);
  if (name === 'follower') throw new OperationError('the scenario names a follower, but the database has none.');
  const known = {
    pod: members.map((each) => each.name),
    node: nodes.map((each) => each.name),
    zone: nodes.map((each) => each.zone),
  };
  throw new OperationError(
    `there is no ${scope} "${name}". Use leader, follower, all, or one of ${listed(known[scope], 8)}.`,
  );
}

export function faultOf(step: FaultStep, placement: Placement): Fault {
  const names = resolveTarget(step.target, placement);
  const target =
    step.target.scope === 'pod' ? { pods: names.map((name) => `${placement.namespace}/${name}`) } : { nodes: names };
  switch (step.do) {
    case 'power-off':
      return { kind: step.do, target: { nodes: names } };
    case 'partition':
      return { kind: step.do, target, direction: step.direction };
    case 'disk-slow':
      return { kind: step.do, target, iops: step.iops };
    case 'packet-loss':
      return { kind: step.do, target, percent: step.percent };
    case 'delay':
      return { kind: step.do, target, delayMs: step.delayMs };
    default:
      return { kind: step.do, target };
  }
}
