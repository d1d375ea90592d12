import { labelSetMatcher } from '../../../schema/selectors.ts';
import { kubectl } from '../../base/commands.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { commandLine, settingsOf } from '../../base/facts/settings.ts';
import { fix, risk } from '../../base/finding.ts';
import { runsPatroni } from '../../databases/patroni/index.ts';
import { CLONES_PRIMARY } from '../../databases/postgresql/index.ts';
import { partnersOf, roleOf, totalReplicas, votingSets } from '../../databases/roles.ts';
import { type Asked, check, edited, patched, remade } from '../rule.ts';
import { isStockPostgres, runsUnseen } from './postgres.ts';
import { scriptOf } from './stopping.ts';

/** Two of two is the majority: the second member halves the availability. */
export const twoVoters = check({
  id: 'two-voters',
  severity: 'warning',
  summary: 'A quorum-based database has an even number of voters',
  rule: {
    text: 'Members that vote need more than half of all: two of two, two of three, three of four. An even member adds a way to fail and none to survive.',
    source: 'etcd.io/docs, FAQ: why an odd number of cluster members',
  },
  finds(asked) {
    const { database, replicas } = asked;
    if (database?.votes !== true || replicas === 0) return null;
    const voters = totalReplicas(votingSets(asked.set, asked.world));
    if (voters % 2 === 1) return null;
    const better = replicas + 1;
    return {
      severity: voters === 2 ? 'warning' : 'note',
      says:
        voters === 2
          ? `two members of ${database.name} vote: when either is away, both stand still`
          : `${voters} members of ${database.name} vote: they survive no more losses than ${voters - 1}`,
      ways: [
        patched(
          asked,
          `run ${better}`,
          { spec: { replicas: better } },
          risk('volumes stay; the new member has no vote until the database is told of it'),
        ),
      ],
    };
  },
});

export const oneMember = check({
  id: 'one-member',
  severity: 'note',
  summary: 'The database has a single replica',
  rule: {
    text: 'A member that is alone is away during each update, drain and failure of its node, and its volume is the only copy.',
    source: 'spec.replicas',
  },
  finds({ database, replicas, set, world }) {
    if (database?.storesData !== true || replicas !== 1) return null;
    if (partnersOf(set, world).some((other) => roleOf(other, world)?.storesData)) return null;
    return `it is the only member: each update and drain interrupts ${database.name}, and it holds the only copy`;
  },
});

/** Whether anything may tell the members of each other. */
function mayBeTold(asked: Asked, peers: RegExp): boolean {
  const { spec, main, set, world } = asked;
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  // No setting makes a standby of PostgreSQL: something has to copy the data of the primary first.
  if (isStockPostgres(asked))
    return (
      runsUnseen(asked) ||
      CLONES_PRIMARY.test([...containers.map(commandLine), settingsOf(main, set, world)].join('\n'))
    );
  // Files may say everything.
  const mounted = new Set(containers.flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name)));
  const files = (spec.volumes ?? []).some(
    ({ name, configMap, secret, projected }) => mounted.has(name) && (configMap ?? secret ?? projected) !== undefined,
  );
  return (
    files ||
    containers.some(
      ({ command = [], args = [], env = [], envFrom = [] }) =>
        envFrom.length > 0 || peers.test(JSON.stringify([command, args, env])),
    )
  );
}

/** Several databases that do not know each other, behind one name. */
export const membersApart = check({
  id: 'members-apart',
  severity: 'warning',
  summary: 'Several replicas run without replication between them',
  rule: {
    text: 'Replicas of a set are so many separate starts of the image: each with its own volume. Copying between them is the work of the database, which has to be told.',
    source: 'kubernetes.io/docs/tasks/run-application/run-replicated-stateful-application',
  },
  finds(asked) {
    const { database, replicas } = asked;
    if (database?.replicationSettings === undefined || replicas < 2 || mayBeTold(asked, database.replicationSettings))
      return null;
    return {
      says: `nothing tells the ${replicas} members of ${database.name} of each other: they are ${replicas} separate databases, and a client of the service gets now one, now another`,
      ways: [
        edited(asked, `set up replication, or leave it to an operator of ${database.name}`),
        patched(
          asked,
          'or run one',
          { spec: { replicas: 1 } },
          risk('what was written to the others stays on their volumes, out of reach'),
        ),
      ],
    };
  },
});

export const parallelLeader = check({
  id: 'parallel-leader',
  severity: 'risk',
  summary: 'Parallel pod management starts replicas before their leader',
  rule: {
    text: 'With Parallel all members start, and are removed, at once: replicas before the leader they copy from.',
    source: 'spec.podManagementPolicy',
  },
  finds(asked) {
    const { database, set, replicas } = asked;
    if (set.spec.podManagementPolicy !== 'Parallel' || replicas < 2) return null;
    if (database?.hasLeader !== true || database.votes) return null;
    // Where any member may be the leader, a start in order waits for ever when it is not the first.
    if (
      runsPatroni(set) ||
      /repmgr|sentinel|hand.?over|failover|(redis|valkey)-cluster|cluster-enabled/i.test(JSON.stringify(asked.spec))
    )
      return null;
    const leader = asked.world.observed.data?.members.find(({ role }) => role === 'leader');
    if (leader !== undefined && leader.name !== `${asked.name}-${set.spec.ordinals?.start ?? 0}`) return null;
    if (partnersOf(set, asked.world).length > 0 || policyOf(set, asked.world) !== undefined) return null;
    return {
      says: `${database.name} has a leader, and Parallel starts its replicas without waiting for it`,
      ways: [
        remade(asked, 'if the first member always leads, start them in order', {
          spec: { podManagementPolicy: 'OrderedReady' },
        }),
      ],
    };
  },
});

/** Without a governing service no member has a name. */
export const unnamedMembers = check({
  id: 'members-unnamed',
  severity: 'risk',
  summary: 'The StatefulSet has no serviceName',
  rule: {
    text: 'Members get names of their own in DNS from the headless service that the set names.',
    source: 'spec.serviceName',
  },
  finds(asked) {
    if ((asked.set.spec.serviceName ?? '') !== '' || asked.replicas < 2) return null;
    return {
      says: 'it names no service: its members have no names by which they, and clients, could find one',
      ways: [remade(asked, 'name a headless service', { spec: { serviceName: asked.name } })],
    };
  },
});

const WAITS = /\b(until|while)\b/;
const KNOWS_ITSELF = /hostname|ordinal|POD_NAME|HOSTNAME|##\*-/;

/** The first member waits for itself before it starts. */
export const waitsForItself = check({
  id: 'waits-for-itself',
  severity: 'warning',
  summary: 'An init container waits for the first pod, in that pod too',
  rule: {
    text: 'Init containers end before the others start, in every member: also in the one that is waited for.',
    source: 'spec.template.spec.initContainers',
  },
  finds(asked) {
    const { name, set, spec } = asked;
    const first = `${name}-${set.spec.ordinals?.start ?? 0}`;
    const waiting = (spec.initContainers ?? []).find((container) => {
      const script = scriptOf(container) ?? '';
      return WAITS.test(script) && script.includes(`${first}.`) && !KNOWS_ITSELF.test(script);
    });
    if (waiting === undefined) return null;
    return {
      says: `init container ${waiting.name} waits for ${first}, in ${first} too: that never starts`,
      ways: [edited(asked, `let it pass when HOSTNAME is ${first}`)],
    };
  },
});

const REFERENCE = /(?<!\$)\$\(([A-Za-z_][\w.-]*)\)/g;

/** A variable that stands before those it is made of keeps their names as text. */
export const envOrder = check({
  id: 'env-order',
  severity: 'warning',
  summary: 'A variable refers to one that is defined after it',
  rule: {
    text: 'A value may refer to variables that stand before it; any other $(NAME) stays as it is written.',
    source: 'spec.template.spec.containers[].env[].value',
  },
  finds(asked) {
    for (const container of [...(asked.spec.initContainers ?? []), ...asked.spec.containers]) {
      const env = container.env ?? [];
      for (const [index, { name, value = '' }] of env.entries()) {
        const later = [...value.matchAll(REFERENCE)]
          .map((match) => match[1]!)
          .find(
            (wanted) =>
              !env.slice(0, index).some((other) => other.name === wanted) &&
              env.slice(index + 1).some((other) => other.name === wanted),
          );
        if (later === undefined) continue;
        return {
          says: `${name} of container ${container.name} refers to ${later}, which stands below it: it holds the text $(${later})`,
          ways: [edited(asked, `write ${name} below ${later}`)],
        };
      }
    }
    return null;
  },
});

/** A Service for the leader that selects by a label which no member gets. */
export const roleUnlabelled = check({
  id: 'role-unlabelled',
  severity: 'risk',
  summary: 'A Service selects a role label that nothing sets',
  rule: {
    text: 'All members get the labels of the template. One that tells them apart has to be set by something that may write pods, after every restart.',
    source: 'Service spec.selector',
  },
  finds({ set, spec, world, namespace, database }) {
    const { services, pods, written } = world.observed;
    const labels = set.spec.template.metadata?.labels;
    const mayLabel = runsPatroni(set) || spec.serviceAccountName !== undefined;
    if (database?.hasLeader !== true || set.spec.replicas === 0 || !world.sees('pods') || (written && mayLabel))
      return null;
    for (const { metadata, spec: { selector = {} } = {} } of services) {
      const role = Object.keys(selector).find((key) => /role$/.test(key) && labels?.[key] === undefined);
      if (metadata.namespace !== namespace || role === undefined) continue;
      const { [role]: value, ...rest } = selector;
      if (Object.keys(rest).length === 0 || !labelSetMatcher(rest).matches(labels)) continue;
      if (written && role.startsWith('perdure.dev/') && policyOf(set, world) !== undefined) continue;
      const own = pods.filter(
        (pod) => pod.metadata.namespace === namespace && labelSetMatcher(rest).matches(pod.metadata.labels),
      );
      if (own.some((pod) => pod.metadata.labels?.[role] !== undefined)) continue;
      return {
        says: `service ${metadata.name} selects ${role}=${value}, and nothing in sight gives a member that label: it leads to nobody`,
        ways: [
          fix(
            'have a DataPolicy label the roles (labelRoles), and select by perdure.dev/role',
            kubectl(namespace, 'edit', 'svc', metadata.name ?? ''),
          ),
        ],
      };
    }
    return null;
  },
});
