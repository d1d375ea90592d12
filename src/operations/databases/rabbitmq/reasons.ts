import { reasons } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';

type Queue = { vhost: string; queue: string };
export const queue = (p: Queue): string => (p.vhost === '' ? p.queue : `queue ${p.queue} in virtual host ${p.vhost}`);

export const why = reasons({
  NotClustered: () => 'it is not a member of the cluster. Add it with rabbitmqctl join_cluster',
  BrokerBooting: () => 'it is booting',
  BrokerStopped: () => 'its rabbit application is stopped',
  InMaintenance: () => 'it is in maintenance mode. End that with rabbitmq-upgrade revive',
  ResourceAlarm: (p: { resource: string }) => `its ${p.resource} alarm blocks the publishers of all nodes`,
  DiskAlarm: (p: { node: string }) =>
    `${p.node} has a disk alarm, so it may crash and not start again. Free or grow its volume first`,
  QueueWithoutLeader: (p: Queue) => `${queue(p)} has no leader`,
  QueueReplicaDown: (p: Queue & { state: string }) => `its replica of ${queue(p)} is in state ${p.state}`,
  QueueReplicaRecovering: (p: Queue) => `its replica of ${queue(p)} is recovering its log`,
  QueueReplicaBehind: (p: Queue & { entries: number | null }) =>
    `its replica of ${queue(p)} is ${p.entries ?? 'an unknown number of'} entries behind`,
  QuorumCritical: (p: Queue & { left: number; replicas: number }) =>
    `without it ${queue(p)} would have ${p.left} of ${p.replicas} replicas in sync, which is no majority`,
  HostsClassicQueue: (p: Queue & { queues: number }) =>
    `it is the only node of ${counted(p.queues, 'classic queue')}, such as ${queue(p)}`,
  HostsReplicas: (p: { queues: number }) => `it still has replicas of ${counted(p.queues, 'queue')}`,
  NoNodeForReplica: (p: Queue & { replicas: number; nodes: number }) =>
    `${queue(p)} is declared with ${p.replicas} replicas, and ${counted(p.nodes, 'node')} would remain. ` +
    'Keep more members, or remove its replicas from this node with rabbitmq-queues shrink or rabbitmq-streams delete_replica',
  NotInMaintenance: () => 'it still accepts clients and new queues',
  Reviving: () => 'waiting for it to leave maintenance mode',
  NodeNotForgotten: (p: { node: string }) => `the cluster still lists ${p.node}`,
});
