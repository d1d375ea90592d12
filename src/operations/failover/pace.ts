// Follows a leader's reports, to tell standbys that keep up from those that hold up its commits.
import type { LeaderReport } from '../databases/standby-driver.ts';
import type { Pace } from './arm.ts';

const STALLED_MS = 1500;
/** A standby needs this long to find a restarted leader by its DNS name. */
const DESERTED_MS = 45_000;

export interface Trend extends Pace {
  readonly report: LeaderReport;
  /** Readings of the monotonic clock. */
  readonly stalledSince: number | undefined;
  readonly desertedSince: number | undefined;
}

const positionsOf = ({ followers, waitsFor }: LeaderReport): readonly number[] =>
  followers.filter(({ name }) => waitsFor.includes(name)).map(({ position }) => position);

const acknowledgedIn = (report: LeaderReport): number => Math.max(0, ...positionsOf(report));

export function trendAfter(earlier: Trend | undefined, report: LeaderReport, now: number): Trend {
  const waits = report.waitsFor.length > 0;
  const hasAdvanced = earlier === undefined || acknowledgedIn(report) !== acknowledgedIn(earlier.report);
  const isWaiting = waits && report.hasWaitingCommits && acknowledgedIn(report) < report.position;
  const stalledSince = isWaiting ? ((hasAdvanced ? undefined : earlier.stalledSince) ?? now) : undefined;
  const desertedSince = waits && positionsOf(report).length === 0 ? (earlier?.desertedSince ?? now) : undefined;
  return {
    report,
    stalledSince,
    desertedSince,
    earlierPosition: Math.min(earlier?.report.position ?? report.position, report.position),
    isStalled: now - (stalledSince ?? now) >= STALLED_MS,
    isDeserted: now - (desertedSince ?? now) >= DESERTED_MS,
  };
}

/** What must stay the same for a report to need no survey. A standby counts only while it keeps up. */
export function gistOf({ report, earlierPosition, isStalled, isDeserted }: Trend): string {
  const { identity, timeline, term, waitsFor, settings, obstacle, followers } = report;
  const keepingUp = followers.filter(({ position }) => position >= earlierPosition).map(({ name }) => name);
  return [identity, timeline, term, waitsFor, settings, obstacle?.reason, keepingUp, isStalled, isDeserted].join(' ');
}
