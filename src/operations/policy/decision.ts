import { parseTime, rfc3339 } from '../../base/time.ts';
import type { AnalysisStatus } from '../base/analysis.ts';
import { kubectl } from '../base/commands.ts';
import { type ActionStatus, OVERRIDE_ANNOTATION, type Permit, type Phase, type Renewal } from '../base/data-policy.ts';
import { isReady } from '../base/facts/pod-facts.ts';
import type { SetFacts } from '../base/facts/set-facts.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import type { ScaleUpStatus } from '../base/scale-up.ts';
import { withOverrideWarning } from './data-gates.ts';
import type { Begun } from './leader-restart.ts';
import { type Action, about, holding, progress, type Statement } from './reasons.ts';
import type { PolicySnapshot } from './snapshot.ts';

/** The next step for a DataPolicy. The controller first stores it in the policy's status, and then carries it out. */
export interface Decision {
  readonly phase: Phase;
  /** Why the policy is in this phase. Undefined keeps the stored reason. */
  readonly why: Statement | undefined;
  /** The target of the rollout. Undefined keeps the stored revision. */
  readonly revision?: string;
  readonly permit?: Permit | undefined;
  readonly action?: ActionStatus | undefined;
  /** Run the next step of the action. */
  readonly step?: boolean;
  /** Whether the profile's `afterRollout` action still has to run. Undefined keeps the stored value. */
  readonly afterRolloutDue?: boolean;
  /** Undefined keeps the stored value, and null removes it. */
  readonly scaleUp?: ScaleUpStatus | null;
  /** Run the next step of the scale-up's action. */
  readonly scaleUpStep?: boolean;
  /** Undefined keeps the stored value, and null removes it. */
  readonly analysis?: AnalysisStatus | null;
  /** Undefined keeps the stored value. */
  readonly renewals?: readonly Renewal[];
  /** The members that are to reload their certificates. */
  readonly reload?: readonly string[];
  /** New timeline entries. */
  readonly events: readonly Statement[];
  /** The partition to write to the StatefulSet. */
  readonly partition?: number;
  /**
   * A pod that the policy controller must delete itself, because the deletion was approved but the StatefulSet
   * controller does not carry it out.
   */
  readonly remove?: { readonly member: string; readonly uid: string };
  readonly switchover?: Switchover;
  /** The copy that was kept for the restart that this decision permits. */
  readonly begun?: Begun | undefined;
  /** A member to remove from the database's membership, and the remaining member that gets the request. */
  readonly removeVoter?: { readonly member: string; readonly id: string; readonly by: string };
  /** A deleted member, and a remaining member that must forget it. */
  readonly forget?: { readonly member: string; readonly by: string };
  readonly overrideUsed?: boolean;
  /**
   * The delay before reconciling again if no event arrives. If undefined, only an event triggers the next
   * reconciliation.
   */
  readonly requeueMs?: number;
}

export interface Switchover {
  readonly from: string;
  readonly to: string;
  /** The database's own ID for the candidate, if it reports one. */
  readonly id?: string;
  /**
   * If true, only `to` may become the leader. There is no fallback to letting the database choose, because it might
   * pick a follower that is unfit to take over.
   */
  readonly exact?: true;
}

/** The fields that every outcome of a decision shares. */
export type DecisionBase = Pick<
  Decision,
  'permit' | 'action' | 'step' | 'afterRolloutDue' | 'analysis' | 'events' | 'requeueMs' | 'revision'
>;

/** The result of a safety check (gate): null if it passes, a switchover that would make it pass, or why it fails. */
export type GateResult = Reason | Switchover | null;

export const isSwitchover = (closed: Reason | Switchover): closed is Switchover => 'to' in closed;

export const permitFor = (
  name: string,
  pod: Pod | null,
  reason: Permit['reason'],
  { now }: Pick<PolicySnapshot, 'now'>,
  beside: readonly string[] = [],
): Permit => ({
  member: name,
  uid: pod?.metadata.uid ?? '',
  reason,
  since: rfc3339(now),
  ...(beside.length === 0 ? {} : { beside }),
});

/**
 * Withdraws a permit that was never used. If the pod is Ready, returns undefined, so that another member may be
 * disrupted. If the pod is down anyway, returns a `Stop` permit, which makes the other members wait until it is back.
 */
export const lapsed = (permit: Permit, pod: Pod | null): Permit | undefined =>
  pod !== null && isReady(pod) ? undefined : { ...permit, reason: 'Stop', uid: '' };

export const overrideCommand = (
  { facts, policy }: { readonly facts: Pick<SetFacts, 'namespace' | 'name'>; readonly policy?: string },
  subject: string,
): string => {
  const { namespace } = facts;
  const name = policy ?? facts.name;
  return kubectl(namespace, 'annotate', '--overwrite', 'datapolicy', name, `${OVERRIDE_ANNOTATION}=${subject}`);
};

/**
 * Builds a decision with the phase Held. A timeline entry is added only when the hold begins, because the figures in
 * the reason, such as the lag, keep changing.
 */
export const holdingWith = (why: Statement, { status }: PolicySnapshot, base: DecisionBase): Decision => ({
  ...base,
  phase: 'Held',
  why,
  events: status.phase === 'Held' ? base.events : [...base.events, why],
});

/** Builds the decision that holds a member's update or removal, because a safety check failed with reason `closed`. */
export function held(
  name: string,
  action: Action,
  closed: Reason,
  snapshot: PolicySnapshot,
  base: DecisionBase,
): Decision {
  return holdingWith(
    about(name, holding(name, action, withOverrideWarning(name, closed, snapshot)), overrideCommand(snapshot, name)),
    snapshot,
    base,
  );
}

export const switchoverRequested = ({ from, to }: Switchover): Statement =>
  about(from, progress.SwitchoverRequested({ from, to }));

export const switchoverFailed = ({ from, to }: Switchover, error: string | undefined): Statement =>
  about(from, progress.SwitchoverFailed({ from, to, ...(error === undefined ? {} : { error }) }));

export function switchingOver(switchover: Switchover, base: DecisionBase): Decision {
  const why = switchoverRequested(switchover);
  return { ...base, phase: 'Updating', why, events: [...base.events, why], switchover };
}

/**
 * Whether a permit is too old to rely on. It was granted on what the members reported at the time, so the gates must be
 * checked again before the pod is deleted. A permit from a user's override (`LetGo`) never becomes stale.
 */
export const isStale = (
  { reason, since }: Permit,
  { spec, now }: Pick<PolicySnapshot, 'spec' | 'now'>,
  intervals = 1,
): boolean => reason !== 'LetGo' && now - parseTime(since) >= intervals * spec.observeMs;

/**
 * Handles a pod that was approved for deletion but still exists. The StatefulSet controller does not delete a pod that
 * is not Ready (kubernetes#67250), and it backs off after a refused attempt.
 *
 * For the first observation interval, returns `{}` to keep waiting. After that, the gates are checked again:
 * - If they pass or were overridden, returns `remove`. The policy controller then deletes the pod itself.
 * - If one fails, keeps waiting until the permit is two intervals old. The admission webhook no longer honours the
 *   permit by then, and a result of null revokes it.
 */
export function overdue(
  permit: Permit,
  snapshot: PolicySnapshot,
  gate: () => GateResult,
): Pick<Decision, 'remove'> | null {
  const { member, uid, since } = permit;
  if (snapshot.now - parseTime(since) < snapshot.spec.observeMs) return {};
  if (!isStale(permit, snapshot) || gate() === null) return { remove: { member, uid } };
  return isStale(permit, snapshot, 2) ? null : {};
}

/** The permit that a decision grants, unless the status has it already. */
export const newPermit = ({ permit }: Decision, { status: { permit: held } }: PolicySnapshot): Permit | undefined =>
  permit?.uid === held?.uid && permit?.since === held?.since ? undefined : permit;
