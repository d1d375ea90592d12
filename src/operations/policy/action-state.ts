// Advances the long-running database action that is stored in a DataPolicy's status. Each action that changes the
// database is followed by its undo or its cleanup:
//   beforeStop → afterStart        drain → afterLeave        drain ⇄ cancelDrain        afterLeave → cancelDrain
import { parseTime, rfc3339 } from '../../base/time.ts';
import type { ActionName, ActionStatus, Permit } from '../base/data-policy.ts';
import { isTerminating } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { hasAction } from '../members/query.ts';
import { settlesVolumes } from './departing-volumes.ts';
import { outdatedOf } from './fence.ts';
import { updateGate } from './gates.ts';
import { type AnyActionName, about, progress, type Statement } from './reasons.ts';
import { focusOn, isStopped } from './sets.ts';
import { type PolicySnapshot, reportOf } from './snapshot.ts';

/**
 * How long a member stays prepared (`beforeStop`) after the last request to restart it, from a rollout or a client.
 * After that, `afterStart` undoes the preparation.
 */
const PREPARATION_EXPIRES_MS = 60_000;

interface ActionState {
  readonly action: ActionStatus | undefined;
  /**
   * Whether to run the action's next step now. Always false for `drain` and `afterRollout`, whose steps are started in
   * actions.ts once their safety checks have passed.
   */
  readonly step: boolean;
  readonly permit: Permit | undefined;
  readonly events: readonly Statement[];
  readonly overrideUsed?: boolean;
}

export function newAction(name: ActionName, member: string | undefined, snapshot: PolicySnapshot): ActionStatus {
  const id = member === undefined ? undefined : reportOf(member, snapshot)?.id;
  return {
    name,
    profile: snapshot.profile?.name ?? '',
    ...(member !== undefined && { member }),
    ...(id != null && { id }),
    since: rfc3339(snapshot.now),
  };
}

/** Returns a member's pod. `stays` is true if the member is within the StatefulSet's replica range. */
function placeOf(name: string | undefined, { facts }: PolicySnapshot): { pod: Pod | null; stays: boolean } {
  const member = facts.members.find((each) => each.name === name);
  const pod = member?.pod ?? facts.condemned.find(({ metadata }) => metadata.name === name) ?? null;
  return { pod, stays: member !== undefined };
}

function isNextUpdate(name: string | undefined, snapshot: PolicySnapshot): boolean {
  const { facts, spec } = snapshot;
  const next = outdatedOf(facts).at(-1);
  return (
    !spec.paused && !facts.onDelete && next !== undefined && next.name === name && updateGate(next, snapshot) === null
  );
}

/** Builds the follow-up action `name`, which inherits the previous action's member and saved state. */
function successor(
  name: ActionName,
  { profile, member, id, state, volumes }: ActionStatus,
  { now }: PolicySnapshot,
): ActionStatus {
  const kept = {
    ...(member !== undefined && { member }),
    ...(id !== undefined && { id }),
    ...(volumes && { volumes }),
  };
  return { name, profile, ...kept, ...(state !== undefined && { state }), since: rfc3339(now) };
}

/**
 * Returns the action that applies now, which is either this action or its successor. Returns undefined if the action
 * has ended without a successor.
 */
function advance(action: ActionStatus, permit: Permit | undefined, snapshot: PolicySnapshot): ActionStatus | undefined {
  const { pod, stays } = placeOf(action.member, snapshot);
  const then = (name: ActionName): ActionStatus => successor(name, action, snapshot);
  switch (action.name) {
    case 'beforeStop': {
      if (pod === null || pod.metadata.uid !== action.uid) return then('afterStart');
      if (isTerminating(pod) || permit?.uid === action.uid) return action;
      if (!stays) return then('afterStart');
      if (isNextUpdate(action.member, snapshot)) return { ...action, wantedAt: rfc3339(snapshot.now) };
      const isWanted = snapshot.now - parseTime(action.wantedAt ?? action.since) < PREPARATION_EXPIRES_MS;
      return isWanted ? action : then('afterStart');
    }
    case 'drain': {
      if (stays) return then('cancelDrain');
      const { permit: last } = snapshot.status;
      const wasOverridden = last?.reason === 'LetGo' && last.member === action.member;
      return pod === null && (action.done === true || wasOverridden) ? then('afterLeave') : action;
    }
    case 'cancelDrain': {
      if (action.done === true) return undefined;
      // The member may be scaled away again while its drain is being undone. A new drain expects the member to have
      // fully rejoined the database. So let `cancelDrain` finish first, unless that action is stuck.
      const isStuck = pod === null || action.blocked === true || action.error !== undefined;
      return !stays && isStuck ? then('drain') : action;
    }
    case 'afterLeave':
      if (action.done === true) return undefined;
      return stays ? then('cancelDrain') : action;
    case 'afterStart':
      return action.done === true ? undefined : action;
    case 'afterRollout':
      return action;
  }
}

function isStepDue({ name, member, uid }: ActionStatus, permit: Permit | undefined, snapshot: PolicySnapshot): boolean {
  const { pod, stays } = placeOf(member, snapshot);
  const runs = pod !== null && pod.status.phase === 'Running' && !isTerminating(pod);
  if (name === 'beforeStop') return runs && permit?.uid !== uid;
  if (name === 'afterStart' || name === 'cancelDrain') return runs || !stays;
  return name === 'afterLeave';
}

/**
 * Returns an `afterStart` action for a member that restarted without a `beforeStop`, for example because the member was
 * already down.
 */
function unprepared(snapshot: PolicySnapshot): ActionStatus | undefined {
  const { permit } = snapshot.status;
  if (permit === undefined || permit.followedUp === true || permit.uid === '') return undefined;
  const { pod, stays } = placeOf(permit.member, focusOn(permit.member, snapshot));
  const isReplaced = stays && pod?.metadata.uid !== permit.uid;
  return isReplaced && hasAction(snapshot.profile, 'afterStart')
    ? newAction('afterStart', permit.member, snapshot)
    : undefined;
}

export const actionEvent = (
  why: (params: { operation: AnyActionName; member?: string }) => Omit<Statement, 'subject'>,
  { name: operation, member }: ActionStatus<AnyActionName>,
  { facts }: Pick<PolicySnapshot, 'facts'>,
): Statement => about(member ?? facts.name, why({ operation, ...(member !== undefined && { member }) }));

/**
 * Advances or ends the action in the policy's status, according to the current pods. `permit` is the policy's
 * permission to disrupt one member. The caller passes undefined if no permit is in force.
 */
export function checkAction(given: PolicySnapshot, permit: Permit | undefined): ActionState {
  const { action: stored } = given.status;
  const snapshot = focusOn(stored?.member, given);
  const { profile, override } = snapshot;
  if (
    stored !== undefined &&
    override === stored.name &&
    stored.name !== 'beforeStop' &&
    stored.name !== 'afterRollout'
  ) {
    const isGone = stored.name === 'drain' && placeOf(stored.member, snapshot).pod === null;
    if (stored.name !== 'drain' || isGone) {
      const action = isGone ? successor('afterLeave', stored, snapshot) : undefined;
      const events = [actionEvent(progress.ActionOverridden, stored, snapshot)];
      return { action, step: false, permit, events, overrideUsed: true };
    }
  }
  // Keep the action if the database is scaled to 0. The database has only stopped, and later continues where it left
  // off.
  if (profile === undefined || (stored !== undefined && isStopped(snapshot)))
    return { action: stored, step: false, permit, events: [] };
  const isFree = stored === undefined || stored.name === 'afterRollout';
  const next = (isFree ? unprepared(given) : undefined) ?? (stored && advance(stored, permit, snapshot));
  const isNew = next !== undefined && next.name !== stored?.name;
  const isEmpty = isNew && next.name !== 'drain' && !hasAction(profile, next.name) && !settlesVolumes(next);
  const action = isEmpty ? undefined : next;
  const hasEnded = next === undefined && stored !== undefined && hasAction(profile, stored.name);
  const isFollowedUp = action?.name === 'afterStart' && permit !== undefined && permit.member === action.member;
  const isReplaced =
    isFollowedUp && placeOf(action.member, focusOn(action.member, given)).pod?.metadata.uid !== permit.uid;
  return {
    action,
    step: action !== undefined && isStepDue(action, permit, focusOn(action.member, given)),
    permit: isReplaced ? { ...permit, followedUp: true } : permit,
    events: [
      ...(hasEnded ? [actionEvent(progress.ActionComplete, stored, snapshot)] : []),
      ...(isNew && action !== undefined ? [actionEvent(progress.ActionStarted, action, snapshot)] : []),
    ],
  };
}
