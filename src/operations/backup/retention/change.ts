// Checks whether a newer backup replaces an older backup: it must have the same source, and be able to restore
// everything that the older backup could.

import { hasHalved } from '../../base/fact.ts';
import { databaseOf } from '../../databases/log/span.ts';
import { type Backup, type Contents, type SavedVolume, sourceBytesOf } from '../format.ts';
import { mayExposeSecrets } from '../old-formats.ts';
import { NEEDS_KEY } from '../secret-outlines.ts';

/** Why a backup does not replace an older one. */
export interface Change {
  readonly reason: 'OtherWorkload' | 'OtherDatabase' | 'OtherClaim' | 'SmallerScope' | 'Shrank' | 'NotComparable';
  readonly message: string;
}

export interface Described {
  readonly backup: Backup;
  /** The backup itself, or the parts of an application's backup. Null if a part cannot be read. */
  readonly workloads: readonly Backup[] | null;
}

const uidsOf = ({ status }: Backup) => status.inventory?.claimUids ?? {};
export const identityOf = ({ status }: Backup): string | undefined =>
  status.contents?.identity ?? databaseOf(status.log);
const lacks = (what: string): Change => ({ reason: 'SmallerScope', message: `the new backup lacks ${what}` });
const unknown = (message: string): Change => ({ reason: 'NotComparable', message });
const firstOf = <T>(all: readonly T[], changeIn: (each: T) => Change | undefined): Change | undefined =>
  all.map(changeIn).find(Boolean);

function shrinkage(what: string, unit: string, now: number, before: number): Change | undefined {
  if (!hasHalved(now, before)) return undefined;
  return { reason: 'Shrank', message: `${what} shrank from ${before} to ${now} ${unit}` };
}

function claimChange(newer: Backup, older: Backup, claim: string): Change | undefined {
  const [now, before] = [uidsOf(newer)[claim], uidsOf(older)[claim]];
  if (now === before) return undefined;
  return now === undefined || before === undefined
    ? unknown(`only one of the backups records the UID of claim ${claim}`)
    : { reason: 'OtherClaim', message: `claim ${claim} was replaced` };
}

/**
 * Detects that two backups are of different databases, by comparing the databases' IDs. If either backup lacks an ID,
 * compares claim UIDs instead. Claims of members that were not backed up are ignored.
 */
function identityChange(newer: Backup, older: Backup): Change | undefined {
  const [now, before] = [identityOf(newer), identityOf(older)];
  if (now !== undefined && before !== undefined)
    return now === before
      ? undefined
      : { reason: 'OtherDatabase', message: `the database's ID changed from ${before} to ${now}` };
  const isOfOtherMember = (claim: string): boolean =>
    older.status.files === undefined &&
    claim.replace(/\d+$/, '').endsWith(`-${older.spec.statefulSet}-`) &&
    ![newer, older].some(({ spec }) => claim.endsWith(`-${spec.member}`));
  const claims = Object.keys({ ...uidsOf(newer), ...uidsOf(older) }).filter((claim) => !isOfOtherMember(claim));
  return firstOf(claims, (claim) => claimChange(newer, older, claim));
}

/**
 * Whether something that the older backup has, but could not count, is gone or empty. An encrypted backup names no
 * objects, so there any such object that is no longer unreadable may be.
 */
function mayHaveLostUnread(now: Contents = {}, before: Contents = {}): boolean {
  const unread = before.objects?.filter((each) => each.unread) ?? [];
  if (now.objects === undefined || unread.length < (before.unreadCount ?? 0))
    return (now.unreadCount ?? 0) < (before.unreadCount ?? 0);
  return unread.some(({ name }) => !now.objects?.some((each) => each.name === name && each.count !== 0));
}

/**
 * Detects a backup that has shrunk. Row or key counts are preferred to bytes, because even an empty database takes many
 * bytes.
 */
function sizeChange(newer: Backup, older: Backup): Change | undefined {
  const what = `database ${older.spec.statefulSet}`;
  const [now, before] = [newer.status.contents?.total, older.status.contents?.total];
  const bytes = (backup: Backup): number => sourceBytesOf(backup) + (backup.status.databaseFiles?.fileBytes ?? 0);
  const unread = ({ status }: Backup): number => status.contents?.unreadCount ?? 0;
  if (unread(newer) > unread(older)) return unknown(`${what} could not read some of its tables for the new backup`);
  if (mayHaveLostUnread(newer.status.contents, older.status.contents))
    return unknown(`${what} may have lost tables that it could not read for that backup`);
  if (before === undefined) return shrinkage(what, 'bytes', bytes(newer), bytes(older));
  return now === undefined
    ? unknown(`the new backup has no counts of ${what}`)
    : shrinkage(what, 'rows or keys', now, before);
}

/**
 * Detects that one shard or node has lost data, which the backup's total size can hide. File sizes are compared only if
 * both backups have the same file names.
 */
function shardChange(newer: Backup, older: Backup): Change | undefined {
  const now = new Map(newer.status.files?.map(({ file, source }) => [file, source]));
  const { files = [] } = older.status;
  if (files.length < 2 || files.length !== now.size || !files.every(({ file }) => now.has(file))) return undefined;
  return firstOf(files, ({ file, source }) => shrinkage(file, 'bytes', now.get(file)!.bytes, source.bytes));
}

const lossChange = (newer: Backup, older: Backup): Change | undefined =>
  newer.status.mayLackData && (!older.status.mayLackData || newer.status.lossId !== older.status.lossId)
    ? { reason: 'Shrank', message: `database ${older.spec.statefulSet} may have lost data` }
    : undefined;

function databaseChange(newer: Backup, older: Backup): Change | undefined {
  if (older.spec.method !== undefined) return undefined;
  if (newer.spec.method !== undefined) return lacks(`the database's own backup of ${older.spec.statefulSet}`);
  // A driver's backup has no files if the data stays in the database's own snapshot repository. Such a backup does not
  // replace a backup that has files.
  if (older.status.files?.length && newer.status.files?.length === 0)
    return lacks(`the data files of ${older.spec.statefulSet}`);
  return (
    identityChange(newer, older) ?? sizeChange(newer, older) ?? shardChange(newer, older) ?? lossChange(newer, older)
  );
}

function volumeChange(newer: Backup, older: Backup, before: SavedVolume): Change | undefined {
  const what = `claim ${before.claim}`;
  const now = newer.status.volumes?.find(({ claim }) => claim === before.claim);
  if (now === undefined) return lacks(what);
  const bytes = ({ archive, restic }: SavedVolume): number => archive?.source.bytes ?? restic?.fileBytes ?? 0;
  return (
    claimChange(newer, older, before.claim) ??
    // Subtract the root directory, which even an empty volume has.
    shrinkage(what, 'files', now.entries - 1, before.entries - 1) ??
    shrinkage(what, 'bytes', bytes(now), bytes(before)) ??
    shrinkage(what, 'bytes', now.fileBytes ?? bytes(now), before.fileBytes ?? 0)
  );
}

const consistencyChange = (newer: Backup, older: Backup): Change | undefined =>
  newer.status.consistency === 'live' && older.status.consistency !== 'live'
    ? lacks(`a consistent copy of ${older.spec.statefulSet}`)
    : undefined;

/** The name of the single inventory entry that stands for all of an application's unused Secrets. */
export const OTHER_SECRETS = 'other Secrets';

function secretsChange(newer: Backup, older: Backup): Change | undefined {
  const { inventory } = older.status;
  const omitted = newer.status.inventory?.notSaved.filter(
    ({ reason }) => reason !== NEEDS_KEY || !mayExposeSecrets(older),
  );
  const lost = omitted?.find(({ name }) =>
    name === OTHER_SECRETS
      ? !inventory?.notSaved.some((each) => each.name === name)
      : name.startsWith('Secret ') && inventory?.saved.includes(name),
  );
  return lost && lacks(lost.name);
}

const otherWorkload = ({ spec }: Backup): Change => ({
  reason: 'OtherWorkload',
  message: `${spec.statefulSet} was recreated, restored or removed, or that backup is from another cluster`,
});

function workloadChange(candidates: readonly Backup[], older: Backup): Change | undefined {
  // Match workloads by UID, which is unique even across clusters.
  const own = candidates.filter(({ spec }) => spec.uid === older.spec.uid);
  if (own.length === 0) return otherWorkload(older);
  // `own` can hold two backups of one workload, because `saveSharedClaims` in application/backup.ts saves some claims
  // separately. It is enough that either of them replaces the older backup.
  const changes = own.map(
    (newer) =>
      databaseChange(newer, older) ??
      firstOf(older.status.volumes ?? [], (volume) => volumeChange(newer, older, volume)) ??
      consistencyChange(newer, older) ??
      secretsChange(newer, older),
  );
  if (changes.includes(undefined)) return undefined;
  return changes.find((each) => each?.reason !== 'SmallerScope') ?? changes[0];
}

const hasData = ({ spec, status }: Backup): boolean => spec.method === undefined || (status.volumes?.length ?? 0) > 0;

/** Returns why the newer backup does not replace the older backup, or undefined if it does. */
export function changeBetween(newer: Described, older: Described): Change | undefined {
  const [now, before] = [newer.workloads, older.workloads];
  if (newer.backup.spec.uid !== older.backup.spec.uid) return otherWorkload(older.backup);
  if (now === null || before === null) return unknown('a part of one of the backups cannot be read');
  return (
    firstOf(before.some(hasData) ? before.filter(hasData) : before, (each) => workloadChange(now, each)) ??
    secretsChange(newer.backup, older.backup)
  );
}
