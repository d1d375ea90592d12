import { parseTime } from '../../../base/time.ts';
import type { PersistentVolume, PersistentVolumeClaim, Pod, StatefulSet } from '../observed.ts';
import { FORMER_UIDS_ANNOTATION } from '../set-identity.ts';
import { isHeldClaim } from '../standby.ts';
import type { World } from '../world.ts';
import { operationsIn } from './operations.ts';
import { ordinalIn } from './owner.ts';
import { graceSeconds, revisionLabel } from './pod-facts.ts';
import { revisionNamed } from './rollout.ts';
import { claimsOfMember, type Member, type SetFacts } from './set-facts.ts';

const createdAt = (object: { readonly metadata: { readonly creationTimestamp?: string } }): number =>
  parseTime(object.metadata.creationTimestamp);

/** A claim and its pod count as created together if their creation times are at most this far apart. */
const TOGETHER_MS = 10_000;

/**
 * Returns when `spec.replicas` was last written, or NaN if unknown. A managedFields entry has one timestamp for all its
 * fields, so an entry counts only if `replicas` is its sole spec field, as after `kubectl scale`.
 */
function replicasWrittenAt(set: StatefulSet): number {
  const times = (set.metadata.managedFields ?? [])
    .filter(({ fieldsV1 }) => {
      const spec = fieldsV1?.['f:spec'] as Readonly<Record<string, unknown>> | undefined;
      return spec !== undefined && Object.keys(spec).join() === 'f:replicas';
    })
    .map(({ time }) => parseTime(time));
  return times.length === 0 ? Number.NaN : Math.max(...times);
}

/**
 * The shortest gap between a pod's deletion and its recreation that suggests a scale-down followed by a scale-up. A pod
 * that is merely replaced is recreated immediately.
 */
const SHORTEST_ABSENCE_MS = 3000;

/**
 * Returns when the StatefulSet controller deleted this member's previous pod, or NaN if unknown.
 *
 * The time comes from the StatefulSet's events, which omit deletions by other clients. So if the events show more
 * recreations than deletions, the latest deletion may be missing, and the result is NaN.
 */
function removedAt({ set, namespace, name }: SetFacts, member: string, pod: Pod, world: World): number {
  const about = world
    .events('StatefulSet', namespace, name, set.metadata.uid)
    .filter(({ message }) => /^(create|delete) Pod /i.test(message) && message.includes(`Pod ${member} `));
  const times = (wanted: string): number =>
    about.reduce((sum, { reason, count }) => sum + (reason === wanted ? count : 0), 0);
  if (times('SuccessfulCreate') > times('SuccessfulDelete') + 1) return Number.NaN;
  return about.find(({ reason, at }) => reason === 'SuccessfulDelete' && at < createdAt(pod))?.at ?? Number.NaN;
}

/**
 * Returns when a scale-down removed the member's previous pod, or NaN if no scale-down is on record. Rollouts delete
 * pods too, so one of these signs is required:
 * - The pod was recreated more than a minute after its grace period ended.
 * - The pod was absent for at least SHORTEST_ABSENCE_MS, and a lower ordinal already ran the new pod's revision. That
 *   rules out a rollout, which updates higher ordinals first.
 */
function scaledAwayAt(facts: SetFacts, { name, ordinal, pod }: Member, world: World): number {
  if (pod === null) return Number.NaN;
  const removed = removedAt(facts, name, pod, world);
  const absence = createdAt(pod) - removed;
  const grace = graceSeconds(pod) * 1000 + 60_000;
  const notRolled = facts.members.some(
    (lower) =>
      lower.pod !== null &&
      lower.ordinal < ordinal &&
      createdAt(lower.pod) < removed &&
      revisionLabel(lower.pod) === revisionLabel(pod),
  );
  return absence > grace || (absence >= SHORTEST_ABSENCE_MS && notRolled) ? removed : Number.NaN;
}

/** A claim whose old data a member reused after a scale-down and a scale-up. */
interface ReusedClaim {
  readonly claim: PersistentVolumeClaim;
  readonly member: Member;
}

/** Whether a rollout or a rollback may have replaced pods since `time`. */
function rolledSince(facts: SetFacts, time: number, world: World): boolean {
  const wanted = revisionNamed(facts, facts.updateRevision, world);
  if (wanted === undefined || !(createdAt(wanted) < time - TOGETHER_MS)) return true;
  return world.observed.revisions.some(
    (other) =>
      other.metadata.ownerReferences?.some(({ uid }) => uid === facts.set.metadata.uid) &&
      createdAt(other) > createdAt(wanted),
  );
}

/**
 * The members that the last change of `spec.replicas` added. They have the highest ordinals, and the first of their
 * pods was created right after the change.
 */
function addedByScaleUp(facts: SetFacts, world: World): ReadonlySet<Member> {
  const scaledAt = replicasWrittenAt(facts.set);
  if (rolledSince(facts, scaledAt, world)) return new Set();
  const before = facts.members.findLastIndex(({ pod }) => pod === null || !(createdAt(pod) >= scaledAt - 1000));
  const added = facts.members.slice(before + 1);
  // If the first pod was created long after `spec.replicas` changed, it replaced an earlier pod and was not added by
  // the scale-up.
  return added[0] !== undefined && createdAt(added[0].pod!) <= scaledAt + TOGETHER_MS ? new Set(added) : new Set();
}

/**
 * Finds members that were scaled away, and came back on their old claims after a scale-up. Pods that were merely
 * replaced, by a rollout or an eviction, do not count. The StatefulSet's events show which of the two happened. Once
 * the events have expired, the time of the last change to `spec.replicas` is used instead.
 */
export function reusedClaims(facts: SetFacts, world: World): readonly ReusedClaim[] {
  const added = addedByScaleUp(facts, world);
  const scaledAt = replicasWrittenAt(facts.set);
  return facts.members.flatMap((member) => {
    const { pod } = member;
    if (pod === null) return [];
    const away = scaledAwayAt(facts, member, world);
    return claimsOfMember(facts, member.name, world)
      .filter((claim) => createdAt(claim) < createdAt(pod) - TOGETHER_MS)
      .filter((claim) => (added.has(member) && createdAt(claim) < scaledAt - TOGETHER_MS) || createdAt(claim) < away)
      .map((claim) => ({ claim, member }));
  });
}

/** A claim that was deleted and recreated. */
interface RecreatedClaim {
  readonly claim: PersistentVolumeClaim;
  readonly member: string;
  /** The deleted claim's volume, if it was retained. */
  readonly earlier: PersistentVolume | undefined;
}

/** The volume that was left behind by an earlier claim with the same name (reclaim policy Retain). */
function earlierVolume(claim: PersistentVolumeClaim, world: World): PersistentVolume | undefined {
  return world.observed.volumes.find(({ spec, metadata }) => {
    const ref = spec.claimRef;
    return (
      ref?.namespace === claim.metadata.namespace &&
      ref?.name === claim.metadata.name &&
      ref?.uid !== undefined &&
      ref.uid !== claim.metadata.uid &&
      metadata.name !== claim.spec.volumeName
    );
  });
}

/**
 * Whether events show that the StatefulSet created this claim more than once. Always false with `whenScaled: Delete`,
 * where recreating claims is intended.
 */
function createdBefore({ set, namespace, name }: SetFacts, claim: PersistentVolumeClaim, world: World): boolean {
  if (set.spec.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete') return false;
  const times = world
    .events('StatefulSet', namespace, name, set.metadata.uid)
    .filter(({ reason, message }) => reason === 'SuccessfulCreate' && message.includes(`Claim ${claim.metadata.name} `))
    .reduce((sum, { count }) => sum + count, 0);
  return times > 1;
}

/**
 * Whether a claim was recreated on purpose. That is true after a volume swap. It is also true if the claim started with
 * data from a snapshot, another claim or an existing volume.
 */
function isRestored(claim: PersistentVolumeClaim, world: World): boolean {
  const { dataSource, dataSourceRef, volumeName } = claim.spec;
  const volume = world.volume(volumeName);
  return (
    claim.metadata.annotations?.[FORMER_UIDS_ANNOTATION] !== undefined ||
    dataSource !== undefined ||
    dataSourceRef !== undefined ||
    (volume !== undefined && createdAt(volume) < createdAt(claim) - TOGETHER_MS)
  );
}

/**
 * Finds the claims that were deleted and recreated. Any of these signs is enough:
 * - The previous volume still exists.
 * - The StatefulSet has created the claim before.
 * - A higher ordinal has an older claim from the same template.
 */
export function recreatedClaims(facts: SetFacts, world: World): readonly RecreatedClaim[] {
  const templates = facts.set.spec.volumeClaimTemplates ?? [];
  const found: RecreatedClaim[] = [];
  for (const { metadata } of templates) {
    const claimOf = ({ name }: Member) => world.claim(facts.namespace, `${metadata.name}-${name}`);
    for (const member of facts.members) {
      const claim = claimOf(member);
      if (claim === undefined || isRestored(claim, world)) continue;
      const earlier = earlierVolume(claim, world);
      // Claims are normally created in ordinal order, so an older claim at a higher ordinal suggests that this claim
      // was recreated. Skip the test if `spec.ordinals` is set, because lowering the start ordinal also gives lower
      // ordinals newer claims.
      const olderAbove =
        facts.set.spec.ordinals === undefined &&
        facts.members.some((other) => {
          const theirs = other.ordinal > member.ordinal ? claimOf(other) : undefined;
          return theirs !== undefined && createdAt(theirs) < createdAt(claim) - TOGETHER_MS;
        });
      if (earlier !== undefined || olderAbove || createdBefore(facts, claim, world))
        found.push({ claim, member: member.name, earlier });
    }
  }
  return found;
}

/** Claims for ordinals that the StatefulSet no longer has, unless a restore or change may have scaled it down. */
export function orphanedClaims(facts: SetFacts, world: World): readonly PersistentVolumeClaim[] {
  const { set, namespace, members, name } = facts;
  const ordinals = new Set(members.map(({ ordinal }) => ordinal));
  if (operationsIn(namespace, world).some(({ workload }) => workload === name)) return [];
  return world.observed.claims
    .filter((claim) => claim.metadata.namespace === namespace && !isHeldClaim(claim))
    .filter((claim) => {
      const claimName = claim.metadata.name ?? '';
      return (set.spec.volumeClaimTemplates ?? []).some((template) => {
        const prefix = `${template.metadata.name}-`;
        if (!claimName.startsWith(`${prefix}${name}-`)) return false;
        const ordinal = ordinalIn(set, claimName.slice(prefix.length));
        if (ordinal < 0 || ordinals.has(ordinal)) return false;
        return world.pod(namespace, `${name}-${ordinal}`) === undefined;
      });
    })
    .sort((a, b) => createdAt(a) - createdAt(b));
}

/** The size and age of a claim, for messages. */
export const claimSummary = (claim: PersistentVolumeClaim, world: World) => ({
  claim: claim.metadata.name ?? '',
  size: claim.status.capacity?.storage ?? claim.spec.resources.requests?.storage,
  ageMs: world.age(claim),
});
