import type { KubeObject } from '../../schema/object.ts';
import type { SeededRandom } from '../time/seeded-random.ts';
import type { World } from '../world/world.ts';

export const NAMESPACE = 'default';

/** The objects of a resource that are currently in the store, sorted by name. */
export function present(world: World, resource: string): readonly KubeObject[] {
  const objects = [...world.history.all(resource).values()];
  return objects.sort((a, b) => ((a.metadata.name ?? '') < (b.metadata.name ?? '') ? -1 : 1));
}

export const statefulSets = (world: World): readonly KubeObject[] => present(world, 'apps/statefulsets');
/** The pods in the StatefulSets' namespace. */
export const podsHere = (world: World): readonly KubeObject[] =>
  present(world, 'core/pods').filter(({ metadata }) => metadata.namespace === NAMESPACE);
/** The pods in the StatefulSets' namespace that are not terminating. */
export const livePods = (world: World): readonly KubeObject[] =>
  podsHere(world).filter((pod) => pod.metadata.deletionTimestamp === undefined);

/** The name of a random object, or null if the list is empty. */
export function anyName(random: SeededRandom, objects: readonly KubeObject[]): string | null {
  return objects.length === 0 ? null : (random.pick(objects).metadata.name ?? null);
}

/**
 * Builds an operation's parameters from `name` and `more`. Returns null if `name` is null, which means that the
 * operation has no object to act on.
 */
export function named(
  name: string | null,
  more: Readonly<Record<string, unknown>> = {},
): Readonly<Record<string, unknown>> | null {
  return name === null ? null : { name, ...more };
}
