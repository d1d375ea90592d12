const LINK = [
  'ReplicationDown',
  'KafkaMetadataBehind',
  'MysqlReceiverStopped',
  'GaleraMemberState',
  'MasterLinkDown',
  'MonitoredMasterDown',
  'MongoUnreachable',
  'EtcdNoLeader',
  'QueueReplicaDown',
  'ZooKeeperNoQuorum',
  'KafkaOutOfSync',
];
const LAG = [
  'MemberLagging',
  'ApplyLagging',
  'ReplicationPaused',
  'ReplicaBehind',
  'MysqlLagging',
  'MysqlApplierStopped',
  'GaleraMemberState',
  'MongoLagging',
  'EtcdLagging',
  'QueueReplicaBehind',
  'KafkaOutOfSync',
];
const SILENT = ['MemberStateUnknown'];

/** Each trouble, with the reason codes by which `perdure why` may name it. */
export const TROUBLES = {
  'stopped-link': LINK,
  'far-behind': LAG,
  'wrong-password': SILENT,
  'read-only': ['WritesRefused'],
  'hanging-member': [...SILENT, 'MongoUnreachable', 'MarkedAsFailing', 'KafkaOutOfSync', 'QueueReplicaDown'],
  'no-leader': [
    'NoLeader',
    'GaleraBootstrap',
    'MongoNoPrimary',
    'KafkaNoController',
    'QueueWithoutLeader',
    'EtcdNoLeader',
    'SlotsNotServed',
    'ClusterStateFail',
    'MonitoredMasterDown',
  ],
  'two-leaders': ['MultipleLeaders'],
  'empty-replica': [...LINK, 'IdentityDiffers', 'MemberRecovering', 'NoMasterMonitored', 'PatroniNotRunning'],
  'foreign-member': [
    'IdentityDiffers',
    'WrongUpstream',
    'MysqlErrantTransactions',
    'MysqlAheadOfSource',
    'MongoSeparateDatabases',
    'NotInCluster',
    'NotClustered',
    'SentinelMonitorsOther',
  ],
  'empty-leader': ['LeaderIdentityChanged', 'LeaderRewound', 'LeaderLostData', 'AheadOfLeader', 'IdentityDiffers'],
  'full-disk': ['VolumeFull', 'DiskFull'],
  'sole-copy': ['SoleCopies', 'OnlyCopy', 'HostsClassicQueue', 'GaleraLocalTables'],
} satisfies Record<string, readonly string[]>;

export type Trouble = keyof typeof TROUBLES;

export const CODES = { ...TROUBLES, down: ['ContainerCrashes', 'ContainerExits'] };
