// Deletes a StatefulSet and creates it again, while its pods keep running.

import { deepEqual } from '../../../base/json.ts';
import type { Target } from '../../../client/client.ts';
import { controllerOf } from '../../../client/meta.ts';
import { CONTROLLER_REVISIONS, PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { OperationError } from '../../base/context.ts';
import { selects } from '../../base/facts/selects.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { lastingUid, ORIGINAL_UID_ANNOTATION } from '../../base/set-identity.ts';
import { deleteUnchanged, tryDeleting } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import { disownClaims } from '../../custody/swap/stop.ts';
import { detached, nameOf, restoreManagers, typed } from '../../workload/objects.ts';
import { type Permission, permissions } from '../../workload/permissions.ts';
import { type Run, refuse } from '../change.ts';
import { whyBusy } from '../gate/judge.ts';
import { look } from '../gate/view.ts';
import { waitUntil } from '../wait.ts';
import { labelPatch } from './pod-template.ts';

export const setsOf = ({ options: { namespace } }: Run): Target => ({ ...STATEFUL_SETS, namespace });

const liveSet = (run: Run): Promise<KubeObject | null> =>
  run.context.client.get<KubeObject>(setsOf(run), run.options.name).catch(nullIfMissing);

export function whyNotReplaceable(set: KubeObject): string | undefined {
  const [owner, finalizer] = [controllerOf(set), set.metadata.finalizers?.[0]];
  if (owner) return `${owner.kind} ${owner.name} manages sts/${nameOf(set)}`;
  return finalizer && `sts/${nameOf(set)} has the finalizer ${finalizer}`;
}

/** The manifest as the API server would store it. @throws OperationError if it would be rejected */
export async function admitted(run: Run, manifest: KubeObject): Promise<KubeObject> {
  const { labels, annotations } = manifest.metadata;
  const trial = { ...manifest, metadata: { generateName: `${nameOf(manifest).slice(0, 40)}-`, labels, annotations } };
  const { spec } = await run.context.client
    .create<KubeObject>(setsOf(run), trial, { dryRun: true })
    .catch((error: Error) => refuse(`the new StatefulSet would be rejected: ${error.message}`));
  return { ...manifest, spec };
}

/**
 * Returns the permissions needed to recreate the StatefulSet.
 * @throws OperationError if a dry run of its deletion is rejected
 */
export async function permissionsToReplace(run: Run): Promise<readonly Permission[]> {
  const { namespace, name } = run.options;
  await tryDeleting(run.context, setsOf(run), name, 'Orphan').catch((error: Error) => refuse(error.message));
  return [
    ...permissions(setsOf(run), 'create', 'patch'),
    ...[PODS, PERSISTENT_VOLUME_CLAIMS].flatMap((resource) => permissions({ ...resource, namespace }, 'list', 'patch')),
    ...permissions({ ...CONTROLLER_REVISIONS, namespace }, 'list'),
  ];
}

const untilDeleted = (run: Run): Promise<void> =>
  waitUntil(run, `sts/${run.options.name} is deleted`, async () =>
    (await liveSet(run))?.metadata.deletionTimestamp ? 'the garbage collector is releasing its pods' : null,
  );

const ignoringExisting = (error: unknown): Promise<null> =>
  isStatus(error, 'AlreadyExists') ? Promise.resolve(null) : Promise.reject(error);

/**
 * Labels the former StatefulSet's pods and revisions so that the new StatefulSet adopts them, and waits until it owns
 * the pods.
 */
async function adopt(run: Run, set: KubeObject, before: KubeObject): Promise<void> {
  const {
    context: { client },
    options: { namespace, name },
  } = run;
  const isLeft = (object: KubeObject): boolean =>
    nameOf(object).replace(/-[^-]+$/, '') === name &&
    !controllerOf(object) &&
    !object.metadata.deletionTimestamp &&
    [set, before].some(({ spec }) => selects(spec.selector, object.metadata.labels));
  const leftOf = async (resource: Target) =>
    (await client.list<KubeObject>({ ...resource, namespace })).items.filter(isLeft);
  const labels = labelPatch(before.spec.template, set.spec.template);
  for (const resource of [CONTROLLER_REVISIONS, PODS])
    for (const object of await leftOf(resource))
      if (!selects(set.spec.selector, object.metadata.labels))
        await client
          .patch({ ...resource, namespace }, nameOf(object), 'merge', { metadata: { labels } })
          .catch((error: unknown) =>
            // Tolerate Forbidden, because namespace administrators can read ControllerRevisions but not patch them. The
            // new StatefulSet then does not adopt the old revisions, and starts a new revision history.
            resource === CONTROLLER_REVISIONS && isStatus(error, 'Forbidden') ? null : nullIfMissing(error),
          );
  await waitUntil(run, `sts/${name} has adopted its pods`, async () => {
    const orphan = (await leftOf(PODS)).find((pod) => /-\d+$/.test(nameOf(pod)));
    const isObserved = (await liveSet(run))?.status?.observedGeneration > 0;
    return orphan === undefined && isObserved ? null : 'the StatefulSet controller is adopting the pods';
  });
}

/**
 * Finishes a recreation that the journal records, so that a StatefulSet owns the pods again. If the old StatefulSet was
 * deleted and the new one was never created, the old one is restored.
 */
export async function settleSet(run: Run): Promise<void> {
  const {
    context,
    options: { namespace, name },
    journal,
  } = run;
  if (journal.state.recreation === undefined) return;
  const { uid, before } = journal.state.recreation;
  await untilDeleted(run);
  if ((await liveSet(run)) === null) await context.client.create(setsOf(run), before).catch(ignoringExisting);
  const set = await context.client.get<KubeObject>(setsOf(run), name);
  const { persistentVolumeClaimRetentionPolicy } = before.spec;
  const identity = before.metadata.annotations?.[ORIGINAL_UID_ANNOTATION];
  await context.client.patch(
    setsOf(run),
    name,
    'merge',
    set.metadata.uid === uid
      ? { spec: { persistentVolumeClaimRetentionPolicy } }
      : { metadata: { annotations: { [ORIGINAL_UID_ANNOTATION]: `${identity}${set.metadata.uid}` } } },
  );
  await restoreManagers(context, namespace, before);
  await adopt(run, set, before);
  await journal.save({ recreation: undefined });
}

/** Recreates the StatefulSet. `change` is applied to the live manifest, not to the version seen during planning. */
export async function replaceSet(run: Run, change: (manifest: KubeObject) => KubeObject): Promise<void> {
  const {
    context,
    options: { namespace, name },
    journal,
  } = run;
  // Wait for any rollout to finish first. The new StatefulSet knows only the latest revision, so a pod that has not
  // been updated yet could not be restarted on its old revision.
  await waitUntil(
    run,
    `sts/${name} is idle`,
    async () => whyBusy((await look(run, { query: false })).snapshot)?.message ?? null,
  );
  const live = await context.client.get<KubeObject>(setsOf(run), name);
  const { uid = '' } = live.metadata;
  const annotations = { ...live.metadata.annotations, [ORIGINAL_UID_ANNOTATION]: `${lastingUid(live)}/` };
  const before = detached({ ...live, metadata: { ...live.metadata, annotations } });
  const after = change(before);
  await journal.save({ recreation: { uid, before } });
  // In an orphaning deletion, the garbage collector normally removes the claims' owner references. But it can miss a
  // reference that was just added, and would then delete that claim. So remove the references before the deletion.
  await disownClaims(context, namespace, typed(live));
  await waitUntil(run, `sts/${name} can be deleted`, async () => {
    const latest = await liveSet(run);
    if (latest?.metadata.uid !== uid || latest.metadata.deletionTimestamp) return null;
    const retained = {
      ...live.spec,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
    };
    const marks = ({ metadata }: KubeObject) => [metadata.labels, metadata.annotations];
    if (
      !deepEqual(marks(latest), marks(live)) ||
      !deepEqual(
        { persistentVolumeClaimRetentionPolicy: retained.persistentVolumeClaimRetentionPolicy, ...latest.spec },
        retained,
      )
    )
      throw contested(name);
    await deleteUnchanged(context, setsOf(run), latest, underLock(context), 'Orphan');
    return null;
  });
  await untilDeleted(run);
  const created = await context.client.create(setsOf(run), after).catch(ignoringExisting);
  await settleSet(run);
  if (created === null) throw contested(name);
}

const contested = (name: string): OperationError =>
  new OperationError(
    `another client wrote sts/${name} while it was being recreated. Suspend its GitOps controller or autoscaler, and run the command again`,
  );
