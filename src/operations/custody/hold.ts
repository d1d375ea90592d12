// Holds a database that leads in another cluster. Claims that never bind take the names of its members' claims, so no
// manifest can start it, with its old data or empty. That needs no webhook and no running operator.

import { rfc3339, rfc3339Micro } from '../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS, STATEFUL_SETS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Context, OperationError } from '../base/context.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { lastingUid, ORIGINAL_UID_ANNOTATION } from '../base/set-identity.ts';
import { HELD_AT_ANNOTATION, HELD_CLASS, isHeldClaim, STOPPING_ANNOTATION } from '../base/standby.ts';
import { isClaimOf } from '../workload/claims.ts';
import { detached, liveVersionOf, nameOf } from '../workload/objects.ts';
import { templateNames } from '../workload/volumes.ts';
import { KEPT } from './migration/aliases.ts';
import { checkCanStop } from './swap/preflight.ts';
import { claimsIn } from './swap/rebind.ts';
import { returnReplicaSets, stopReplicaSets } from './swap/replica-sets.ts';
import { stopLimitMs } from './swap/stop.ts';
import { newSetId } from './swap/swap.ts';
import { useSet } from './swap/use-set.ts';
import {
  NO_BACKUPS,
  sidesOf,
  unfinishedSwap,
  type VolumeSet,
  type WholeSet,
  type WorkloadSet,
} from './volume-sets/set.ts';
import { createSet, forgetSet, setsIn } from './volume-sets/store.ts';

const PLACEHOLDERS = 'placeholders, because the database leads in another cluster';
/** Another client may recreate the StatefulSet and its claims at the moment when their names are free. */
const ATTEMPTS = 3;

function placeholderFor(name: string, heldAt?: string): PersistentVolumeClaim {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, annotations: { ...KEPT, ...(heldAt && { [HELD_AT_ANNOTATION]: heldAt }) } },
    spec: {
      accessModes: ['ReadWriteOnce'],
      // A volume that is reserved for this name would bind whatever its class, but not with another mode.
      volumeMode: 'Block',
      storageClassName: HELD_CLASS,
      resources: { requests: { storage: '1Gi' } },
    },
    status: {},
  };
}

function claimNamesOf(set: StatefulSet): readonly string[] {
  const { replicas = 1, ordinals } = set.spec;
  const members = Array.from({ length: Math.max(1, replicas) }, (_, index) => (ordinals?.start ?? 0) + index);
  return members.flatMap((ordinal) => templateNames(set).map((template) => `${template}-${nameOf(set)}-${ordinal}`));
}

/** The claims with the names of a StatefulSet's members, whether it exists or not. */
export async function memberClaimsOf(context: Context, namespace: string, set: StatefulSet) {
  const isOwn = (claim: PersistentVolumeClaim): boolean =>
    templateNames(set).some((template) => isClaimOf(set, template, nameOf(claim)));
  const all = (await claimsIn(context, namespace)).filter(isOwn);
  return { placeholders: all.filter(isHeldClaim), real: all.filter((each) => !isHeldClaim(each)) };
}

/** Takes the names of the claims that this StatefulSet's members would get, except those that exist. */
export async function addPlaceholders(context: Context, namespace: string, set: StatefulSet): Promise<void> {
  const existing = (await claimsIn(context, namespace)).map(nameOf);
  for (const name of claimNamesOf(set).filter((each) => !existing.includes(each)))
    await context.client
      .create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, placeholderFor(name))
      .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
}

async function stagePlaceholders(context: Context, set: StatefulSet): Promise<WholeSet> {
  const { namespace = '', uid } = set.metadata;
  const sets = await setsIn(context, namespace);
  const unfinished = unfinishedSwap(sets, nameOf(set));
  if (unfinished?.incoming.reason === PLACEHOLDERS) return unfinished.incoming;
  for (const each of sets)
    if (each.reason === PLACEHOLDERS && nameOf(each.workload) === nameOf(set)) await forgetSet(context, each);
  const now = context.clock.now();
  const stopped = { ...set.spec, replicas: 0 };
  const staged: WorkloadSet = {
    ...NO_BACKUPS,
    kind: 'workload',
    phase: 'staged',
    namespace,
    id: newSetId(context, 'new'),
    createdAt: rfc3339Micro(now),
    reason: PLACEHOLDERS,
    workload: detached({ ...set, spec: stopped }),
    workloadUid: uid,
    bindings: claimNamesOf(set).map((name) => ({ claim: placeholderFor(name, rfc3339(now)) })),
    templates: templateNames(set),
    objects: [],
    leaderRecords: [],
  };
  await createSet(context, staged);
  return staged;
}

async function annotate({ client }: Context, { metadata }: StatefulSet, annotations: object): Promise<void> {
  const sets = { ...STATEFUL_SETS, namespace: metadata.namespace ?? '' };
  await client.patch(sets, metadata.name ?? '', 'merge', { metadata: { annotations } }).catch(nullIfMissing);
}

/** The volumes that left service when the StatefulSet with this UID was held. */
export async function heldVolumesOf(context: Context, namespace: string, uid: string): Promise<WholeSet | undefined> {
  const isHeld = (set: { kind: string; phase: string; workloadUid?: string | undefined }): set is WholeSet =>
    set.kind === 'workload' && set.phase !== 'staged' && set.workloadUid === uid;
  return (await setsIn(context, namespace)).findLast(isHeld) as WholeSet | undefined;
}

/**
 * Stops a database, and keeps its volumes as a set with this `reason`. The caller holds the lock. Replicas in other
 * StatefulSets stay stopped until the caller starts them with `startReplicaSets`, or undoes this with `undoHold`.
 */
export async function hold(context: Context, set: StatefulSet, reason: string): Promise<WholeSet | undefined> {
  const { namespace = '', uid = '' } = set.metadata;
  await checkCanStop(context, set);
  await stopReplicaSets(context, set);
  // A GitOps controller would otherwise scale it up again before its volumes have left.
  const beforeStop = () =>
    annotate(context, set, { [STOPPING_ANNOTATION]: rfc3339(context.clock.now() + stopLimitMs(set)) });
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    await useSet(context, await stagePlaceholders(context, set), reason, { beforeStop });
    if ((await memberClaimsOf(context, namespace, set)).real.length === 0)
      return heldVolumesOf(context, namespace, uid);
  }
  throw new OperationError(
    `another client keeps creating the claims of sts/${nameOf(set)}. Suspend it, and run the command again`,
  );
}

/**
 * Whether another client has recreated this StatefulSet while it was being held, or put back. It is about to be replaced,
 * so a backup under its UID would begin a history that nothing continues.
 */
export function isRecreatedDuringHold(sets: readonly VolumeSet[], set: StatefulSet): boolean {
  const { uid } = set.metadata;
  const sides = sidesOf(unfinishedSwap(sets, nameOf(set)));
  const isOriginal = sides.some((side) => side.reason !== PLACEHOLDERS && side.workloadUid === uid);
  const hasIdentity = isOriginal || lastingUid(set) !== uid;
  return sides.some(({ reason }) => reason === PLACEHOLDERS) && !hasIdentity;
}

/** Gives a StatefulSet the UID under which its backups and its log are stored. */
export async function setLastingUid(context: Context, set: StatefulSet, uid: string, more = {}): Promise<void> {
  await annotate(context, set, { ...more, [ORIGINAL_UID_ANNOTATION]: `${uid}/${set.metadata.uid}` });
}

/** Puts a held database back into service, however far `hold` has come. Its log continues. */
export async function undoHold(context: Context, set: StatefulSet): Promise<void> {
  const { namespace = '', uid = '' } = set.metadata;
  const lasting = lastingUid(set) ?? uid;
  await annotate(context, set, { [STOPPING_ANNOTATION]: null });
  const kept = await heldVolumesOf(context, namespace, uid);
  if (kept !== undefined) {
    const { metadata } = kept.workload;
    const { [STOPPING_ANNOTATION]: _, ...others } = metadata.annotations ?? {};
    const annotations = { ...others, [ORIGINAL_UID_ANNOTATION]: `${lasting}/` };
    const workload = { ...kept.workload, metadata: { ...metadata, annotations } };
    await useSet(context, { ...kept, workload }, PLACEHOLDERS);
  }
  const live = await liveVersionOf(context, namespace, set);
  if (live !== null && live.metadata.uid !== uid) await setLastingUid(context, live, lasting);
  await returnReplicaSets(context, namespace, nameOf(set));
}
