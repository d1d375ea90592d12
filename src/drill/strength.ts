// Decides whether a database is at full strength, which means that its pods and its data are all healthy.
import { isOwnedBy } from '../operations/base/facts/owner.ts';
import { isReady, isTerminating, revisionLabel } from '../operations/base/facts/pod-facts.ts';
import type { MemberFacts, SetDataFacts } from '../operations/base/member-facts.ts';
import type { Pod, StatefulSet } from '../operations/base/observed.ts';
import { type Reason, reasons } from '../operations/base/reason.ts';
import { listed } from '../operations/base/text.ts';
import { assessData } from '../operations/members/assess.ts';
import { onlyInforms } from '../operations/members/reasons.ts';

export const WEAK = reasons({
  PodsNotReady: (p: { set: string; ready: number; replicas: number }) =>
    `${p.set} has ${p.ready} of ${p.replicas} pods Ready`,
  RolloutIncomplete: (p: { set: string; updated: number; replicas: number }) =>
    `${p.set} has ${p.updated} of ${p.replicas} pods updated`,
  MemberSilent: (p: { member: string; error: string }) => `${p.member} cannot be queried: ${p.error}`,
  MemberUnhealthy: (p: { member: string; why: string }) => `${p.member} is unhealthy: ${p.why}`,
  NoLeader: (_: Record<string, never>) => 'no member is the leader',
  SeveralLeaders: (p: { members: readonly string[] }) => `${listed(p.members)} each report that they are the leader`,
  NoWrites: (p: { service: string; error: string }) =>
    `no write through Service ${p.service} is acknowledged: ${p.error}`,
  WritesFailing: (p: { acknowledged: number; sent: number; error: string }) =>
    `only ${p.acknowledged} of ${p.sent} writes were acknowledged, and too few in a row: ${p.error}`,
  WritesStopped: (p: { error: string }) => `writes are no longer acknowledged: ${p.error}`,
  ClientsUnserved: (p: { nodes: readonly string[] }) => `no write from ${listed(p.nodes)} is acknowledged`,
  ShardUnwritable: (p: { member: string; error: string }) => `the shard of ${p.member} accepts no writes: ${p.error}`,
  CannotFailOver: (p: { code: string | undefined; why: string }) => `it cannot fail over: ${p.why}`,
  StandbysMissing: (p: { code: string; why: string }) => `its standbys are not ready: ${p.why}`,
  QueryFailed: (p: { error: string }) => `the members cannot be queried: ${p.error}`,
  SetUpFailed: (p: { error: string }) => `the workload cannot be set up: ${p.error}`,
});

/**
 * Returns the reason why the pods are unhealthy, or undefined if all are healthy. `isRolling` means that a step has
 * changed the pod template, so all pods must also be updated.
 */
export function whyPodsAreWeak(
  sets: readonly StatefulSet[],
  pods: readonly Pod[],
  isRolling = false,
): Reason | undefined {
  for (const each of sets) {
    const { metadata, spec, status } = each;
    const [set, replicas] = [metadata.name ?? '', spec.replicas ?? 1];
    const own = pods.filter((pod) => isOwnedBy(pod, each));
    const ready = own.filter((pod) => isReady(pod) && !isTerminating(pod)).length;
    if (ready !== replicas || own.length !== replicas) return WEAK.PodsNotReady({ set, ready, replicas });
    const isObserved = status?.observedGeneration === metadata.generation;
    const updated = isObserved ? own.filter((pod) => revisionLabel(pod) === status?.updateRevision).length : 0;
    if (isRolling && updated < replicas) return WEAK.RolloutIncomplete({ set, updated, replicas });
  }
  return undefined;
}

export const leadersIn = (facts: readonly MemberFacts[]): readonly string[] =>
  facts.filter(({ role }) => role === 'leader').map(({ name }) => name);

export function whyMembersAreWeak(facts: readonly MemberFacts[], singleLeader: boolean): Reason | undefined {
  for (const { name: member, silent, healthy } of facts) {
    if (silent !== undefined) return WEAK.MemberSilent({ member, error: silent });
    if (healthy?.value === false)
      return WEAK.MemberUnhealthy({ member, why: healthy.why?.message ?? 'no reason given' });
  }
  const members = leadersIn(facts);
  if (!singleLeader || facts.length === 0 || members.length === 1) return undefined;
  return members.length === 0 ? WEAK.NoLeader({}) : WEAK.SeveralLeaders({ members });
}

/**
 * Configuration problems that the drill ignores, because waiting for the database to recover would not clear them.
 * - PostgresArchiveFailing: a throwaway cluster rarely has a WAL archive.
 * - DataOutsideVolume: some data is not on a persistent volume. If a fault destroys it, `checkData` reports the loss.
 */
const OF_THE_SET_UP = ['PostgresArchiveFailing', 'DataOutsideVolume'];

/**
 * Returns why the database is unhealthy, if it is. Replication lag is ignored, because some lag is normal while clients
 * write. A member that never catches up is detected later, when the drill compares the members' data.
 */
export function whyDataIsWeak(data: SetDataFacts, singleLeader: boolean): Reason | undefined {
  const { problems, unknown } = assessData(data, Number.POSITIVE_INFINITY);
  const problem = problems.find(
    ({ severity, why }) =>
      severity !== 'risk' &&
      !onlyInforms(why) &&
      !OF_THE_SET_UP.includes(why.reason) &&
      (singleLeader || why.reason !== 'MultipleLeaders'),
  );
  const silent = unknown.find(({ fact }) => fact === 'state');
  return (
    whyMembersAreWeak(data.members, singleLeader) ??
    problem?.why ??
    (silent && WEAK.MemberSilent({ member: silent.member, error: silent.why }))
  );
}
