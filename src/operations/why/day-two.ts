// Fixes that use commands such as `perdure resize` and `perdure move`. Each is offered only in simple cases that the
// command should accept; the command still runs its own checks.
import { compareQuantity } from '../../base/quantity.ts';
import { controllerOf } from '../../client/meta.ts';
import { kubectl, perdure } from '../base/commands.ts';
import { evictionRefusal } from '../base/facts/budget-facts.ts';
import { classOf } from '../base/facts/claim-gates.ts';
import { memberOfClaim } from '../base/facts/owner.ts';
import { isReady, isTerminating } from '../base/facts/pod-facts.ts';
import { reportsOf } from '../base/facts/reports.ts';
import { claimsOfMember, setFacts } from '../base/facts/set-facts.ts';
import { type Fix, fix, risk } from '../base/finding.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../base/observed.ts';
import type { World } from '../base/world.ts';
import { RESYNCING } from '../databases/index.ts';
import { roleOf } from '../databases/roles.ts';
import { isEmpty, newestTerm } from '../members/lineage.ts';
import { outdatedOf } from '../policy/fence.ts';
import { isObserved } from '../policy/snapshot.ts';
import { dataHealthOf } from './data-health.ts';
import { fateOfFiles, fateOfMemory, whyNeeded } from './losses.ts';

function isIdle(set: StatefulSet, world: World): boolean {
  const facts = setFacts(set, world);
  const isLive = !world.observed.written && !set.metadata.deletionTimestamp && world.sees('pods');
  return isLive && isObserved(facts) && facts.condemned.length === 0 && outdatedOf(facts).length === 0;
}

const survivesRestart = (pod: Pod, world: World): boolean =>
  fateOfFiles(pod, world) === 'kept' && fateOfMemory(pod, world) === 'kept';

export const canRecreate = (set: StatefulSet, world: World): boolean =>
  isIdle(set, world) && !controllerOf(set) && !set.metadata.finalizers?.length;

/**
 * Returns commands that change immutable fields without restarting any pod. They normally use `perdure recreate`. They
 * use kubectl instead if `perdure recreate` would restart pods or reject the change.
 */
export function recreateSet(set: StatefulSet, spec: object, world: World): readonly string[] {
  const { namespace = '', name = '' } = set.metadata;
  const patched = kubectl('', 'patch', '--local', '-f', '-', '-p', JSON.stringify({ spec }), '-o', 'yaml');
  const save = `${kubectl(namespace, 'get', 'sts', name, '-o', 'yaml')} | ${patched} > set.yaml`;
  return canRecreate(set, world) && !('serviceName' in spec)
    ? [save, perdure(namespace, 'recreate', '-f', 'set.yaml')]
    : [
        save,
        kubectl(namespace, 'delete', 'sts', name, '--cascade=orphan'),
        kubectl(namespace, 'apply', '-f', 'set.yaml'),
      ];
}

/**
 * Returns the `perdure resize` command that grows a member's claim and the matching claims of the other members.
 * Returns undefined if the command might have side effects, such as shrinking a larger claim. This function does not
 * check that the StorageClass allows expansion, although the command needs that.
 */
export function resizeCommand(claim: PersistentVolumeClaim, size: string, world: World): string | undefined {
  const { namespace = '', name = '' } = claim.metadata;
  const member = memberOfClaim(namespace, name, world);
  if (member === undefined || world.observed.written || claim.status.phase !== 'Bound') return undefined;
  const { set, pod } = member;
  const templates = set.spec.volumeClaimTemplates ?? [];
  const template = templates.find(({ metadata }) => `${metadata.name}-${pod}` === name);
  const stem = (text = ''): string => text.replace(/\d+$/, '');
  const peers = world.observed.claims.filter(
    ({ metadata }) => metadata.namespace === namespace && stem(metadata.name) === stem(name),
  );
  const isPlain =
    template !== undefined &&
    /^\d+[MGTP]i?$/.test(size) &&
    [set, ...peers].every(({ metadata }) => !metadata.deletionTimestamp) &&
    peers.every(({ spec }) => spec.storageClassName && spec.storageClassName === claim.spec.storageClassName) &&
    // No claim may be larger than the new size, because `perdure resize` would shrink it. Every member must also
    // survive a restart, which some CSI drivers require for an expansion.
    [template, ...peers].every(({ spec }) => compareQuantity(spec.resources?.requests?.storage ?? size, size) <= 0) &&
    setFacts(set, world).members.every((each) => each.pod === null || survivesRestart(each.pod, world));
  if (!isPlain) return undefined;
  const which = templates.length > 1 ? ['--claim', template.metadata.name ?? ''] : [];
  return perdure(namespace, 'resize', `sts/${set.metadata.name}`, '--to', size, ...which);
}

function canProvision(claim: PersistentVolumeClaim, world: World): boolean {
  const wasProvisioned = world.volume(claim.spec.volumeName)?.metadata.annotations?.['pv.kubernetes.io/provisioned-by'];
  const { provisioner = 'kubernetes.io/no-provisioner' } = classOf(claim, world) ?? {};
  return Boolean(wasProvisioned) && provisioner !== 'kubernetes.io/no-provisioner' && !claim.metadata.deletionTimestamp;
}

/** Whether a member can be restarted on new volumes. The caller must also check that the database is healthy. */
function canSwapVolumes(set: StatefulSet, member: string, world: World): boolean {
  const facts = setFacts(set, world);
  const pod = facts.members.find(({ name }) => name === member)?.pod;
  const claims = claimsOfMember(facts, member, world);
  const data = reportsOf(set, world);
  // Offer no fix if the leader is not the first member. Startup scripts often make the first member the leader, so a
  // restart could leave two leaders, and the command may require --accept role-reset (see `whyRolesMayRevert`). Quorum-based
  // databases elect their leader, and are exempt.
  const keepsRoles =
    data?.votes ||
    !data?.members.some(
      ({ role, name }) => role === 'leader' && facts.members.findIndex((each) => each.name === name) > 0,
    );
  if (!pod || !keepsRoles || !isIdle(set, world) || claims.length === 0) return false;
  return (
    facts.members.every((each) => each.pod && !isTerminating(each.pod) && (each.pod === pod || isReady(each.pod))) &&
    claims.every((claim) => canProvision(claim, world)) &&
    evictionRefusal(pod, world) === null &&
    whyNeeded(set, member, world) === undefined
  );
}

/** Moves a running member's data off its node. */
export function moveFix(set: StatefulSet, pod: Pod, world: World): readonly Fix[] {
  const { namespace = '', name = '' } = pod.metadata;
  const data = dataHealthOf(set, world);
  const isHealthy =
    data === undefined ? roleOf(set, world) === null : data.health === 'healthy' && data.problems.length === 0;
  if (!isHealthy || !isReady(pod) || !canSwapVolumes(set, name, world)) return [];
  return [
    fix(
      `move the data of ${name} to another node; it restarts once, and its old volumes are kept`,
      perdure(namespace, 'move', `sts/${set.metadata.name}`, '--member', name, '--node', 'NODE'),
    ),
  ];
}

/**
 * Suggests `perdure rebuild` to resync a replica whose only problem is its replication link. The database needs at
 * least three members, so that another replica can confirm the leader's data. The suggestion never includes --discard,
 * because that flag accepts the loss of data that only this replica has.
 */
export function rebuildFix(set: StatefulSet, member: string, world: World): readonly Fix[] {
  const [data, health] = [reportsOf(set, world), dataHealthOf(set, world)];
  const report = data?.members.find(({ name }) => name === member);
  if (data === undefined || health === undefined || report?.role !== 'follower') return [];
  const isPlain =
    RESYNCING.includes(data.profile) &&
    data.members.length >= 3 &&
    data.members.some((each) => each.role === 'leader' && !isEmpty(each)) &&
    (report.term === null || report.term === newestTerm(data.members)) &&
    health.unknown.length === 0 &&
    health.problems.every((each) => each.member === member && each.why.reason === 'ReplicationDown') &&
    set.spec.volumeClaimTemplates?.length === 1;
  if (!isPlain || !canSwapVolumes(set, member, world)) return [];
  return [
    fix(
      `if its log shows that ${member} can no longer catch up, resync it on an empty volume`,
      perdure(set.metadata.namespace ?? '', 'rebuild', `pod/${member}`),
      risk(`there is one copy fewer until ${member} has caught up; its old volume is kept`),
    ),
  ];
}
