// Judges the health of one member from all members' reports. The DataPolicy's checks and assess.ts both use this.
import { unknown } from '../base/fact.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { factUnknown, lagsOf, leaderOf, leadersIn, newestTerm, whyDiverged } from './lineage.ts';
import { trouble } from './reasons.ts';
import { causeOf, errorOf, objectionToHealth } from './verdicts.ts';

/** Whether a follower is connected to the leader, directly or through other followers. */
function reaches(member: MemberFacts, leader: MemberFacts, { members }: SetDataFacts): boolean {
  let current: MemberFacts | undefined = member;
  for (let hops = 0; hops < members.length && current?.link?.known && current.link.value.receiving; hops++) {
    const upstream: string | null | undefined = current.link.value.upstream;
    if (upstream === undefined || upstream === leader.name) return true;
    current = members.find(({ name }) => name === upstream);
  }
  return false;
}

/**
 * Why a follower is not replicating, or null if it is. If the leader is known, the follower must replicate from it.
 * Always null for a profile that reports no links.
 */
export function whyNotFollowing(report: MemberFacts, data: SetDataFacts): Reason | null {
  const { name: member, link } = report;
  if (link === undefined) return null;
  if (!link.known) return factUnknown(report, 'link', link);
  const { receiving, applying, detail, source = 'another server' } = link.value;
  const params = { member, ...(detail !== undefined && { error: shortened(detail) }) };
  if (!receiving) return trouble.ReplicationDown(params);
  const leader = leaderOf(report, data);
  if (leader !== undefined && !reaches(report, leader, data))
    return trouble.WrongUpstream({ member, source: shortened(source), leader: leader.name });
  return applying ? null : trouble.ReplicationPaused(params);
}

/**
 * Whether a follower is known to receive no replication data. Restarting such a follower does not reduce the database's
 * redundancy.
 */
export const isDisconnected = (report: MemberFacts | undefined): boolean =>
  report?.role === 'follower' && report.link?.known === true && !report.link.value.receiving;

/** Returns the reason why a member is not a working part of the database. Lag is not considered. */
export function whyBroken(report: MemberFacts, data: SetDataFacts): Reason | null {
  const objection = objectionToHealth(report);
  if (objection !== null) return objection;
  if (data.verdicts === true ? report.healthy === undefined : report.role === null)
    return trouble.MemberStateUnknown({ member: report.name, ...errorOf(report) });
  return whyDiverged(report, data) ?? whyNotFollowing(report, data);
}

function whyBehind(report: MemberFacts, data: SetDataFacts, maxLag: number): Reason | null {
  const { name: member, term, silent, role } = report;
  const split = role === 'leader' ? whySplit(data) : null;
  if (split !== null) return split;
  const latestTerm = newestTerm(data.members);
  if (term !== null && term < latestTerm) return trouble.MemberTermOutdated({ member, term, latestTerm });
  const lag = lagsOf(report, data).received;
  if (lag !== null) return lag > maxLag ? trouble.MemberLagging({ member, lag, unit: data.unit }) : null;
  // Unknown lag is not always a problem: some quorum-based databases report no log positions, and a leader without
  // followers needs no position.
  if (data.votes && data.members.every(({ received }) => received === null)) return null;
  if (silent !== undefined) return trouble.MemberStateUnknown({ member, ...errorOf(report) });
  if (role === 'leader' && data.members.length === 1) return null;
  return trouble.MemberPositionUnknown({
    member: report.received === null ? member : (leaderOf(report, data)?.name ?? member),
  });
}

/**
 * Returns why a member is unhealthy, or null. A healthy member holds the leader's data, is replicating, and has caught
 * up. The lag check is skipped if the database judges its members' health itself (`verdicts`).
 */
export const whyNotHealthy = (report: MemberFacts, data: SetDataFacts, maxLag: number): Reason | null =>
  whyBroken(report, data) ?? (data.verdicts === true || data.independent ? null : whyBehind(report, data, maxLag));

/**
 * Detects split brain: several leaders in the same shard. Some profiles with `verdicts` use "leader" only as a label
 * for display. They report no data `identity`, and are skipped.
 */
export function whySplit(data: SetDataFacts): Reason | null {
  for (const shard of new Set(data.members.map((each) => each.shard))) {
    const leaders = leadersIn(data, shard).filter(({ identity }) => data.verdicts !== true || identity !== undefined);
    if (leaders.length > 1) return trouble.MultipleLeaders({ leaders: leaders.map(({ name }) => name) });
  }
  return null;
}

/** Why a member refuses writes, or is not known to accept them. Null if it accepts them, or is not expected to. */
export function whyNotWritable(report: MemberFacts): Reason | null {
  const { name: member, writes } = report;
  if (writes === undefined) return null;
  if (!writes.known) return factUnknown(report, 'writes', writes);
  const { refusal: why } = writes.value;
  return why === null ? null : trouble.WritesRefused({ member, ...causeOf({ why }) });
}

export const isPartlyReadOnly = ({ writes }: MemberFacts): boolean =>
  writes?.known === true && writes.value.partial === true;

/** Like `whyUnique`, for a member whose data is about to be given up. A doubt then counts as unknown. */
export function whyMayBeUnique(report: MemberFacts): Reason | null {
  const { doubt } = report.soleCopies?.known ? report.soleCopies.value : {};
  return whyUnique(report) ?? (doubt === undefined ? null : factUnknown(report, 'soleCopies', unknown(doubt)));
}

/**
 * Describes the data that only this member holds. Null if there is no such data, or if the profile does not report it.
 */
export function whyUnique(report: MemberFacts): Reason | null {
  const { name: member, soleCopies } = report;
  if (soleCopies === undefined) return null;
  if (!soleCopies.known) return factUnknown(report, 'soleCopies', soleCopies);
  const { count, examples } = soleCopies.value;
  return count === 0 ? null : trouble.SoleCopies({ member, count, examples: examples.map((each) => shortened(each)) });
}
