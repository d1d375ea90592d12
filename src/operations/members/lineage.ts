// Whether the members hold the same data, and how far each is behind.
import type { Unknown } from '../base/fact.ts';
import type { Identity, MemberFacts, SafetyFact, SetDataFacts } from '../base/member-facts.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { trouble } from './reasons.ts';

export const newestTerm = (members: readonly MemberFacts[]): number =>
  Math.max(0, ...members.map(({ term }) => term ?? 0));

export const factUnknown = ({ name: member }: MemberFacts, fact: SafetyFact, { why }: Unknown): Reason =>
  trouble.FactUnknown({ member, fact, error: shortened(why) });

/**
 * The leaders of a shard. In a quorum-based database, a leader of an older term is left out, because it has been
 * deposed and cannot commit.
 */
export function leadersIn(
  { members, votes, verdicts, independent }: SetDataFacts,
  shard?: string,
): readonly MemberFacts[] {
  const isSharded = verdicts === true || independent === true;
  const leaders = members.filter((each) => each.role === 'leader' && (!isSharded || each.shard === shard));
  const term = newestTerm(leaders);
  const identities = new Set(leaders.map(({ identity }) => identity?.known && identity.value.id));
  return votes && identities.size === 1 ? leaders.filter((each) => (each.term ?? term) === term) : leaders;
}

/** The leader of a member's shard, if there is exactly one. */
export function leaderOf({ shard }: Pick<MemberFacts, 'shard'>, data: SetDataFacts): MemberFacts | undefined {
  const leaders = leadersIn(data, shard);
  return leaders.length === 1 ? leaders[0] : undefined;
}

/** The member to compare identities with: the leader or, without a single one, the first with the most common identity. */
export function referenceOf(of: Pick<MemberFacts, 'shard'>, data: SetDataFacts): MemberFacts | undefined {
  const leader = leaderOf(of, data);
  if (leader !== undefined) return leader;
  const known = data.members.filter(({ shard, identity }) => shard === of.shard && identity?.known);
  const ids = known.map(({ identity }) => identity?.known && identity.value.id);
  const counts = ids.map((id) => ids.filter((each) => each === id).length);
  return known[counts.indexOf(Math.max(...counts))];
}

const isPartOf = ({ id, of, position = Number.POSITIVE_INFINITY }: Identity, whole: Identity): boolean =>
  of === 'server' || id === whole.id || (id === whole.parent?.id && position <= whole.parent.until);

/**
 * Returns a reason if a member's log position cannot be compared with its leader's, for example because their data has
 * different identities. Identities are checked only if the profile reports them.
 */
function whyIncomparable(member: MemberFacts, data: SetDataFacts): Reason | null {
  const { name, identity, ahead, link } = member;
  if (identity?.known === false) return factUnknown(member, 'identity', identity);
  const reference = referenceOf(member, data);
  if (reference === undefined) return null;
  const { name: leader, identity: expected } = reference;
  if (expected?.known === false) return factUnknown(reference, 'identity', expected);
  if (identity && expected && !isPartOf(identity.value, expected.value)) {
    const ids = { identity: shortened(identity.value.id), leaderIdentity: shortened(expected.value.id) };
    // A restarted Redis replica has a different stream ID from its leader until it has synced. `unsynced` makes the
    // message suggest a sync. Never set that flag if the leader is empty, because a sync would wipe the replica.
    const hasSource = reference === leaderOf(member, data) && !isEmpty(reference);
    const unsynced = hasSource && identity.value.of === 'stream' && link?.known && !link.value.receiving;
    return trouble.IdentityDiffers({ member: name, leader, ...ids, ...(unsynced && { unsynced }) });
  }
  return ahead === undefined ? null : trouble.AheadOfLeader({ member: name, leader, amount: ahead, unit: data.unit });
}

export const isEmpty = ({ identity }: MemberFacts): boolean =>
  identity?.known === true && identity.value.empty === true;

/** Why a member may hold data that its leader lacks. */
export const whyDiverged = (member: MemberFacts, data: SetDataFacts): Reason | null =>
  isEmpty(member) ? null : whyIncomparable(member, data);

interface Lags {
  readonly received: number | null;
  readonly applied: number | null;
}

const NO_LAGS: Lags = { received: null, applied: null };

/**
 * Returns how far a member is behind the leader. An unknown lag is null.
 *
 * Without a leader, the member is compared with whichever member of the latest term has received the most. That is less
 * reliable, because a member may appear to be ahead only because it was queried last.
 */
export function lagsOf(member: MemberFacts, data: SetDataFacts): Lags {
  const { members, verdicts } = data;
  if (data.independent || whyIncomparable(member, data) !== null) return NO_LAGS;
  if (verdicts === true) return { received: member.lag ?? null, applied: member.lag ?? null };
  const term = newestTerm(members);
  const newest = members.filter((each) => (each.term ?? term) === term);
  const leaders = newest.filter(({ role }) => role === 'leader');
  const ends = (leaders.length > 0 ? leaders : newest).flatMap(({ received }) => received ?? []);
  const behind = (position: number | null): number | null =>
    position === null || ends.length === 0 ? null : Math.max(0, Math.max(...ends) - position);
  return { received: behind(member.received), applied: behind(member.applied) };
}

/**
 * Returns the lags to display. They are hidden in two cases where a lag of 0 would be misleading:
 * - There is no single leader to compare with, so all followers may be equally far behind.
 * - The follower has caught up but is disconnected, so it will miss the next write.
 */
export function shownLags(member: MemberFacts, data: SetDataFacts): Lags {
  if (!data.votes && data.verdicts !== true && leadersIn(data).length !== 1) return NO_LAGS;
  const lags = lagsOf(member, data);
  const { link } = member;
  return lags.received === 0 && link !== undefined && !(link.known && link.value.receiving) ? NO_LAGS : lags;
}
