import { rfc3339 } from '../../base/time.ts';
import type { Condition } from './objects.ts';

/**
 * Sets a condition in the list. lastTransitionTime changes only when the condition's `status` changes. Returns the same
 * list if nothing changed.
 */
export function withCondition(
  conditions: readonly Condition[] = [],
  condition: Omit<Condition, 'lastTransitionTime'>,
  now: number,
): readonly Condition[] {
  const before = conditions.find(({ type }) => type === condition.type);
  if (before?.status === condition.status && before.reason === condition.reason && before.message === condition.message)
    return conditions;
  const lastTransitionTime = before?.status === condition.status ? before.lastTransitionTime : rfc3339(now);
  const next: Condition = { ...condition, ...(lastTransitionTime === undefined ? {} : { lastTransitionTime }) };
  return [...withoutCondition(conditions, condition.type), next];
}

export const withoutCondition = (conditions: readonly Condition[] = [], type: string): readonly Condition[] =>
  conditions.some((condition) => condition.type === type)
    ? conditions.filter((condition) => condition.type !== type)
    : conditions;
