// Prepares the reports of a database's members for the UI. While the UI shows a StatefulSet, the monitor queries its
// members directly. Otherwise the reports come from the DataPolicy's status.
import { parseTime } from '../../base/time.ts';
import type { PolicyStatus } from '../base/data-policy.ts';
import { conditionOf, containersOf } from '../base/facts/pod-facts.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import { shownLags, stopVerdict } from '../members/may-stop.ts';
import { objectionToHealth, responds } from '../members/verdicts.ts';
import type { MemberReport } from './types.ts';

export interface Reports {
  readonly source: 'members' | 'policy';
  readonly profile: string | undefined;
  readonly unit: string | undefined;
  readonly members: readonly MemberReport[];
}

const MAX_TEXT = 400;

/** Drops unknown values, and masks secrets in the text that the database returned. */
function known(fields: object, quote: (text: string) => string): MemberReport {
  const entries = Object.entries(fields)
    .filter(([, value]) => value !== null && value !== undefined)
    .map(([key, value]) => [
      key,
      typeof value === 'string' && key !== 'name' ? shortened(quote(value), MAX_TEXT) : value,
    ]);
  return Object.fromEntries(entries);
}

function ofMembers(data: SetDataFacts, maxLag: number, quote: (text: string) => string): Reports {
  const members = data.members.map((member) => {
    const { name, role, shard, term, version, format, voters, silent, at } = member;
    const { received: lagReceived, applied: lagApplied } = shownLags(member, data);
    const verdict = stopVerdict(member, data, maxLag);
    const verdicts = {
      healthy: member.healthy?.value,
      recovering: member.recovering?.value,
      ...(typeof verdict === 'string' ? { mayStop: false, whyNotStop: verdict } : { mayStop: verdict }),
      whyUnhealthy: objectionToHealth(member)?.message,
    };
    const facts = { name, role, shard, term, lagReceived, lagApplied, version, format, voters, silent };
    return known({ ...facts, ...verdicts, observedMs: at }, quote);
  });
  return { source: 'members', profile: data.profile, unit: data.unit, members };
}

/**
 * Returns the members' own answers if any member responds, and otherwise the reports that the DataPolicy has recorded.
 */
export function reportsOf(
  data: SetDataFacts | undefined,
  status: PolicyStatus | undefined,
  maxLag: number,
  quote: (text: string) => string,
): Reports | undefined {
  if (data !== undefined && (data.members.some(responds) || status?.members === undefined))
    return ofMembers(data, maxLag, quote);
  if (status?.members === undefined) return undefined;
  const members = status.members.map(({ observedAt, ...rest }) =>
    known({ ...rest, observedMs: parseTime(observedAt) }, quote),
  );
  return { source: 'policy', profile: status.profile, unit: status.unit, members };
}

/** Timestamps in the API are rounded down to seconds. */
const ROUNDING_MS = 1000;

/**
 * Whether a report still describes the pod. A report becomes outdated when the pod is recreated, a container starts, or
 * the pod's readiness changes.
 */
export function isAboutCurrentRun({ observedMs }: MemberReport, pod: Pod): boolean {
  const starts = containersOf(pod).map(({ status }) => status?.state?.running?.startedAt);
  return [pod.metadata.creationTimestamp, conditionOf(pod, 'Ready')?.lastTransitionTime, ...starts].every(
    (time) => !(parseTime(time) >= observedMs + ROUNDING_MS),
  );
}

/** Whether two members claim to lead the same shard. */
export function isSplitBrain(reports: readonly MemberReport[]): boolean {
  const shards = reports.filter(({ role }) => role === 'leader').map(({ shard }) => shard);
  return new Set(shards).size < shards.length;
}
