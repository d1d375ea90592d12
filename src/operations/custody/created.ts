// Creates objects for a backup or restore, and records them so that a later run can find them after a crash.

import type { Target } from '../../client/client.ts';
import { PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import type { PersistentVolumeClaim } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { RESTORE_ANNOTATION } from '../base/set-identity.ts';
import { onceQuotaAllows, type QuotaWait } from '../workload/pods/admit.ts';
import { deleteVolumeWith } from '../workload/pods/claims.ts';
import { untilGone } from '../workload/pods/wait.ts';
import { deleteClaim, deleteObject } from './effects.ts';
import { createdBy } from './permits.ts';
import type { Created, JournalState } from './record.ts';
import { VOLUME_SET_LABEL } from './volume-sets/set.ts';
import { setsIn } from './volume-sets/store.ts';

/** An operation with a journal: a ConfigMap that outlives the process and lists the objects created so far. */
export interface Recorded {
  readonly context: Context;
  readonly journal: { readonly state: JournalState; save(change: Pick<JournalState, 'created'>): Promise<void> };
  /** Applied to every pod that the operation creates. */
  readonly adaptPod?: ((pod: KubeObject) => Promise<KubeObject>) | undefined;
}

type Named = Pick<KubeObject, 'metadata'>;

export const isMarked = (object: Named | null, token: string): boolean =>
  object?.metadata.annotations?.[RESTORE_ANNOTATION] === token;

export function marked<T extends Named>({ journal }: Recorded, object: T): T {
  const annotations = { ...object.metadata.annotations, [RESTORE_ANNOTATION]: journal.state.token };
  return { ...object, metadata: { ...object.metadata, annotations } };
}

/** Records objects before they are created, so that a rollback finds them no matter when this process is killed. */
export function announce({ journal }: Recorded, objects: readonly { target: Target; object: Named }[]): Promise<void> {
  const more = objects.map(({ target, object }) => ({ target, name: object.metadata.name ?? '' }));
  return journal.save({ created: [...journal.state.created, ...more] });
}

export async function create(run: Recorded, target: Target, object: Named, wait?: QuotaWait): Promise<void> {
  await announce(run, [{ target, object }]);
  const adapted = target.resource === 'pods' ? await run.adaptPod?.(object as KubeObject) : undefined;
  const request = (): Promise<unknown> => run.context.client.create(target, marked(run, adapted ?? object));
  // A dry run reserves nothing, so a schedule's Job may have taken the place since.
  await (wait === undefined ? request() : onceQuotaAllows(run.context, target.namespace ?? '', wait, request));
}

/** Whether a claim has become part of a kept volume set. Only `volumes release` may then delete it. */
async function isKept(context: Context, { metadata }: KubeObject): Promise<boolean> {
  const id = metadata.labels?.[VOLUME_SET_LABEL];
  return (
    id !== undefined &&
    (await setsIn(context, metadata.namespace)).some((set) => set.id === id && set.phase !== 'staged')
  );
}

/**
 * Deletes an object if its annotation shows that the operation with this `token` created it. Returns whether it was
 * deleted. Deleting a claim also deletes its volume; `onRetained` is called if the volume may be left behind.
 */
export async function deleteIfMarked(
  context: Context,
  { target, name }: Created,
  token: string,
  onRetained?: (claim: PersistentVolumeClaim) => void,
): Promise<boolean> {
  const { client } = context;
  const object = await client.get<KubeObject>(target, name).catch((error: unknown) =>
    // Skip an object that the user may not read, because its annotation cannot be checked.
    isStatus(error, 'Forbidden') ? null : nullIfMissing(error),
  );
  if (object === null || !isMarked(object, token)) return false;
  if (target.resource !== 'persistentvolumeclaims') {
    await deleteObject(context, target, object, createdBy(token, object));
    return true;
  }
  const claim = object as PersistentVolumeClaim;
  if (await isKept(context, claim)) return false;
  if (!(await deleteVolumeWith(context, claim))) onRetained?.(claim);
  await deleteClaim(context, claim, createdBy(token, claim));
  return true;
}

/** Deletes a helper pod of this operation, and waits until it has released its volumes. */
export async function removeHelper({ context, journal }: Recorded, namespace: string, name: string): Promise<void> {
  const target = { ...PODS, namespace };
  if (await deleteIfMarked(context, { target, name }, journal.state.token)) await untilGone(context, target, name);
}
