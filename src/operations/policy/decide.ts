import { parseTime } from '../../base/time.ts';
import { ACCEPT_DATA, END_PERMIT, IDLE_PARTITION, type Permit } from '../base/data-policy.ts';
import { RECREATING_ANNOTATION } from '../base/facts/operations.ts';
import { isTerminating } from '../base/facts/pod-facts.ts';
import type { Member, SetFacts } from '../base/facts/set-facts.ts';
import { unfinishedUpgrade } from '../base/facts/unfinished-upgrade.ts';
import type { Reason } from '../base/reason.ts';
import { whyDataLost } from '../members/history.ts';
import { hasAction } from '../members/query.ts';
import { checkAction } from './action-state.ts';
import { afterRollout, awaitAction, prepare } from './actions.ts';
import { type AnalysisState, analysisFor, awaitAnalysis, checkAnalysis, whyUnmeasurable } from './analysis/judge.ts';
import { isRenewalDue, withRenewals } from './certificates/decide.ts';
import { withoutProfile } from './data-gates.ts';
import {
  type Decision,
  type DecisionBase,
  held,
  holdingWith,
  isSwitchover,
  lapsed,
  overdue,
  overrideCommand,
  permitFor,
  switchingOver,
  switchoverRequested,
} from './decision.ts';
import { firstAhead, lowestSafePartition, outdatedOf } from './fence.ts';
import { forget } from './forget.ts';
import { updateGate } from './gates.ts';
import { checkPermit, type PermitState } from './permit.ts';
import { about, progress, queued } from './reasons.ts';
import { scaleDown } from './scale-down.ts';
import { isUndoingScaleUp, withScaleUp } from './scale-up/decide.ts';
import { isScaleUpDue } from './scale-up/roster.ts';
import { governedSets, hasWork, isStopped } from './sets.ts';
import { getsNewTemplate, isObserved, type ObjectSnapshot, type PolicySnapshot, whyUnavailable } from './snapshot.ts';
import { pendingSwitchover } from './switchovers.ts';

const USUAL_RECOVERY_MS = 5 * 60_000;

/** Whether the next decision needs the members' reports. False for an idle StatefulSet. */
export function needsAnswers(snapshot: ObjectSnapshot): boolean {
  const { facts, status, spec } = snapshot;
  if (isStopped(snapshot)) return status.permit !== undefined;
  const isDue = outdatedOf(facts).length + facts.condemned.length > 0 || status.afterRolloutDue === true;
  const isUnderWay = (status.permit ?? status.action ?? status.restart) !== undefined;
  const isRolling = !spec.paused && ((isDue && !facts.onDelete) || status.analysis !== undefined);
  return isUnderWay || isRolling || isScaleUpDue(snapshot) || isRenewalDue(snapshot);
}

/**
 * Decides the next step of a scale-down or rollout. Members are handled from the highest ordinal down, each after the
 * previous member is healthy again.
 *
 * Between rollouts, the StatefulSet's partition is kept above all members, so that none is updated. To update a member,
 * the policy lowers the partition to that member.
 */
export const decide = (snapshot: PolicySnapshot): Decision =>
  withRenewals(withScaleUp(decideOnMembers(snapshot), snapshot), snapshot);

function decideOnMembers(snapshot: PolicySnapshot): Decision {
  if (snapshot.override === END_PERMIT) return withoutPermit(snapshot);
  const state = checkPermit(snapshot);
  const { overrideUsed: endsAction, events, ...ongoing } = checkAction(snapshot, state.permit);
  const judged = checkAnalysis(snapshot);
  const overrideUsed = endsAction ?? judged.overrideUsed;
  const beginsAnalysis = judged.analysis !== undefined && judged.why === undefined;
  const isIdle = (ongoing.permit ?? ongoing.action ?? snapshot.status.restart) === undefined && !beginsAnalysis;
  const base: DecisionBase = {
    ...ongoing,
    ...((snapshot.status.analysis ?? judged.analysis) && { analysis: judged.analysis ?? null }),
    events: [...events, ...state.events, ...judged.events],
    ...(isIdle ? {} : { requeueMs: requeueMs(ongoing.permit, snapshot) }),
  };
  const next = overrideUsed
    ? { ...nextStep({ ...snapshot, override: undefined }, state, judged, base), overrideUsed }
    : nextStep(snapshot, state, judged, base);
  const decision = withAcceptedData(withSafePartition(withWayOut(next, state, snapshot), snapshot), snapshot);
  // A user may override the gates while other members are down. The permit then lists those members in `beside`, and
  // the policy must keep waiting for them to recover. So copy that list to the decision's permit. If the decision has
  // no permit, create one for those members.
  const [first, ...others] = state.permit?.beside ?? [];
  if (first === undefined) return decision;
  const { permit } = decision;
  return {
    ...decision,
    permit:
      permit === undefined
        ? permitFor(first, null, 'Stop', snapshot, others)
        : { ...permit, beside: [first, ...others] },
  };
}

function withoutPermit(snapshot: PolicySnapshot): Decision {
  const { permit, ...status } = snapshot.status;
  // Ignore the user's request to end the permit if the permitted pod still exists. That pod may be about to stop, so no
  // other pod may be disrupted yet.
  const isPending = governedSets(snapshot).some(({ members, condemned }) =>
    [...members.map(({ pod }) => pod), ...condemned].some((pod) => pod?.metadata.uid === permit?.uid),
  );
  if (permit === undefined || isPending)
    return { ...decideOnMembers({ ...snapshot, override: undefined }), overrideUsed: true };
  const decision = decideOnMembers({ ...snapshot, status, override: undefined });
  const { member } = permit;
  return {
    ...decision,
    overrideUsed: true,
    events: [about(member, progress.PermitEnded({ member })), ...decision.events],
  };
}

/** Adds the override command to the decision once a member has taken unusually long to recover. */
function withWayOut(decision: Decision, state: PermitState, snapshot: PolicySnapshot): Decision {
  const { why } = decision;
  if (state.permit === undefined || state.isUnhealthy !== true || why?.reason !== state.waitingFor.reason)
    return decision;
  if (snapshot.now - parseTime(state.permit.since) < USUAL_RECOVERY_MS) return decision;
  return { ...decision, why: { override: overrideCommand(snapshot, END_PERMIT), ...why } };
}

/**
 * Marks an `acceptData` override as used, and adds its event. `withAnswers` in status.ts has already cleared the data
 * loss from the history.
 */
function withAcceptedData(decision: Decision, { override, data, facts }: PolicySnapshot): Decision {
  if (override !== ACCEPT_DATA || data === null) return decision;
  return {
    ...decision,
    overrideUsed: true,
    events: [about(facts.name, progress.DataAccepted({})), ...decision.events],
  };
}

function withSafePartition(decision: Decision, { facts, spec }: PolicySnapshot): Decision {
  if (decision.partition !== undefined || spec.paused || facts.onDelete || !isObserved(facts)) return decision;
  const partition = lowestSafePartition(facts, decision.permit);
  return facts.partition < partition ? { ...decision, partition } : decision;
}

/** `perdure upgrade` and `perdure recreate` set the strategy while they work, which is no misconfiguration. */
function whyOnDelete({ set }: SetFacts): Reason {
  if (set.metadata.annotations?.[RECREATING_ANNOTATION] !== undefined) return progress.RecreateUnfinished({});
  const image = unfinishedUpgrade(set)?.to.image;
  return image === undefined ? progress.OnDeleteStrategy({}) : progress.UpgradeUnfinished({ image });
}

function nextStep(snapshot: PolicySnapshot, state: PermitState, judged: AnalysisState, idle: DecisionBase): Decision {
  const { facts, spec, status } = snapshot;
  const { permit, events } = idle;
  const { partition, currentRevision, updateRevision: revision } = facts;
  const ofSet = (why: Reason) => about(facts.name, why);
  if (status.restart?.phase === 'Failed' && snapshot.override === undefined) {
    const { member, path } = status.restart;
    const why = about(member, progress.DataNotPutBack({ member, path }), overrideCommand(snapshot, ACCEPT_DATA));
    return { ...idle, phase: 'Held', why };
  }
  if (facts.onDelete)
    return { why: ofSet(whyOnDelete(facts)), ...(awaitAnalysis(judged, snapshot, idle) ?? idle), phase: 'Held' };
  if (spec.paused) return { ...idle, phase: 'Paused', why: ofSet(progress.Paused({})) };
  if (!isObserved(facts)) {
    const why = status.message === undefined ? ofSet(progress.StatefulSetNotObserved({})) : undefined;
    return { ...idle, phase: status.phase ?? 'Settled', why };
  }

  const busy: DecisionBase = { ...idle, requeueMs: requeueMs(permit, snapshot) };
  const ahead = firstAhead(facts);
  if (ahead >= 0 && !getsNewTemplate(ahead, facts))
    return { ...busy, phase: 'Updating', why: ofSet(progress.RolloutResumed({})), partition: ahead, requeueMs: 1 };
  const switchover = pendingSwitchover(snapshot);
  if (switchover !== undefined && permit === undefined && snapshot.override === undefined && hasWork(facts))
    return { ...busy, phase: 'Updating', why: switchoverRequested(switchover) };
  const isFree = permit === undefined && idle.action?.member === undefined;
  if (isFree && facts.condemned.length > 0 && isUndoingScaleUp(snapshot))
    return { ...busy, phase: 'Updating', why: ofSet(progress.QueryingMembers({})) };
  const scaling = forget(snapshot, busy) ?? scaleDown(snapshot, state, busy);
  if (scaling !== null) return scaling;
  const outdated = outdatedOf(facts);
  // A member that is still recovering is the better explanation, unless its metrics have already failed.
  const isRecovering = (permit ?? idle.action?.member) !== undefined && judged.isHeld !== true;
  const isOverridden = snapshot.override !== undefined && snapshot.override === outdated.at(-1)?.name;
  const watching = isRecovering || isOverridden ? null : awaitAnalysis(judged, snapshot, idle);
  if (watching !== null) return watching;
  if (outdated.length === 0) return finish(snapshot, idle, state);
  const starts = status.revision !== revision;
  const base: DecisionBase = {
    ...busy,
    revision,
    events: starts ? [...events, ofSet(progress.RolloutStarted({ revision }))] : events,
  };
  // The user has rolled back an unfinished rollout, and the partition is still lowered. Raise it, so that the updated
  // members must pass the gates again before they are reverted. This is safe only because the current and update
  // revisions are equal. If they differed, members below the partition would be recreated at the old revision.
  if (starts && currentRevision === revision && partition !== IDLE_PARTITION)
    return {
      ...base,
      phase: 'Updating',
      why: ofSet(progress.RolloutUndone({})),
      partition: IDLE_PARTITION,
      requeueMs: 1,
    };
  const next = outdated.at(-1)!;
  const waiting = awaitAction({ pod: next.pod, action: 'beforeStop' }, snapshot, base);
  if (waiting !== null) return waiting;
  if (state.permit !== undefined && state.permit.member !== next.name)
    return { ...base, phase: 'Updating', why: about(next.name, queued(next.name, 'Update', state.waitingFor)) };
  return update(next, starts ? { ...snapshot, status: { ...status, handOvers: 0 } } : snapshot, base);
}

/** Starts the next member's update by lowering the partition to it, provided that all safety checks (gates) pass. */
function update(next: Member, snapshot: PolicySnapshot, given: DecisionBase): Decision {
  const { override, facts } = snapshot;
  const { name, pod } = next;
  const index = facts.members.indexOf(next);
  const why = about(name, progress.UpdatingMember({ member: name }));
  const updating: Decision = { ...given, phase: 'Updating', why };
  const { permit } = given;
  const isPermitted = permit !== undefined && permit.uid === pod?.metadata.uid;
  if (isPermitted && pod !== null && isTerminating(pod)) return updating;
  const pending = isPermitted ? overdue(permit, snapshot, () => updateGate(next, snapshot)) : null;
  if (pending !== null) return { ...updating, ...pending };
  const base = isPermitted ? { ...given, permit: lapsed(permit, pod) } : given;
  const approved: Decision = {
    ...updating,
    permit: permitFor(name, pod, 'Update', snapshot),
    step: false,
    ...(snapshot.spec.analysis && { analysis: analysisFor(next, snapshot) }),
    ...(hasAction(snapshot.profile, 'afterRollout') && { afterRolloutDue: true }),
    // Drop an unfinished `afterRollout`; it starts over after this rollout.
    ...(given.action?.name === 'afterRollout' && { action: undefined }),
    events: [...base.events, why],
    ...(index < facts.partition ? { partition: index } : {}),
  };
  if (override === name)
    return {
      ...approved,
      permit: permitFor(name, pod, 'LetGo', snapshot),
      overrideUsed: true,
      events: [...base.events, about(name, progress.UpdateOverridden({ member: name }))],
    };
  const closed = whyUnmeasurable(snapshot) ?? updateGate(next, snapshot);
  if (closed === null) return prepare(pod, snapshot, base) ?? approved;
  return isSwitchover(closed) ? switchingOver(closed, base) : held(name, 'Update', closed, snapshot, base);
}

function requeueMs(permit: Permit | undefined, { spec, now }: PolicySnapshot): number {
  if (permit?.wellSince === undefined) return spec.observeMs;
  return Math.max(1000, Math.min(spec.observeMs, parseTime(permit.wellSince) + spec.soakMs - now));
}

/** Ends the rollout once every member runs the template's revision. */
function finish(snapshot: PolicySnapshot, base: DecisionBase, state: PermitState): Decision {
  const { facts, status } = snapshot;
  const { name, members, currentRevision, updateRevision: revision, partition } = facts;
  const waiting = awaitAction(undefined, snapshot, base);
  if (waiting !== null) return waiting.phase === 'Held' ? waiting : { ...waiting, phase: 'Waiting' };
  if (state.permit !== undefined)
    return { ...base, phase: 'Waiting', why: about(state.permit.member, state.waitingFor) };
  if (currentRevision !== revision) {
    const [unavailable] = members.flatMap((member) => whyUnavailable(member, snapshot) ?? []);
    return { ...base, phase: 'Updating', why: about(name, unavailable ?? progress.RolloutFinishing({})) };
  }
  const last = status.timeline?.findLast(({ reason }) => reason === 'RolloutStarted' || reason === 'RolloutComplete');
  const completed = last?.reason === 'RolloutStarted' ? [about(name, progress.RolloutComplete({ revision }))] : [];
  const raised = partition === IDLE_PARTITION ? {} : { partition: IDLE_PARTITION };
  const loss = whyDataLost(snapshot.data ?? status);
  if (completed.length > 0 && loss && !snapshot.spec.allowDataLoss) {
    const why = about(name, loss, overrideCommand(snapshot, ACCEPT_DATA));
    return { ...base, ...raised, revision, phase: 'Held', why, requeueMs: snapshot.spec.observeMs };
  }
  const done = { ...base, revision, events: [...base.events, ...completed] };
  const next = governedSets(snapshot).slice(1).find(hasWork);
  if (next !== undefined && !isStopped(snapshot)) {
    const why = about(next.name, progress.NextStatefulSet({ name: next.name }));
    return { ...done, ...raised, phase: 'Updating', why, requeueMs: 1 };
  }
  const missing = snapshot.profile === undefined ? withoutProfile(snapshot) : undefined;
  if (missing?.reason === 'ProfileNotFound')
    return { ...holdingWith(about(name, missing), snapshot, done), ...raised, requeueMs: snapshot.spec.observeMs };
  const why = about(name, progress.UpToDate({ replicas: members.length, revision }));
  return { ...(afterRollout(snapshot, done) ?? { ...done, phase: 'Settled', why }), ...raised };
}
