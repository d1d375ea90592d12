import type { KnownLeader, PolicyStatus } from '../base/data-policy.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import { shortened } from '../base/text.ts';
import { whySplit } from '../members/health.ts';
import { responds } from '../members/verdicts.ts';
import { about, progress, type Statement } from './reasons.ts';
import { leaderAfter } from './roles.ts';

/** Whether the policy asked the member `from` to step down during that member's latest period as the leader. */
function wasRequested(from: string, { action, timeline = [] }: PolicyStatus): boolean {
  if (action?.member === from && (action.name === 'beforeStop' || action.name === 'drain')) return true;
  const last = timeline.findLast(
    ({ reason = '', params }) =>
      params?.from === from &&
      ['SwitchoverRequested', 'SwitchoverFailed', 'SwitchoverComplete', 'Failover'].includes(reason),
  );
  return last?.reason === 'SwitchoverRequested';
}

/**
 * Returns the leader of each shard, and an event for each leader that differs from the one in `status`. A member that
 * gained and lost the leadership between two observations goes unnoticed.
 */
export function leadersAfter(
  status: PolicyStatus,
  data: SetDataFacts,
): { readonly leaders: readonly KnownLeader[]; readonly events: readonly Statement[] } {
  const { leaders: before = status.leader === undefined ? [] : [status.leader] } = status;
  const shardOf = ({ shard }: { readonly shard?: string }) => (shard === undefined ? undefined : shortened(shard));
  // Forget a shard only if every member responded, because a shard whose members do not respond may still exist.
  const isComplete = data.members.every(responds);
  const shards = new Set([...data.members.filter(responds), ...(isComplete ? [] : before)].map(shardOf));
  const leaders: KnownLeader[] = [];
  const events: Statement[] = [];
  for (const shard of [...shards].sort()) {
    // Resharding can pass a shard's name on. A member that now leads another shard has not been replaced.
    const leadsAnother = ({ member }: KnownLeader): boolean =>
      data.members.some((each) => each.name === member && each.role === 'leader' && shardOf(each) !== shard);
    const last = before.find((each) => each.shard === shard && (shard === undefined || !leadsAnother(each)));
    const own = { ...data, members: data.members.filter((each) => shardOf(each) === shard) };
    // Keep the recorded leader during a split brain. A leader that still accepts writes has not been replaced.
    const leader = whySplit(own) === null ? leaderAfter(last, own) : last;
    if (leader === undefined) continue;
    const inShard = shard === undefined ? {} : { shard };
    leaders.push({ ...leader, ...inShard });
    if (last === undefined || last.member === leader.member) continue;
    const change = {
      from: last.member,
      to: leader.member,
      ...(leader.term !== undefined && { term: leader.term }),
      ...inShard,
    };
    const why = wasRequested(last.member, status)
      ? progress.SwitchoverComplete(change)
      : progress.Failover({ ...change, ...(status.permit?.member === last.member && { afterStop: true }) });
    events.push(about(leader.member, why));
  }
  return { leaders, events };
}
