// `rollout.requireBackupSeconds`: a rollout starts only after a recent backup has passed a restore test.

import { isRecord } from '../../base/json.ts';
import { parseTime } from '../../base/time.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { BACKUPS } from '../base/backup-schedule.ts';
import type { DataPolicy } from '../base/data-policy.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { lastingUid } from '../base/set-identity.ts';
import { verifiedAtOf } from '../base/verified.ts';
import { outdatedOf } from './fence.ts';
import { gate } from './reasons.ts';
import type { ObjectSnapshot } from './snapshot.ts';

/**
 * The names of the StatefulSets that a Backup object lists in `status.parts` (an application backup) or
 * `status.partners` (a database with several sets). Types are checked here, because the CRD does not validate them.
 */
export function setsInParts({ status }: KubeObject): readonly string[] {
  const parts: readonly unknown[] = Array.isArray(status?.parts) ? status.parts : [];
  const workloads = parts.map((part) => (isRecord(part) && typeof part.workload === 'string' ? part.workload : ''));
  const partners: readonly unknown[] = Array.isArray(status?.partners) ? status.partners : [];
  return [
    ...workloads.filter((workload) => workload.startsWith('sts/')).map((workload) => workload.slice('sts/'.length)),
    ...partners.flatMap((partner) => (isRecord(partner) && typeof partner.name === 'string' ? partner.name : [])),
  ];
}

/**
 * Whether a Backup record covers this StatefulSet. An application backup that includes the set counts. A backup of an
 * earlier StatefulSet with the same name does not.
 */
export const isRecordOf = (record: KubeObject, { metadata }: StatefulSet): boolean =>
  record.spec.uid === lastingUid({ metadata }) ||
  (parseTime(record.status.holdsUntil) >= parseTime(metadata.creationTimestamp) &&
    setsInParts(record).includes(metadata.name ?? ''));

/** Returns the time of the newest verified backup of these sets. `records` holds the Backup objects to search. */
export function verifiedUntil(records: readonly KubeObject[], sets: readonly StatefulSet[]): number | undefined {
  const times = records
    .filter(({ status }) => verifiedAtOf(status) && !status.testFailedAt && !status.partial)
    .filter((record) => sets.some((set) => isRecordOf(record, set)))
    .map(({ status }) => parseTime(status.holdsUntil));
  return times.length === 0 ? undefined : Math.max(...times);
}

/** Reads the time of the newest verified backup. Unreadable records count as no backup. */
export async function readVerifiedUntil(
  client: Pick<Client, 'list'>,
  sets: readonly StatefulSet[],
): Promise<number | undefined> {
  const list = await client
    .list<KubeObject>({ ...BACKUPS, namespace: sets[0]?.metadata.namespace ?? '' })
    .catch((error: unknown) => {
      if (!isStatus(error, 'Forbidden') && !isStatus(error, 'NotFound')) throw error;
    });
  return verifiedUntil(list?.items ?? [], sets);
}

/**
 * Requires a recent verified backup before a rollout updates its first member. Later members are not checked, because a
 * rollout that has begun, or is being undone, must be able to finish.
 */
export function backupGate({ spec, facts, now, verifiedUntil: until }: ObjectSnapshot): Reason | null {
  const { requireBackupMs } = spec;
  if (
    requireBackupMs === undefined ||
    outdatedOf(facts).length < facts.members.filter(({ pod }) => pod !== null).length
  )
    return null;
  return until !== undefined && now - until <= requireBackupMs
    ? null
    : gate.BackupRequired({ seconds: requireBackupMs / 1000 });
}

export const waitsForBackup = ({ status }: DataPolicy): boolean =>
  status?.phase === 'Held' && status.reason === 'BackupRequired';
