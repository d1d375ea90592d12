import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import { MANAGED } from '../databases/day-two.ts';
import { whyUnique } from '../members/health.ts';
import { lossIdOf, whyDataLost } from '../members/history.ts';
import { isEmpty, whyDiverged } from '../members/lineage.ts';

type Choice =
  | { readonly leader: MemberFacts; readonly warning?: string; readonly lossId?: string }
  /** `mayPass` is true if the refusal may be temporary, because a member did not answer or may be resyncing. */
  | { readonly refusal: string; readonly mayPass: boolean; readonly areFollowers?: boolean };

/**
 * A database's driver reports these reason codes when a follower might have transactions that the leader lacks. A
 * single stray write to a follower can trigger them, so they cause only a warning and do not block the backup.
 */
const HAS_MORE = MANAGED.flatMap(({ aheadReasons = [] }) => aheadReasons);

export const hasMore = ({ healthy }: MemberFacts): boolean => HAS_MORE.includes(healthy?.why?.reason ?? '');
const firstLine = (text: string): string => text.trim().split('\n')[0] ?? '';
const stateOf = ({ name, role, silent }: MemberFacts): string =>
  role === null ? `${name}: ${firstLine(silent ?? 'it reports no role')}` : `${name} is a ${role}`;

/**
 * Chooses the member to back up, which must be the only leader. Refuses if another member has seen a later term. If a
 * follower has data that the leader lacks, the result is a refusal or a warning.
 */
export function chooseSource(data: SetDataFacts): Choice {
  const { members } = data;
  const leaders = members.filter(({ role }) => role === 'leader');
  const unknown = members.filter(({ role }) => role === null);
  const [leader] = leaders;
  const mayPass = unknown.length > 0;
  if (members.length === 0) return { refusal: 'no member is running', mayPass };
  if (leader === undefined) {
    const hint = mayPass ? '' : '; if they replicate from another StatefulSet, back up that one';
    return {
      refusal: `no leader was found (${members.map(stateOf).join('; ')})${hint}`,
      mayPass,
      ...(!mayPass && { areFollowers: true }),
    };
  }
  if (leaders.length > 1)
    return { refusal: `${leaders.map(({ name }) => name).join(' and ')} each report being the leader`, mayPass };
  const later = members.find(({ term }) => (term ?? 0) > (leader.term ?? 0));
  if (later !== undefined)
    return {
      refusal: `${leader.name} reports being the leader in term ${leader.term ?? 'unknown'}, but ${later.name} has seen term ${later.term}, so ${leader.name} may be missing acknowledged writes`,
      mayPass,
    };
  const doubts: string[] = [];
  for (const follower of members.filter(({ role }) => role === 'follower')) {
    if (hasMore(follower))
      doubts.push(`${leader.name} may not hold the current data (${follower.name}: ${follower.healthy?.why?.message})`);
    else if (follower.soleCopies?.known && follower.soleCopies.value.errant && follower.soleCopies.value.count > 0)
      doubts.push(`this backup lacks what only a replica has: ${whyUnique(follower)?.message}`);
    const why = whyDiverged(follower, data);
    if (why === null) continue;
    const doubt = `${leader.name} may not hold the current data: ${why.message}`;
    // A follower left on an older term by a failover must not block backups of the new leader.
    const isSuperseded = follower.term !== null && follower.term < (leader.term ?? 0) && !isEmpty(leader);
    if (why.reason !== 'FactUnknown' && !isSuperseded) return { refusal: doubt, mayPass: true };
    doubts.push(doubt);
  }
  const lost = whyDataLost(data);
  if (lost !== null) doubts.push(`this backup may lack data that earlier ones have: ${lost.message}`);
  // A `lossId` marks the backup as possibly lacking data. Set it only if there is a sign of lost data, and not because
  // a member is merely down.
  const loss = (lost !== null || members.some(hasMore)) && { lossId: lossIdOf(data) };
  if (unknown.length > 0)
    doubts.push(
      `cannot rule out that another member has replaced ${leader.name} as leader (${unknown.map(stateOf).join('; ')})`,
    );
  return doubts.length === 0 ? { leader } : { leader, ...loss, warning: [...new Set(doubts)].join('; ') };
}
