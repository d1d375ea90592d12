import { SELF_FENCED } from '../../../api/shared/self-fencing.ts';
import { cause } from '../../base/cause.ts';
import { isUnreachable } from '../../base/facts/node-facts.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { setFacts } from '../../base/facts/set-facts.ts';
import { reason } from '../../base/reason.ts';

/** A member that may have been the leader is on an unreachable node, where it may still run, or start again. */
export const leaderMayReturn = cause({
  id: 'leader-may-return',
  kind: 'StatefulSet',
  applies(set, world) {
    const data = reportsOf(set, world);
    // With a quorum, a former leader cannot commit.
    if (data === undefined || data.votes || data.independent || !data.members.some(({ role }) => role)) return null;
    const leader = data.members.find(({ role }) => role === 'leader');
    const mayBePromoted = leader === undefined || leader.managed === true || (leader.term ?? 1) > 1;
    return setFacts(set, world).members.flatMap(({ name, pod }) => {
      const node = world.node(pod?.spec.nodeName);
      if (!mayBePromoted || node === undefined || !isUnreachable(node) || name === leader?.name) return [];
      if (node.spec.taints?.some(({ key }) => key === SELF_FENCED)) return [];
      return {
        severity: 'warning',
        says: reason(
          'LeaderMayReturn',
          { member: name, node: node.metadata.name, leader: leader?.name },
          (p) =>
            `if ${p.member} was the leader, the return of node ${p.node} can split the database: ${p.member} may then accept writes beside ${p.leader ?? 'a member that is promoted meanwhile'}. Keep clients from it until it follows the new leader`,
        ),
        rule: {
          text: 'A leader that was cut off does not know that it has been replaced. Writes that it accepts are lost when it rejoins.',
          source: 'docs/reference/why.md, members that keep data',
        },
      } as const;
    });
  },
});
