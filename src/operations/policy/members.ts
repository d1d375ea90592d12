import { compareText, deepEqual } from '../../base/json.ts';
import { parseTime, rfc3339 } from '../../base/time.ts';
import type { MemberStatus } from '../base/data-policy.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import { shortened } from '../base/text.ts';
import { lagsOf, mayStop } from '../members/may-stop.ts';
import type { Seen } from './snapshot.ts';

/** Lags move with every write of the database; each of ours is one of the cluster's store. */
const RENEW_MS = 60_000;

const lasting = ({ observedAt: _, lagReceived = 0, lagApplied = 0, silent: __, ...rest }: MemberStatus) => ({
  ...rest,
  lags: lagReceived + lagApplied > 0,
});

/** What the members said, for the status: at once where it is news, a lag once a minute, the same never again. What is unknown is left out. */
export function membersAfter(seen: Omit<Seen, 'data'>, data: SetDataFacts): readonly MemberStatus[] {
  const { status, spec, now } = seen;
  const members = data.members.map((member) => {
    const { name, role, term, version, format, voters, at, silent } = member;
    const { received: lagReceived, applied: lagApplied } = lagsOf(member, data);
    const all = { role, term, lagReceived, lagApplied, version, format, voters, silent };
    const known = Object.entries({ ...all, mayStop: mayStop(member, data, spec.maxLag) })
      .filter(([, value]) => value !== null && value !== undefined)
      .map(([key, value]) => [key, typeof value === 'string' ? shortened(value) : value]);
    return { name, ...Object.fromEntries(known), observedAt: rfc3339(at) } as MemberStatus;
  });
  // By ordinal. `localeCompare` would keep 2 MiB of collation tables in memory.
  members.sort((a, b) => a.name.length - b.name.length || compareText(a.name, b.name));
  const before = status.members ?? [];
  const isStale = (member: MemberStatus): boolean =>
    lasting(member).lags && now - parseTime(member.observedAt) >= RENEW_MS;
  const isRecent = !areMembersNews(seen) && !before.some(isStale);
  return isRecent && deepEqual(before.map(lasting), members.map(lasting)) ? before : members;
}

/** Whether the status tells of other members than there are, or of one before it became Ready: reason to ask once, also at rest. */
export function areMembersNews({ facts, status, profile, now }: Omit<Seen, 'data'>): boolean {
  const told = new Map(status.members?.map(({ name, observedAt }) => [name, parseTime(observedAt)]));
  const readySince = facts.members.flatMap(({ name, pod }) => {
    const ready = pod?.status.conditions?.find(({ type, status: is }) => type === 'Ready' && is === 'True');
    return ready === undefined ? [] : [{ name, since: parseTime(ready.lastTransitionTime ?? '') }];
  });
  if (profile === undefined || readySince.length === 0) return false;
  // The clock of a node may be ahead of ours.
  const isUntold = readySince.some(({ name, since }) => since <= now && since > (told.get(name) ?? -1));
  return isUntold || told.size !== facts.members.length + facts.condemned.length;
}
