// Tells members that do not replicate each other, such as shards that the clients choose, from a split brain. Both
// have several leaders. Each independent member is treated as a shard, named after its pod.
import { isWithin } from '../base/facts/lasting.ts';
import { commandLine } from '../base/facts/settings.ts';
import type { KnownData, MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { REPLICATION } from '../databases/vocabulary.ts';
import { responds } from './verdicts.ts';

/** A StatefulSet annotation. With `true`, its members are meant to be separate databases, which the clients choose among. */
const INDEPENDENT_ANNOTATION = 'perdure.dev/independent-members';

export const isDeclaredIndependent = ({ metadata }: Pick<StatefulSet, 'metadata'>): boolean =>
  metadata.annotations?.[INDEPENDENT_ANNOTATION] === 'true';

const CONFIGURATION_FILE = /\.(conf|cnf|acl)$/;

/**
 * Whether a pod may set up replication when it starts, which would overwrite its data. A script from a ConfigMap is not
 * read, so it may. A configuration file is the same for all members, so it cannot give them different roles.
 */
function mayReplicate({ spec: { containers, initContainers = [], volumes = [] } }: Pod): boolean {
  const scripts = volumes.filter(({ configMap, projected }) => configMap ?? projected).map(({ name }) => name);
  return [...containers, ...initContainers].some((container) => {
    const { env = [], volumeMounts = [] } = container;
    const line = commandLine(container);
    const paths = (line.match(/\/[\w./-]+/g) ?? []).filter((path) => !CONFIGURATION_FILE.test(path));
    return (
      REPLICATION.test([line, ...env.map(({ name, value = '' }) => `${name}=${value}`)].join(' ')) ||
      volumeMounts.some(
        ({ name, mountPath }) => scripts.includes(name) && paths.some((path) => isWithin(path, mountPath)),
      )
    );
  });
}

/** Whether each member that responds is a leader with its own data, and shows no trace of replication. */
function allStandAlone({ members, votes, verdicts }: SetDataFacts): boolean {
  const responding = members.filter(responds);
  // Servers can have the same ID without sharing data, as with MariaDB's default server_id.
  const ids = responding.flatMap(({ name, identity }) =>
    identity?.known ? (identity.value.of === 'server' ? name : identity.value.id) : [],
  );
  return (
    !votes &&
    verdicts !== true &&
    new Set(ids).size === responding.length &&
    responding.every(({ role, standalone }) => role === 'leader' && standalone === true)
  );
}

const withOwnShards = (data: SetDataFacts): SetDataFacts => ({
  ...data,
  independent: true,
  members: data.members.map((each): MemberFacts => ({ ...each, shard: each.name })),
});

/**
 * Marks the members as independent if at least two respond, and neither they nor their pods show any replication. Each
 * member's data is then protected, but only a declaration makes the database healthy.
 */
export const withIndependence = (data: SetDataFacts, pods: readonly Pod[]): SetDataFacts =>
  data.members.filter(responds).length > 1 &&
  allStandAlone(data) &&
  (data.declaredIndependent || !pods.some(mayReplicate))
    ? withOwnShards(data)
    : data;

/**
 * Corrects `withIndependence` by what was observed earlier:
 * - Members that once replicated are a split brain, even if they have lost every trace of that.
 * - Independent members stay so while fewer than two of them respond.
 */
export function withKnownTopology(data: SetDataFacts, history: readonly KnownData[]): SetDataFacts {
  const { independent, ...rest } = data;
  if (independent && history.some(({ replicated }) => replicated))
    return { ...rest, members: data.members.map(({ shard: _, ...each }) => each) };
  const wasIndependent = history.some(({ shard, member }) => shard === member);
  return wasIndependent && data.members.filter(responds).length < 2 && allStandAlone(data) ? withOwnShards(data) : data;
}
