import { humanDuration, parseTime } from '../../../base/time.ts';
import { type TransferPath, transfersOf } from '../../base/context.ts';
import { isOfLiveFiles } from '../../base/verified.ts';
import type { Omission } from '../../workload/survey.ts';
import { referenceTo } from '../../workload/workload.ts';
import { type Backup, type Consistency, scopeOf } from '../format.ts';
import { omissionsOf } from '../old-formats.ts';
import { type Evidence, evidenceOf, verifies, weakestEvidence } from '../proof/evidence.ts';
import { lacksRows } from '../volatile-rows.ts';
import { type Check, LOG_CONTENTS } from './checks.ts';
import type { CopySelection } from './copy-label.ts';
import type { Mode } from './mode.ts';
import type { Request } from './request.ts';
import type { Run } from './run.ts';

export interface RestoreResult {
  readonly path: string;
  readonly namespace: string;
  readonly startedAt: string;
  /**
   * The recovery time, measured from `startedAt`. For a database-native backup, it ends when the database first
   * answers. For a volume backup, it ends when all pods are Ready.
   */
  readonly rtoSeconds: number;
  /** `rtoSeconds`, rounded. */
  readonly seconds: number;
  /**
   * How many seconds of writes were lost. The period begins at `holdsUntil`. It ends at `startedAt`, or at the target
   * time in a point-in-time recovery.
   */
  readonly rpoSeconds: number;
  /** Every write that was acknowledged by this time is in the restored data. */
  readonly holdsUntil: string;
  /**
   * What `holdsUntil` is based on: a timestamp in the data, a log position of the original database, or the backup's
   * description.
   */
  readonly rpoFrom: 'time' | 'position' | 'description';
  readonly logPieces: number;
  /** How many bytes a restore test read. */
  readonly bytesRead?: number;
  /**
   * True if no check failed and `evidence` is stronger than a mere comparison of counts. A replayed log must also have
   * been compared with the source.
   */
  readonly verified: boolean;
  /** Set if the backup was verified, but the log that was replayed onto it was not. */
  readonly onlyBaseVerified?: true;
  readonly evidence: Evidence;
  readonly checks: readonly Check[];
  /** What the backup did not hold. */
  readonly notRestored: readonly Omission[];
  /** For an in-place restore, the backup of the data that was replaced. */
  readonly safetyCopy?: string;
  /** For an in-place restore, the name of the replaced volumes. Pass it to `useVolumes` or `releaseVolumes`. */
  readonly keptVolumes?: string;
  /** For a copy under another name, what selects its objects. */
  readonly copy?: CopySelection;
  /** A human-readable, one-line summary. */
  readonly text: string;
  readonly warnings: readonly string[];
  readonly transfers?: readonly TransferPath[];
}

function withOmissions(backup: Backup, missing: readonly Omission[] = []): Backup {
  const { inventory } = backup.status;
  const more = missing.filter(({ name }) => !inventory?.notSaved.some((each) => each.name === name));
  if (inventory === undefined || more.length === 0) return backup;
  const notSaved = [...inventory.notSaved, ...more];
  return { ...backup, status: { ...backup.status, inventory: { ...inventory, complete: false, notSaved } } };
}

function heldBy({ stored, journal, at, found }: Run): Pick<RestoreResult, 'holdsUntil' | 'rpoFrom'> {
  const { recovered, logPieces } = journal.state;
  // A log replay stops at the first commit after `at`. The data is then complete up to `at`, even if the last replayed
  // commit (`recovered.time`) is older.
  if (!Number.isNaN(parseTime(recovered?.time)))
    return { holdsUntil: recovered?.until ?? (logPieces > 0 ? at : undefined) ?? recovered!.time!, rpoFrom: 'time' };
  const hasPosition = found.checks.some(({ name, result }) => name === 'position' && result === 'passed');
  return { holdsUntil: stored.backup.status.holdsUntil, rpoFrom: hasPosition ? 'position' : 'description' };
}

const CONSISTENCY: Readonly<Record<Consistency, string>> = {
  'application-consistent': '',
  'crash-consistent': ' (crash-consistent)',
  live: ' (a live copy)',
};

interface Outcome extends Pick<RestoreResult, 'startedAt' | 'rtoSeconds' | 'holdsUntil' | 'rpoFrom' | 'evidence'> {
  readonly backup: Backup;
  readonly at: string | undefined;
  readonly mode: Mode;
  readonly subject: string;
  readonly isLogUnproved?: boolean;
  readonly isPartial?: boolean;
  readonly checks: readonly Check[];
  /** What the workload did, such as "became Ready". If it was not started, `stopped` gives the reason. */
  readonly did: string | { readonly stopped: string };
  /** The present time, if the workload did that in an earlier run. Nothing shows that it has served in between. */
  readonly resumedAt: number | undefined;
}

function summaryOf({
  backup,
  at,
  mode,
  subject,
  did,
  resumedAt,
  isLogUnproved,
  isPartial,
  checks,
  ...figures
}: Outcome) {
  const { startedAt, rtoSeconds, holdsUntil } = figures;
  const passed = checks.flatMap(({ name, result }) => (result === 'passed' ? name : []));
  const isLive = isOfLiveFiles(backup.status.consistency, passed);
  const evidence = backup.status.contents?.altered === undefined && !isLive ? figures.evidence : 'none';
  const onlyBaseVerified = verifies(evidence) && isLogUnproved && !isPartial;
  const verified = verifies(evidence) && !isLogUnproved && !isPartial;
  const [verdict, scope] = verifies(evidence)
    ? [verified ? 'verified' : `only ${isPartial ? 'a part' : 'the base'} was verified`, scopeOf(backup)]
    : evidence === 'counted'
      ? ['counted', 'counted contents (values not compared)']
      : ['contents unknown', isLive ? 'files that may be torn' : 'unchecked contents'];
  const secondsTo = (time: string): number => Math.max(0, parseTime(time) - parseTime(holdsUntil)) / 1000;
  const rpoSeconds = secondsTo(at ?? startedAt);
  const seconds = Math.round(rtoSeconds);
  const before = at === undefined || at === holdsUntil ? '' : `${humanDuration(rpoSeconds * 1000)} before ${at} and `;
  const age = `${before}${humanDuration(secondsTo(startedAt) * 1000)} before the restore began${at === undefined ? ' (RPO)' : ''}`;
  const consistency = backup.status.consistency ? CONSISTENCY[backup.status.consistency] : '';
  const holds = `${scope}${consistency} until ${holdsUntil}, ${age}`;
  // A test is about the backup, and any other restore about the workload.
  const who = mode.servesClients ? subject : `${verdict}: it`;
  const time =
    resumedAt === undefined
      ? `${seconds} s (RTO)`
      : `${seconds} s in an interrupted run, but the restore was complete only after ${humanDuration(resumedAt - parseTime(startedAt))}`;
  const what = typeof did === 'string' ? `${did} after ${time}` : `was restored but not started (${did.stopped})`;
  return {
    ...figures,
    verified,
    ...(onlyBaseVerified && { onlyBaseVerified }),
    evidence,
    seconds,
    rpoSeconds,
    notRestored: omissionsOf(backup),
    text: `${who} ${what}, with ${holds}${onlyBaseVerified && mode.servesClients ? '; only the base was verified' : ''}`,
  };
}

const resumedAt = ({ context, hasAnswered }: Omit<Run, 'journal'>): number | undefined =>
  hasAnswered ? context.clock.now() : undefined;

export function resultOf(run: Run): RestoreResult {
  const { context, stored, target, journal, at, found } = run;
  const { namespace, set, mode, commands, staysStopped } = target;
  const { startedAt, logPieces, rtoSeconds = 0, safetyCopy, swap } = journal.state;
  const evidence = evidenceOf(found.checks, commands === undefined || commands.verbatim === true);
  const log = found.checks.find(({ name, result }) => name === LOG_CONTENTS && result === 'passed');
  const isVerbatim = commands?.verbatim === true && commands.log?.isVerbatim === true;
  const isLogUnproved = logPieces > 0 && !(log?.compared === 'values' || (log !== undefined && isVerbatim));
  const stopped =
    staysStopped ?? (commands === undefined && set.spec.replicas === 0 ? 'it is scaled to zero' : undefined);
  const did = stopped === undefined ? (commands === undefined ? 'became Ready' : 'answered') : { stopped };
  const subject = `${namespace}/${set.metadata.name}`;
  const backup = withOmissions(stored.backup, found.missing);
  return {
    path: stored.address,
    namespace,
    logPieces,
    checks: found.checks,
    ...(safetyCopy && safetyCopy !== stored.address && { safetyCopy }),
    ...(swap && !found.hasKeptNothing && { keptVolumes: `${set.metadata.name}-${swap.kept}` }),
    ...summaryOf({
      backup,
      at,
      mode,
      subject,
      did,
      resumedAt: resumedAt(run),
      startedAt,
      rtoSeconds,
      evidence,
      isLogUnproved,
      isPartial: lacksRows(context, backup),
      checks: found.checks,
      ...heldBy(run),
    }),
    ...(!mode.servesClients && found.bytesRead !== undefined && { bytesRead: found.bytesRead }),
    ...transfersOf(context),
    warnings: context.warnings,
  };
}

/** Combines the results of an application's workloads. The application is verified if all workloads with data are. */
export function applicationResult(
  { stored: { backup, address }, namespace, mode, at, startedAt }: Request,
  parts: readonly { readonly run: Omit<Run, 'journal'>; readonly result: RestoreResult }[],
): RestoreResult {
  const withData = parts.filter(({ run: { target } }) => target.commands !== undefined || target.volumes.length > 0);
  const stopped = parts.map(({ run }) => run.target.staysStopped).find((reason) => reason !== undefined);
  const checks = parts.flatMap(({ run, result }) =>
    result.checks.map((check) => ({ ...check, detail: `${referenceTo(run.target.set)}: ${check.detail}` })),
  );
  const summary = summaryOf({
    backup,
    checks,
    at,
    mode,
    startedAt,
    subject: `${namespace}/${backup.spec.statefulSet}`,
    holdsUntil: backup.status.holdsUntil,
    rpoFrom: 'description',
    did: stopped ? { stopped } : 'became Ready',
    resumedAt: parts.map(({ run }) => resumedAt(run)).find((time) => time !== undefined),
    rtoSeconds: Math.max(...parts.map(({ result }) => result.rtoSeconds)),
    evidence: weakestEvidence(withData.map(({ result }) => result.evidence)),
  });
  return { path: address, namespace, logPieces: 0, checks, ...summary, warnings: parts[0]!.result.warnings };
}
