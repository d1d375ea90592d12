import { reasons } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';

export const ETCD_REASONS = reasons({
  EtcdMembersUnknown: (p: { error: string }) => `the member list is unknown: ${p.error}`,
  EtcdNoLeader: (p: { member: string }) => `${p.member} does not follow a leader of the newest term`,
  EtcdNotMember: (p: { member: string }) => `${p.member} is not in the member list`,
  EtcdCorrupt: (p: { member: string }) => `${p.member} has raised the CORRUPT alarm`,
  EtcdAlarm: (p: { alarm: string }) => `the ${p.alarm} alarm is raised; see etcdctl alarm list`,
  EtcdLagging: (p: { lag: number }) => `it is ${counted(p.lag, 'entry', 'entries')} behind the leader`,
  EtcdQuorumAtRisk: (p: { voters: number; caughtUp: number; needed: number }) =>
    `the quorum is ${p.needed} of ${p.voters} voters, and only ${p.caughtUp} of the others are healthy`,
  EtcdStillMember: (p: { member: string }) => `${p.member} is still in the member list`,
  EtcdMemberUnidentified: (p: { member: string }) =>
    `${p.member} does not respond, and its ID is unknown; remove it with etcdctl member remove`,
  EtcdNotStarted: (p: { member: string }) =>
    `${p.member} is in the member list, but has not started with it. Its next restart may take up to five minutes`,
  EtcdJoinSettingsIgnored: (p: { configMap: string }) =>
    `it has not joined by itself, and would not get its member list from the policy. Scale back, make the optional ConfigMap ${p.configMap} the last envFrom, and move ETCD_INITIAL_CLUSTER and ETCD_INITIAL_CLUSTER_STATE to an earlier one`,
  EtcdPeerUrlUnknown: (p: { member: string }) =>
    `the flags and variables of ${p.member} do not give its name and initial-advertise-peer-urls`,
  EtcdVoterWithoutPod: (p: { member: string; id: string }) =>
    `${p.member} has no pod, but still counts towards the quorum. Scale up to include it, or run etcdctl member remove ${p.id}`,
  EtcdMovingLeader: (p: { to: string }) => `moving the leadership to ${p.to}`,
  EtcdAlreadyRemoved: (p: { member: string }) =>
    `${p.member} has already been removed from the member list; add it with etcdctl member add, and start it on an empty volume, or set scaleUp.join`,
});
