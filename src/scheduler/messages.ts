import type { Decision } from './decide.ts';

const byCount = (reasons: Iterable<string>): string => {
  const counts = new Map<string, number>();
  for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  return [...counts]
    .map(([reason, count]) => `${count} ${reason}`)
    .sort()
    .join(', ');
};

/**
 * When a filter rejects a pod for all nodes at once, upstream ends the message with "not found". The text comes from
 * a failed state lookup in upstream's DynamicResources plugin. Perdure prints the same text for compatibility.
 */
const REFUSED_TAIL = 'not found';

/**
 * The message of the FailedScheduling event and the PodScheduled condition (FitError in pkg/scheduler/framework).
 * `preemption` is the reason preemption did not help, or null if preemption found victims.
 */
export function failureMessage(
  decision: Exclude<Decision, { kind: 'node' }>,
  nodeCount: number,
  preemption: string | null,
): string {
  if (decision.kind === 'no-nodes') return 'no nodes available to schedule pods';
  const head = `0/${nodeCount} nodes are available`;
  if (decision.kind === 'refused') return `${head}: ${decision.message}. ${REFUSED_TAIL}`;
  const reasons = [...decision.verdicts.values()].flatMap((verdict) => verdict.reasons);
  if (preemption === null) return `${head}: ${byCount(reasons)}.`;
  return `${head}: ${byCount(reasons)}. no new claims to deallocate, preemption: ${preemption}`;
}

/** Summarizes the per-node reasons why preemption did not help. */
export function preemptionMessage(reasons: Iterable<string>, nodeCount: number): string {
  return `0/${nodeCount} nodes are available: ${byCount(reasons)}.`;
}
