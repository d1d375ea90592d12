// Takes back what a run of `protect` created, after its schedule has failed. Backups are never deleted.

import type { Target } from '../../client/client.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { withStore } from '../backup/claim-store/with-store.ts';
import { BACKUP_SCHEDULES, type BackupSchedule, SCHEDULE_LABEL } from '../base/backup-schedule.ts';
import type { Context } from '../base/context.ts';
import { DATA_POLICIES } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { waitUntil } from '../changes/wait.ts';
import { deleteObject } from '../custody/effects.ts';
import { justCreated, type Permit } from '../custody/permits.ts';
import { isAccessBinding } from '../operator/install/access.ts';
import { describeObject } from '../operator/install/owned.ts';
import { isPartitionManaged } from '../policy/partition.ts';
import { podsIn, usersOf } from '../workload/pods/claims.ts';
import { until } from '../workload/pods/wait.ts';
import { readExisting, targetFor } from './read.ts';
import { gap } from './reasons.ts';

const RELEASE_MS = 60_000;

/** Why the store's claim must stay. Null only if no pod or schedule uses it, and its listing is empty. */
async function whyClaimKept(context: Context, claim: KubeObject): Promise<string | null> {
  const { namespace = '', name = '', uid = '' } = claim.metadata;
  const { items } = await context.client.list<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace });
  if (items.some(({ spec }) => spec.storeClaim === name) || usersOf(name, await podsIn(context, namespace)).length > 0)
    return 'it is in use';
  const volume: string | undefined = (await readExisting(context, claim))?.spec.volumeName;
  if (!volume) return null;
  if (!volume.includes(uid)) return `its volume ${volume} may have existed before`;
  const isEmpty = await withStore(
    `pvc:${name}`,
    { namespace },
    context,
    async (store) => typeof store !== 'string' && [...(await store.list('')).values()].flat().length === 0,
  );
  return isEmpty ? null : 'it holds a backup';
}

/** Why the operator must stay in the namespace. Waits until it has reset the partitions of deleted policies. */
async function whyStillServed(context: Context, { metadata: { namespace = '' } }: KubeObject): Promise<string | null> {
  const all = async (target: Target) => (await context.client.list<KubeObject>({ ...target, namespace })).items;
  const users = [...(await all(DATA_POLICIES)), ...(await all(BACKUP_SCHEDULES))];
  if (users.length > 0) return 'a DataPolicy or BackupSchedule needs it';
  await waitUntil({ context, options: { timeoutMs: RELEASE_MS } }, 'the operator has reset its partitions', async () =>
    (await all(STATEFUL_SETS)).some(isPartitionManaged) ? 'a StatefulSet still has one' : null,
  );
  return null;
}

async function whyKept(context: Context, object: KubeObject): Promise<string | null> {
  if (object.kind === 'PersistentVolumeClaim') return whyClaimKept(context, object);
  return isAccessBinding(object) ? whyStillServed(context, object) : null;
}

async function remove(context: Context, object: KubeObject, permit: Permit<'remove' | 'erase'>): Promise<void> {
  const { namespace = '', uid } = object.metadata;
  await deleteObject(context, targetFor(object), object, permit);
  await until(context, 'it is gone', async () => (await readExisting(context, object))?.metadata.uid !== uid);
  if (object.kind !== 'BackupSchedule') return;
  // A Job needs its permissions until it has cleaned up.
  const labelSelector = `${SCHEDULE_LABEL}=${uid}`;
  await until(
    context,
    'its Jobs have ended',
    async () => (await context.client.list({ ...PODS, namespace }, { labelSelector })).items.length === 0,
  );
}

/** Deletes objects as their creation returned them, the last one first. Returns why some of them stay. */
export async function undo(context: Context, created: readonly KubeObject[]): Promise<readonly Reason[]> {
  context.report({ kind: 'step', step: 'undo', description: 'delete what this run created' });
  const left: Reason[] = [];
  for (const object of created.toReversed()) {
    try {
      const why = await whyKept(context, object);
      if (why === null) await remove(context, object, justCreated(object, { holdsData: false }));
      else left.push(gap.NotRemoved({ object: describeObject(object), why }));
    } catch (error) {
      context.signal.throwIfAborted();
      left.push(gap.NotRemoved({ object: describeObject(object), why: (error as Error).message }));
    }
  }
  return left;
}
