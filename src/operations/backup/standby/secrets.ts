// A cluster that has led before still has the Secrets of that time.

import { deepEqual } from '../../../base/json.ts';
import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { HELD_AT_ANNOTATION } from '../../base/standby.ts';
import { memberClaimsOf } from '../../custody/hold.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import { isOwnerMark } from '../../workload/owners.ts';
import { mayHaveChangedSince } from '../../workload/passwords.ts';
import { hasValues, isSecret } from '../secret-outlines.ts';
import type { Session } from './session.ts';

/** A controller would put its own values back, and so lock the clients out. */
const isManaged = ({ metadata: { ownerReferences = [], labels, annotations } }: KubeObject): boolean =>
  ownerReferences.length > 0 || Object.keys({ ...labels, ...annotations }).some(isOwnerMark);

/**
 * Gives the stored values to the Secrets that have not changed since the database was held here. Otherwise the promoted
 * data would get a password back that has been rotated in the other cluster. Returns whether any has changed.
 */
export async function renewSecrets(
  { context, namespace }: Session,
  set: StatefulSet,
  manifests: readonly KubeObject[],
): Promise<boolean> {
  const { placeholders } = await memberClaimsOf(context, namespace, set);
  const [heldAt] = placeholders.flatMap(({ metadata }) => metadata.annotations?.[HELD_AT_ANNOTATION] ?? []);
  if (heldAt === undefined) return false;
  let hasChanged = false;
  for (const stored of manifests.filter((each) => isSecret(each) && hasValues(each))) {
    const name = nameOf(stored);
    const live = await liveVersionOf(context, namespace, stored);
    if (live === null || isManaged(live) || deepEqual({ ...live.data, ...stored.data }, live.data)) continue;
    if (await mayHaveChangedSince(context, namespace, name, heldAt)) continue;
    await context.client.patch({ ...SECRETS, namespace }, name, 'merge', { data: stored.data });
    context.note(`Secret ${name} now has the values that it had in the other cluster`);
    hasChanged = true;
  }
  return hasChanged;
}
