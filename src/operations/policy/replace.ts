import type { KubeObject } from '../../schema/object.ts';
import type { StatefulSet } from '../base/observed.ts';
import { dataImage, formatBarrier, isMadeAnew, type Seen } from './snapshot.ts';

/**
 * Why a set may not become what it is to be; null: it may. Of a new template only what its members could not come back from: an image
 * that was never seen with their data; nor may that be started for more of them. Of fewer replicas only what takes the volumes of all. The
 * rest goes through the gates.
 */
export async function barredChange(
  before: KubeObject,
  next: KubeObject,
  seen: Omit<Seen, 'data'>,
  ask: () => Promise<Seen>,
): Promise<string | null> {
  const { whenScaled } = next.spec?.persistentVolumeClaimRetentionPolicy ?? {};
  const [had, wanted] = [before, next].map(({ spec }): number => spec?.replicas ?? 1) as [number, number];
  if (had > 0 && wanted === 0 && whenScaled === 'Delete')
    return 'scaled to 0 it would lose the volumes of all members (persistentVolumeClaimRetentionPolicy.whenScaled is Delete)';
  const [old, image] = [before, next].map((set) => dataImage(set as unknown as StatefulSet, seen));
  const startsOthers = wanted > had && isMadeAnew(wanted - 1, seen.facts);
  if ((old === image && !startsOthers) || (seen.status.formats ?? []).length === 0) return null;
  const barrier = formatBarrier(
    seen.facts.members.map(({ name }) => name),
    await ask(),
    image,
  );
  return barrier === null ? null : `${barrier}. Go on to an image that reads it, or restore a backup of before`;
}
