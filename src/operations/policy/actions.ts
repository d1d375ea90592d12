// Runs the profile's long-running actions as part of a rollout, a scale-down or an eviction.

import { rfc3339 } from '../../base/time.ts';
import type { ActionStatus } from '../base/data-policy.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { hasAction } from '../members/query.ts';
import { causeOf, responds } from '../members/verdicts.ts';
import { actionEvent, newAction } from './action-state.ts';
import { withOverrideWarning } from './data-gates.ts';
import { type Decision, type DecisionBase, held, holdingWith, overrideCommand } from './decision.ts';
import { keepsVolumes, type VolumeStep } from './departing-volumes.ts';
import { type AnyActionName, about, gate, progress } from './reasons.ts';
import { allMembers, isStopped } from './sets.ts';
import { type PolicySnapshot, reportOf, whyUnhealthy } from './snapshot.ts';
import { isDown, isDrained, leaveGate } from './verdict-gates.ts';

const MAX_STATE_BYTES = 4096;

export function describeAction(action: ActionStatus<AnyActionName>): Reason {
  const { name: operation, member, blocked, remaining, progress: cause, error } = action;
  const details = Object.entries({ member, remaining, cause, error }).filter(([, value]) => value !== undefined);
  const params = { operation, ...Object.fromEntries(details) };
  return blocked === true ? progress.ActionBlocked(params) : progress.ActionRunning(params);
}

/** Returns the action's new status, given the result of a step or the error that the step threw. */
export function afterStep<Name extends string>(
  action: ActionStatus<Name>,
  result: VolumeStep | Error,
): ActionStatus<Name> {
  const { done: _, blocked: __, remaining: ___, progress: ____, error: _____, ...kept } = action;
  if (result instanceof Error) return { ...kept, error: shortened(result.message, 300) };
  const { done, blocked, remaining, volumes, state = action.state } = result;
  if (Buffer.byteLength(state ?? '') > MAX_STATE_BYTES)
    return { ...kept, error: `the profile returned more than ${MAX_STATE_BYTES} bytes of state` };
  const { cause } = causeOf(result);
  const outcome = done
    ? { done }
    : { ...(blocked && { blocked }), ...(remaining !== undefined && { remaining }), ...(cause && { progress: cause }) };
  return { ...kept, ...outcome, ...(state !== undefined && { state }), ...(volumes && { volumes }) };
}

/**
 * Builds the decision to wait for an unfinished action. If the action is stuck, the decision shows the command that
 * skips it. `subject` is that command's argument: the name of the member or of the action.
 */
function awaiting(action: ActionStatus, subject: string, snapshot: PolicySnapshot, base: DecisionBase): Decision {
  const isStuck = action.blocked === true || action.error !== undefined;
  const override = isStuck ? overrideCommand(snapshot, subject) : undefined;
  const state = isStuck ? withOverrideWarning(subject, describeAction(action), snapshot) : describeAction(action);
  const why = about(action.member ?? snapshot.facts.name, state, override);
  if (action.blocked === true) return holdingWith(why, snapshot, { ...base, action });
  return { ...base, action, phase: 'Updating', why };
}

/** Like `awaiting`, but also runs the action's next step. */
function running(action: ActionStatus, subject: string, snapshot: PolicySnapshot, base: DecisionBase): Decision {
  const isNew = action.name !== base.action?.name && hasAction(snapshot.profile, action.name);
  const events = isNew ? [...base.events, actionEvent(progress.ActionStarted, action, snapshot)] : base.events;
  return awaiting(action, subject, snapshot, { ...base, events, step: true });
}

/**
 * Returns a decision to wait for the unfinished action in `base.action`, or null if there is no need to wait.
 *
 * `next` describes the caller's next step: a pod, and the action to run on it. An unfinished action on that pod causes
 * no wait if:
 * - it is the same action, which the caller then continues, or
 * - the pod is due for an update, and is down or has an override from the user.
 */
export function awaitAction(
  next: { readonly pod: Pod | null; readonly action: 'beforeStop' | 'drain' } | undefined,
  snapshot: PolicySnapshot,
  base: DecisionBase,
): Decision | null {
  const { action } = base;
  if (action === undefined || action.name === 'afterRollout') return null;
  const { name, member = '' } = action;
  if (next?.pod?.metadata.name === member) {
    if (name === next.action) return null;
    if (next.action === 'beforeStop' && (snapshot.override === member || isDown(next.pod, snapshot))) return null;
  }
  if (name === 'drain') {
    const why = about(member, gate.GoneBeforeDrained({ member }), overrideCommand(snapshot, name));
    const isGone = !snapshot.facts.condemned.some(({ metadata }) => metadata.name === member);
    if (isGone) return holdingWith(why, snapshot, base);
  }
  return awaiting(action, name === 'beforeStop' || name === 'drain' ? member : name, snapshot, base);
}

/**
 * The `beforeStop` that must be done before this pod is deleted. Undefined if the profile has no such action, the
 * action is done, or the member is down.
 */
export function preparationOf(
  pod: Pod,
  stored: ActionStatus | undefined,
  snapshot: PolicySnapshot,
): ActionStatus | undefined {
  const { name = '', uid = '' } = pod.metadata;
  if (!hasAction(snapshot.profile, 'beforeStop')) return undefined;
  const wantedAt = rfc3339(snapshot.now);
  if (stored?.name === 'beforeStop' && stored.uid === uid) {
    const hasDied = !isReady(pod) && !responds(reportOf(name, snapshot));
    return stored.done === true || hasDied ? undefined : { ...stored, wantedAt };
  }
  return isDown(pod, snapshot) ? undefined : { ...newAction('beforeStop', name, snapshot), uid, wantedAt };
}

/** Runs `beforeStop` for a member whose update has passed the safety checks. Null if nothing is left to prepare. */
export function prepare(pod: Pod | null, snapshot: PolicySnapshot, base: DecisionBase): Decision | null {
  const action = pod === null ? undefined : preparationOf(pod, base.action, snapshot);
  return action === undefined ? null : running(action, action.member ?? '', snapshot, base);
}

/**
 * Whether a leaving member must go through a `drain` action. A profile that defines only `afterLeave` gets a no-op
 * drain, because `afterLeave` starts only after a drain has finished.
 */
function drains(snapshot: PolicySnapshot): boolean {
  const { profile, status } = snapshot;
  const hasBegun = status.action?.name === 'drain';
  return hasAction(profile, 'drain') || hasAction(profile, 'afterLeave') || keepsVolumes(snapshot) || hasBegun;
}

/**
 * Moves the data off a member whose removal has passed the gates. Null once the database says that the member may
 * leave.
 */
export function drain(name: string, snapshot: PolicySnapshot, base: DecisionBase): Decision | null {
  if (drains(snapshot) && !isDrained(name, base.action))
    return running(
      base.action?.name === 'drain' ? base.action : newAction('drain', name, snapshot),
      name,
      snapshot,
      base,
    );
  const closed = leaveGate(name, snapshot);
  return closed === null ? null : held(name, 'Remove', closed, snapshot, { ...base, step: drains(snapshot) });
}

/**
 * Returns why a scale-down must not delete this member's pod yet. The database must agree that the member may leave,
 * and the policy's `drain` action must be done. With a paused policy or the `OnDelete` strategy, draining is left to
 * the user, and is not checked.
 */
export function drainGate(name: string, snapshot: PolicySnapshot): Reason | null {
  const { spec, facts, status } = snapshot;
  const isOurs = drains(snapshot) && !spec.paused && !facts.onDelete;
  const closed = leaveGate(name, snapshot);
  if (closed !== null || isDrained(name, status.action)) return closed;
  if (isOurs) return gate.NotDrained({});
  return keepsVolumes(snapshot)
    ? gate.ClaimsNotKept({ error: 'the policy is paused, or the strategy is OnDelete' })
    : null;
}

/**
 * Runs `afterRollout` while all members are healthy. Once the action is done, the decision has
 * `afterRolloutDue: false`. Returns null if the action is not due.
 */
export function afterRollout(snapshot: PolicySnapshot, base: DecisionBase): Decision | null {
  const { status, facts, spec, override } = snapshot;
  if (status.afterRolloutDue !== true || isStopped(snapshot)) return null;
  const action = base.action ?? newAction('afterRollout', undefined, snapshot);
  const busy = { ...base, requeueMs: spec.observeMs };
  const isOverridden = override === action.name;
  if (action.done === true || isOverridden) {
    const why = actionEvent(isOverridden ? progress.ActionOverridden : progress.ActionComplete, action, snapshot);
    const ended = { action: undefined, afterRolloutDue: false, overrideUsed: isOverridden, requeueMs: 1 };
    return { ...base, ...ended, phase: 'Updating', why, events: [...base.events, why] };
  }
  const [unhealthy] = allMembers(snapshot).flatMap((member) => whyUnhealthy(member, snapshot) ?? []);
  if (unhealthy === undefined) return running(action, action.name, snapshot, busy);
  return { ...busy, phase: 'Updating', why: about(facts.name, unhealthy, overrideCommand(snapshot, action.name)) };
}
