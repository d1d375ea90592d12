// A cluster that has led before still has the Secrets and NetworkPolicies of that time, and a restore overwrites neither.

import { sha256Hex } from '../../../base/hash.ts';
import { deepEqual } from '../../../base/json.ts';
import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import { HELD_AT_ANNOTATION } from '../../base/standby.ts';
import { memberClaimsOf } from '../../custody/hold.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { addressOf, liveVersionOf, mayBeWrittenAfter, nameOf } from '../../workload/objects.ts';
import { isOwnerMark } from '../../workload/owners.ts';
import { hasValues, isSecret } from '../secret-outlines.ts';
import type { Session } from './session.ts';
import type { Planned } from './volumes.ts';

const MANAGER = 'perdure-renew';
const FORMER_SPEC_ANNOTATION = 'perdure.dev/former-spec';

/** A controller would put its own version back, and so lock the clients out. */
const isManaged = ({ metadata: { ownerReferences = [], labels, annotations } }: KubeObject): boolean =>
  ownerReferences.length > 0 || Object.keys({ ...labels, ...annotations }).some(isOwnerMark);

/** A promotion that has lost its claim may have renewed it already, which is no change by the user. */
function isEditedAfter(live: KubeObject, time: string): boolean {
  const { managedFields = [] } = live.metadata;
  const ofOthers = managedFields.filter(({ manager }) => manager !== MANAGER);
  const isOnlyOurs = managedFields.length > 0 && ofOthers.length === 0;
  return !isOnlyOurs && mayBeWrittenAfter({ ...live, metadata: { managedFields: ofOthers } }, time);
}

function renewed(live: KubeObject, stored: KubeObject): KubeObject {
  if (isSecret(live)) return { ...live, data: { ...live.data, ...stored.data } };
  if (deepEqual(live.spec, stored.spec)) return live;
  const annotations = { ...live.metadata.annotations, [FORMER_SPEC_ANNOTATION]: JSON.stringify(live.spec) };
  return { ...live, metadata: { ...live.metadata, annotations }, spec: stored.spec };
}

/** The old volumes may need a Secret's former values, such as a key. Returns the name of the copy. */
async function keepCopy({ client }: Context, namespace: string, { metadata, data }: KubeObject): Promise<string> {
  const name = parkedName(
    metadata.name ?? '',
    `${sha256Hex(`${metadata.uid}/${metadata.resourceVersion}`).slice(0, 5)}-old`,
  );
  await client
    .create({ ...SECRETS, namespace }, { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data })
    .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
  return name;
}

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
    if (live === null || isManaged(live) || isEditedAfter(live, heldAt)) continue;
    const next = renewed(live, wanted);
    if (deepEqual(next, live)) continue;
    const kept = isSecret(live) ? `. Its former values are in ${await keepCopy(context, namespace, live)}` : '';
    await context.client.update(addressOf(wanted, namespace), next, undefined, { fieldManager: MANAGER });
    context.note(`${wanted.kind} ${nameOf(wanted)} is now as it was in the other cluster${kept}`);
    hasChanged = true;
  }
  return hasChanged;
}
