// Detects a leader that has lost data, by comparing its report with the history in the DataPolicy's status.

import { sha256Hex } from '../../base/hash.ts';
import { rfc3339 } from '../../base/time.ts';
import { hasHalved } from '../base/fact.ts';
import { ordinalIn } from '../base/facts/owner.ts';
import type { Identity, KnownData, MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { lastingUid } from '../base/set-identity.ts';
import { shortened } from '../base/text.ts';
import { withKnownTopology } from './independent.ts';
import { leaderOf, referenceOf, whyDiverged } from './lineage.ts';
import { trouble } from './reasons.ts';
import { responds } from './verdicts.ts';

/**
 * A halved key count is treated as data loss only if there were at least this many keys. A smaller count can halve in
 * ordinary use.
 */
const MIN_ITEMS = 20;

/**
 * Detects data loss in a database whose identity is the ID of its replication stream. That ID changes at every restart,
 * so a new ID counts as a loss only if the number of keys has dropped too.
 */
function lossOfStream(known: KnownData, member: string, { id, parent, items, empty }: Identity): Reason | null {
  const { items: highest, position = 0 } = known;
  if (id === known.identity || items === undefined || highest === undefined || items >= highest) return null;
  const isLost =
    parent?.id === known.identity
      ? parent.until < position
      : empty === true || (highest >= MIN_ITEMS && hasHalved(items, highest));
  return isLost ? trouble.LeaderLostData({ member, items, highest }) : null;
}

function lossSince(
  known: KnownData,
  { name: member, term }: MemberFacts,
  identity: Identity,
  votes: boolean,
): Reason | null {
  if (identity.of === 'stream') return lossOfStream(known, member, identity);
  const { id, position, inherited } = identity;
  const isRenamed = inherited !== undefined && known.lost === undefined && inherited >= (known.position ?? 0);
  if (id !== known.identity && !isRenamed && (identity.of !== 'server' || member === known.member))
    return trouble.LeaderIdentityChanged({ member, identity: id, expected: known.identity });
  // A former leader that is back lacks what its successor has written, however far its own log has grown.
  if (!votes && member !== known.member && term !== null && known.term !== undefined && term < known.term)
    return trouble.LeaderSuperseded({ member, successor: known.member });
  // A lower log position is not a loss if this leader was newly elected. A failover may discard the end of the log by
  // design, and a new leader may not yet know which entries are committed.
  const wasElected = term !== null && term > (known.term ?? term) && (votes || member !== known.member);
  if (
    wasElected ||
    (votes && term === null && member !== known.member) ||
    position === undefined ||
    known.position === undefined ||
    position >= known.position
  )
    return null;
  return trouble.LeaderRewound({ member, position, highest: known.position });
}

function recordAfter(
  known: KnownData | undefined,
  members: readonly MemberFacts[],
  data: SetDataFacts,
  sets: readonly StatefulSet[],
): KnownData | undefined {
  const [first] = members;
  const hasRoles = data.verdicts !== true || data.members.some(({ role }) => role !== null);
  const leader = first && (hasRoles ? leaderOf : referenceOf)(first, data);
  if (!leader?.identity?.known) return known;
  const { name: member, shard, term, at, run = '' } = leader;
  const identity = { ...leader.identity.value, id: shortened(leader.identity.value.id) };
  if (known === undefined) {
    // Record no history while the members have diverged, because it is unknown which of them has the right data.
    if (members.filter(responds).some((each) => whyDiverged(each, data) !== null)) return undefined;
  } else {
    const key = `${member} ${term} ${identity.id}`;
    const loss = lossSince(known, leader, identity, data.votes);
    const isStream = identity.of === 'stream';
    if (known.lost?.leader === key) {
      const { run: lastRun, ...lost } = known.lost;
      if (loss !== null && (lastRun !== undefined || isStream)) return { ...known, lost: { ...lost, run } };
      if (lastRun === undefined) return known;
      // The leader lost data earlier, but no longer appears to be behind. Either the data was recovered, or new writes
      // are hiding the loss. A recovery needs a restart. So if the same container is still running (`run`), keep the
      // loss on record.
      if (lastRun === run) return { ...known, lost };
    }
    if (loss !== null) return { ...known, lost: { ...loss, leader: key, run } };
    // A stream that continues the one with the loss has not recovered anything, however many keys it has by now.
    const continuesLoss = identity.parent && known.lost?.leader.endsWith(` ${shortened(identity.parent.id)}`);
    // Nor has an unrelated one, unless the leader was seen to lack the keys just before. They may all be new.
    const isUnrelated = isStream && identity.id !== known.identity && identity.parent?.id !== known.identity;
    if (known.lost && (continuesLoss || (isUnrelated && known.lost.run === undefined))) {
      const { run: _, ...lost } = known.lost;
      return { ...known, lost: { ...lost, leader: key } };
    }
  }
  const { id, position, items } = identity;
  return {
    // `survivors` names the members that may still have data that the leader lost (see `withLossAccepted`). Keep the
    // whole list, because a member that is down or scaled away may come back on the same claim.
    ...(known?.survivors && { survivors: known.survivors }),
    ...((known?.replicated || members.some(({ role }) => role === 'follower')) && { replicated: true }),
    ...{ member, identity: id, observedAt: rfc3339(at) },
    setUid: sets.filter((set) => ordinalIn(set, member) >= 0).map(lastingUid)[0] ?? '',
    ...(shard !== undefined && { shard }),
    ...(term !== null && { term }),
    ...(position !== undefined && { position }),
    ...(items !== undefined && { items }),
  };
}

/**
 * A shard can be named after its slots, so resharding can pass its name to another shard. A record therefore follows its
 * member while that is a leader, and replaces any record of the new name that has no loss.
 */
function withCurrentShards(records: readonly KnownData[], { members }: SetDataFacts): readonly KnownData[] {
  const followed = records.flatMap((known) => {
    const { role, shard } = members.find(({ name }) => name === known.member) ?? {};
    const isSharded = shard !== undefined && known.shard !== undefined;
    return role === 'leader' && isSharded && known.lost === undefined ? { ...known, shard } : [];
  });
  const isReplaced = (known: KnownData): boolean =>
    followed.some(({ member, shard }) => member === known.member || shard === known.shard);
  return [...records.filter((known) => known.lost !== undefined || !isReplaced(known)), ...followed];
}

/**
 * Compares the leaders with the `stored` history from the DataPolicy's status, and adds the updated `history` to the
 * facts. The caller must read `stored` before it queries the members. Otherwise `stored` could be newer than the
 * leader's answer, and the leader would seem to have lost writes.
 */
export function withHistory(
  reported: SetDataFacts,
  stored: readonly KnownData[],
  sets: readonly StatefulSet[],
): SetDataFacts {
  const own = stored.filter(({ setUid }) => sets.some((set) => lastingUid(set) === setUid));
  const data = withKnownTopology(reported, own);
  const kept = withCurrentShards(own, data);
  // Forget a shard only if every member responded, because a shard whose members do not respond may still exist.
  const isComplete = data.members.every(responds) && (data.absent ?? []).length === 0;
  const shards = new Set(
    [...data.members, ...kept.filter(({ lost }) => !isComplete || lost)].map(({ shard }) => shard),
  );
  const history = [...shards].sort().flatMap((shard) => {
    const inShard = (each: { readonly shard?: string }): boolean => each.shard === shard;
    return recordAfter(kept.find(inShard), data.members.filter(inShard), data, sets) ?? [];
  });
  return history.length === 0 ? data : { ...data, history };
}

/** Accepts a recorded data loss. The leader's current data becomes the baseline for detecting later losses. */
export function withLossAccepted(
  data: SetDataFacts,
  stored: readonly KnownData[],
  sets: readonly StatefulSet[],
): SetDataFacts {
  const { history = [] } = withHistory(data, stored, sets);
  const accepted = withHistory(
    data,
    history.filter(({ lost }) => lost === undefined),
    sets,
  );
  // Followers may still have the data that the leader lost, so they need protecting. Usually they are recognized by a
  // data ID that differs from the leader's. That does not work for MySQL, where every server has its own ID. So record
  // the followers by name, in `survivors`.
  const isPerServer = data.members.some(({ identity }) => identity?.known && identity.value.of === 'server');
  if (!isPerServer || !history.some(({ lost }) => lost)) return accepted;
  if (accepted.history === undefined) return { ...data, history };
  const others = (leader: string): string[] => data.members.map(({ name }) => name).filter((name) => name !== leader);
  return { ...data, history: accepted.history.map((each) => ({ ...each, survivors: others(each.member) })) };
}

/** Returns the data loss that the history records, or null if there is none. */
export function whyDataLost({ history = [] }: Pick<SetDataFacts, 'history'>): Reason | null {
  const [lost] = history.flatMap((each) => each.lost ?? []);
  return lost === undefined ? null : { reason: lost.reason, params: lost.params, message: lost.message };
}

/**
 * Returns an ID that tells one data loss from the next. Data can be lost only through a restart or a change of leader,
 * so the ID is a hash of the leaders and their current containers.
 */
export function lossIdOf({ members }: SetDataFacts): string {
  const leaders = members.filter(({ role }) => role === 'leader');
  const keys = (leaders.length > 0 ? leaders : members).map(({ name, term, run }) => `${name} ${term} ${run}`);
  return sha256Hex(keys.sort().join()).slice(0, 16);
}
