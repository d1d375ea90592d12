import { reasons } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';

type Shard = { index: string; shard: number };
const shard = (p: Shard): string => `shard ${p.shard} of index ${p.index}`;

export const why = reasons({
  ClusterStateUnavailable: (p: { error: string }) => `no node can read the cluster state: ${p.error}`,
  WritesBlocked: (p: { block: string }) => `the cluster has the block "${p.block}"`,
  NodeNotJoined: () => 'it has not joined the cluster',
  ShardsInitializing: (p: { shards: number }) => `it is recovering ${counted(p.shards, 'shard')}`,
  OnlyStartedCopy: (p: Shard) => `it holds the only started copy of ${shard(p)}`,
  IndexWithoutReplica: (p: Shard) => `it holds ${shard(p)}, which has no replica. Set index.number_of_replicas`,
  CopyRecovering: (p: Shard) => `it holds ${shard(p)}, another copy of which is still recovering`,
  PrimaryUnassigned: (p: Shard) => `the primary of ${shard(p)} is not assigned`,
  ReplicaUnassigned: (p: Shard) => `it is not in the cluster, and a replica of ${shard(p)} has not been rebuilt`,
  VotingQuorumAtRisk: (p: { left: number; voters: number }) =>
    `without it only ${p.left} of ${p.voters} voting nodes would remain, too few to elect a master`,
  LastMasterEligible: () => 'no other master-eligible node remains',
  InVotingConfiguration: () => 'it is still in the voting configuration',
  HoldsShards: (p: { shards: number }) => `it still holds ${counted(p.shards, 'shard')}`,
  ShardCannotMove: (p: Shard & { decider: string; explanation: string }) =>
    `no remaining node can take ${shard(p)} (${p.decider}: ${p.explanation})`,
  ChangingSetting: (p: { setting: string }) => `changing ${p.setting}`,
  NodeStillListed: () => 'the cluster still lists it as a node',
});
