import { rfc3339 } from '../../base/time.ts';
import type { Approval, Permit } from '../base/data-policy.ts';
import type { Fact } from '../base/fact.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import { type MemberFacts, SAFETY_FACTS, type SetDataFacts } from '../base/member-facts.ts';
import type { Param, Params } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { lagsOf } from '../members/lineage.ts';
import { allMembers } from './sets.ts';
import { type ObjectSnapshot, type PolicySnapshot, reportOf } from './snapshot.ts';

const MAX_MEMBERS = 50;

/** The known facts, under the names that a DataProfile gives them. */
function knownFacts(report: MemberFacts, data: SetDataFacts): Params {
  const { role, term, voters, format, persistent, identity, link, writes, commit, soleCopies } = report;
  const read = <T>(fact: Fact<T> | undefined, pick: (value: T) => Param): Param =>
    fact?.known ? pick(fact.value) : undefined;
  const all = {
    ...{ role, term, voters, format, persistent, lag: lagsOf(report, data).received },
    ...{ healthy: report.healthy?.value, mayStop: report.mayStop?.value, mayLeave: report.mayLeave?.value },
    identity: read(identity, ({ id }) => id),
    source: read(link, ({ upstream, source }) => upstream ?? source),
    receiving: read(link, ({ receiving }) => receiving),
    applying: read(link, ({ applying }) => applying),
    writable: read(writes, ({ refusal }) => refusal === null),
    replicasNeeded: read(commit, ({ needed }) => needed),
    soleCopies: read(soleCopies, ({ count }) => count),
  };
  const known = Object.entries(all).filter(([, value]) => value != null);
  return Object.fromEntries(known.map(([name, value]) => [name, typeof value === 'string' ? shortened(value) : value]));
}

/**
 * Builds `status.approval`, the record of why the policy allowed a member to be disrupted. It lists the known facts
 * about each member, starting with the member to be disrupted. If the user forced the disruption with an override
 * (`LetGo`), no facts are recorded.
 */
export function approvalOf(
  { member, reason, since: time }: Permit,
  snapshot: ObjectSnapshot & Partial<PolicySnapshot>,
): Approval {
  const { data = null, facts, now } = snapshot;
  if (reason === 'LetGo') return { member, reason, time, evidence: [], notChecked: SAFETY_FACTS };
  const evidence = [...facts.condemned, ...allMembers(snapshot).flatMap(({ pod }) => pod ?? [])]
    .toSorted((a, b) => Number(b.metadata.name === member) - Number(a.metadata.name === member))
    .slice(0, MAX_MEMBERS)
    .map((pod) => {
      const { name = '' } = pod.metadata;
      const report = reportOf(name, { data });
      const read = { ready: isReady(pod), ...(data && report && knownFacts(report, data)) };
      return { member: name, observedAt: rfc3339(report?.at ?? now), facts: read };
    });
  const notChecked = SAFETY_FACTS.filter(
    (fact) =>
      data === null || data.notChecked?.includes(fact) || data.members.some((each) => each[fact]?.known === false),
  );
  return { member, reason, time, evidence, ...(notChecked.length > 0 && { notChecked }) };
}
