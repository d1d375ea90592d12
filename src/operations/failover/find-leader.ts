// Finds the member that a workload starts as its leader, if Perdure may fail that database over.
import { controllerOf } from '../../client/meta.ts';
import { setsOf } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import type { ServerReport } from '../databases/standby-driver.ts';
import { failoverManagerOf } from '../members/recognize.ts';
import { nameOf } from '../workload/objects.ts';
import { type Database, memberNamed, type PlacedMember } from './database.ts';
import { ask, type Reach } from './observe.ts';
import { failover } from './reasons.ts';

export function whyUnsupported({ profile, members }: Database): Reason {
  if (members.length === 0) return failover.DatabaseStopped({});
  return failover.NotSupported({ profile: profile?.name ?? '(none)' });
}

/** The members are asked only before the first record. */
export async function findLeader(reach: Reach): Promise<PlacedMember | Reason> {
  const { database } = reach;
  const { members, policy, profile } = database;
  const [manager] = members.flatMap(({ set }) => failoverManagerOf(set, profile.name) ?? controllerOf(set)?.kind ?? []);
  if (manager !== undefined) return failover.ManagedElsewhere({ manager });
  const recorded = memberNamed(database, policy.status?.failover?.leader);
  if (recorded !== undefined) return recorded;
  const answers = await Promise.all(members.map((member) => ask(reach, member).ended));
  const leaders = members.filter((_, index) => (answers[index] as ServerReport).role === 'leader');
  const own = leaders.filter(({ set }) => setsOf(policy).includes(nameOf(set)));
  const [leader, rival] = own.length > 0 ? own : leaders;
  const error = answers.find((answer) => answer instanceof Error)?.message;
  if (leader === undefined || rival !== undefined)
    return failover.NoSingleLeader({ leaders: leaders.map(({ name }) => name), error });
  if (own.length === 0) return failover.OtherPolicy({ set: nameOf(leader.set) });
  return leader.isFirst ? leader : failover.LeaderNotFirst({ member: leader.name });
}
