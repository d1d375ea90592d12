// The annotations and finalizers that operations put on the objects that they recreate.
import type { KubeObject } from '../../schema/object.ts';

/**
 * Records the original UID of a StatefulSet that was recreated while its pods kept running. The value has the form
 * `ORIGINAL/CURRENT`. `CURRENT` is the recreated object's UID, or empty until that UID is known.
 *
 * A user may copy the manifest, annotation included, to create another StatefulSet. The copy's UID does not match
 * `CURRENT`, so the copy is not mistaken for the original.
 */
export const ORIGINAL_UID_ANNOTATION = 'perdure.dev/original-uid';

/**
 * This annotation identifies the restore that created an object. When a restore cleans up, it deletes only objects with
 * this annotation.
 */
export const RESTORE_ANNOTATION = 'perdure.dev/restore';

/** Records, as JSON, which workload and claims a restored workload has succeeded. */
export const LINEAGE_ANNOTATION = 'perdure.dev/lineage';

/** Records the former UIDs of a claim that was recreated to swap its volume. */
export const FORMER_UIDS_ANNOTATION = 'perdure.dev/former-uids';

/** A pod finalizer that keeps a stopped pod from being replaced while its volumes are swapped. */
export const HOLD_FINALIZER = 'perdure.dev/change';

/**
 * Returns a workload's original UID if Perdure has recreated the workload, and otherwise its current UID. Backups,
 * archived logs and a DataPolicy's history refer to the workload by this UID.
 */
export function lastingUid({ metadata: { uid, annotations } }: Pick<KubeObject, 'metadata'>): string | undefined {
  const [first, own] = annotations?.[ORIGINAL_UID_ANNOTATION]?.split('/') ?? [];
  return /^[\da-f-]{36}$/.test(first ?? '') && (own === '' || own === uid) ? first : uid;
}

/**
 * The class of a claim that keeps a migrated database's former workload from starting empty. No such StorageClass exists,
 * so the claim never binds.
 */
export const PLACEHOLDER_CLASS = 'migrated.perdure.dev';

export const isPlaceholder = ({ spec }: KubeObject): boolean => spec.storageClassName === PLACEHOLDER_CLASS;

/** Names the Secret with a workload's password, as `NAME/KEY`, if the server's container is not given it. */
export const LOGIN_ANNOTATION = 'perdure.dev/login-secret';
