import { labelSetMatcher } from '../../../schema/selectors.ts';
import type { Caveat } from '../../base/caveat.ts';
import { kubectl } from '../../base/commands.ts';
import { policyOf } from '../../base/facts/policy.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import { inlineScript } from '../../base/facts/settings.ts';
import { fix, risk } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import { familyOf } from '../../databases/conventions.ts';
import { DIAGNOSES, isSupervised } from '../../databases/day-two.ts';
import { scriptCaveat } from '../../databases/launch.ts';
import { partnersOf, roleCaveat, roleOf, totalReplicas, votingSets } from '../../databases/roles.ts';
import { ELECTS_LEADER } from '../../databases/vocabulary.ts';
import { editSet, patchSet, recreateWith } from '../fixes.ts';
import { check } from '../rule.ts';
import { allContainers, neighbors, type Target } from '../target.ts';

const firstPod = ({ name, set }: Target): string => `${name}-${set.spec.ordinals?.start ?? 0}`;

export const twoVoters = check({
  id: 'two-voters',
  severity: 'warning',
  summary: 'A quorum-based database has an even number of voters',
  rule: {
    text: 'A quorum is more than half of the voters: 2 of 2, 2 of 3, 3 of 4. An even number tolerates no more failures than the odd number below it.',
    source: 'etcd.io/docs, FAQ: why an odd number of cluster members',
  },
  overriddenBy: ['autoscaler', 'operator'],
  find(target) {
    const { database, replicas, set, world } = target;
    if (!database?.votes || replicas === 0) return null;
    const voters = totalReplicas(votingSets(set, world));
    if (voters % 2 === 1) return null;
    const params = { database: database.name, voters };
    return {
      severity: voters === 2 ? 'warning' : 'note',
      says:
        voters === 2
          ? reason('TwoVoters', params, (p) => `${p.database} has 2 voting members; losing one can cost it its quorum`)
          : reason(
              'EvenVoters',
              params,
              (p) =>
                `${p.database} has ${p.voters} voting members, which tolerate no more failures than ${p.voters - 1}`,
            ),
      caveat: roleCaveat(set, world),
      ways: [
        patchSet(
          target,
          `run ${replicas + 1} replicas`,
          { spec: { replicas: replicas + 1 } },
          risk('the new member does not vote until you add it to the membership'),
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
    text: 'A single replica is unavailable during every update, drain and node failure, and its volume is the only copy of the data.',
    source: 'spec.replicas',
  },
  overriddenBy: ['autoscaler'],
  find({ database, replicas, set, world }) {
    if (!database?.storesData || replicas !== 1) return null;
    if (partnersOf(set, world).some((other) => roleOf(other, world)?.storesData)) return null;
    return {
      says: reason(
        'SingleReplica',
        { database: database.name },
        (p) =>
          `${p.database} has a single replica; every update or drain causes downtime, and there is one copy of the data`,
      ),
    };
  },
});

function mayConfigureReplication(target: Target, settings: RegExp): boolean {
  const { spec } = target;
  const containers = allContainers(target);
  const [known] = DIAGNOSES.flatMap((each) => each.mayReplicate?.(target) ?? []);
  if (known !== undefined) return known;
  const mounted = new Set(containers.flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name)));
  const mountsFiles = (spec.volumes ?? []).some(
    ({ name, configMap, secret, projected }) => mounted.has(name) && (configMap ?? secret ?? projected) !== undefined,
  );
  return (
    mountsFiles ||
    containers.some(
      ({ command, args, env, envFrom = [], lifecycle }) =>
        envFrom.length > 0 || settings.test(JSON.stringify([command, args, env, lifecycle])),
    )
  );
}

/** Returns a caveat if something outside the pod template may set up replication. */
function replicationCaveat(target: Target): Caveat | undefined {
  const { database, main, image, name, world } = target;
  const job = neighbors(target, 'Job').find(({ spec }) => JSON.stringify(spec ?? {}).includes(`${name}-`));
  if (job !== undefined) return { kind: 'Job', name: `Job ${job.metadata.name}` };
  if (!image?.exact && !familyOf(database, main)?.atStart?.includes('replicates-by-variables'))
    return { kind: 'Image', name: main.image ?? '' };
  if (!world.observed.written) return { kind: 'Runtime', name: database!.name };
  return scriptCaveat(database!, main);
}

export const membersApart = check({
  id: 'members-apart',
  severity: 'warning',
  summary: 'Several replicas run without replication between them',
  rule: {
    text: 'A StatefulSet starts the same image several times, each with its own volume. It does not replicate data; the database must be configured to do that.',
    source: 'kubernetes.io/docs/tasks/run-application/run-replicated-stateful-application',
  },
  overriddenBy: ['operator', 'admission'],
  find(target) {
    const { database, replicas } = target;
    if (database?.replicationSettings === undefined || !database.storesData || replicas < 2) return null;
    if (mayConfigureReplication(target, database.replicationSettings)) return null;
    return {
      says: reason(
        'NoReplication',
        { database: database.name, replicas },
        (p) =>
          `nothing in the pod template configures replication; the ${p.replicas} ${p.database} pods are separate databases, and clients of the Service may reach any of them`,
      ),
      caveat: replicationCaveat(target),
      ways: [
        editSet(target, `configure replication, or use a ${database.name} operator`),
        patchSet(
          target,
          'run one replica instead',
          { spec: { replicas: 1 } },
          risk('data written to the other replicas stays on their volumes and becomes unreachable'),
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
    text: 'With Parallel, all pods are created and deleted at once, so replicas can start before the leader that they copy from.',
    source: 'spec.podManagementPolicy',
  },
  overriddenBy: ['operator'],
  find(target) {
    const { database, set, replicas, world, spec } = target;
    if (set.spec.podManagementPolicy !== 'Parallel' || replicas < 2 || !database?.hasLeader || database.votes)
      return null;
    // Report nothing if any member can become the leader. Such a database needs Parallel: under OrderedReady, the first
    // pod could wait forever for a leader whose pod has not been created yet.
    if (isSupervised(set) || ELECTS_LEADER.test(JSON.stringify(spec))) return null;
    const leader = reportsOf(set, world)?.members.find(({ role }) => role === 'leader');
    if (leader !== undefined && leader.name !== firstPod(target)) return null;
    if (partnersOf(set, world).length > 0 || policyOf(set, world) !== undefined) return null;
    return {
      says: reason(
        'ReplicasStartBeforeLeader',
        { database: database.name },
        (p) => `podManagementPolicy Parallel starts the ${p.database} replicas without waiting for their leader`,
      ),
      ways: [
        recreateWith(target, 'if the first pod is always the leader, start the pods in order', {
          spec: { podManagementPolicy: 'OrderedReady' },
        }),
      ],
    };
  },
});

export const membersUnnamed = check({
  id: 'members-unnamed',
  severity: 'risk',
  summary: 'The StatefulSet has no serviceName',
  rule: {
    text: 'Pods get their DNS names from the headless Service that spec.serviceName names.',
    source: 'spec.serviceName',
  },
  find(target) {
    if (target.set.spec.serviceName || target.replicas < 2) return null;
    return {
      says: reason(
        'NoServiceName',
        {},
        () => 'spec.serviceName is not set, so peers and clients cannot address a pod by DNS name',
      ),
      ways: [recreateWith(target, 'name a headless Service', { spec: { serviceName: target.name } })],
    };
  },
});

const LOOPS = /\b(until|while)\b/;
const USES_OWN_NAME = /hostname|ordinal|POD_NAME|POD_INDEX|##\*-/i;

export const waitsForItself = check({
  id: 'waits-for-itself',
  severity: 'warning',
  summary: 'An init container waits for the first pod, in that pod too',
  rule: {
    text: 'Init containers must finish before the other containers start. That applies to the first pod too.',
    source: 'spec.template.spec.initContainers',
  },
  find(target) {
    const pod = firstPod(target);
    const waiting = (target.spec.initContainers ?? []).find((container) => {
      const script = inlineScript(container) ?? '';
      const isSidecar = container.restartPolicy === 'Always';
      const words = script.split(/[^\w.-]+/);
      // The bare name is most likely compared with the pod's own.
      const namesPod = words.some((host) => host.startsWith(`${pod}.`)) && !words.includes(pod);
      return !isSidecar && LOOPS.test(script) && namesPod && !USES_OWN_NAME.test(script);
    });
    if (waiting === undefined) return null;
    // A running pod has got past its init containers.
    const { spec, status } = target.world.pod(target.namespace, pod) ?? {};
    const hasPassed = spec?.initContainers?.some((each) => inlineScript(each) === inlineScript(waiting));
    if (!target.world.observed.written && status?.phase === 'Running' && hasPassed) return null;
    return {
      says: reason(
        'InitContainerWaitsForOwnPod',
        { container: waiting.name, pod },
        (p) =>
          `init container ${p.container} waits for ${p.pod}, even in ${p.pod} itself, which therefore never starts`,
      ),
      ways: [editSet(target, `skip the wait when HOSTNAME is ${pod}`)],
    };
  },
});

export const roleUnlabelled = check({
  id: 'role-unlabelled',
  severity: 'risk',
  summary: 'A Service selects a role label that nothing sets',
  rule: {
    text: 'All pods get the same labels from the template. A role label must be set by a controller, and set again on every new pod.',
    source: 'Service spec.selector',
  },
  overriddenBy: ['operator'],
  find({ set, spec, world, namespace, database }) {
    const { services, pods, written } = world.observed;
    const labels = set.spec.template.metadata?.labels;
    const mayLabel = isSupervised(set) || spec.serviceAccountName !== undefined;
    if (!database?.hasLeader || set.spec.replicas === 0 || !world.sees('pods') || (written && mayLabel)) return null;
    for (const { metadata, spec: { selector = {} } = {} } of services) {
      const label = Object.keys(selector).find((key) => /role$/.test(key) && labels?.[key] === undefined);
      if (metadata.namespace !== namespace || label === undefined) continue;
      const { [label]: value, ...rest } = selector;
      if (Object.keys(rest).length === 0 || !labelSetMatcher(rest).matches(labels)) continue;
      if (written && label.startsWith('perdure.dev/') && policyOf(set, world) !== undefined) continue;
      const own = pods.filter(
        (pod) => pod.metadata.namespace === namespace && labelSetMatcher(rest).matches(pod.metadata.labels),
      );
      if (own.some((pod) => pod.metadata.labels?.[label] !== undefined)) continue;
      const service = metadata.name ?? '';
      return {
        says: reason(
          'RoleLabelNeverSet',
          { service, label, value },
          (p) =>
            `Service ${p.service} selects ${p.label}=${p.value}, but nothing that was checked sets that label; the Service has no endpoints`,
        ),
        ways: [
          fix(
            'set labelRoles in a DataPolicy, and select perdure.dev/role',
            kubectl(namespace, 'edit', 'svc', service),
          ),
        ],
      };
    }
    return null;
  },
});
