import { conditionOf } from '../../api/shared/pod-state.ts';
import { parseTime } from '../../base/time.ts';
import type { Pod } from './objects.ts';
import type { Service } from './services.ts';

/** Annotation on Endpoints and EndpointSlices: the time of the pod or Service change that triggered the update. */
const TRIGGER_TIME = 'endpoints.kubernetes.io/last-change-trigger-time';

interface Seen {
  readonly service: string;
  readonly pods: ReadonlyMap<string, string>;
}

/**
 * Computes the value of the TRIGGER_TIME annotation. The first call of `next` for a Service returns the Service's
 * creation time. Later calls return the time of the earliest change since the previous call, where a change is a pod's
 * readiness transition or the recreation of the Service.
 */
export class TriggerTimes {
  readonly #seen = new Map<string, Seen>();

  /** Returns null if nothing relevant has changed since the last call. */
  next(key: string, service: Service, pods: readonly Pod[]): string | null {
    const before = this.#seen.get(key);
    const created = service.metadata.creationTimestamp ?? '';
    const times = new Map<string, string>();
    let earliest: string | null = null;
    const changed = (time: string, previous: string | undefined): void => {
      if (previous !== undefined && parseTime(time) <= parseTime(previous)) return;
      if (earliest === null || parseTime(time) < parseTime(earliest)) earliest = time;
    };
    for (const pod of pods) {
      const time = conditionOf(pod, 'Ready')?.lastTransitionTime;
      if (time === undefined || time === null || time === '') continue;
      times.set(pod.metadata.uid ?? '', time);
      changed(time, before?.pods.get(pod.metadata.uid ?? ''));
    }
    if (created !== '') changed(created, before?.service);
    this.#seen.set(key, { service: created, pods: times });
    return before === undefined ? created || null : earliest;
  }

  forget(key: string): void {
    this.#seen.delete(key);
  }
}

/** Sets the trigger time annotation, or removes it if `time` is null. Returns undefined if no annotations remain. */
export function withTriggerTime(
  annotations: Readonly<Record<string, string>> | undefined,
  time: string | null,
): Record<string, string> | undefined {
  const { [TRIGGER_TIME]: _, ...rest } = annotations ?? {};
  const out = time === null ? rest : { ...rest, [TRIGGER_TIME]: time };
  return Object.keys(out).length === 0 ? undefined : out;
}
