// A database may consist of several StatefulSets, but its policy works on one at a time. In a snapshot, `facts`
// describes that one, and `partners` has the others. A partner is `governed` if the policy lists it, as opposed to
// having been discovered by its labels.
import { IDLE_PARTITION, type PolicyStatus } from '../base/data-policy.ts';
import { ordinalIn } from '../base/facts/owner.ts';
import type { Member, SetFacts } from '../base/facts/set-facts.ts';
import { standbyOf } from '../base/standby-set.ts';
import { lowestSafePartition, outdatedOf } from './fence.ts';
import { isObserved, type ObjectSnapshot } from './snapshot.ts';

/** The StatefulSets of the policy, starting with the one that the decision is about. */
export const governedSets = ({
  facts,
  partners = [],
}: Pick<ObjectSnapshot, 'facts' | 'partners'>): readonly SetFacts[] => [
  facts,
  ...partners.filter(({ governed }) => governed).map((partner) => partner.facts),
];

/** The standbys that the operator runs for the policy. */
export const standbySetIn = ({ partners = [] }: Pick<ObjectSnapshot, 'partners'>): SetFacts | undefined =>
  partners.find(({ facts }) => standbyOf(facts.set) !== undefined)?.facts;

export const governedMembers = (snapshot: Pick<ObjectSnapshot, 'facts' | 'partners'>): readonly Member[] =>
  governedSets(snapshot).flatMap(({ members }) => members);

/** The members of all the database's StatefulSets, including sets that are related only by their labels. */
export const allMembers = ({ facts, partners = [] }: ObjectSnapshot): readonly Member[] =>
  [facts, ...partners.map((partner) => partner.facts)].flatMap(({ members }) => members);

const owns = (facts: SetFacts, member: string | undefined): boolean => ordinalIn(facts.set, member ?? '') >= 0;

/** Returns the snapshot with this member's StatefulSet as `facts`. The previous `facts` becomes a partner. */
export function focusOn<T extends ObjectSnapshot>(member: string | undefined, snapshot: T): T {
  const { facts, partners = [] } = snapshot;
  const owner = partners.find((partner) => partner.governed && owns(partner.facts, member));
  if (owner === undefined) return snapshot;
  const others = partners.map((partner) => (partner === owner ? { facts, governed: true } : partner));
  return { ...snapshot, facts: owner.facts, partners: others };
}

/**
 * Whether all the policy's StatefulSets are scaled to 0, which stops the database and keeps its volumes. If some set
 * still has replicas, scaling another set to 0 counts as an ordinary scale-down, which removes members for good.
 */
export const isStopped = (snapshot: Pick<ObjectSnapshot, 'facts' | 'partners'>): boolean =>
  governedSets(snapshot).every(({ replicas }) => replicas === 0);

const isShrinking = ({ condemned }: SetFacts): boolean => condemned.length > 0;

const isRolling = (facts: SetFacts): boolean =>
  !isObserved(facts) ||
  outdatedOf(facts).length > 0 ||
  (!facts.onDelete && facts.currentRevision !== facts.updateRevision);

export const hasWork = (facts: SetFacts): boolean => isShrinking(facts) || isRolling(facts);

/**
 * The StatefulSet to work on next. A set with a disrupted member comes first, then sets that are scaling down, then
 * sets with a rollout, each in the policy's order. An idle policy reports on a set that has members.
 */
export function activeSet(sets: readonly SetFacts[], { permit, action, revision }: PolicyStatus): SetFacts {
  const populated = sets.filter(({ replicas }) => replicas > 0);
  const idle = populated.length > 0 ? populated : sets;
  return (
    sets.find((facts) => owns(facts, permit?.member ?? action?.member)) ??
    sets.find(isShrinking) ??
    sets.find(isRolling) ??
    idle.find(({ updateRevision }) => updateRevision === revision) ??
    idle.at(-1)!
  );
}

/** The partition to set on a StatefulSet while the policy works on another of its StatefulSets. */
export const waitingPartition = (facts: SetFacts): number =>
  facts.currentRevision === facts.updateRevision
    ? IDLE_PARTITION
    : Math.max(facts.partition, lowestSafePartition(facts, undefined));
