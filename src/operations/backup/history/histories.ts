// A history is the backups and the log of one workload, and of the workloads that restores have put in its place.

import { sha256Hex } from '../../../base/hash.ts';
import type { RecoveryWindow } from '../../base/backup-schedule.ts';
import { backupsIn, hasItsSize } from '../catalog.ts';
import { isReadable } from '../description.ts';
import type { Backup } from '../format.ts';
import { recoverableFrom } from '../old-formats.ts';
import { byAge } from '../retention.ts';
import type { BackupStore } from '../stores/store.ts';
import { backupsByKey } from './keys.ts';
import { originIn, sharingLineage } from './lineage.ts';
import { linksOf } from './links.ts';
import type { Takeover } from './takeovers.ts';
import { replacementOf, takeoversIn } from './takeovers.ts';
import { type Gap, hasLength, isLater, type Reach, reachesOf, windowsOf } from './windows.ts';

/** How many of the latest pieces a routine run checks. Checking all would take longer and longer as the log grows. */
export const RECENT_PIECES = 30;

export interface BackupHistory {
  /** Pass it to `restore` as `history`. */
  readonly id: string;
  /** As of the newest backup. `identity` is the database's own ID. */
  readonly source: {
    readonly cluster?: string;
    readonly namespace: string;
    readonly name: string;
    readonly kind: 'workload' | 'application';
    readonly identity?: string;
  };
  readonly owners: readonly string[];
  /** Their names, newest first. */
  readonly backups: readonly string[];
  /** The times that the log can recover, oldest first. */
  readonly windows: readonly RecoveryWindow[];
  readonly gaps: readonly Gap[];
  /** The latest part of the log that a restore test has replayed, and compared with the source. */
  readonly verifiedLog?: RecoveryWindow;
  /** When another database took over from the workload of the newest backup. */
  readonly replacedAt?: string;
  /** The backups that each encryption key opens, newest first. The ID is `unknown` for those of earlier releases. */
  readonly keys?: readonly { readonly id: string; readonly backups: readonly string[] }[];
}

export const kindOf = ({ spec }: Backup): BackupHistory['source']['kind'] =>
  spec.method === 'application' ? 'application' : 'workload';

const sourceKey = (backup: Backup): string =>
  `${backup.metadata.namespace} ${backup.spec.statefulSet} ${kindOf(backup)}`;

/** Whether two backups are of the same thing. Names are compared, because a recreated StatefulSet has a new UID. */
export const hasSameSource = (a: Backup, b: Backup): boolean => sourceKey(a) === sourceKey(b);

/** The stored backups with the namespace, name and kind of this one, newest first. */
export async function namesakesOf(store: BackupStore, backup: Backup): Promise<readonly Backup[]> {
  const all = (await backupsIn(store, backup.spec.statefulSet)).map((each) => each.backup);
  return byAge(all.filter((each) => hasSameSource(each, backup)));
}

function groupsOf(backups: readonly Backup[], keyOf: (backup: Backup) => string): readonly (readonly Backup[])[] {
  const groups = new Map<string, Backup[]>();
  for (const each of byAge(backups)) groups.get(keyOf(each))?.push(each) ?? groups.set(keyOf(each), [each]);
  return [...groups.values()];
}

/** Any workload of a history identifies it, so an ID stays valid after a restore. */
export const historyIdOf = ({ spec }: Backup): string => sha256Hex(spec.uid ?? '').slice(0, 8);

/**
 * Sorts backups into histories, both newest first. A restored workload begins a history of its own if its source has a
 * backup or a log (in `reaches`) from after the restore, because two databases then existed at the same time.
 */
export function byHistory(backups: readonly Backup[], reaches: readonly Reach[] = []): readonly (readonly Backup[])[] {
  const completed = sharingLineage(backups);
  const keyOf = (backup: Backup): string => `${sourceKey(backup)} ${originIn(completed(backup), backup.spec.uid)}`;
  const workloads = groupsOf(backups, (each) => `${sourceKey(each)} ${each.spec.uid}`);
  const histories: (readonly Backup[])[] = [];
  for (const own of workloads.toReversed()) {
    const { lineage } = completed(own[0]!).status;
    const isContinued = ([last]: readonly Backup[]): boolean =>
      lineage !== undefined &&
      keyOf(last!) === keyOf(own[0]!) &&
      !isLater(last!.status.holdsUntil, lineage.restoredAt) &&
      !reaches.some(({ base, until }) => base.spec.uid === last!.spec.uid && isLater(until, lineage.restoredAt));
    const index = histories.findIndex(isContinued);
    histories.unshift([...own, ...(index < 0 ? [] : histories.splice(index, 1)[0]!)]);
  }
  return histories;
}

/** How far the log continues each backup that has a place in it. The `newest` pieces of each log are read in any case. */
export async function readReaches(store: BackupStore, backups: readonly Backup[], newest: number): Promise<Reach[]> {
  const withLog = backups.filter(({ status }) => status.log !== undefined);
  const reaches: Reach[] = [];
  for (const bases of groupsOf(
    withLog,
    ({ spec, status }) => `${spec.statefulSet} ${spec.uid} ${status.log!.database}`,
  ))
    reaches.push(...reachesOf(bases, await linksOf(store, bases, newest)));
  return reaches;
}

export const isUsable = async (store: BackupStore, backup: Backup): Promise<boolean> =>
  isReadable(backup) && backup.status.testFailedAt === undefined && (await hasItsSize(store, backup));

export async function historiesOf(
  store: BackupStore,
  backups: readonly Backup[],
  reaches: readonly Reach[],
): Promise<readonly BackupHistory[]> {
  const usable = new Map<Backup, Reach>();
  for (const each of reaches) if (!hasLength(each) || (await isUsable(store, each.base))) usable.set(each.base, each);
  const takeovers: Takeover[] = [];
  for (const name of new Set(backups.map(({ spec }) => spec.statefulSet)))
    takeovers.push(...(await takeoversIn(store, name)));
  return byHistory(backups, reaches).map((own) => {
    const newest = own[0]!;
    const { cluster, statefulSet: name } = newest.spec;
    const identity = newest.status.contents?.identity;
    const [verifiedLog] = own.flatMap((each) => {
      const until = each.status.logVerifiedUntil;
      return until ? { from: recoverableFrom(each), until } : [];
    });
    const { namespace } = newest.metadata;
    const replacedAt = replacementOf(takeovers, newest.spec.uid)?.time;
    const keys = backupsByKey(own);
    return {
      id: historyIdOf(newest),
      source: { ...(cluster && { cluster }), namespace, name, kind: kindOf(newest), ...(identity && { identity }) },
      owners: [...new Set(own.flatMap(({ spec }) => spec.owner ?? []))],
      backups: own.map(({ metadata }) => metadata.name),
      ...windowsOf(own.flatMap((each) => usable.get(each) ?? [])),
      ...(verifiedLog && { verifiedLog }),
      ...(replacedAt && { replacedAt }),
      ...(keys.length > 0 && { keys }),
    };
  });
}
