// Computes `status.health` and `status.history`. A new finding is stored at once. Updates to numbers such as log
// positions are rate-limited, because those change with every database write.
import { deepEqual } from '../../base/json.ts';
import { parseTime, rfc3339 } from '../../base/time.ts';
import type { HealthStatus } from '../base/data-policy.ts';
import type { KnownData, SafetyFact, SetDataFacts } from '../base/member-facts.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { assessData, type UnknownFact } from '../members/assess.ts';
import { trouble } from '../members/reasons.ts';
import { withoutProfile } from './data-gates.ts';
import { health } from './reasons.ts';
import { governedMembers, isStopped } from './sets.ts';
import { type ObjectSnapshot, whyUnavailable } from './snapshot.ts';

const MAX_PROBLEMS = 20;
const PROBLEM_REFRESH_MS = 60_000;
const POSITION_REFRESH_MS = 15_000;

function reasonOf({ member, fact, why }: UnknownFact): Reason {
  if (fact === 'position') return trouble.MemberPositionUnknown({ member });
  const params = { member, error: shortened(why) };
  return fact === 'state'
    ? trouble.MemberStateUnknown(params)
    : trouble.FactUnknown({ ...params, fact: fact as SafetyFact });
}

function unlessUnchanged(
  next: Omit<HealthStatus, 'observedAt'>,
  { status: { health: last }, now }: ObjectSnapshot,
): HealthStatus {
  const gist = ({ state, problems, notChecked = [] }: typeof next) => [
    state,
    notChecked,
    problems.map(({ reason, member }) => `${reason} ${member}`),
  ];
  const isSame =
    last !== undefined &&
    deepEqual(gist(last), gist(next)) &&
    (now - parseTime(last.observedAt) < PROBLEM_REFRESH_MS || deepEqual(last.problems, next.problems));
  return isSame ? last : { ...next, observedAt: rfc3339(now) };
}

export function healthAfter(snapshot: ObjectSnapshot, data: SetDataFacts): HealthStatus {
  const { health: state, problems, unknown, notChecked } = assessData(data, snapshot.spec.maxLag);
  const found = problems.map(({ why, ...rest }) => ({ ...rest, ...why }));
  const all = [
    ...found.filter(({ severity }) => severity !== 'risk'),
    ...unknown.map((each) => ({ severity: 'warning' as const, member: each.member, ...reasonOf(each) })),
    ...found.filter(({ severity }) => severity === 'risk'),
  ];
  return unlessUnchanged(
    { state, problems: all.slice(0, MAX_PROBLEMS), ...(notChecked.length > 0 && { notChecked }) },
    snapshot,
  );
}

/**
 * Computes the health to store when the members were not queried. An unavailable member normally makes the health
 * "unknown". The stored health is kept if it already reports a database problem, or if all members are available.
 */
export function healthWithoutQuery(snapshot: ObjectSnapshot): HealthStatus | undefined {
  const { profile, status } = snapshot;
  const unknown = (why: Reason): HealthStatus =>
    unlessUnchanged({ state: 'unknown', problems: [{ severity: 'warning', ...why }] }, snapshot);
  if (profile === undefined) return unknown(withoutProfile(snapshot));
  if (isStopped(snapshot)) return unknown(health.ScaledToZero({}));
  const unready = { ...snapshot, facts: { ...snapshot.facts, minReadySeconds: 0 } };
  const [down] = governedMembers(snapshot).flatMap((member) => whyUnavailable(member, unready) ?? []);
  const { state, problems: [first] = [] } = status.health ?? {};
  const hasFinding = state !== 'healthy' && first !== undefined && !Object.hasOwn(health, first.reason);
  return down !== undefined && !hasFinding ? unknown(down) : status.health;
}

/**
 * Computes `status.history`. Log positions change constantly: even an idle Redis advances its position through pings.
 * To avoid a status write for each change, a recent record is kept if its figures have changed only slightly.
 */
export function historyAfter({ status, now }: ObjectSnapshot, { history = [] }: SetDataFacts): readonly KnownData[] {
  const gist = ({ position: _, items: __, observedAt: ___, ...rest }: KnownData) => rest;
  const size = ({ items, position }: KnownData): number => items ?? position ?? 0;
  return history.map((next) => {
    const last = status.history?.find((each) => deepEqual(gist(each), gist(next)));
    if (last === undefined) return next;
    const change = Math.abs(size(next) - size(last));
    const isMinor = change * 4 < size(last) && now - parseTime(last.observedAt) < POSITION_REFRESH_MS;
    return change === 0 || isMinor ? last : next;
  });
}
