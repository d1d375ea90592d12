import type { Caveat } from '../base/caveat.ts';
import { settingsOf, unreadEnvFrom } from '../base/facts/settings.ts';
import type { StatefulSet } from '../base/observed.ts';
import { areLeaderAndStandbys } from '../base/standby-set.ts';
import type { World } from '../base/world.ts';
import { configFilesOf } from './config-files.ts';
import type { Database, Role } from './database.ts';
import { databaseOf } from './identify.ts';

/** A database, with the role that one StatefulSet has in it. */
export type DatabaseRole = Database & Role;

/** The database that a StatefulSet runs, and the set's role in it. Null if none of its images is a known database. */
export function roleOf(set: StatefulSet, world: World): DatabaseRole | null {
  const known = databaseOf(set);
  if (known === null) return null;
  const { database, container } = known;
  return {
    ...database,
    storesData: true,
    ...database.role?.(container, settingsOf(container, set, world), set.metadata.name ?? ''),
  };
}

export const configMapsOf = ({ spec }: StatefulSet): readonly string[] =>
  (spec.template.spec.volumes ?? []).flatMap(({ configMap }) => configMap?.name ?? []);

const sharesService = (a: StatefulSet, b: StatefulSet): boolean =>
  Boolean(a.spec.serviceName) && a.spec.serviceName === b.spec.serviceName;

/**
 * Whether the first StatefulSet's pod template mentions the second StatefulSet. If the second is named `db`, this
 * matches a pod address such as `db-0.db`, or a variable such as `PRIMARY_HOST=db`.
 */
export function refersTo({ spec }: StatefulSet, { metadata }: StatefulSet): boolean {
  const name = (metadata.name ?? '').replace(/[^\w-]/g, '\\$&');
  const pattern = `(?<![\\w-])${name}-\\d+\\.|HOST","value":"${name}[".]`;
  return new RegExp(pattern).test(JSON.stringify(spec.template.spec));
}

/**
 * The other StatefulSets of the same database cluster. Two sets belong together if they share a Service or a ConfigMap.
 * They also belong together if one refers to the other.
 */
export function partnersOf(set: StatefulSet, world: World): readonly StatefulSet[] {
  const name = databaseOf(set)?.database.name;
  if (name === undefined) return [];
  return world.observed.statefulSets.filter(
    (other) =>
      other.metadata.name !== set.metadata.name &&
      other.metadata.namespace === set.metadata.namespace &&
      other.spec.replicas !== 0 &&
      databaseOf(other)?.database.name === name &&
      (sharesService(set, other) ||
        areLeaderAndStandbys(set, other) ||
        refersTo(set, other) ||
        refersTo(other, set) ||
        configMapsOf(other).some((map) => configMapsOf(set).includes(map))),
  );
}

/** The StatefulSets whose members vote, among this set and its partners. */
export const votingSets = (set: StatefulSet, world: World): readonly StatefulSet[] =>
  [set, ...partnersOf(set, world)].filter((each) => roleOf(each, world)?.votes === true);

export const totalReplicas = (sets: readonly StatefulSet[]): number =>
  sets.reduce((count, { spec }) => count + (spec.replicas ?? 1), 0);

/** Returns a caveat if `roleOf` may be wrong because an `envFrom` source or a configuration file was not read. */
export function roleCaveat(set: StatefulSet, world: World): Caveat | undefined {
  const known = databaseOf(set);
  if (known?.database.role === undefined) return undefined;
  const { database, container } = known;
  return unreadEnvFrom(container, set, world) ?? configFilesOf(database, container, set, world).caveat;
}
