import { humanDuration, parseTime } from '../../../base/time.ts';
import { type Backup, type Omission, scopeOf } from '../format.ts';
import type { Check } from './checks.ts';
import type { Run } from './run.ts';

export interface RestoreResult {
  readonly path: string;
  readonly namespace: string;
  readonly startedAt: string;
  /** From `startedAt` to the first answer. */
  readonly rtoSeconds: number;
  /** `rtoSeconds`, rounded. */
  readonly seconds: number;
  /** From `holdsUntil` to `startedAt`, or to the time that was asked for. */
  readonly rpoSeconds: number;
  /** Every write that was acknowledged by then is in the restored data. */
  readonly holdsUntil: string;
  /** What shows it: a time in the data, a position that the source had by then, or only the backup's description. */
  readonly rpoFrom: 'time' | 'position' | 'description';
  readonly logPieces: number;
  /** By a test. */
  readonly bytesRead?: number;
  /** No check failed, and at least one has looked at the contents. */
  readonly verified: boolean;
  readonly checks: readonly Check[];
  /** What the backup did not hold. */
  readonly notRestored: readonly Omission[];
  /** One line for people. */
  readonly text: string;
  readonly warnings: readonly string[];
}

export const omissionsOf = ({ status }: Backup): readonly Omission[] =>
  status.inventory?.notSaved ?? [
    { name: "anything but the database's own backup", reason: 'unknown: a backup of format 1 has no inventory' },
  ];

function heldBy({ stored, journal, at, found }: Run): Pick<RestoreResult, 'holdsUntil' | 'rpoFrom'> {
  const { recovered, logPieces } = journal.state;
  // With --at, recovery met a later commit and stopped there.
  if (!Number.isNaN(parseTime(recovered?.time)))
    return { holdsUntil: (logPieces > 0 ? at : undefined) ?? recovered!.time!, rpoFrom: 'time' };
  const hasPosition = found.checks.some(({ name, result }) => name === 'position' && result === 'passed');
  return { holdsUntil: stored.backup.status.holdsUntil, rpoFrom: hasPosition ? 'position' : 'description' };
}

export function resultOf(run: Run): RestoreResult {
  const { context, stored, target, journal, at, found } = run;
  const { namespace, set, test } = target;
  const { startedAt, logPieces, rtoSeconds = 0 } = journal.state;
  const { holdsUntil, rpoFrom } = heldBy(run);
  const secondsTo = (time: string): number => Math.max(0, parseTime(time) - parseTime(holdsUntil)) / 1000;
  const rpoSeconds = secondsTo(at ?? startedAt);
  const verified = found.checks.some(({ proves, result }) => proves === 'contents' && result === 'passed');
  const seconds = Math.round(rtoSeconds);

  const before = at === undefined || at === holdsUntil ? '' : `${humanDuration(rpoSeconds * 1000)} before ${at} and `;
  const age = `${before}${humanDuration(secondsTo(startedAt) * 1000)} before the restore began${at === undefined ? ' (RPO)' : ''}`;
  const holds = `${verified ? scopeOf(stored.backup) : 'unchecked contents'} until ${holdsUntil}, ${age}`;
  const subject = !test ? `${namespace}/${set.metadata.name}` : verified ? 'verified: it' : 'contents unknown: it';
  return {
    ...{ path: stored.address, namespace, startedAt, rtoSeconds, seconds, rpoSeconds, holdsUntil, rpoFrom, logPieces },
    ...(test && found.bytesRead !== undefined && { bytesRead: found.bytesRead }),
    ...{ verified, checks: found.checks, notRestored: omissionsOf(stored.backup) },
    text: `${subject} answered after ${seconds} s (RTO), with ${holds}`,
    warnings: context.warnings,
  };
}
