import { reasons } from '../../operations/base/reason.ts';

type None = Record<string, never>;
type Down = { leader: string };

const isDown = ({ leader }: Down): string => `the leader ${leader} is down`;

/** Why a simulated database accepts no writes. */
export const outage = reasons({
  NoLeaderElected: (_: None) => 'there is no leader',
  LeaderDown: isDown,
  AllMembersDown: (p: Down) => `${isDown(p)}, and no other member is running`,
  NoElectionQuorum: (p: Down & { running: number; voters: number }) =>
    `${isDown(p)}, and ${p.running} of ${p.voters} voters cannot elect another`,
  FollowersTooFarBehind: (p: Down) => `${isDown(p)}, and the followers are too far behind to take over`,
  SwitchoverInProgress: (_: None) => 'a switchover is in progress',
  NoWriteQuorum: (p: { acknowledging: number; voters: number }) =>
    `only ${p.acknowledging} of ${p.voters} voters can acknowledge writes`,
  NoSynchronousFollower: (_: None) => 'no follower can acknowledge writes',
});
