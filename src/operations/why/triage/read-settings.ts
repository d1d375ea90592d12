// Reads the Secrets and ConfigMaps from which a database and its possible clients get their settings.
import type { Client } from '../../../client/client.ts';
import { controllerOf } from '../../../client/meta.ts';
import { CONFIG_MAPS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { decoded, type Sources } from '../../accounts/sources.ts';
import { isDone, isTerminating, wordsOf } from '../../base/facts/pod-facts.ts';
import { referencesOf } from '../../base/facts/references.ts';
import type { Pod } from '../../base/observed.ts';
import type { World } from '../../base/world.ts';

const MAX_CANDIDATES = 10;
const MAX_OBJECTS = 40;

/** The newest pod of each other workload in the namespace. Those that mention one of the Services come first. */
export function possibleClients(members: readonly Pod[], services: readonly string[], world: World): readonly Pod[] {
  const pods = world.observed.pods
    .filter((pod) => !members.includes(pod) && !isDone(pod) && !isTerminating(pod))
    .toSorted((a, b) => world.age(b) - world.age(a));
  const mentions = ({ spec }: Pod): number =>
    Number(spec.containers.flatMap(wordsOf).some((word) => services.some((name) => word.includes(name))));
  return [...new Map(pods.map((pod) => [controllerOf(pod)?.uid ?? pod.metadata.name, pod])).values()]
    .toSorted((a, b) => mentions(b) - mentions(a))
    .slice(0, MAX_CANDIDATES);
}

export const settingKeysOf = (workload: object): readonly string[] =>
  referencesOf(workload as KubeObject).flatMap(({ kind, name }) =>
    kind === 'ServiceAccount' ? [] : `${kind}/${name}`,
  );

/** Returns the objects by `KIND/NAME`, without those that cannot be read. */
export async function readSettings(
  client: Client,
  namespace: string,
  keys: readonly string[],
): Promise<ReadonlyMap<string, KubeObject>> {
  const entries = [...new Set(keys)].slice(0, MAX_OBJECTS).map((key) => {
    const [kind, name = ''] = key.split('/');
    return client.get<KubeObject>({ ...(kind === 'Secret' ? SECRETS : CONFIG_MAPS), namespace }, name).then(
      (object) => [[key, object] as const],
      () => [],
    );
  });
  return new Map((await Promise.all(entries)).flat());
}

export const sourcesIn = (objects: ReadonlyMap<string, KubeObject>): Sources =>
  new Map(
    [...objects].map(([key, object]) => [key, key.startsWith('Secret/') ? decoded(object) : (object.data ?? {})]),
  );
