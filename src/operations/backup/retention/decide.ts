// This is the only place that decides which backups retention deletes. An old backup is deleted only if all of these hold:
// - Both backups have the same owner.
// - The new backup is good.
// - The new backup "replaces" the old one: it covers the same data, or the user has accepted the difference.
import { compareText } from '../../../base/json.ts';
import { parseTime } from '../../../base/time.ts';
import { isAfter, startOf } from '../../databases/log/span.ts';
import { ENTRY, isReadable } from '../description.ts';
import type { Takeover } from '../history/takeovers.ts';
import { piecesIn } from '../log-pieces.ts';
import { hasPassed } from '../retention.ts';
import { ACCEPTED, DESCRIPTION, isOwnFile, type Listing } from '../stores/store.ts';
import { type Change, changeBetween, type Described } from './change.ts';
import { markersIn } from './markers.ts';
import { ownedBy } from './owner.ts';
import { isNeededBy, sourceOf, standbyMarkersIn } from './standby-markers.ts';
import { inSuccession } from './succession.ts';

/**
 * Files that still have no backup description after this much time are treated as abandoned, because no backup runs
 * that long.
 */
const ABANDONED_MS = 7 * 24 * 3_600_000;

export interface Candidate extends Described {
  /** True if all the backup's files exist, with the size that was written. */
  readonly isWhole: boolean;
}

/** What was read from the store and the cluster. */
export interface RetentionFacts {
  /** The backup that was just taken. */
  readonly taken: Candidate;
  /** All other backups of a workload or application with the same name. */
  readonly others: readonly Candidate[];
  /**
   * The store's entries for those backups (files, parts and logs), and the markers that restores write to suspend
   * retention.
   */
  readonly listing: Listing;
  /** Read only if the workload has a standby. */
  readonly takeovers?: readonly Takeover[];
  /** Why `others` or `listing` may be incomplete. */
  readonly listingError: string | undefined;
  readonly isRestic: boolean;
  /** The API server's time, if it is known. */
  readonly clusterTime: number | undefined;
}

export interface RetentionRules {
  /**
   * The number of good backups to keep. Older backups of the same data are deleted, except the last verified backup.
   */
  readonly keep?: number | undefined;
  /**
   * Like `keep`, but keeps the backups needed to restore to any time in this period. If both are set, a backup is kept
   * as long as either rule requires it.
   */
  readonly keepForMs?: number | undefined;
  /**
   * A time in RFC 3339. Retention keeps enough backups to restore to this time or later, even beyond `keep` and
   * `keepForMs`.
   */
  readonly keepSince?: string | undefined;
  /** Keeps the backups of earlier releases, which record no owner. */
  readonly keepUnowned?: boolean | undefined;
  /**
   * Retention normally keeps a backup that has data which newer backups lack. If the data was deleted or replaced on
   * purpose, name that backup here. The normal rules then apply to it, and to earlier backups of the same data.
   */
  readonly acceptChanges?: readonly string[] | undefined;
}

/** Only an `Outdated` backup is deleted. docs/reference/retention.md explains each reason. */
export type RetentionReason =
  | 'Outdated'
  | 'WithinCount'
  | 'WithinPeriod'
  | 'LastVerified'
  | 'Changed'
  | 'OtherOwner'
  | 'SourceMayExist'
  | 'DatedLater'
  | 'NewerFormat'
  | 'ForeignFiles'
  | 'Suspended';

export interface RetentionVerdict {
  readonly name: string;
  readonly reason: RetentionReason;
  /**
   * Present on the last backup before the data shrank or was replaced. The user accepts that change by passing this
   * backup's name in `acceptChanges`.
   */
  readonly change?: Change;
}

interface Suspension {
  readonly reason: 'IncompleteListing' | 'RestoreRunning' | 'BackupUnproven';
  readonly message: string;
}

/** The outcome of the retention decision. Every name in the plan is the name of an entry in the backup store. */
export interface RetentionPlan {
  /** Why nothing is deleted. */
  readonly suspended?: Suspension;
  /** The verdict on each earlier backup, newest first. */
  readonly backups: readonly RetentionVerdict[];
  /** The backups that become subject to the normal retention rules in this run, because of `acceptChanges`. */
  readonly accepted: readonly string[];
  /** The log pieces to delete, because no remaining backup needs them. */
  readonly logPieces: readonly string[];
  /** Other entries to delete: the parts of outdated backups, and the leftovers of killed commands. */
  readonly leftovers: readonly string[];
}

const nameOf = ({ backup }: Candidate): string => backup.metadata.name;
const timeOf = ({ backup }: Candidate): number => parseTime(backup.status.holdsUntil);
const isGood = ({ backup, isWhole }: Candidate): boolean => isWhole && hasPassed(backup);
const isVerified = ({ backup }: Candidate): boolean => backup.status.verifiedAt !== undefined;
const hasLog = ({ backup }: Candidate): boolean => backup.status.log !== undefined;
const isApplication = ({ backup }: Candidate): boolean => backup.spec.method === 'application';

/**
 * Returns the time that retention treats as now. A clock that runs fast would make backups expire too soon, so two
 * sources are compared and the earlier time wins. One is the new backup's timestamp. The other is the API server's time
 * or, if that is unknown, the previous backup's timestamp.
 */
function agreedTime({ taken, others, clusterTime }: RetentionFacts): number {
  const second = clusterTime ?? Math.max(...others.map(timeOf).filter((time) => time < timeOf(taken)));
  return Math.min(timeOf(taken), second);
}

export function suspensionOf(facts: RetentionFacts): Suspension | undefined {
  const { taken, listing, listingError, isRestic } = facts;
  if (listingError !== undefined) return { reason: 'IncompleteListing', message: listingError };
  if (!isGood(taken)) return { reason: 'BackupUnproven', message: `${nameOf(taken)} is not known to be intact` };
  // With restic, any running restore blocks pruning, because restic repacks the data of all backups.
  const running = markersIn(listing).find(
    ({ subject, expiresAt }) =>
      expiresAt > agreedTime(facts) && (isRestic || subject === taken.backup.spec.statefulSet),
  );
  return (
    running && {
      reason: 'RestoreRunning',
      message: `a restore of ${running.subject} is reading the store (marker ${running.name})`,
    }
  );
}

/** The good backups that are kept, newest first. Each maps to the newer survivors that replace it. */
type Survivors = Map<Candidate, ReadonlySet<Candidate>>;

/**
 * Returns the kept backups that replace a backup. If B replaces A, and C replaces B, then C counts as replacing A too.
 * This lets a database shrink gradually, even if C is too small to replace A directly.
 */
function successorsOf(survivors: Survivors, isReplacedBy: (newer: Candidate) => boolean): ReadonlySet<Candidate> {
  const found = new Set<Candidate>();
  for (const [newer, later] of [...survivors].reverse())
    if (!found.has(newer) && isReplacedBy(newer)) for (const each of [newer, ...later]) found.add(each);
  return found;
}

function judge(facts: RetentionFacts, rules: RetentionRules) {
  const { keep = 1, keepForMs, keepSince, keepUnowned, acceptChanges = [] } = rules;
  const { taken, listing } = facts;
  const near = facts.others.filter(({ backup }) => backup.metadata.namespace === taken.backup.metadata.namespace);
  const others = inSuccession(taken, near, agreedTime(facts));
  const owns = ownedBy(
    taken.backup.spec.owner,
    others.map(({ backup }) => backup),
    keepUnowned,
  );
  const isOwn = ({ backup }: Candidate): boolean => owns(backup);
  const withoutLog = new Set<string>();
  const since = Math.min(
    ...(keepForMs === undefined ? [] : [agreedTime(facts) - keepForMs]),
    ...(keepSince === undefined ? [] : [parseTime(keepSince)]),
  );
  const filesOf = (each: Candidate): readonly string[] => listing.get(nameOf(each)) ?? [];
  const reasonFor = (older: Candidate, successors: readonly Candidate[]): RetentionReason => {
    if (!successors.includes(taken)) return 'Changed';
    if (successors.length < keep) return 'WithinCount';
    // `since` is the start of the retention period. A restore to that time loads a backup that is at least as old, and
    // then replays the log. Keep `older` until one of its successors can be used for that.
    const needsLog = hasLog(older) && hasLog(taken);
    if (!successors.some((each) => timeOf(each) <= since && (hasLog(each) || !needsLog))) return 'WithinPeriod';
    if (isVerified(older) && !successors.some(isVerified)) return 'LastVerified';
    return filesOf(older).every(isOwnFile) ? 'Outdated' : 'ForeignFiles';
  };
  const survivors: Survivors = new Map([[taken, new Set()]]);
  const isCurrent = (each: Candidate): boolean => each === taken || survivors.get(each)!.has(taken);
  const accepted: Candidate[] = [];
  const verdictOn = (older: (typeof others)[number]): Omit<RetentionVerdict, 'name'> => {
    if (!isReadable(older.backup)) return { reason: 'NewerFormat' };
    if (!(timeOf(older) < timeOf(taken))) return { reason: 'DatedLater' };
    const isReplacedBy = (newer: Candidate): boolean => changeBetween(newer, older) === undefined;
    // Another owner's backup never becomes a survivor, because that owner may delete it at any time.
    if (!isOwn(older)) {
      const { owner, keepsLog } = older.backup.spec;
      const asOwn = reasonFor(older, [...successorsOf(survivors, isReplacedBy)]);
      if (owner !== undefined && !keepsLog && WITHOUT_LOG.includes(asOwn)) withoutLog.add(nameOf(older));
      return { reason: 'OtherOwner' };
    }
    const isAccepted = filesOf(older).includes(ACCEPTED);
    const isNamed = acceptChanges.includes(nameOf(older)) || accepted.some(isReplacedBy);
    const accepts = !isAccepted && isNamed && !isReplacedBy(taken);
    if (accepts) accepted.push(older);
    else if (older.mayBeRunning && !isAccepted) return { reason: 'SourceMayExist' };
    const successors = successorsOf(survivors, isAccepted || accepts ? isCurrent : isReplacedBy);
    const reason = reasonFor(older, [...successors]);
    if (WITHOUT_LOG.includes(reason)) withoutLog.add(nameOf(older));
    if (reason !== 'Outdated' && isGood(older)) survivors.set(older, successors);
    const change = successors.size === 0 && changeBetween(taken, older);
    return { reason, ...(change && { change }) };
  };
  const backups = others
    .filter((each) => isApplication(each) === isApplication(taken))
    .sort((a, b) => compareText(b.backup.status.holdsUntil, a.backup.status.holdsUntil))
    .map((each): RetentionVerdict => ({ name: nameOf(each), ...verdictOn(each) }));
  return { backups, accepted: accepted.map(nameOf), withoutLog };
}

type Reasons = ReadonlyMap<string, RetentionReason>;

/**
 * Backups with these verdicts need no archived log, because newer backups replace them. A `LastVerified` or
 * `ForeignFiles` backup may stay in the store indefinitely. If its log were kept too, the log would grow without limit.
 */
const WITHOUT_LOG: readonly RetentionReason[] = ['Outdated', 'LastVerified', 'ForeignFiles'];

const standbysOf = ({ taken, listing }: RetentionFacts) => standbyMarkersIn(listing, sourceOf(taken.backup));

function unneededLog(facts: RetentionFacts, withoutLog: ReadonlySet<string>): readonly string[] {
  const { taken, others, listing, takeovers = [] } = facts;
  const succession = { leader: taken.backup.spec.uid, takeovers };
  const standbys = standbysOf(facts).filter(({ expiresAt }) => expiresAt > agreedTime(facts));
  const isReplaced = (each: Candidate): boolean => withoutLog.has(nameOf(each));
  const needing = [taken, ...others].filter((each) => !isReplaced(each)).map(({ backup }) => backup);
  const sets = new Map([taken, ...others.filter(isReplaced)].map(({ backup: { spec } }) => [spec.uid, spec]));
  return [...sets.values()].flatMap((set) => {
    const spans = needing.filter(({ spec }) => spec.uid === set.uid).flatMap(({ status }) => status.log ?? []);
    return piecesIn(listing, set)
      .filter((piece) => !spans.some((span) => span.database === piece.database && isAfter(piece, startOf(span))))
      .filter((piece) => !standbys.some((marker) => isNeededBy(marker, piece, set.uid, succession)))
      .map(({ name }) => name);
  });
}

function leftoversOf(facts: RetentionFacts, reasons: Reasons): readonly string[] {
  const { taken, listing, isRestic } = facts;
  const now = agreedTime(facts);
  const ofBackups = [...listing.keys()].filter((name) => {
    const [, subject, year, month, day, part = ''] = ENTRY.exec(name) ?? [];
    const owner = name.slice(0, name.length - part.length);
    if (subject !== taken.backup.spec.statefulSet) return false;
    if (listing.get(owner)?.includes(DESCRIPTION)) return part !== '' && reasons.get(owner) === 'Outdated';
    // A backup without a description is unfinished. After `ABANDONED_MS`, delete its per-workload parts, such as
    // `NAME.sts.db`. Delete the entry `NAME` itself only in a restic store. Other stores clean up their unfinished
    // entries themselves, so a `NAME` that is still there may be the user's own.
    return (part !== '' || isRestic) && parseTime(`${year}-${month}-${day}T23:59:59Z`) < now - ABANDONED_MS;
  });
  const markers = [...markersIn(listing), ...standbysOf(facts)];
  return [...ofBackups, ...markers.flatMap(({ name, expiresAt }) => (expiresAt <= now ? name : []))];
}

export function decideRetention(facts: RetentionFacts, rules: RetentionRules): RetentionPlan {
  const { backups, accepted, withoutLog } = judge(facts, rules);
  const suspended = suspensionOf(facts);
  if (suspended !== undefined) {
    const spared = backups.map((each) =>
      each.reason === 'Outdated' ? { ...each, reason: 'Suspended' as const } : each,
    );
    return { suspended, backups: spared, accepted, logPieces: [], leftovers: [] };
  }
  const reasons = new Map(backups.map(({ name, reason }) => [name, reason]));
  const isOwn = (name: string): boolean => facts.listing.get(name)!.every(isOwnFile);
  return {
    backups,
    accepted,
    logPieces: unneededLog(facts, withoutLog).filter(isOwn),
    leftovers: leftoversOf(facts, reasons).filter(isOwn),
  };
}
