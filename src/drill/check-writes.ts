// Decides whether the database accepts writes steadily. A single acknowledged write is not enough, because writes to
// another shard or from another client may still fail.
import type { MemberFacts } from '../operations/base/member-facts.ts';
import type { Reason } from '../operations/base/reason.ts';
import { isAcknowledged, type Write } from './history.ts';
import { WEAK } from './strength.ts';
import { OTHER_SHARD } from './workloads/shared.ts';

/** The minimum number of consecutive acknowledged writes that counts as steady. */
export const MIN_WRITES = 10;
const MIN_STREAK_MS = 1000;
/**
 * A flaky database could reach MIN_WRITES by luck. So the required streak grows by this many writes for each failure
 * that follows a client's first success.
 */
const WRITES_PER_RELAPSE = 4;
const MAX_WRITES = 100;

interface Streak {
  /** The time at which the streak began, which is the first acknowledgement after the last failed write. */
  readonly fromMs: number | undefined;
  /** The reason why the writes do not count as steady yet. */
  readonly weakness: Reason | undefined;
}

/**
 * Decides whether the client pods' writes succeed steadily. Writes that began before `sinceMs` are ignored. The
 * decision depends on the number of successes, not on their rate. A slow host delays the result but does not change it.
 */
export function streakOf(writes: readonly Write[], sinceMs: number): Streak {
  const all = writes.filter(({ writer }) => writer.via === 'service');
  const ended = all.filter(({ startMs, endMs }) => startMs >= sinceMs && endMs !== null);
  const served = new Set<string>();
  let relapses = 0;
  for (const { writer, outcome } of ended)
    if (outcome === 'acknowledged') served.add(writer.name);
    else if (served.has(writer.name)) relapses++;

  const lastFailure = ended.findLastIndex(({ outcome }) => outcome !== 'acknowledged');
  const streak = ended.slice(lastFailure + 1).filter(isAcknowledged);
  const times = streak.map(({ endMs }) => endMs).sort((a, b) => a - b);
  const [fromMs] = times;
  const needed = Math.min(MIN_WRITES + WRITES_PER_RELAPSE * relapses, MAX_WRITES);
  if (streak.length < needed || (times.at(-1) ?? 0) - (fromMs ?? 0) < MIN_STREAK_MS) {
    const counts = { acknowledged: ended.filter(isAcknowledged).length, sent: ended.length };
    return { fromMs, weakness: WEAK.WritesFailing({ ...counts, error: ended[lastFailure]?.error || 'no response' }) };
  }
  const clients = [...new Set(all.map(({ writer }) => writer.name))];
  const nodes = clients.filter((name) => !streak.some(({ writer }) => writer.name === name));
  return { fromMs, weakness: nodes.length === 0 ? undefined : WEAK.ClientsUnserved({ nodes }) };
}

/**
 * Returns a reason if some shard accepts no writes. The client pods' writes may all happen to miss a small shard, so
 * this check uses the latest write that the drill made from inside each shard leader's pod.
 */
export function whyShardFails(
  writes: readonly Write[],
  facts: readonly Pick<MemberFacts, 'name' | 'role' | 'shard'>[],
  sinceMs: number,
): Reason | undefined {
  for (const { name: member, role, shard } of facts) {
    if (role !== 'leader' || shard === undefined) continue;
    const last = writes.findLast(
      ({ writer, endMs, error }) =>
        writer.via === 'member' && writer.name === member && endMs !== null && error !== OTHER_SHARD.error,
    );
    if (last !== undefined && last.startMs >= sinceMs && last.outcome !== 'acknowledged')
      return WEAK.ShardUnwritable({ member, error: last.error ?? '' });
  }
  return undefined;
}
