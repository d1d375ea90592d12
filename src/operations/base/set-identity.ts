// The annotations and finalizers that operations put on the objects that they recreate.
import type { KubeObject } from '../../schema/object.ts';

/**
 * An annotation on a StatefulSet that was recreated around its running pods. The value is `FIRST/OWN`: the UIDs of the
 * original object and of this object. `OWN` is empty until the new UID is known. After that, a StatefulSet created from
 * a copy of the manifest cannot inherit `FIRST`, because its UID does not match `OWN`.
 */
export const ORIGINAL_UID_ANNOTATION = 'perdure.dev/original-uid';

/** Records the former UIDs of a claim that was recreated to swap its volume. */
export const FORMER_UIDS_ANNOTATION = 'perdure.dev/former-uids';

/** Keeps a stopped pod from being replaced while its volumes are exchanged. */
export const HOLD_FINALIZER = 'perdure.dev/change';

/** The UID by which backups, archived logs and a DataPolicy's history refer to a workload. */
export function lastingUid({ metadata: { uid, annotations } }: Pick<KubeObject, 'metadata'>): string | undefined {
  const [first, own] = annotations?.[ORIGINAL_UID_ANNOTATION]?.split('/') ?? [];
  return /^[\da-f-]{36}$/.test(first ?? '') && (own === '' || own === uid) ? first : uid;
}
