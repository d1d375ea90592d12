import { reasons } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';

const andOthers = (count: number): string => (count > 1 ? ` (and ${counted(count - 1, 'other partition')})` : '');
const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;

export const KAFKA_REASONS = reasons({
  KafkaQueryFailed: (p: { error: string }) => `the state of the Kafka cluster is unknown: ${p.error}`,
  KafkaNoController: (p: { seconds: number }) =>
    `no node that responds follows an active controller: their metadata logs have not grown for ${p.seconds} s`,
  KafkaLoadingLogs: (p: { id: number }) => `broker ${p.id} is loading or recovering its logs`,
  KafkaNotListening: (p: { id: number }) => `node ${p.id} does not accept connections yet`,
  KafkaMetadataBehind: (p: { id: number }) => `node ${p.id} has not caught up with the active controller`,
  KafkaNotRegistered: (p: { id: number }) => `broker ${p.id} is not registered in ZooKeeper, or does not respond`,
  KafkaOutOfSync: (p: { partition: string; count: number }) =>
    `it is not an in-sync replica of ${p.partition}${andOthers(p.count)}`,
  KafkaMinInSync: (p: { partition: string; inSync: number; minimum: number; count: number }) =>
    `partition ${p.partition} has ${counted(p.inSync, 'in-sync replica')} and min.insync.replicas is ${p.minimum}, so it cannot spare this broker${andOthers(p.count)}`,
  KafkaNoSpareReplica: (p: { partition: string; replicas: number; minimum: number; count: number }) =>
    `partition ${p.partition} has ${counted(p.replicas, 'replica')} and min.insync.replicas is ${p.minimum}, so it takes no writes until this broker is back${andOthers(p.count)}`,
  KafkaUnwritable: (p: { partition: string; inSync: number; minimum: number; count: number }) =>
    `partition ${p.partition} has ${p.inSync === 0 ? 'no leader' : `${counted(p.inSync, 'in-sync replica')} and min.insync.replicas is ${p.minimum}`}${andOthers(p.count)}`,
  KafkaLastInSync: (p: { partition: string; count: number }) =>
    `it is the last in-sync replica of ${p.partition}${andOthers(p.count)}`,
  KafkaQuorumAtRisk: (p: { voters: number; caughtUp: number; needed: number }) =>
    `the controller quorum needs ${p.needed} of its ${p.voters} voters, and only ${p.caughtUp} of the others have caught up`,
  KafkaSmallQuorum: (p: { voters: number }) =>
    `the controller quorum has ${counted(p.voters, 'voter')}, so it has no leader until this one is back`,
  KafkaHoldsReplicas: (p: { count: number }) => `it has replicas of ${counted(p.count, 'partition')}`,
  KafkaStillVoter: (p: { id: number }) => `node ${p.id} is a voter of the controller quorum`,
  KafkaStaticVoter: (p: { id: number }) =>
    `node ${p.id} is in controller.quorum.voters, and a voter cannot leave a static quorum; scale back up`,
  KafkaStaticQuorum: (p: { id: number }) =>
    `node ${p.id} is a controller, and a static quorum cannot get another voter; scale back, and add brokers instead`,
  KafkaOtherReassignment: () => 'a reassignment that the policy did not start is running; wait for it, or cancel it',
  KafkaOtherThrottle: () =>
    'a broker has a replication throttle that the policy did not set, and would overwrite; remove it with kafka-configs.sh',
  KafkaRemovingThrottles: () => 'removing the replication throttles',
  KafkaLastVoter: (p: { id: number }) => `node ${p.id} is the only voter of the controller quorum; scale back up`,
  KafkaAutoJoin: (p: { id: number }) =>
    `node ${p.id} would rejoin the quorum at once; turn off controller.quorum.auto.join.enable first`,
  KafkaUnknownNode: (p: { ids: readonly number[] }) =>
    `it does not report its node ID, and the cluster still depends on node ${p.ids.join(', ')}; start it, or reassign the partitions yourself`,
  KafkaTooFewBrokers: (p: { partition: string; replicas: number; brokers: number }) =>
    `partition ${p.partition} has ${counted(p.replicas, 'replica')}, and only ${counted(p.brokers, 'running broker')} would remain; add a broker or lower the replication factor`,
  KafkaTooFewRacks: (p: { partition: string; rack: string }) =>
    `no remaining broker can replace rack ${p.rack} for partition ${p.partition}; add a broker there, or reassign the partition yourself`,
  KafkaPartitionOffline: (p: { partition: string }) =>
    `partition ${p.partition} has no leader to copy from; start one of its replicas`,
  KafkaNoSpace: (p: { id: number; needed: number; free: number }) =>
    `broker ${p.id} needs ${mebibytes(p.needed)} for the moved partitions and has ${mebibytes(p.free)} free; expand its volume`,
  KafkaMovingPartitions: (p: { count: number }) => `${counted(p.count, 'partition')} still to reassign`,
  KafkaChangingQuorum: (p: { id: number }) => `waiting for the controller quorum to record the change for node ${p.id}`,
  KafkaElectingLeaders: (p: { count: number }) =>
    `${counted(p.count, 'partition')} still to return to the preferred leader`,
});
