// Which PersistentVolumes hold each member's data. A power cut or a disk fault tests a member only if it hits the
// member's data volumes.

import { type Mount, mountHolding, withPodSpec } from '../operations/base/facts/lasting.ts';
import { isOwnedBy } from '../operations/base/facts/owner.ts';
import { claimsOf } from '../operations/base/facts/pod-facts.ts';
import type { MemberFacts } from '../operations/base/member-facts.ts';
import type { Container, Pod, StatefulSet } from '../operations/base/observed.ts';
import { World } from '../operations/base/world.ts';
import { dataMountsOf } from '../operations/databases/data-loss.ts';
import { directoriesOf } from '../operations/databases/directories.ts';
import { databaseOf } from '../operations/databases/identify.ts';
import { roleOf } from '../operations/databases/roles.ts';
import { containerFor } from '../operations/members/index.ts';
import { inspect } from '../operations/why/index.ts';
import type { Scene } from './scene.ts';

/**
 * The volumes of each member, keyed by member name. Null stands for data that is, or may be, outside any
 * PersistentVolume. A member without data has an empty list.
 */
export type DataVolumes = Readonly<Record<string, readonly (string | null)[]>>;

const writableMounts = ({ volumeMounts = [] }: Container, { spec }: StatefulSet): readonly Mount[] =>
  volumeMounts.filter(({ name, readOnly }) => {
    const { configMap, secret, projected, downwardAPI } =
      spec.template.spec.volumes?.find((each) => each.name === name) ?? {};
    return readOnly !== true && (configMap ?? secret ?? projected ?? downwardAPI) === undefined;
  });

/**
 * Returns the mounts that hold the database's data. An undefined entry stands for the container's own file system. If
 * the data's location is unknown, all writable mounts are returned.
 */
function dataMounts(
  container: Container,
  set: StatefulSet,
  world: World,
  reported: string | undefined,
): readonly (Mount | undefined)[] {
  const known = databaseOf(set);
  const derived = known === null ? [] : directoriesOf(known.database, known.container, set, world);
  const certain = (kind: 'data' | 'log'): readonly string[] =>
    derived.flatMap(({ holds, path, caveat }) => (holds === kind && caveat === undefined ? (path ?? []) : []));
  const data = reported?.startsWith('/') ? [reported] : certain('data');
  if (data.length > 0) return [...data, ...certain('log')].map((path) => mountHolding(path, container));
  return [dataMountsOf(set, world), writableMounts(container, set)].find(({ length }) => length > 0) ?? [undefined];
}

function volumeBehind(mount: Mount | undefined, pod: Pod, world: World): string | null {
  const volume = pod.spec.volumes?.find(({ name }) => name === mount?.name);
  const [claim] = volume === undefined ? [] : claimsOf({ ...pod, spec: { ...pod.spec, volumes: [volume] } }, world);
  return claim?.spec.volumeName ?? null;
}

export async function findDataVolumes(
  { context: { client, clock }, database, options }: Scene,
  facts: readonly MemberFacts[],
): Promise<DataVolumes> {
  const { namespace, sets, members, profile } = database;
  const found: Record<string, readonly (string | null)[]> = {};
  for (const owner of sets) {
    const subject = { kind: 'StatefulSet', namespace, name: owner.metadata.name ?? '' } as const;
    const world = new World(await inspect(client, subject, clock), clock.now());
    for (const pod of members.filter((each) => isOwnedBy(each, owner))) {
      const [name, set] = [pod.metadata.name ?? '', withPodSpec(owner, pod)];
      const container = containerFor(set, profile);
      const reported = options.workload?.dataDirectory ?? facts.find((each) => each.name === name)?.directory;
      if (reported === undefined && roleOf(set, world)?.storesData === false) found[name] = [];
      else if (container !== undefined)
        found[name] = dataMounts(container, set, world, reported).map((mount) => volumeBehind(mount, pod, world));
    }
  }
  return found;
}
