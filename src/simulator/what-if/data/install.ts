import { sleep } from '../../../base/clock.ts';
import type { Target } from '../../../client/client.ts';
import type { Manifest } from '../../../client/manifests/index.ts';
import { targetOf } from '../../../client/target-of.ts';
import { OPERATOR_CRDS } from '../../../operations/crds/index.ts';
import { DATA_PROFILES } from '../../../operations/databases/profile.ts';
import { type DataProfile, profilesIn } from '../../../operations/members/index.ts';
import { DATA_POLICIES, type DataPolicy } from '../../../operations/policy/index.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { standInFor, UNSIMULATED } from '../../database/stand-in.ts';
import type { World } from '../../world/world.ts';
import { fresh } from '../live/objects.ts';
import { apply, ensureNamespace } from '../manifests.ts';

/** How long to wait after storing a CRD, because the API server takes a moment to start serving the kind. */
const SERVED_MS = 100;

/**
 * Installs the CRDs and the user's DataProfiles (`own`). Simulated members cannot answer real database queries, so
 * every profile is then replaced with a simulated version. That includes the built-in profiles. Returns the original
 * profiles, as validated by the API server.
 */
export async function installProfiles(world: World, own: readonly Manifest[]): Promise<readonly DataProfile[]> {
  const { client, clock } = world;
  for (const object of OPERATOR_CRDS) await apply(world, targetOf(object)!, { source: 'built-in', object });
  await sleep(clock, SERVED_MS);
  for (const profile of own) await apply(world, DATA_PROFILES, profile);
  const all = await profilesIn(client);
  const profiles = all.filter((profile) => all.find(({ name }) => name === profile.name) === profile);
  // Give each image only to the first profile that lists it. Otherwise the profiles' names would decide which one is
  // used, and a built-in profile could win over the user's.
  const taken = new Set<string>();
  // Redis and Redis Cluster share an image, and only the latter's `matches` function tells them apart. A DataProfile
  // cannot store a function. So install profiles with `matches` last, and let the general profile take the image.
  for (const profile of profiles.toSorted((a, b) => Number('matches' in a) - Number('matches' in b))) {
    const spec = { ...standInFor(profile), images: profile.images.filter((image) => !taken.has(image)) };
    for (const image of profile.images) taken.add(image);
    const object = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataProfile', metadata: { name: profile.name }, spec };
    await apply(world, DATA_PROFILES, { source: 'stand-in', object });
  }
  const { name, ...spec } = UNSIMULATED;
  const object = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataProfile', metadata: { name }, spec };
  await apply(world, DATA_PROFILES, { source: 'stand-in', object });
  return profiles;
}

/**
 * Installs a DataPolicy. `livePods` are the pods of the live cluster that the policy was read from. If they are given,
 * the policy resumes from its recorded status.
 */
export async function installPolicy(
  world: World,
  { source, object }: Manifest,
  livePods: readonly KubeObject[] | undefined,
): Promise<void> {
  const { name = '', namespace = 'default' } = object.metadata;
  const target: Target = { ...DATA_POLICIES, namespace };
  await ensureNamespace(world, namespace);
  // Simulated members need neither credentials nor TLS.
  const { connection: { container } = {}, ...rest } = object.spec ?? {};
  // An idle policy normally keeps probing its members, just to refresh its status. Those status writes would keep the
  // cluster from settling after a scenario step, so `idleSeconds: 0` turns the probes off.
  const spec = { ...rest, idleSeconds: 0, ...(container !== undefined && { connection: { container } }) };
  await apply(world, target, { source, object: { ...fresh(object), spec } });
  const { status: { observedGeneration: _, ...status } = {} } = object as DataPolicy;
  if (Object.keys(status).length === 0 || livePods === undefined) return;
  const { permit } = status;
  const isThere = livePods.some(({ metadata }) => metadata.uid === permit?.uid);
  const uid = world.history.now(`core/pods/${namespace}/${permit?.member}`)?.metadata.uid;
  await world.client.patch(
    target,
    name,
    'merge',
    { status: isThere ? { ...status, permit: { ...permit, uid } } : status },
    'status',
  );
}
