import { reasons } from '../../base/reason.ts';
import { counted, listed } from '../../base/text.ts';

type None = Record<string, never>;

export const mongo = reasons({
  MongoNotInReplicaSet: (_: None) =>
    'it is not in the replica set configuration; add it with rs.add(), or set scaleUp.join',
  MongoStillInReplicaSet: (p: { host: string }) => `it is still in the replica set configuration as ${p.host}`,
  MongoMemberUnidentified: (_: None) =>
    'it does not respond, and its name in the replica set configuration is unknown; remove it with rs.remove()',
  MongoCannotJoin: (p: { state: string }) =>
    `its state is ${p.state}, but only a server that runs with --replSet and has no configuration can be added`,
  MongoNoModel: (_: None) =>
    'its host name and role do not follow from those of the other members of its StatefulSet; add it with rs.add()',
  MongoVoteChangesWriteConcern: (_: None) =>
    'its vote would change the implicit default write concern, which MongoDB refuses; set a default with setDefaultRWConcern',
  MongoMemberState: (p: { state: string }) => `its replica set state is ${p.state}`,
  MongoUnreachable: (p: { primary: string }) => `the primary ${p.primary} cannot reach it`,
  MongoNoPrimary: (_: None) => 'the replica set has no primary that responds',
  MongoStalePrimary: (p: { term: number; newest: number }) =>
    `it is the primary of term ${p.term}, but another member has seen term ${p.newest}`,
  MongoSeparateDatabases: (_: None) => 'the members do not all belong to one replica set; compare rs.conf() on each',
  MongoLagging: (p: { lag: number; maxLag: number }) =>
    `it is ${counted(p.lag, 'second')} behind the primary, and rollout.maxLag is ${p.maxLag}`,
  MongoElectionMajority: (p: { remaining: number; voters: number; majority: number }) =>
    `without it ${p.remaining} of ${counted(p.voters, 'voter')} would be up, and a primary needs ${p.majority}`,
  MongoWriteMajority: (p: { remaining: number; majority: number; unavailable: readonly string[] }) =>
    `without it ${counted(p.remaining, 'member')} could acknowledge writes, and the write concern needs ${p.majority}${p.unavailable.length === 0 ? '' : ` (behind or down: ${listed(p.unavailable)})`}`,
  MongoWritesLocked: (p: { command: string }) => `${p.command} has stopped them`,
  MongoWriteConcernUnmet: (p: { up: number; needed: number }) =>
    `the default write concern needs ${counted(p.needed, 'member')}, and ${p.up} can acknowledge`,
  MongoNoSuccessor: (_: None) => 'it is the primary, and no other member is electable and caught up',
  MongoStandalone: (_: None) => 'it is a standalone server, so no other member has its data',
  MongoSteppingDown: (p: { successor: string }) => `it is stepping down in favor of ${p.successor}`,
  MongoReconfiguring: (_: None) => 'the new replica set configuration has not reached a majority yet',
});
