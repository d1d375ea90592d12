import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../observed.ts';
import { type Subject, subjectOf } from '../subject.ts';
import { listed, plural } from '../text.ts';
import type { World } from '../world.ts';
import { isOwnedBy, ordinalIn } from './owner.ts';
import { isAvailable, isReady, isTerminating, revisionLabel } from './pod-facts.ts';

export interface Member {
  readonly ordinal: number;
  readonly name: string;
  /** Null if the StatefulSet owns no pod with this name. */
  readonly pod: Pod | null;
}

/** What the StatefulSet controller sees when it decides (stateful_set_control.go, updateStatefulSet). */
export interface SetFacts {
  readonly set: StatefulSet;
  readonly name: string;
  readonly namespace: string;
  readonly start: number;
  readonly replicas: number;
  readonly ordered: boolean;
  readonly minReadySeconds: number;
  readonly onDelete: boolean;
  /** The lowest ordinal that a rollout updates; Infinity if the partition holds back every member. */
  readonly boundary: number;
  readonly partition: number;
  readonly updateRevision: string;
  readonly currentRevision: string;
  /** The members within the replica range, by ascending ordinal. */
  readonly members: readonly Member[];
  /** The pods whose ordinals are outside the replica range, in the order in which the controller deletes them. */
  readonly condemned: readonly Pod[];
  readonly ready: number;
  /**
   * The member that the controller waits for under `podManagementPolicy: OrderedReady`. Null if all members are
   * available, or if the policy is Parallel.
   */
  readonly blocker: Member | null;
  /** Members at or above the ordinal `boundary` that are not at the update revision, highest ordinal first. */
  readonly outdated: readonly Member[];
}

const known = new WeakMap<World, Map<StatefulSet, SetFacts>>();

/** The maximum number of members to examine, in case `spec.replicas` is absurdly large. */
const MAX_MEMBERS = 10_000;

/** The ordinals of a set, ascending; reserved ones are skipped (docs/opt-ins.md). */
function ordinalsOf(set: StatefulSet, start: number, replicas: number): readonly number[] {
  const reserved = optInsOf(set).reservedOrdinals;
  const ordinals: number[] = [];
  for (let ordinal = start; ordinals.length < Math.min(replicas, MAX_MEMBERS); ordinal++) {
    const range = reserved.find(({ first, last }) => first <= ordinal && ordinal <= last);
    if (range === undefined) ordinals.push(ordinal);
    else ordinal = range.last;
  }
  return ordinals;
}

/**
 * Returns the smallest replica count at which the StatefulSet has a pod with this ordinal. Returns null if the ordinal
 * is reserved, or is below `spec.ordinals.start`.
 */
export function replicasFor(set: StatefulSet, ordinal: number): number | null {
  const start = set.spec.ordinals?.start ?? 0;
  const index = ordinalsOf(set, start, ordinal - start + 1).indexOf(ordinal);
  return index < 0 ? null : index + 1;
}

/** Computes the facts about a StatefulSet. The result is cached for each `World`. */
export function setFacts(set: StatefulSet, world: World): SetFacts {
  const ofWorld = known.get(world) ?? new Map<StatefulSet, SetFacts>();
  known.set(world, ofWorld);
  const facts = ofWorld.get(set) ?? derive(set, world);
  ofWorld.set(set, facts);
  return facts;
}

function derive(set: StatefulSet, world: World): SetFacts {
  const name = set.metadata.name ?? '';
  const namespace = set.metadata.namespace ?? '';
  const start = set.spec.ordinals?.start ?? 0;
  const replicas = set.spec.replicas ?? 1;
  const ordered = set.spec.podManagementPolicy !== 'Parallel';
  const minReadySeconds = set.spec.minReadySeconds ?? 0;
  const strategy = set.spec.updateStrategy;
  const partition = strategy.rollingUpdate?.partition ?? 0;
  const owned = world.observed.pods.filter((pod) => pod.metadata.namespace === namespace && isOwnedBy(pod, set));
  const byName = new Map(owned.map((pod) => [pod.metadata.name, pod]));
  const members = ordinalsOf(set, start, replicas).map((at): Member => {
    const member = `${name}-${at}`;
    return { ordinal: at, name: member, pod: byName.get(member) ?? null };
  });
  const inRange = new Set(members.map(({ name: member }) => member));
  const ordinal = (pod: Pod): number => ordinalIn(set, pod.metadata.name ?? '');
  const outOfRange = (pod: Pod): boolean => ordinal(pod) >= 0 && !inRange.has(pod.metadata.name ?? '');
  const status = set.status as StatefulSet['status'] | undefined;
  const updateRevision = status?.updateRevision ?? '';
  const boundary = members[partition]?.ordinal ?? Number.POSITIVE_INFINITY;
  const blocker = ordered
    ? (members.find(({ pod }) => pod === null || !isAvailable(pod, minReadySeconds, world.now)) ?? null)
    : null;
  return {
    set,
    name,
    namespace,
    start,
    replicas,
    ordered,
    minReadySeconds,
    onDelete: strategy.type === 'OnDelete',
    boundary,
    partition,
    updateRevision,
    currentRevision: status?.currentRevision ?? '',
    members,
    condemned: owned.filter(outOfRange).sort((a, b) => ordinal(b) - ordinal(a)),
    ready: members.filter(({ pod }) => pod !== null && isReady(pod)).length,
    blocker,
    outdated: members
      .filter(({ pod, ordinal: at }) => pod !== null && at >= boundary && revisionLabel(pod) !== updateRevision)
      .reverse(),
  };
}

export const memberSubject = (facts: SetFacts, name: string): Subject => ({
  kind: 'Pod',
  namespace: facts.namespace,
  name,
});

/** Returns a member's claims, omitting any that do not exist. */
export function claimsOfMember(
  { set, namespace }: SetFacts,
  name: string,
  world: World,
): readonly PersistentVolumeClaim[] {
  return (set.spec.volumeClaimTemplates ?? []).flatMap(
    (template) => world.claim(namespace, `${template.metadata.name}-${name}`) ?? [],
  );
}

export const claimSubject = (claim: PersistentVolumeClaim): Subject => subjectOf('PersistentVolumeClaim', claim);

/** The pods that the controller does not create, delete or update while it waits for the blocker. */
export function heldBack({ members, condemned, outdated, onDelete, blocker }: SetFacts) {
  const uncreated = members.filter(({ ordinal, pod }) => pod === null && ordinal > (blocker?.ordinal ?? -1));
  const waiting = onDelete ? [] : outdated.filter(({ ordinal }) => ordinal !== blocker?.ordinal);
  return {
    create: uncreated.map(({ name }) => name),
    delete: condemned.filter((pod) => !isTerminating(pod)).map((pod) => pod.metadata.name ?? ''),
    update: waiting.map(({ name }) => name).reverse(),
  };
}

/**
 * Formats the held-back pods as a message suffix, such as `; web-3 is waiting to be created`. The suffix is empty if no
 * pod is held back.
 */
export function heldBackText(held: ReturnType<typeof heldBack>): string {
  const texts = Object.entries(held).flatMap(([verb, names]) => {
    const pods = names.length <= 3 ? listed(names) : `${names[0]} … ${names.at(-1)}`;
    return names.length === 0 ? [] : [`${pods} ${plural(names, 'is', 'are')} waiting to be ${verb}d`];
  });
  return texts.length === 0 ? '' : `; ${texts.join(', ')}`;
}
