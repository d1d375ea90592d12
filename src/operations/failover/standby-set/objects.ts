// Writes and deletes the objects of the standbys. Each has a digest of what was last written, so that the API server's
// defaults never look like a difference.
import { sha256Hex } from '../../../base/hash.ts';
import { NETWORK_POLICIES, POD_DISRUPTION_BUDGETS, SERVICES } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { standbyOf } from '../../base/standby-set.ts';
import { deleteObject } from '../../custody/effects.ts';
import { ofStandbys } from '../../custody/permits.ts';
import { addressOf, nameOf } from '../../workload/objects.ts';
import { standbys } from './reasons.ts';

const DIGEST_ANNOTATION = 'perdure.dev/standby-digest';

export interface Surroundings {
  readonly services: readonly KubeObject[];
  readonly budgets: readonly KubeObject[];
  readonly networkPolicies: readonly KubeObject[];
}

export async function readSurroundings({ client }: Context, namespace: string): Promise<Surroundings> {
  const list = async (resource: ResourceId) => (await client.list<KubeObject>({ ...resource, namespace })).items;
  const [services, budgets, networkPolicies] = await Promise.all([
    list(SERVICES),
    list(POD_DISRUPTION_BUDGETS),
    list(NETWORK_POLICIES),
  ]);
  return { services, budgets, networkPolicies };
}

export const namesakeIn = (objects: readonly KubeObject[], wanted: KubeObject): KubeObject | undefined =>
  objects.find((each) => nameOf(each) === nameOf(wanted));

/** @throws OperationError if an object of the user's has the name */
export function requireOwn(wanted: KubeObject, live: KubeObject | undefined): void {
  if (live !== undefined && standbyOf(live) !== standbyOf(wanted))
    throw new OperationError(standbys.NameTaken({ object: `${wanted.kind} ${nameOf(wanted)}` }).message);
}

/** Creates or updates an object, and returns it. */
export async function provide(
  { client }: Context,
  namespace: string,
  wanted: KubeObject,
  live: KubeObject | undefined,
): Promise<KubeObject> {
  requireOwn(wanted, live);
  const digest = sha256Hex(JSON.stringify(wanted)).slice(0, 16);
  const hasOtherReplicas = live?.spec.replicas !== wanted.spec.replicas;
  if (live?.metadata.annotations?.[DIGEST_ANNOTATION] === digest && !hasOtherReplicas) return live;
  const annotations = { ...live?.metadata.annotations, ...wanted.metadata.annotations, [DIGEST_ANNOTATION]: digest };
  const object = { ...wanted, metadata: { ...live?.metadata, ...wanted.metadata, annotations } };
  const target = addressOf(wanted, namespace);
  return live === undefined ? client.create(target, object) : client.update(target, object);
}

/** Deletes those of `live` that belong to the standbys of this StatefulSet, and are not wanted. */
export async function prune(
  context: Context,
  { namespace, set }: { readonly namespace: string; readonly set: string },
  resource: ResourceId,
  live: readonly KubeObject[],
  wanted: readonly KubeObject[] = [],
): Promise<void> {
  for (const object of live.filter((each) => standbyOf(each) === set && !namesakeIn(wanted, each)))
    await deleteObject(context, { ...resource, namespace }, object, ofStandbys(object));
}
