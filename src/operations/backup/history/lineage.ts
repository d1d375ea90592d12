// A restore or a major upgrade gives a workload and its claims new UIDs. The lineage ties their backups to the history that
// they continue.
import { sha256Hex } from '../../../base/hash.ts';
import { isRecord, parsedObject } from '../../../base/json.ts';
import { parseTime } from '../../../base/time.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { LINEAGE_ANNOTATION, lastingUid } from '../../base/set-identity.ts';
import type { ChangedId } from '../../databases/converter.ts';
import type { Backup, Lineage } from '../format.ts';

/** An annotation that was copied with a manifest lacks the new workload's UID, and is ignored. */
export function lineageOf(set: Pick<KubeObject, 'metadata'>): Lineage | undefined {
  const {
    restoredAt = '',
    readAt,
    origins,
    conversions,
  } = parsedObject<Lineage>(set.metadata.annotations?.[LINEAGE_ANNOTATION] ?? '') ?? {};
  const isOwn = isRecord(origins) && typeof origins[lastingUid(set) ?? ''] === 'string';
  return isOwn && parseTime(restoredAt) > 0
    ? {
        restoredAt,
        ...(typeof readAt === 'string' && { readAt }),
        origins,
        ...(isRecord(conversions) && { conversions }),
      }
    : undefined;
}

/** A workload that was recreated on converted or migrated data. */
interface Recreation {
  readonly former: Pick<KubeObject, 'metadata'>;
  readonly uid: string;
  readonly changedId: ChangedId | undefined;
  readonly time: string;
}

export function lineageAfter({ former, uid, changedId, time }: Recreation): Lineage {
  const { origins = {}, conversions = {} } = lineageOf(former) ?? {};
  const formerUid = lastingUid(former) ?? '';
  const { [formerUid]: origin = formerUid, ...ofClaims } = origins;
  const lineage = { restoredAt: time, origins: { ...ofClaims, [uid]: origin }, conversions };
  if (changedId === undefined) return lineage;
  const { from, to } = changedId;
  const ancestors = Object.keys(conversions).filter((id) => conversions[id] === from);
  return { ...lineage, conversions: Object.fromEntries([...ancestors, from].map((id) => [id, to])) };
}

/** The UID with which the history of a backup's workload, or of one of its claims, began. */
export const originIn = ({ status }: Backup, uid = ''): string => status.lineage?.origins[uid] ?? uid;

/** Gives each backup the lineage that any backup of its workload has. The first may predate the annotation. */
export function sharingLineage(all: readonly Backup[]): (backup: Backup) => Backup {
  const known = new Map(all.flatMap(({ spec, status }) => (status.lineage ? [[spec.uid, status.lineage]] : [])));
  return (backup) => {
    const lineage = known.get(backup.spec.uid);
    return lineage === undefined ? backup : { ...backup, status: { ...backup.status, lineage } };
  };
}

/** Identifies a cluster by its root certificate, which needs no permission outside the namespace. */
export async function clusterOf({ client }: Context, namespace: string): Promise<string | undefined> {
  const found = await client.get<KubeObject>({ ...CONFIG_MAPS, namespace }, 'kube-root-ca.crt').catch(() => null);
  const certificate: string | undefined = found?.data?.['ca.crt'];
  return certificate ? sha256Hex(certificate).slice(0, 16) : undefined;
}

/** Whether the workload of `backup` went on after `lineage` branched off from it, as it does after a rehearsal. */
export const hasOutlived = (backup: Backup, { restoredAt }: Lineage, all: readonly Backup[]): boolean =>
  all.some(({ spec, status }) => spec.uid === backup.spec.uid && parseTime(status.holdsUntil) > parseTime(restoredAt));
