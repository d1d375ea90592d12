import { commandLine, settingsOf } from '../base/facts/settings.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { World } from '../base/world.ts';
import { type Database, databaseOf, imageName } from './identify.ts';

/** The part that the members of a set play in their database: one image serves as voter, broker or arbiter. */
export interface Part extends Database {
  /** False for arbiters, Sentinels and nodes that only pass requests on. */
  readonly keepsData: boolean;
}

function traitsOf({ name }: Database, container: Container, settings: string): Partial<Part> {
  switch (name) {
    case 'Kafka':
      return { votes: /process[._]roles\s*=(.*)/i.exec(settings)?.[1]?.includes('controller') ?? false };
    case 'Elasticsearch':
    case 'OpenSearch': {
      const roles = /^node[._]roles(?:=|: *\[)(.*)/im.exec(settings)?.[1];
      if (roles === undefined) return { votes: !/^node[._]master\W+false/im.test(settings) };
      return { votes: /master|cluster_manager/.test(roles), keepsData: /master|cluster_manager|data/.test(roles) };
    }
    case 'MongoDB':
      return { keepsData: !/arbiter/.test(container.name) && !/_MODE=arbiter$/m.test(settings) };
    case 'MySQL':
    case 'MariaDB':
      return { votes: /galera|xtradb-cluster/.test(container.image ?? '') || /gcomm:\/\//.test(settings) };
    case 'Redis':
      return /^redis-sentinel |^redis-server .*--sentinel/.test(commandLine(container))
        ? { votes: true, keepsData: false }
        : {};
    default:
      return {};
  }
}

/** Null where no image of the set is known as a database. */
export function partOf(set: StatefulSet, world: World): Part | null {
  const known = databaseOf(set);
  if (known === null) return null;
  const { database, container } = known;
  return { ...database, keepsData: true, ...traitsOf(database, container, settingsOf(container, set, world)) };
}

export const runsPatroni = ({ spec }: StatefulSet): boolean =>
  spec.template.spec.containers.some(
    ({ image, env = [] }) =>
      /^(patroni|spilo-\d+)$/.test(imageName(image).name) || env.some(({ name }) => /^PATRONI_/.test(name)),
  );

const mapsOf = ({ spec }: StatefulSet): readonly string[] =>
  (spec.template.spec.volumes ?? []).flatMap(({ configMap }) => configMap?.name ?? []);

/** Whether a set is told of a member of another, or has that one as a host. */
function names({ spec }: StatefulSet, { metadata }: StatefulSet): boolean {
  const name = (metadata.name ?? '').replace(/[^\w-]/g, '\\$&');
  const pattern = `(?<![\\w-])${name}-\\d+\\.|HOST","value":"${name}[".]`;
  return new RegExp(pattern).test(JSON.stringify(spec.template.spec));
}

/** The other sets of the same database: they read the same file, or one names the other. */
export function partnersOf(set: StatefulSet, world: World): readonly StatefulSet[] {
  const database = databaseOf(set)?.database;
  if (database === undefined) return [];
  return world.observed.statefulSets.filter(
    (other) =>
      other.metadata.name !== set.metadata.name &&
      other.metadata.namespace === set.metadata.namespace &&
      other.spec.replicas !== 0 &&
      databaseOf(other)?.database === database &&
      (names(set, other) || names(other, set) || mapsOf(other).some((map) => mapsOf(set).includes(map))),
  );
}

/** The sets whose members vote together with those of this one, and itself. */
export const votingWith = (set: StatefulSet, world: World): readonly StatefulSet[] =>
  [set, ...partnersOf(set, world)].filter((each) => partOf(each, world)?.votes === true);

export const membersIn = (sets: readonly StatefulSet[]): number =>
  sets.reduce((count, { spec }) => count + (spec.replicas ?? 1), 0);
