import type { KnownLeader } from '../base/data-policy.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';

/** What Services select members by. */
export const ROLE_LABEL = 'perdure.dev/role';

interface RoleChange {
  readonly member: string;
  readonly uid: string;
  /** Null: no label. */
  readonly role: 'leader' | 'follower' | null;
}

/** Of all who say that they lead the one of the newest term; undefined where there is none, or more than one. */
function newestLeader(members: readonly MemberFacts[]): MemberFacts | undefined {
  const leaders = members.filter(({ role }) => role === 'leader');
  const newest = Math.max(...leaders.map(({ term }) => term ?? 0));
  const first = leaders.filter(({ term }) => (term ?? 0) === newest);
  return first.length === 1 ? first[0] : undefined;
}

export function leaderAfter(last: KnownLeader | undefined, data: SetDataFacts): KnownLeader | undefined {
  const said = newestLeader(data.members);
  if (said === undefined || (said.term ?? 0) < (last?.term ?? 0)) return last;
  return { member: said.name, ...(said.term === null ? {} : { term: said.term }) };
}

/**
 * The labels that have to change, in this order: whoever led loses its label before another has it. A silent member keeps what it has,
 * unless another leads: Services leave out who is not Ready.
 */
export function rolesDue(
  pods: readonly Pod[],
  data: SetDataFacts,
  leader: KnownLeader | undefined,
): readonly RoleChange[] {
  const changes = pods.flatMap(({ metadata }): readonly RoleChange[] => {
    const { name = '', uid = '' } = metadata;
    const label = metadata.labels?.[ROLE_LABEL] ?? null;
    const said = data.members.find((member) => member.name === name)?.role ?? null;
    const other = said === null && label !== 'leader' ? label : said === 'follower' ? 'follower' : null;
    const role = name === leader?.member ? 'leader' : (other as RoleChange['role']);
    return role === label ? [] : [{ member: name, uid, role }];
  });
  return [...changes.filter(({ role }) => role !== 'leader'), ...changes.filter(({ role }) => role === 'leader')];
}
