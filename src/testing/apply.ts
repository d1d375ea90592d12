import type { Clock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import { applyManifests, type Manifest, readObjects, writtenManifests } from '../client/manifests/index.ts';
import type { KubeObject } from '../schema/object.ts';

const SOURCE = 'apply';

/** Builds manifests from objects or from text. Text is parsed the same way as in kubectl. Throws ManifestError. */
export async function manifestsOf(manifests: string | object | readonly object[]): Promise<readonly Manifest[]> {
  if (typeof manifests === 'string') return writtenManifests(await readObjects(manifests, SOURCE)).manifests;
  const lists = await Promise.all([manifests].flat().map((object) => readObjects(JSON.stringify(object), SOURCE)));
  return writtenManifests(lists.flat()).manifests;
}

/** Applies objects as `kubectl apply --server-side` does, dependencies first. Throws ManifestError. */
export async function apply(client: Client, clock: Clock, manifests: readonly Manifest[]): Promise<KubeObject[]> {
  const applied = await applyManifests(manifests, { client, clock, fieldManager: 'perdure-testing' });
  return applied.map(({ object }) => object);
}
