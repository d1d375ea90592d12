import { ordinalIn, setOf } from '../base/facts/owner.ts';
import { claimsOf, isReady } from '../base/facts/pod-facts.ts';
import { claimsOfMember, setFacts } from '../base/facts/set-facts.ts';
import { podsOfWorkload, WORKLOAD_KINDS } from '../base/facts/workloads.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../base/observed.ts';
import { type Subject, shortKind } from '../base/subject.ts';
import type { World } from '../base/world.ts';

/**
 * The objects that a command affects, directly or through controllers. Each field lists the objects for one kind of
 * effect, and is absent if the command does not have that effect.
 */
interface Targets {
  /** Pods that are deleted and come back. */
  readonly replaced?: readonly Pod[];
  /** Pods that are deleted for good. */
  readonly removed?: readonly Pod[];
  /** Pods whose processes stop, and whose volumes stay. */
  readonly restarted?: readonly Pod[];
  readonly claims?: readonly PersistentVolumeClaim[];
}

/** A kubectl command: its namespace, verb, kind, name and remaining arguments. */
const COMMAND =
  /^kubectl (?:-n (\S+) )?(annotate|delete|drain|taint|edit|patch|scale|set \w+|rollout (?:restart|undo|resume)) (?:(\w+)[ /])?(\w[\w.-]*)(.*)$/s;

/**
 * Matches `perdure rebuild` and `perdure move`, and captures the pod and namespace. Both commands restart a member and
 * keep its old volumes, so only the pod counts as affected.
 */
const RESTARTS_MEMBER = /^perdure (?:rebuild pod\/|move \S+ --member )(\S+).* -n (\S+)$/;

/** Matches a `kubectl patch` body that starts a rollout, or lets a held rollout continue. */
const ROLLS_OUT = /template"|\/template\/|partition|RollingUpdate|Recreate|paused/;

const isSoleOwner = (
  owner: Pod | StatefulSet,
  { metadata: { ownerReferences = [] } }: PersistentVolumeClaim,
): boolean => ownerReferences.length === 1 && ownerReferences[0]!.uid === owner.metadata.uid;

function workloadTargets(workload: Subject, verb: string, rest: string, world: World): Targets {
  if (workload.kind === 'CronJob' || rest.includes('--cascade=orphan')) return {};
  const pods = podsOfWorkload(workload, world);
  const set = workload.kind === 'StatefulSet' ? world.statefulSet(workload.namespace, workload.name) : undefined;
  const removing = (removed: readonly Pod[], when: 'whenDeleted' | 'whenScaled'): Targets => ({
    removed,
    claims:
      set?.spec.persistentVolumeClaimRetentionPolicy?.[when] === 'Delete'
        ? removed.flatMap(({ metadata }) => claimsOfMember(setFacts(set, world), metadata.name ?? '', world))
        : [],
  });
  if (verb === 'annotate')
    return rest.includes('stuck-rollout=') ? { replaced: pods.filter((pod) => !isReady(pod)) } : {};
  if (verb === 'delete') {
    const targets = removing(pods, 'whenDeleted');
    // A StatefulSet may also own claims that no pod uses, such as those of members that were scaled away.
    const owned = set === undefined ? [] : world.observed.claims.filter((claim) => isSoleOwner(set, claim));
    return { ...targets, claims: [...(targets.claims ?? []), ...owned] };
  }
  if (verb !== 'scale' && (verb !== 'patch' || ROLLS_OUT.test(rest))) return { replaced: pods };
  const replicas = Number(/replicas(?:=|":)(\d+)/.exec(rest)?.[1]);
  if (Number.isNaN(replicas)) return {};
  // For a workload other than a StatefulSet, count all pods as removed, because a scale-down may pick any of them.
  if (set === undefined) return { removed: replicas < pods.length ? pods : [] };
  const end = (set.spec.ordinals?.start ?? 0) + replicas;
  return removing(
    pods.filter(({ metadata }) => ordinalIn(set, metadata.name ?? '') >= end),
    'whenScaled',
  );
}

function commandTargets(command: string, world: World): Targets {
  const { pods } = world.observed;
  if (command.startsWith('perdure down')) return { restarted: pods };
  const [, member, within] = RESTARTS_MEMBER.exec(command) ?? [];
  if (member !== undefined)
    return { replaced: pods.filter(({ metadata }) => metadata.name === member && metadata.namespace === within) };
  const [, namespace = '', verb = '', kind, name = '', rest = ''] = COMMAND.exec(command) ?? [];
  const emptiesNode = verb === 'drain' || (kind === 'node' && (verb === 'delete' || rest.endsWith(':NoExecute')));
  if (emptiesNode) return { replaced: pods.filter(({ spec }) => spec.nodeName === name) };
  const names = verb === 'delete' ? [name, ...rest.split(' ')] : [];
  if (kind === 'pod' && verb === 'delete')
    return { replaced: names.flatMap((each) => world.pod(namespace, each) ?? []) };
  if (kind === 'pvc') return { claims: names.flatMap((each) => world.claim(namespace, each) ?? []) };
  const workloadKind = WORKLOAD_KINDS.find((each) => shortKind(each) === kind);
  return workloadKind === undefined ? {} : workloadTargets({ kind: workloadKind, namespace, name }, verb, rest, world);
}

/**
 * The claims that are deleted once this pod is gone:
 * - Those that are terminating, or whose only owner is the pod.
 * - With `whenScaled: Delete`, those of all members that wait to be scaled away, because this pod may be what holds
 *   the scale-down up.
 */
function claimsReleasedBy(pod: Pod, world: World): readonly PersistentVolumeClaim[] {
  // Leave out generic ephemeral volumes, which `fateOfFiles` covers.
  const named = (pod.spec.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []);
  const own = claimsOf(pod, world).filter(
    (claim) =>
      claim.metadata.deletionTimestamp || (named.includes(claim.metadata.name ?? '') && isSoleOwner(pod, claim)),
  );
  const set = setOf(pod, world);
  if (set?.spec.persistentVolumeClaimRetentionPolicy?.whenScaled !== 'Delete') return own;
  const facts = setFacts(set, world);
  const leaving = facts.condemned.includes(pod) || !isReady(pod) ? facts.condemned : [];
  return [...own, ...leaving.flatMap(({ metadata }) => claimsOfMember(facts, metadata.name ?? '', world))];
}

/** The pods and the bound claims that are affected when the commands of a fix are run. */
export function targetsOf(commands: readonly string[], world: World) {
  const all = commands.map((command) => commandTargets(command, world));
  const pods = (list: 'replaced' | 'removed' | 'restarted'): Pod[] => all.flatMap((each) => each[list] ?? []);
  const deleted = [...new Set([...pods('replaced'), ...pods('removed')])];
  const released = deleted.flatMap((pod) => claimsReleasedBy(pod, world));
  const claims = new Set([...all.flatMap((each) => each.claims ?? []), ...released]);
  return {
    deletesPods: all.some(({ replaced, removed }) => (replaced ?? removed) !== undefined),
    deleted,
    removed: pods('removed'),
    stopped: [...new Set([...deleted, ...pods('restarted')])],
    claims: [...claims].filter(({ spec, status }) => spec.volumeName && status.phase !== 'Pending'),
  };
}
