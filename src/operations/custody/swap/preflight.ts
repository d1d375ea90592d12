// Checks that must pass before a workload is stopped for a volume swap.

import {
  CONFIG_MAPS,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  STORAGE_CLASSES,
} from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { isCrashing } from '../../base/facts/member-state.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet, StorageClass } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { rotationNoticeName } from '../../base/stored/journals.ts';
import { relatedSets } from '../../workload/database.ts';
import { addressOf, nameOf } from '../../workload/objects.ts';
import { deniedAmong, permissions } from '../../workload/permissions.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { whyCannotStop } from '../../workload/pods/dead-nodes.ts';
import { podsOf, referenceTo } from '../../workload/workload.ts';
import { tryDeleting } from '../effects.ts';
import { refuseUnlessAccepted } from '../risks.ts';
import { claimsIn, volumeOf } from './rebind.ts';
import { claimsOfWorkload, holdersOf } from './stop.ts';

const ALL = ['get', 'list', 'create', 'patch', 'delete'];

export const missingPermission = (context: Context, namespace: string): Promise<string | undefined> =>
  deniedAmong(context, [
    ...permissions(PERSISTENT_VOLUMES, 'get', 'patch'),
    ...permissions(STORAGE_CLASSES, 'get'),
    ...permissions({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, ...ALL),
    ...permissions({ ...CONFIG_MAPS, namespace }, ...ALL, 'update'),
  ]);

export const classOf = async ({ client }: Context, { spec }: PersistentVolumeClaim): Promise<StorageClass | null> =>
  spec.storageClassName ? client.get<StorageClass>(STORAGE_CLASSES, spec.storageClassName).catch(nullIfMissing) : null;

type ClassParameters = Readonly<Record<string, string>>;

/**
 * Whether a StorageClass could give a new volume the same directory as an old volume. The directory is normally named
 * after the volume's unique name, but NFS, SMB, EFS and local-path provisioners can be configured otherwise.
 */
const namesPaths = (parameters: ClassParameters): boolean =>
  parameters.reuseAccessPoint === 'true' ||
  parameters.ensureUniqueDirectory === 'false' ||
  Object.entries(parameters).some(
    ([key, value]) => /^(pathPattern|subDir)$/i.test(key) && !/\bPVName\b|\bpv\.metadata\.name\b/.test(value),
  );

/** Returns the reason why these claims cannot get new volumes, or undefined if they can. */
export async function whyNoNewVolumes(context: Context, namespace: string, claims: readonly PersistentVolumeClaim[]) {
  const missing = await missingPermission(context, namespace);
  if (missing !== undefined) return missing;
  for (const claim of claims) {
    const { provisioner, parameters } = (await classOf(context, claim)) ?? ({} as Partial<StorageClass>);
    if (provisioner === undefined || provisioner === 'kubernetes.io/no-provisioner' || claim.spec.selector)
      return `claim ${nameOf(claim)} has no provisioner`;
    if (namesPaths(parameters ?? {}))
      return `the class of claim ${nameOf(claim)} could give two volumes the same directory`;
    const volume = await volumeOf(context, claim);
    if (volume !== null && volume.metadata.annotations?.['pv.kubernetes.io/provisioned-by'] === undefined)
      return `claim ${nameOf(claim)} has a static volume`;
  }
  return undefined;
}

/** @throws OperationError if stopping the workload would complete the deletion of one of these claims */
export function checkNotTerminating(workload: StatefulSet | null, claims: readonly PersistentVolumeClaim[]): void {
  const doomed = workload && claimsOfWorkload(workload, claims).find(({ metadata }) => metadata.deletionTimestamp);
  if (doomed)
    throw new OperationError(
      `claim ${nameOf(doomed)} is being deleted, and would go as soon as ${referenceTo(workload)} stops. Nothing was changed. See: perdure why pvc/${nameOf(doomed)} -n ${doomed.metadata.namespace}`,
    );
}

/** A password that keeps one member from starting would keep them all down, and the swap's lock would block its reversal. */
async function checkPasswordStarts(context: Context, workload: StatefulSet, pods: readonly Pod[]): Promise<void> {
  if (!pods.some(isCrashing)) return;
  const { namespace = '' } = workload.metadata;
  const notices = { ...CONFIG_MAPS, namespace };
  const notice = await context.client.get(notices, rotationNoticeName(nameOf(workload))).catch(nullIfMissing);
  if (notice === null) return;
  // A rotation restarts the read replicas first.
  const sets = [workload, ...(await relatedSets(context, namespace, nameOf(workload)))];
  const crashing = sets.flatMap((set) => podsOf(set, pods)).find(isCrashing);
  if (crashing === undefined) return;
  refuseUnlessAccepted(
    context,
    'downtime',
    `${nameOf(crashing)} keeps crashing during an unfinished rotation, so no member may start again with the new password. Finish or reverse the rotation first`,
  );
}

/** A stop waits for every member, so it would only take down those on the other nodes. @throws OperationError */
export async function checkCanStop(context: Context, workload: StatefulSet): Promise<void> {
  // An interrupted run has already stopped it. A refusal would leave it so, whereas a failed run starts it again.
  if (workload.spec.replicas === 0) return;
  const pods = await podsIn(context, workload.metadata.namespace ?? '');
  const why = await whyCannotStop(context, podsOf(workload, pods));
  if (why !== undefined) throw new OperationError(`nothing was changed: ${why}`);
  await checkPasswordStarts(context, workload, pods);
}

/**
 * Checks that the claims in `names` and their workload can be deleted and recreated, as a swap requires. Pods for which
 * `isLeftOver` is true do not count as users of a claim, because they will be deleted before the swap.
 * @throws OperationError if the swap of these claims would lose data or get stuck
 */
export async function checkSwappable(
  context: Context,
  namespace: string,
  workload: StatefulSet | null,
  names: readonly string[],
  isLeftOver: (pod: Pod) => boolean = () => false,
): Promise<void> {
  const claims = await claimsIn(context, namespace);
  const pods = await podsIn(context, namespace);
  checkNotTerminating(
    workload,
    claims.filter((each) => !names.includes(nameOf(each))),
  );
  const own = workload === null ? [] : podsOf(workload, pods);
  const others = pods.filter((pod) => !own.includes(pod) && !pod.metadata.deletionTimestamp && !isLeftOver(pod));
  const refuse = (reason: string): never => {
    throw new OperationError(`${reason}. Nothing was changed`);
  };
  const mayDelete = (object: KubeObject, propagation?: 'Orphan'): Promise<unknown> =>
    tryDeleting(context, addressOf(object, namespace), nameOf(object), propagation).catch(
      failedTo(context, `nothing was changed, because ${object.kind} ${nameOf(object)} cannot be recreated`),
    );
  for (const claim of claims.filter((each) => names.includes(nameOf(each)))) {
    const name = nameOf(claim);
    const [other] = holdersOf([name], others);
    if (other !== undefined) refuse(`pod ${other.metadata.name} also uses claim ${name}. Delete it first`);
    const finalizer = claim.metadata.finalizers?.find((each) => each !== 'kubernetes.io/pvc-protection');
    if (finalizer !== undefined) refuse(`claim ${name} has to be recreated, and has the finalizer ${finalizer}`);
    const volume = await volumeOf(context, claim);
    if (volume?.metadata.deletionTimestamp)
      refuse(`PersistentVolume ${nameOf(volume)} is being deleted, and would go as soon as claim ${name} does`);
    await mayDelete({ ...claim, apiVersion: 'v1', kind: 'PersistentVolumeClaim' });
  }
  if (workload === null) return;
  const [finalizer] = workload.metadata.finalizers ?? [];
  if (finalizer !== undefined)
    refuse(`${referenceTo(workload)} has to be recreated, and has the finalizer ${finalizer}`);
  // Its claims are disowned before it is deleted.
  await mayDelete(workload, 'Orphan');
}
