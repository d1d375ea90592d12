import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { isTerminating } from '../../../api/shared/pod-state.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Condition, Pod } from '../../framework/objects.ts';
import { isRunningAndAvailable } from '../members.ts';
import { ordinalOf } from '../names.ts';
import type { Observed } from '../plan.ts';
import type { StatefulSet, StatefulSetStatus } from '../types.ts';
import type { Blockage, Members } from './blockage.ts';
import { isComplete, type Reached } from './progress.ts';

/** Feature gate that enables conditions for all sets. Without it, a set opts in with `perdure.dev/conditions: "true"`. */
export const CONDITIONS_GATE = 'StatefulSetConditions';
const TYPES: ReadonlySet<string> = new Set(['Available', 'Progressing', 'Blocked']);
/** Maximum number of ordinals listed in a message. The rest are summarized, as in "and 3 more". */
const NAMED_ORDINALS = 5;

type Verdict = Pick<Condition, 'type' | 'status'> & { readonly reason: string; readonly message: string };

export interface Findings {
  readonly observed: Observed;
  readonly members: Members;
  readonly reached: Reached;
  /** Time until the progress deadline, or null if the rollout is complete. */
  readonly remainingMs: number | null;
  /**
   * Why the set is blocked, or null if it is not blocked. The value is `unknown` if the pass failed for a reason
   * unrelated to the set's state. The Blocked condition is then left unchanged.
   */
  readonly blockage: Blockage | null | 'unknown';
  readonly now: number;
}

/**
 * Computes a set's conditions. Conditions of types that this controller does not manage are kept. A condition's
 * lastTransitionTime changes only when its `status` changes.
 */
export function conditionsOf(findings: Findings): readonly Condition[] {
  const before = findings.observed.set.status?.conditions ?? [];
  const blocked = blockedVerdict(findings, before);
  const verdicts = [available(findings), progressing(findings), ...(blocked === null ? [] : [blocked])];
  const ours = verdicts.map((verdict): Condition => {
    const old = before.find(({ type }) => type === verdict.type);
    const kept = old?.status === verdict.status ? old.lastTransitionTime : undefined;
    const { type, status, reason, message } = verdict;
    return { type, status, lastTransitionTime: kept ?? rfc3339(findings.now), reason, message };
  });
  return [...before.filter(({ type }) => !TYPES.has(type)), ...ours];
}

function available({ observed, members, now }: Findings): Verdict {
  const { set } = observed;
  const { replicas } = members;
  const missing = replicas.filter(
    ({ pod, exists }) => !exists || isTerminating(pod) || !isRunningAndAvailable(set, pod, now),
  );
  const all = missing.length === 0;
  const counts = `${replicas.length - missing.length} of ${replicas.length} pods are available`;
  return {
    type: 'Available',
    status: all ? 'True' : 'False',
    reason: all ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
    message: all ? counts : `${counts}; unavailable: ${ordinals(missing.map(({ pod }) => pod))}`,
  };
}

function progressing({ observed, reached, remainingMs }: Findings): Verdict {
  const { set, update } = observed;
  const { done, wanted, condemned } = reached;
  if (remainingMs === null || isComplete(reached)) {
    return {
      type: 'Progressing',
      status: 'True',
      reason: 'RolloutComplete',
      message: `revision ${update.name} is rolled out to ${wanted} pods`,
    };
  }
  const state = `${done} of ${wanted} pods have completed the update to revision ${update.name}${condemned === 0 ? '' : `, ${condemned} pending deletion`}`;
  if (remainingMs > 0) return { type: 'Progressing', status: 'True', reason: 'RolloutInProgress', message: state };
  const seconds = optInsOf(set).progressDeadlineMs / 1000;
  return {
    type: 'Progressing',
    status: 'False',
    reason: 'ProgressDeadlineExceeded',
    message: `no progress for ${seconds} seconds: ${state}`,
  };
}

function blockedVerdict({ blockage }: Findings, before: readonly Condition[]): Verdict | null {
  if (blockage === 'unknown') {
    const old = before.find(({ type }) => type === 'Blocked');
    return old === undefined ? null : { reason: '', message: '', ...old };
  }
  if (blockage !== null) return { type: 'Blocked', status: 'True', ...blockage };
  return { type: 'Blocked', status: 'False', reason: 'NotBlocked', message: 'the StatefulSet is not blocked' };
}

function ordinals(pods: readonly Pod[]): string {
  const named = pods.slice(0, NAMED_ORDINALS).map(ordinalOf).join(', ');
  const more = pods.length - NAMED_ORDINALS;
  return more > 0 ? `ordinals ${named} and ${more} more` : `ordinal${pods.length === 1 ? '' : 's'} ${named}`;
}

/**
 * Whether `next` differs from the set's stored conditions. The order of the conditions is ignored. Timestamps are
 * ignored too, because they change only when another field does.
 */
export function conditionsDiffer(set: StatefulSet, next: readonly Condition[] | undefined): boolean {
  const old = set.status?.conditions ?? [];
  // `next` is undefined if conditions are disabled for the set. Conditions that this controller wrote earlier must then
  // be removed. A Blocked condition shows that some remain, because no other controller writes that type.
  if (next === undefined) return old.some(({ type }) => type === 'Blocked');
  return (
    old.length !== next.length ||
    next.some((condition) => {
      const match = old.find(({ type }) => type === condition.type);
      return (
        match === undefined ||
        match.status !== condition.status ||
        match.reason !== condition.reason ||
        match.message !== condition.message
      );
    })
  );
}

/**
 * Keeps the stored lastTransitionTime of each condition whose status is unchanged. This is needed because the stored
 * StatefulSet (`set`) may have been updated since the new status was computed.
 */
export function withTimesOf(set: StatefulSet, status: StatefulSetStatus): StatefulSetStatus {
  const there = set.status?.conditions ?? [];
  if (status.conditions === undefined || there.length === 0) return status;
  const conditions = status.conditions.map((condition) => {
    const old = there.find(({ type }) => type === condition.type);
    const since = old?.status === condition.status ? old.lastTransitionTime : undefined;
    return since === undefined ? condition : { ...condition, lastTransitionTime: since };
  });
  return { ...status, conditions };
}
