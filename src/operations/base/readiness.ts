// Builds the status conditions that the kstatus library reads. Flux and Helm 4 use kstatus to tell whether an object is
// ready. These conditions summarize the object's other conditions.
import { rfc3339 } from '../../base/time.ts';
import type { StatusCondition } from './data-policy.ts';

export interface Readiness {
  /**
   * `stalled` means that a person must intervene. `unknown` means that there is too little evidence for any other
   * state.
   */
  readonly state: 'ready' | 'reconciling' | 'stalled' | 'suspended' | 'unknown';
  readonly reason: string;
  readonly message: string;
}

export const isReadiness = ({ type }: Pick<StatusCondition, 'type'>): boolean =>
  type === 'Ready' || type === 'Reconciling' || type === 'Stalled';

/**
 * Builds the conditions for a state. `Ready` is always present. `Reconciling` and `Stalled` are present only while
 * true, and never together.
 */
export function readinessConditions(
  { state, reason, message }: Readiness,
  before: readonly StatusCondition[] | undefined,
  now: number,
): readonly StatusCondition[] {
  const condition = (type: string, status: string): StatusCondition => {
    const same = before?.find((each) => each.type === type && each.status === status);
    return { type, status, reason, message, lastTransitionTime: same?.lastTransitionTime ?? rfc3339(now) };
  };
  return [
    condition('Ready', state === 'ready' ? 'True' : state === 'unknown' ? 'Unknown' : 'False'),
    ...(state === 'reconciling' ? [condition('Reconciling', 'True')] : []),
    ...(state === 'stalled' ? [condition('Stalled', 'True')] : []),
  ];
}
