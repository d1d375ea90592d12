// What operations record on the objects that they recreate.
import type { KubeObject } from '../../schema/object.ts';

/**
 * On a StatefulSet that was recreated around its running pods: `FIRST/OWN`, the UIDs of the first such object and of this one. `OWN`
 * is empty until it is known. After that, a copy of the manifest does not inherit the identity.
 */
export const ORIGINAL_UID_ANNOTATION = 'perdure.dev/original-uid';

/** On a claim that was recreated to swap its volume: the UIDs that it had before. */
export const FORMER_UIDS_ANNOTATION = 'perdure.dev/former-uids';

/** Keeps a stopped pod from being replaced while its volumes are exchanged. */
export const HOLD_FINALIZER = 'perdure.dev/change';

/** The UID by which backups, archived logs and a DataPolicy's history refer to a workload. */
export function lastingUid({ metadata: { uid, annotations } }: Pick<KubeObject, 'metadata'>): string | undefined {
  const [first, own] = annotations?.[ORIGINAL_UID_ANNOTATION]?.split('/') ?? [];
  return /^[\da-f-]{36}$/.test(first ?? '') && (own === '' || own === uid) ? first : uid;
}
