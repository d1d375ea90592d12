import { reasons } from '../../base/reason.ts';
import { counted, listed } from '../../base/text.ts';

const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;

export const CASSANDRA_REASONS = reasons({
  CassandraQueryFailed: (p: { error: string }) => `the state of the Cassandra cluster is unknown: ${p.error}`,
  CassandraStarting: (p: { mode: string }) => `it is replaying its commit log or joining the ring (mode ${p.mode})`,
  CassandraNotInRing: (p: { address: string }) => `its address ${p.address} is not in the ring`,
  CassandraNotListening: (p: { address: string }) => `${p.address} does not accept CQL connections`,
  CassandraNotNormal: (p: { node: string; state: string; seenBy: string }) =>
    `nodetool status on ${p.seenBy} shows ${p.node} as ${p.state}, not UN`,
  CassandraSchemaDiffers: (p: { nodes: readonly string[] }) =>
    `the schema version of ${listed(p.nodes)} differs from that of the other nodes`,
  CassandraOwnsTokens: (p: { nodes: readonly string[] }) => `the ring still has ${listed(p.nodes)}`,
  CassandraNotRunning: (p: { member: string }) =>
    `${p.member} must run to be decommissioned; start it, or run nodetool removenode on another node`,
  CassandraTooFewNodes: (p: { keyspace: string; replicas: number; nodes: number }) =>
    `keyspace ${p.keyspace} has replication factor ${p.replicas}, and only ${counted(p.nodes, 'node')} would remain; lower the factor or scale back up`,
  CassandraLowFactor: (p: { keyspace: string; replicas: number }) =>
    `keyspace ${p.keyspace} has replication factor ${p.replicas}, so QUORUM requests fail without this node; raise the factor to 3, and run a repair`,
  CassandraTooFewRacks: (p: { keyspace: string; rack: string }) =>
    `it is the last node of rack ${p.rack}, and keyspace ${p.keyspace} would keep two replicas in one rack; shrink another rack`,
  CassandraNoSpace: (p: { node: string; needed: number; free: number }) =>
    `${p.node} may receive up to ${mebibytes(p.needed)} and has ${mebibytes(p.free)} free; expand its volume`,
  CassandraSpaceUnknown: (p: { node: string }) => `the load or free space of ${p.node} is unknown`,
  CassandraDecommissioning: (p: { unsent: number | null }) =>
    `decommissioning${p.unsent === null ? '' : `, ${mebibytes(p.unsent)} still to stream`}`,
  CassandraAbortingDecommission: (p: { member: string }) => `waiting for ${p.member} to restart and keep its tokens`,
  CassandraStreamingAgain: (p: { member: string }) =>
    `restarting ${p.member} to stream all its ranges again, because an earlier attempt did not finish`,
  CassandraAlreadyLeft: (p: { member: string }) =>
    `${p.member} has already left the ring, and its volume cannot rejoin; delete its claim and its pod, and it joins as a new node, or set scaleUp.join`,
  CassandraCleaningUp: (p: { member: string }) => `dropping the ranges that ${p.member} no longer owns`,
  CassandraNotBootstrapped: (p: { member: string }) =>
    `${p.member} took its tokens without streaming their data, as a seed does, so a cleanup could drop the last copies; run nodetool rebuild on it`,
  CassandraBootstrapInDoubt: (p: { member: string }) =>
    `${p.member} has restarted, and may have resumed its bootstrap without the latest writes, so a cleanup could drop their last copies; run nodetool repair --full on it and nodetool cleanup on the others, then override the step rebalance`,
  CassandraUpgradingSSTables: (p: { member: string }) => `rewriting the SSTables of ${p.member} in the new format`,
});
