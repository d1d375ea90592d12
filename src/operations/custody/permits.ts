// Every effect in effects.ts takes a permit. Only these decisions can create one, and each throws without its evidence.

import type { Target } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Context } from '../base/context.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../base/observed.ts';
import { RESTORE_ANNOTATION } from '../base/set-identity.ts';
import { standbyOf } from '../base/standby-set.ts';
import { nameOf } from '../workload/objects.ts';
import type { Verdict } from './decide.ts';
import type { JournalState, RestoreRecord } from './record.ts';
import type { VolumeSet } from './volume-sets/set.ts';

const ALLOWS = Symbol('allows');

/**
 * - `remove`: stop a member, or delete an object that holds no data.
 * - `erase`: delete a claim, or files on one.
 */
export interface Permit<Effect extends 'remove' | 'erase'> {
  readonly [ALLOWS]: Readonly<Record<Effect, true>>;
}

function granted(holds: boolean, lack: string): Permit<'remove' | 'erase'> {
  if (!holds) throw new Error(`Perdure stopped before an unsafe step: ${lack}`);
  return { [ALLOWS]: { remove: true, erase: true } };
}

/** By resource, the names that only Perdure gives. */
const OWN_NAMES: Readonly<Record<string, RegExp>> = {
  configmaps: /^perdure-/,
  secrets: /^perdure-/,
  pods: /-mover$|^perdure-avoid-/,
  namespaces: /^restore-test-/,
  backups: /./,
  restores: /./,
};

/** For a record, a helper pod or a test's namespace. */
export const ownObject = ({ resource }: Target, name: string): Permit<'remove'> =>
  granted(OWN_NAMES[resource]?.test(name) === true, `${resource}/${name} is not its own`);

/** For an object that this process has just created. `created` is what the API server returned. */
export const justCreated = (
  created: KubeObject,
  { holdsData }: { readonly holdsData: boolean },
): Permit<'remove' | 'erase'> =>
  granted(created.metadata.uid !== undefined && !holdsData, `${nameOf(created)} may hold data`);

/** For an object with the mark of the operation that has this token. */
export const createdBy = (token: string, object: KubeObject): Permit<'remove' | 'erase'> =>
  granted(
    object.metadata.annotations?.[RESTORE_ANNOTATION] === token,
    `this operation did not create ${nameOf(object)}`,
  );

/** For the members of a workload that a restore has created, and for their records of a leader. */
export const ofRestored = ({ created }: Pick<JournalState, 'created'>): Permit<'remove'> =>
  granted(
    created.some(({ target }) => target.group === 'apps'),
    'the restore has created no workload',
  );

/** For a workload, its members and their records of a leader. The journal is what brings them back after a kill. */
export const underLock = ({ holdsLock }: Context): Permit<'remove'> =>
  granted(holdsLock?.() === true, 'it does not hold the lock');

/** For a claim that has no volume, or whose volume outlives it. */
export function volumeOutlives(claim: PersistentVolumeClaim, volume: PersistentVolume | null): Permit<'erase'> {
  const isBound = volume !== null && volume.spec.claimRef?.uid === claim.metadata.uid;
  return granted(
    !isBound || volume.spec.persistentVolumeReclaimPolicy === 'Retain',
    `deleting claim ${nameOf(claim)} would delete its volume`,
  );
}

/** For an object of the standbys that the operator runs. It creates them again from the leader's. */
export const ofStandbys = (object: Pick<KubeObject, 'metadata'>): Permit<'remove'> =>
  granted(standbyOf(object) !== undefined, `${nameOf(object)} does not belong to the operator's standbys`);

/** For the claim of such a standby, while its leader sees it follow. */
export const redundantStandby = (claim: PersistentVolumeClaim, isFollowing: boolean): Permit<'erase'> =>
  granted(standbyOf(claim) !== undefined && isFollowing, `the leader is not seen to have the data of ${nameOf(claim)}`);

export const neverScheduled = (pod: Pod): Permit<'remove'> =>
  granted(pod.spec.nodeName === undefined, `pod ${nameOf(pod)} has a node`);

export const neverServed = ({ id, phase }: VolumeSet): Permit<'erase'> =>
  granted(phase === 'staged', `a workload may have had the volumes ${id}`);

/** For kept volumes or a copy whose data the database is seen to have. */
export const superseded = ({ kind }: Pick<Verdict, 'kind'>): Permit<'erase'> =>
  granted(kind === 'proved', 'the database is not seen to have this data');

export const lossAccepted = ({ accepted }: Context): Permit<'erase'> =>
  granted(accepted?.includes('only-copy') === true, 'the loss of this data was not accepted');

/** For the claims of an overwrite. A safety copy is recorded only once it has been read back. */
export function savedElsewhere(context: Context, { safetyCopy }: RestoreRecord): Permit<'erase'> {
  underLock(context);
  return granted(safetyCopy !== undefined, 'the data has no safety copy');
}
