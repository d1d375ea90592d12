// A cluster that has led before still has the Secrets and NetworkPolicies of that time, and a restore overwrites neither.

import { deepEqual } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { HELD_AT_ANNOTATION } from '../../base/standby.ts';
import { memberClaimsOf } from '../../custody/hold.ts';
import { addressOf, liveVersionOf, mayBeWrittenAfter, nameOf } from '../../workload/objects.ts';
import { isOwnerMark } from '../../workload/owners.ts';
import { hasValues, isSecret } from '../secret-outlines.ts';
import type { Session } from './session.ts';
import type { Planned } from './volumes.ts';

/** A controller would put its own version back, and so lock the clients out. */
const isManaged = ({ metadata: { ownerReferences = [], labels, annotations } }: KubeObject): boolean =>
  ownerReferences.length > 0 || Object.keys({ ...labels, ...annotations }).some(isOwnerMark);

const renewed = (live: KubeObject, stored: KubeObject): KubeObject =>
  isSecret(live) ? { ...live, data: { ...live.data, ...stored.data } } : { ...live, spec: stored.spec };

/**
 * Gives the stored versions to those that have not changed since the database was held here. It would otherwise get back
 * a password that was rotated in the other cluster, or admit clients that were locked out. Returns whether any has changed.
 */
export async function renewAccess({ context, namespace }: Session, { target, stored }: Planned): Promise<boolean> {
  const { placeholders } = await memberClaimsOf(context, namespace, target.set);
  const [heldAt] = placeholders.flatMap(({ metadata }) => metadata.annotations?.[HELD_AT_ANNOTATION] ?? []);
  if (heldAt === undefined) return false;
  const secrets = stored.manifests.filter((each) => isSecret(each) && hasValues(each));
  const policies = target.objects.filter(({ kind }) => kind === 'NetworkPolicy');
  let hasChanged = false;
  for (const wanted of [...secrets, ...policies]) {
    const live = await liveVersionOf(context, namespace, wanted);
    if (live === null || isManaged(live) || mayBeWrittenAfter(live, heldAt)) continue;
    if (deepEqual(renewed(live, wanted), live)) continue;
    await context.client.update(addressOf(wanted, namespace), renewed(live, wanted));
    context.note(`${wanted.kind} ${nameOf(wanted)} is now as it was in the other cluster`);
    hasChanged = true;
  }
  return hasChanged;
}
