import type { Reason } from '../base/reason.ts';
import { electsLeader } from '../databases/failover.ts';
import { failoverManagerOf } from '../members/recognize.ts';
import { canSwitchOver } from './gates.ts';
import { gate } from './reasons.ts';
import { leadersOf, type PolicySnapshot } from './snapshot.ts';

/**
 * Returns a reason if a restart could undo a manual failover, and otherwise null. Where the database does not elect its
 * leader, startup scripts often make the first member the leader. If another member leads now, a restart may therefore
 * leave two leaders.
 */
export function whyRolesMayRevert(snapshot: PolicySnapshot): Reason | null {
  const { data, facts, profile } = snapshot;
  const [first = '', ...rest] = facts.members.map(({ name }) => name);
  const [leader = '', second] = leadersOf(snapshot);
  const isElected =
    data?.votes || data?.verdicts || canSwitchOver(leader, snapshot) || electsLeader(facts.set, profile?.name);
  if (isElected || data?.independent || second !== undefined || !rest.includes(leader)) return null;
  const manager = failoverManagerOf(facts.set, profile?.name);
  return manager ? gate.RolesManagedElsewhere({ leader, manager }) : gate.RolesChangedByHand({ leader, first });
}
