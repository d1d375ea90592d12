// Finds the claims that an in-place restore replaces, and checks that replacing them is safe.

import { deepEqual } from '../../../base/json.ts';
import { quantityValue } from '../../../base/quantity.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { isHeldClaim } from '../../base/standby.ts';
import { counted, listed } from '../../base/text.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { warnOfImmutableFields, withPresentFields } from '../../custody/swap/immutable-fields.ts';
import {
  checkCanStop,
  checkNotTerminating,
  checkSwappable,
  missingPermission,
  whyNoNewVolumes,
} from '../../custody/swap/preflight.ts';
import { claimsIn, volumeOf } from '../../custody/swap/rebind.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { claimsFor } from '../../workload/claims.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { deniedAmong, permissions } from '../../workload/permissions.ts';
import { podsIn, usersOf } from '../../workload/pods/claims.ts';
import { whyCordoned } from '../../workload/pods/cordons.ts';
import { type Volume, volumesOf } from '../../workload/volumes.ts';
import { podsOf, referenceTo, resourceOf } from '../../workload/workload.ts';
import { type Backup, sourceBytesOf } from '../format.ts';
import { secretHashesIn, withSecretHashes } from '../secret-outlines.ts';
import { hasOldPasswordInCommand, withPresentCredentials } from './access/literals.ts';
import { hasOtherRules } from './access/rules.ts';
import { checkAccepted, type IsLeftOver } from './place.ts';
import type { Target } from './target.ts';

export const workloadsOf = ({ set, namespace }: Target) => ({ ...resourceOf(set), namespace });

export const placeOf = ({ set, namespace }: Target) => ({ namespace, workload: set });

export async function currentOf({ client }: Context, target: Target): Promise<StatefulSet | null> {
  const found = await client.get<KubeObject>(workloadsOf(target), target.set.metadata.name ?? '').catch(nullIfMissing);
  return found as unknown as StatefulSet | null;
}

const withCredentials = ({ set, oldSecrets }: Target, present: StatefulSet): StatefulSet =>
  oldSecrets ? set : withPresentCredentials(set, present);

/**
 * Returns the backup's workload with the immutable fields of the one that it replaces. An interrupted swap may have deleted that
 * workload, which is then in the record of the volume set `keptId`.
 */
export async function withReplacedFields(
  context: Context,
  target: Target,
  keptId: string | undefined,
): Promise<StatefulSet> {
  const kept = keptId && (await setsIn(context, target.namespace)).find(({ id }) => id === keptId);
  const present = kept ? typed(kept.workload) : await currentOf(context, target);
  if (present === null) return target.set;
  warnOfImmutableFields(context, target.set, present);
  // The Secrets stay as they are, and so do their hashes.
  const set = withPresentFields(withCredentials(target, present), present);
  const hashes = secretHashesIn(present);
  return Object.keys(hashes).length === 0 ? set : typed(withSecretHashes(set, hashes));
}

export const databaseVolumes = ({ set }: Target, { status }: Backup): readonly Volume[] =>
  volumesOf(set, '').filter(({ name }) => status.inventory?.locations?.some(({ volume }) => volume === name));

/** The existing claims whose content is replaced: the claims in the backup, and every member's database claims. */
export async function replacedClaims(
  context: Context,
  target: Target,
  backup: Backup,
): Promise<readonly PersistentVolumeClaim[]> {
  const claims = await claimsIn(context, target.namespace);
  const ofDatabase = databaseVolumes(target, backup).flatMap((volume) => claimsFor(target.set, volume, claims));
  const held = ofDatabase.find(isHeldClaim);
  if (held !== undefined)
    throw new OperationError(
      `nothing was changed: claim ${nameOf(held)} is a placeholder, because the database leads in another cluster. To promote its standby, pass --protect without --in-place. If there is none, delete the ${target.set.kind} and that claim`,
    );
  return claims.filter(
    (each) => ofDatabase.includes(each) || target.volumes.some(({ claim }) => claim === nameOf(each)),
  );
}

/**
 * Whether there are volumes to swap for new ones.
 * @throws OperationError if they cannot be swapped, because only the user may choose a more destructive method
 */
export async function canSwap(context: Context, target: Target, backup: Backup): Promise<boolean> {
  const claims = await replacedClaims(context, target, backup);
  if (claims.length === 0) return false;
  const missing = await missingPermission(context, target.namespace);
  if (missing !== undefined)
    throw new OperationError(
      `nothing was changed: ${missing}, which is needed to keep the present volumes. To save them to the store and overwrite them instead, pass --overwrite`,
    );
  const obstacle = databaseVolumes(target, backup).some(({ persistentVolumeClaim }) => !persistentVolumeClaim)
    ? 'some of the data is on a volume that ends with its pod'
    : await whyNoNewVolumes(context, target.namespace, claims);
  if (obstacle !== undefined)
    throw new OperationError(
      `nothing was changed: the claims cannot have new volumes, because ${obstacle}. To save them to the store and overwrite them, with the workload down for both, pass --overwrite`,
    );
  return true;
}

/**
 * Checks that the backup fits into a claim. The claim must be at least as large as either the backup or the claim that
 * was backed up. The second option exists because a backup's size can overstate the space that its data needs.
 */
function checkRoom({ set, volumes, storage }: Target, backup: Backup, claim: KubeObject): void {
  const { status } = backup;
  const name = nameOf(claim);
  const volume = volumesOf(set, '').find((each) => claimsFor(set, each, [claim]).length > 0)?.name ?? '';
  const saved = volumes.find((each) => each.claim === name)?.saved;
  const hasDatabase = status.inventory?.locations?.every((each) => each.volume === volume);
  const ofMember = status.files ? Math.floor(sourceBytesOf(backup) / (set.spec.replicas || 1)) : status.source?.bytes;
  const ofDatabase = hasDatabase ? (status.databaseFiles?.fileBytes ?? ofMember) : undefined;
  const bytes = saved?.archive?.source.bytes ?? saved?.restic?.fileBytes ?? ofDatabase ?? 0;
  const original =
    storage.claimSizes[volume] ??
    [...storage.newClaims, ...storage.otherClaims].find((each) => nameOf(each) === name)?.spec.resources.requests
      ?.storage;
  const size = claim.status?.capacity?.storage;
  if (size !== undefined && original !== undefined && quantityValue(size) < Math.min(bytes, quantityValue(original)))
    throw new OperationError(
      `claim ${name} has ${size}, too little for the backup's ${bytes} bytes. Expand it first. Nothing was changed`,
    );
}

const shapeOf = ({ spec: { replicas = 1, template } }: StatefulSet): string =>
  `${counted(replicas, 'replica')} of ${listed(
    template.spec.containers.map(({ image = '' }) => image),
    8,
  )}`;

const differingKeys = (a: object = {}, b: object = {}): readonly string[] =>
  Object.keys({ ...a, ...b }).filter((key) => !deepEqual(Reflect.get(a, key), Reflect.get(b, key)));

/** The fields in which two pod specs differ, such as `db.resources`. Images are reported separately. */
function templateDifferences(...sets: readonly [StatefulSet, StatefulSet]): readonly string[] {
  const a = sets[0].spec.template.spec;
  const b = sets[1].spec.template.spec;
  const ofContainers = [...new Set([...a.containers, ...b.containers].map(({ name }) => name))].flatMap((name) => {
    const one = a.containers.find((each) => each.name === name);
    const other = b.containers.find((each) => each.name === name);
    if (one === undefined || other === undefined) return `container ${name}`;
    return differingKeys(one, other).flatMap((key) => (key === 'image' ? [] : `${name}.${key}`));
  });
  return [...ofContainers, ...differingKeys(a, b).filter((key) => key !== 'containers')];
}

async function checkOverwritable(
  context: Context,
  namespace: string,
  current: StatefulSet | null,
  claims: readonly string[],
  isLeftOver: IsLeftOver,
): Promise<void> {
  const denied = await deniedAmong(
    context,
    permissions({ ...CONFIG_MAPS, namespace }, 'get', 'create', 'update', 'patch', 'delete'),
  );
  if (denied !== undefined && (current !== null || claims.length > 0))
    throw new OperationError(`nothing was changed: ${denied}, which is needed for the lock and the record of progress`);
  if (current !== null && Object.values(current.spec.persistentVolumeClaimRetentionPolicy ?? {}).includes('Delete'))
    throw new OperationError(
      `stopping ${referenceTo(typed(current))} would delete its claims. Set its persistentVolumeClaimRetentionPolicy to Retain first`,
    );
  const all = await claimsIn(context, namespace);
  checkNotTerminating(current, all);
  const pods = await podsIn(context, namespace);
  const own = current === null ? [] : podsOf(typed(current), pods);
  for (const claim of claims) {
    const other = usersOf(claim, pods).find((pod) => !own.includes(pod) && !isLeftOver(pod));
    if (other !== undefined)
      throw new OperationError(
        `pod ${other.metadata.name} also uses claim ${claim}. Stop it first. Nothing was changed`,
      );
  }
  for (const pod of context.accepted?.includes('side-effects') ? [] : own) {
    const mounted = all.filter((claim) => usersOf(nameOf(claim), [pod]).length > 0);
    const volumes = await Promise.all(mounted.map((claim) => volumeOf(context, claim).catch(unlessForbidden)));
    const why = await whyCordoned(context, pod, volumes);
    if (why) throw new OperationError(`nothing was changed: ${why}. Uncordon it, or pass --accept side-effects`);
  }
}

/**
 * Checks that the workload can be replaced safely. `isLeftOver` identifies objects from an abandoned restore, which are
 * removed first.
 * @throws OperationError
 */
export async function checkInPlace(
  context: Context,
  target: Target,
  backup: Backup,
  isLeftOver: IsLeftOver,
): Promise<void> {
  if (backup.spec.method === undefined && backup.status.inventory?.locations === undefined)
    throw new OperationError(
      'the backup does not record which claims hold its data, so it cannot be restored in place',
    );
  const current = await currentOf(context, target);
  const claims = await replacedClaims(context, target, backup);
  const { partial } = backup.status;
  if (partial !== undefined && (current !== null || claims.length > 0))
    throw new OperationError(
      `the backup has only ${partial.has}, so a restore in place would discard all ${partial.lacks}. Nothing was changed. Restore it into another namespace`,
    );
  for (const claim of claims) checkRoom(target, backup, claim);
  if (current !== null && !target.oldSecrets && hasOldPasswordInCommand(target.set, typed(current)))
    refuseUnlessAccepted(
      context,
      'locked-accounts',
      "a command in the backup's pod template has a password that the present one lacks, and would make it valid again",
    );
  if (current !== null && target.replacesSource && !target.oldSecrets && hasOtherRules(target.set, typed(current)))
    refuseUnlessAccepted(
      context,
      'open-network',
      "the backup's pod template has other settings for authentication, TLS or listening than the present one, and would bring them back. Edit them in the backup's manifests.yaml, or apply yours again at once",
    );
  if (current !== null) await checkCanStop(context, current);
  await (target.mode.reusesVolumes ? checkOverwritable : checkSwappable)(
    context,
    target.namespace,
    current,
    claims.map(nameOf),
    isLeftOver,
  );
  if (current !== null || claims.length > 0) await checkAccepted(context, target);
  const now = shapeOf(current === null ? target.set : typed(current));
  const then = shapeOf(target.set);
  if (now !== then && current?.spec.replicas !== 0)
    context.warn('next-step', `${referenceTo(target.set)} has ${now}, and will have the backup's ${then}`);
  const reverted = current === null ? [] : templateDifferences(typed(current), withCredentials(target, typed(current)));
  if (reverted.length > 0)
    context.warn(
      'next-step',
      `the backup's pod template replaces the present one, and changes ${listed(reverted, 8)}. Apply your manifests again afterwards`,
    );
  const { replicas = 0, updatedReplicas = 0, currentRevision, updateRevision } = current?.status ?? {};
  // A terminating pod of a StatefulSet does not count as updated.
  if (updatedReplicas < replicas && (updateRevision === undefined || currentRevision !== updateRevision))
    context.note(
      `a rollout is unfinished. If this restore is undone, all members of ${referenceTo(target.set)} start from its newest template`,
    );
}
