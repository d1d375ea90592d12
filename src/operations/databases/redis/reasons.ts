import { reasons } from '../../base/reason.ts';

export const server = reasons({
  RedisCannotPersist: () => 'it cannot save to disk, and answers MISCONF. Check its volume and its log',
  RedisLogMissing: (p: { member: string }) =>
    `the append-only files of ${p.member} are missing or cut short, so a restart would lose its data. Run BGREWRITEAOF first, with its directory in place`,
  RedisOutOfMemory: (p: { maxmemory: number }) =>
    `it has reached maxmemory (${p.maxmemory} bytes) and can evict nothing`,
  RedisTooFewReplicas: (p: { needed: number; connected: number }) =>
    `min-replicas-to-write is ${p.needed}, and it has ${p.connected}`,
  TemplateEnablesAof: () =>
    'the new template turns appendonly on, and it would start empty without that file. First run CONFIG SET appendonly yes on it',
  TemplateChangesFile: () =>
    'with the new template it would load another file than it writes now, and could start empty. Save its data to that file first',
  MaxMemoryBelowUse: (p: { maxmemory: string }) =>
    `it would start with maxmemory ${p.maxmemory}, which is less than it uses, and evict keys or refuse writes. Correct its configuration, or apply that limit with CONFIG SET first`,
  ReplicaOverMaxMemory: (p: { maxmemory: number; used: number }) =>
    `it holds ${p.used} bytes, and its maxmemory is ${p.maxmemory}, so it would evict keys or refuse writes if it were promoted. Raise that limit to its master's`,
  RoleNotConfigured: (p: { master: string }) =>
    `it would restart in another role, because its command line names ${p.master} as the master. Fail back, or correct the template and override`,
  SentinelSilent: () => "its Sentinel does not answer on port 26379 with the server's password",
});

const aboutCopy = (path: string): string =>
  `To put them back, run "touch ${path}/put-back" there. To go on without them, delete that directory`;

export const cluster = reasons({
  LoadingDataset: () => 'it is loading its data set',
  FullSyncRunning: () => 'it is copying the data set of its master',
  NotInCluster: (p: { by: string }) => `${p.by} does not know it. Add it with CLUSTER MEET, or set scaleUp.join`,
  MarkedAsFailing: (p: { by: string }) => `${p.by} cannot reach it on the cluster bus`,
  ClusterStateFail: (p: { assigned: number }) =>
    `it reports cluster_state:fail, with ${p.assigned} of 16384 slots assigned`,
  MasterLinkDown: () => 'the link to its master is down',
  MasterNotObserved: (p: { master: string }) => `its master ${p.master} is not among the members that respond`,
  ReplicaBehind: (p: { bytes: number }) => `it is ${p.bytes} bytes behind its master`,
  SlotsWithoutReplica: (p: { slots: number }) =>
    `it serves ${p.slots} slots and has no healthy replica that could take over`,
  MinReplicasToWrite: (p: { needed: number; left: number }) =>
    `its shard would have ${p.left} replicas, and min-replicas-to-write is ${p.needed}`,
  SlotsMigrating: (p: { member: string; slots: number[] }) =>
    `${p.member} is migrating slot ${p.slots.join(', ')}. If no resharding is running, run redis-cli --cluster fix`,
  SlotsNotServed: (p: { slots: number }) => `${p.slots} slots are not served by a member that responds`,
  FailingOver: (p: { to: string }) => `waiting for ${p.to} to take over its slots`,
  TooFewShards: (p: { shards: number; slots: number }) =>
    `the ${p.slots} slots of its shard would lose their last replica or master, no replica is spare, and moving them would ` +
    `leave ${p.shards} masters, too few for a failover. Keep more members`,
  NoShardForSlots: (p: { slots: number }) =>
    `no replicated shard with a remaining master can take the ${p.slots} slots of its shard. Fail over to members that remain`,
  MaxMemoryTooLow: (p: { bytes: number }) =>
    `the remaining masters cannot take ${p.bytes} bytes within their maxmemory. Raise it, or keep more members`,
  MovingSlots: (p: { slots: number; from: string }) => `${p.slots} slots are still to be moved from ${p.from}`,
  ReassigningReplica: (p: { replica: string; master: string }) => `waiting for ${p.replica} to replicate ${p.master}`,
  NodeNotEmpty: () => 'it has keys or slots, or knows the nodes of another cluster. Only an empty node is added',
  MeetingNode: () => 'waiting for the cluster to meet it',
  NewShardFull: (p: { master: string }) => `${p.master} cannot take more slots within its maxmemory. Raise it`,
  SlotTooLarge: (p: { slot: number; bytes: number; master: string }) =>
    `slot ${p.slot} has ${p.bytes} bytes, which ${p.master} cannot take within its maxmemory. Raise it`,
  CopyingFunctions: (p: { master: string }) => `copying the function libraries to ${p.master}`,
  FunctionsMissing: (p: { master: string; from: string; libraries: string[] }) =>
    `${p.master} lacks the function libraries ${p.libraries.join(', ')} of ${p.from}, whose slots it is to take. Load them`,
  UsersMissing: (p: { member: string; users: string[] }) =>
    `${p.member} lacks the ACL users ${p.users.join(', ')}, so their clients would lose the slots that move to it. Create them`,
  UsersUnknown: (p: { member: string; error: string }) =>
    `the ACL users of ${p.member} are unknown: ${p.error}. Grant +acl|users to the user that Perdure logs in as`,
  SavingMovedKeys: () => 'waiting until the moved keys are on the disks of their new master and its replicas',
  CheckingMovedKeys: () => 'one end of a move has restarted or failed over, so the keys of its batch are checked',
  PuttingKeysBack: () => 'putting back the keys that are missing, as requested',
  MovedKeysInDoubt: (p: { absent: number; member: string; path: string }) =>
    `one end of a move has restarted or failed over, and ${p.absent} keys that it may have lost are absent. Clients have also deleted keys meanwhile, and any of those among them would return too. They have a copy on ${p.member}. ${aboutCopy(p.path)}`,
  MovedKeysMissing: (p: { missing: number; member: string; path: string }) =>
    `at least ${p.missing} keys are missing from the slots that moved last, and no client has deleted them. Check the target's log and evicted_keys. They have a copy on ${p.member}. ${aboutCopy(p.path)}`,
  ShardSplit: (p: { member: string }) => `${p.member} was failed over, and is handing its last slots to its successor`,
  SourceSilent: (p: { id: string }) =>
    `node ${p.id} stopped responding while its slots were moving, and may have the only copy of some keys. Start it again`,
  MovedKeysOutdated: (p: { member: string; path: string }) =>
    `the target of a move may lack keys, and their copy on ${p.member} is more than an hour old. ${aboutCopy(p.path)}`,
  FillingShards: (p: { slots: number }) => `${p.slots} slots are still to be moved to the new shards`,
  StillKnown: (p: { by: string }) => `${p.by} still lists it in CLUSTER NODES`,
  RejoiningCluster: () => 'waiting for it to rejoin the cluster',
});

export const sentinel = reasons({
  SentinelInTilt: () => 'it is in TILT mode',
  NoMasterMonitored: () => 'it monitors no master',
  SentinelsNotDiscovered: (p: { master: string; missing: string[] }) =>
    `it has not discovered ${p.missing.join(', ')} for master ${p.master}`,
  OnlySentinel: (p: { master: string }) => `no remaining Sentinel monitors master ${p.master}`,
  SentinelMonitorsOther: (p: { master: string; address: string; expected: string }) =>
    `it has master ${p.master} at ${p.address}, but the other Sentinels have it at ${p.expected}`,
  ReplicasNotDiscovered: (p: { master: string }) => `it has not discovered the replicas of master ${p.master}`,
  SentinelEpochOutdated: (p: { master: string; epoch: number; latest: number }) =>
    `it has configuration epoch ${p.epoch} for master ${p.master}, but the latest is ${p.latest}`,
  MonitoredMasterDown: (p: { master: string }) => `master ${p.master} is down or being failed over`,
  SentinelQuorumAtRisk: (p: { master: string; left: number; needed: number }) =>
    `without it ${p.left} Sentinels would remain, and a failover of master ${p.master} needs ${p.needed}`,
  ResettingSentinel: (p: { member: string }) => `waiting for ${p.member} to rediscover its peers after SENTINEL RESET`,
});
