import { type Unknown, unknown } from '../../../base/fact.ts';
import {
  type DatabaseVerdict,
  type SoleCopies,
  soleCopiesOf,
  unless,
  type Writes,
} from '../../../base/member-facts.ts';
import type { Reason } from '../../../base/reason.ts';
import { server, cluster as why } from '../reasons.ts';
import { isAlone, isFailing, masterOf, mastersIn, type Node, replicasOf, SLOTS } from './nodes.ts';

/** `nodes` are the members that responded. A replica is unhealthy if it is more than `maxLag` bytes behind. */
export interface Cluster {
  readonly nodes: readonly Node[];
  readonly maxLag: number;
}

export function lagOf(node: Node, nodes: readonly Node[]): number | undefined {
  const master = masterOf(node, nodes);
  if (master === undefined || (master !== node && !node.linkUp)) return undefined;
  return Math.max(0, master.offset - node.offset);
}

export const whyRecovering = ({ loading, syncing }: Node): Reason | undefined =>
  loading ? why.LoadingDataset({}) : syncing ? why.FullSyncRunning({}) : undefined;

export function whyUnhealthy(node: Node, { nodes, maxLag }: Cluster): Reason | undefined {
  const recovering = whyRecovering(node);
  if (recovering !== undefined) return recovering;
  // Ask how each master sees this node, because only masters vote in a failover.
  for (const { name: by, view } of mastersIn(nodes)) {
    const entry = view.find(({ id }) => id === node.id);
    if (entry === undefined) return why.NotInCluster({ by });
    if (isFailing(entry)) return why.MarkedAsFailing({ by });
  }
  // A failed master makes every node report the cluster as down. In that case, ignore this node's cluster state, so
  // that the failure is attributed to the master.
  if (!node.stateOk && !node.view.some((entry) => entry.slots > 0 && isFailing(entry)))
    return why.ClusterStateFail({ assigned: node.view.reduce((sum, { slots }) => sum + slots, 0) });
  if (node.masterId === null) return undefined;
  if (!node.linkUp) return why.MasterLinkDown({});
  const bytes = lagOf(node, nodes);
  if (bytes === undefined) return why.MasterNotObserved({ master: node.masterId });
  return bytes > maxLag ? why.ReplicaBehind({ bytes }) : undefined;
}

const healthyReplicas = (master: Node, cluster: Cluster): readonly Node[] =>
  replicasOf(master, cluster.nodes).filter((replica) => whyUnhealthy(replica, cluster) === undefined);

/** The replica that should take over. A replica that will be neither removed nor restarted is preferred. */
export function successorOf(master: Node, cluster: Cluster): Node | undefined {
  const candidates = healthyReplicas(master, cluster).filter(({ leaving }) => !leaving);
  return candidates.find(({ outdated }) => !outdated) ?? candidates[0];
}

export function whyNotServed(nodes: readonly Node[]): Reason | undefined {
  const slots = SLOTS - nodes.reduce((sum, node) => sum + node.slots, 0);
  return slots > 0 ? why.SlotsNotServed({ slots }) : undefined;
}

export const whyMigrating = ({ name, open }: Node): Reason | undefined =>
  open.length > 0 ? why.SlotsMigrating({ member: name, slots: open.slice(0, 5) }) : undefined;

function whyNotStop(node: Node, cluster: Cluster): Reason | undefined {
  // A node must not stop during a slot migration. Before Valkey 8, the replica that takes over does not know of its
  // master's migrations.
  const objection = whyMigrating(node);
  if (objection !== undefined) return objection;
  const master = masterOf(node, cluster.nodes);
  if (master === undefined) return whyNotServed(cluster.nodes);
  if (master.slots === 0) return undefined;
  const next = master === node ? successorOf(node, cluster) : master;
  if (next === undefined) return why.SlotsWithoutReplica({ slots: node.slots });
  const left = healthyReplicas(master, cluster).filter((replica) => replica !== node && replica !== next).length;
  return left < next.minReplicas ? why.MinReplicasToWrite({ needed: next.minReplicas, left }) : undefined;
}

export function mayStop(node: Node, cluster: Cluster): DatabaseVerdict {
  const objection = whyNotStop(node, cluster);
  const downtimeOnly =
    objection?.reason === 'MinReplicasToWrite' ||
    (objection?.reason === 'SlotsWithoutReplica' && isAlone(node) && node.durable);
  return { ...unless(objection), ...(downtimeOnly && { downtimeOnly }) };
}

export function writesOf({
  stateOk,
  view,
  minReplicas: needed,
  goodReplicas: connected,
  writes,
}: Node): Writes | Unknown {
  if (!stateOk) return { refusal: why.ClusterStateFail({ assigned: view.reduce((sum, { slots }) => sum + slots, 0) }) };
  return connected < needed ? { refusal: server.RedisTooFewReplicas({ needed, connected }) } : writes;
}

export function soleCopiesOn(node: Node, { nodes }: Cluster): SoleCopies | Unknown {
  const { masterId, linkUp, slots, keys, ranges } = node;
  if (masterId !== null) return linkUp ? soleCopiesOf([]) : unknown('the link to its master is down');
  if (slots === 0 && keys > 0) return unknown(`it has ${keys} keys, but serves no slot`);
  return soleCopiesOf(
    replicasOf(node, nodes).some((each) => each.linkUp) ? [] : ranges.map((range) => `slots ${range}`),
  );
}
