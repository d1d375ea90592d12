// Reads the end of a log from its summary, and checks with a fixed number of requests that the store still agrees.

import { parsedObject } from '../../../base/json.ts';
import { systemRandom } from '../../../base/random.ts';
import { rfc3339 } from '../../../base/time.ts';
import { hasItsSize } from '../catalog.ts';
import { describedIn, NAME, nameAt } from '../description.ts';
import type { Backup } from '../format.ts';
import { isUsable } from '../history/histories.ts';
import { hasItsFiles } from '../history/links.ts';
import { isLater } from '../history/windows.ts';
import type { SetOfLog } from '../log-pieces.ts';
import { type Piece, piecesIn } from '../log-pieces.ts';
import type { BackupStore } from '../stores/store.ts';
import { DESCRIPTION } from '../stores/store.ts';
import { SummarySlots } from './slots.ts';
import type { LogSummary } from './summary.ts';
import { AUDITED_PIECES, piecePrefixOf } from './summary.ts';

export const DAY_MS = 24 * 3_600_000;

export interface Recalled {
  readonly summary: LogSummary;
  /** Newest first. */
  readonly backups: readonly Backup[];
  readonly pieces: readonly Piece[];
  readonly previous: Backup;
}

/** A backup renews the summary, unless it is killed first or is taken by an earlier release. */
async function hasNewBackup(
  store: BackupStore,
  { statefulSet }: SetOfLog,
  { seen }: LogSummary,
  now: number,
): Promise<boolean> {
  for (const time of [now, now - DAY_MS])
    for (const [name, files] of await store.list(nameAt(statefulSet, rfc3339(time).slice(0, 11))))
      if (NAME.test(name) && files.includes(DESCRIPTION) && !(seen.includes(name) && hasManifests(files))) return true;
  return false;
}

const hasManifests = (files: readonly string[]): boolean => files.some((each) => each.startsWith('manifests.yaml'));

async function isStored(store: BackupStore, name: string): Promise<boolean> {
  const files = (await store.list(name)).get(name) ?? [];
  return files.includes(DESCRIPTION) && hasItsFiles({ files });
}

/** Undefined if there is no summary, or if the store differs from it. */
export async function recall(
  store: BackupStore,
  set: SetOfLog,
  slots: SummarySlots,
  now: number,
): Promise<Recalled | undefined> {
  const summary = parsedObject<LogSummary>((await slots.read()) ?? '') as LogSummary | undefined;
  if (summary?.version !== 1 || Math.abs(now - summary.writtenAt) > DAY_MS) return undefined;
  if (await hasNewBackup(store, set, summary, now)) return undefined;
  const backups = await Promise.all(summary.bases.map(({ name }) => describedIn(store, name)));
  const [base] = backups as [Backup];
  const hasFailedTest = backups.some(({ status }) => (status.testFailedAt ?? status.logTestFailedAt) !== undefined);
  if (hasFailedTest || !(await isUsable(store, base))) return undefined;
  const names = summary.pieces.map((each) => `${piecePrefixOf(base)}${each}`);
  const previous = await describedIn(store, names.at(-1)!);
  const audited = names.slice(summary.audited, summary.audited + AUDITED_PIECES);
  const checks = await Promise.all([hasItsSize(store, previous), ...audited.map((name) => isStored(store, name))]);
  if (checks.includes(false)) return undefined;
  return { summary, backups, previous, pieces: piecesIn(new Map(names.map((name) => [name, []])), set) };
}

/** The end of the log as the last run left it, if its last piece is no longer stored. Only a summary can show that. */
export async function lostEndOf(store: BackupStore, base: Backup): Promise<string | undefined> {
  const slots = await SummarySlots.of(store, base.spec, systemRandom);
  const { bases, pieces, windows } = parsedObject<LogSummary>((await slots.read()) ?? '') ?? {};
  if (bases?.[0]?.name !== base.metadata.name) return undefined;
  const until = windows?.at(-1)?.until;
  const isNeeded = isLater(until, base.status.holdsUntil);
  return isNeeded && !(await isStored(store, `${piecePrefixOf(base)}${pieces?.at(-1)}`)) ? until : undefined;
}
