import { parseTime } from '../../base/time.ts';

export interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string | null;
}

/** Any object with a phase or conditions in its status, such as a pod. */
interface Conditioned<C extends Condition = Condition> {
  readonly metadata?: unknown;
  readonly status?: { readonly phase?: string; readonly conditions?: readonly C[] } | undefined;
}

export function conditionOf<C extends Condition>(object: Conditioned<C>, type: string): C | undefined {
  return object.status?.conditions?.find((condition) => condition.type === type);
}

/** Whether the Ready condition is True, regardless of the phase. */
export const isReady = (object: Conditioned): boolean => conditionOf(object, 'Ready')?.status === 'True';

export const isTerminating = (object: { readonly metadata: { readonly deletionTimestamp?: string } }): boolean =>
  object.metadata.deletionTimestamp !== undefined;

/** Whether the phase is Succeeded or Failed. Such a pod no longer runs or uses node resources. */
export function isFinished({ status }: Conditioned): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

/** Whether the pod has been Ready for at least `minReadySeconds`, like upstream's IsPodAvailable. */
export function isAvailable(pod: Conditioned, minReadySeconds: number, now: number): boolean {
  const ready = conditionOf(pod, 'Ready');
  if (ready?.status !== 'True') return false;
  if (minReadySeconds === 0) return true;
  if (typeof ready.lastTransitionTime !== 'string') return false;
  return parseTime(ready.lastTransitionTime) + minReadySeconds * 1000 <= now;
}

/** Milliseconds until a Ready pod becomes available; null if it is not Ready or is already available. */
export function availableInMs(pod: Conditioned, minReadySeconds: number, now: number): number | null {
  const ready = conditionOf(pod, 'Ready');
  if (ready?.status !== 'True' || typeof ready.lastTransitionTime !== 'string') return null;
  const remaining = parseTime(ready.lastTransitionTime) + minReadySeconds * 1000 - now;
  return remaining > 0 ? remaining : null;
}
