// Plans and creates the new volumes of an in-place restore. They are filled while the workload still runs on its old
// volumes.

import { PERSISTENT_VOLUME_CLAIMS, PODS } from '../../../client/resources.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { create, type Recorded } from '../../custody/created.ts';
import { parkedClaim, successorOf } from '../../custody/swap/bindings.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { newSetId } from '../../custody/swap/swap.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { addressOf, nameOf } from '../../workload/objects.ts';
import { labelOfUsers, withLabel } from '../../workload/pods/selinux.ts';
import { templateNames, type Volume, volumesOf } from '../../workload/volumes.ts';
import type { Backup } from '../format.ts';
import { besideWorkload } from './beside.ts';
import { currentOf, databaseVolumes } from './in-place.ts';
import { changedObjects, prepare } from './place.ts';
import type { Run, Staging } from './run.ts';
import { memberClaims } from './storage.ts';
import { surroundingsOf } from './surroundings.ts';
import type { Target } from './target.ts';

/**
 * Returns the claims that get new volumes. These are the claims that the backup is loaded into, and the data claims of
 * the database's remaining members, which start empty.
 */
function restoredClaims(target: Target, backup: Backup): readonly PersistentVolumeClaim[] {
  const { set, storage, volumes } = target;
  const { replicas = 1, ordinals } = set.spec;
  const members = Array.from({ length: Math.max(1, replicas) }, (_, index) => (ordinals?.start ?? 0) + index);
  const ofDatabase = databaseVolumes(target, backup).map(({ name }) => name);
  const names = new Set([
    ...volumes.map(({ claim }) => claim),
    ...members
      .flatMap((ordinal) => volumesOf(set, `${set.metadata.name}-${ordinal}`))
      .flatMap(
        ({ name, persistentVolumeClaim }) => (ofDatabase.includes(name) && persistentVolumeClaim?.claimName) || [],
      ),
  ]);
  const described = [
    ...[...members, ...volumes.flatMap(({ saved }) => saved.ordinal ?? [])].flatMap((ordinal) =>
      memberClaims(set, ordinal, storage.claimSizes, storage.claimMetadata),
    ),
    ...storage.newClaims,
    ...storage.otherClaims,
  ];
  return [...names].map((name) => described.find((each) => nameOf(each) === name)!);
}

export async function planStaging(context: Context, target: Target, backup: Backup): Promise<Staging> {
  const { namespace, set, commands } = target;
  const id = newSetId(context, 'new');
  const existing = await claimsIn(context, namespace);
  const claims = restoredClaims(target, backup).map((claim) => {
    const found = existing.find((each) => nameOf(each) === nameOf(claim));
    return found === undefined ? claim : successorOf(found);
  });
  const configuration = (commands === undefined ? [] : await changedObjects(context, target)).filter(
    ({ kind }) => kind === 'ConfigMap' || kind === 'Secret',
  );
  const standIns = new Map(
    [...claims, ...configuration].map((each) => [`${each.kind}/${nameOf(each)}`, parkedName(nameOf(each), id)]),
  );
  const surroundings = await surroundingsOf(context, set, await currentOf(context, target), claims.map(nameOf));
  const templates = templateNames(set).filter((name) =>
    databaseVolumes(target, backup).some((each) => each.name === name),
  );
  return { id, claims, templates, configuration, surroundings: { ...surroundings, standIns } };
}

export const podAdapter =
  (context: Context, namespace: string, { surroundings }: Staging): Recorded['adaptPod'] =>
  async (pod) => {
    const variants = besideWorkload(pod, surroundings);
    // The pod may share a ReadWriteMany claim with the running members.
    const claims = (variants[0]!.spec.volumes as readonly Volume[]).flatMap(
      (each) => each.persistentVolumeClaim?.claimName ?? [],
    );
    const { label } = await labelOfUsers(context, namespace, claims);
    const [preferred, fallback] = variants.map((each) => withLabel(each, label));
    if (fallback === undefined) return preferred!;
    return context.client.create({ ...PODS, namespace }, preferred!, { dryRun: true }).then(
      () => preferred!,
      () => fallback,
    );
  };

/** Creates the new claims and the other objects that the loader pod needs. No existing object is changed. */
export async function stage(run: Run): Promise<void> {
  const { namespace } = run.target;
  const { id, claims, configuration } = run.staging!;
  await run.journal.lock();
  for (const claim of claims)
    await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, parkedClaim(claim, id)).catch((error: Error) => {
      throw new OperationError(
        `nothing was changed, because claim ${nameOf(claim)} cannot have a second volume: ${error.message}. Release what earlier restores have kept (perdure volumes kept -n ${namespace}), raise the quota, or pass --overwrite`,
      );
    });
  for (const each of configuration)
    await create(run, addressOf(each, namespace), { ...each, metadata: { name: parkedName(nameOf(each), id) } });
  await prepare(run, 'missing');
}
