import { rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly lastTransitionTime?: string;
}

/**
 * Returns the pod's conditions with `type` set to True. The condition keeps its position in the list. If the condition
 * was already True, its lastTransitionTime is also kept.
 */
export function withTrueCondition(pod: KubeObject, type: string, why: object, now: number): readonly Condition[] {
  const conditions: readonly Condition[] = pod.status?.conditions ?? [];
  const old = conditions.find((each) => each.type === type);
  const lastTransitionTime = old?.status === 'True' ? old.lastTransitionTime : rfc3339(now);
  const condition = { type, status: 'True', lastProbeTime: null, lastTransitionTime, ...why } as Condition;
  return old === undefined ? [...conditions, condition] : conditions.map((each) => (each === old ? condition : each));
}
