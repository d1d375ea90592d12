import { isReady } from '../../api/shared/pod-state.ts';
import type { PodView } from '../../node/runtimes/runtime.ts';
import { SIMULATE } from '../../node/runtimes/simulated.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { PodOverrides } from '../world/pod-overrides.ts';

export interface PodBehaviorOptions {
  /** Time from the start request until a container is running. Default: 2 s. */
  readonly startDelayMs: number;
  /** Time from running to ready, for pods without a readiness probe. */
  readonly readyAfterMs: number;
}

/** The pod label that holds its revision. */
export const REVISION = 'controller-revision-hash';

interface Misconduct {
  /** The StatefulSet, as `namespace/name`. */
  readonly set: string;
  readonly ordinal: number;
  /** The `annotations` apply only while the pod has this image, or is at this revision. */
  readonly of: { readonly image: string; readonly container: number } | { readonly revision: string };
  readonly annotations: Readonly<Record<string, string>>;
}

/**
 * Controls pod behavior in a what-if simulation. Startup time follows the pods' probes and the options, and the scenario can make
 * some pods fail.
 */
export class PodBehavior implements PodOverrides {
  readonly #options: PodBehaviorOptions;
  readonly #misconduct: Misconduct[] = [];
  /** For each StatefulSet passed to `needsLeader`: the ordinal of its first pod, and whether that pod is ready. */
  readonly #led = new Map<string, { readonly first: number; ready: boolean }>();
  #listeners: (() => void)[] = [];

  constructor(options: PodBehaviorOptions) {
    this.#options = options;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.push(listener);
    return () => {
      this.#listeners = this.#listeners.filter((one) => one !== listener);
    };
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }

  misbehave(misconduct: Misconduct): void {
    this.#misconduct.push(misconduct);
    this.#changed();
  }

  /** Makes the other pods of the set (`namespace/name`) crash while its first pod is not ready. */
  needsLeader(set: string, first: number, ready: boolean): void {
    this.#led.set(set, { first, ready });
    this.#changed();
  }

  /**
   * Tracks the readiness of the first pod of each set that was passed to `needsLeader`. Call this whenever any pod
   * changes, with null for a deleted pod.
   */
  seen(namespace: string, name: string, pod: KubeObject | null): void {
    const [set, ordinal] = memberOf(namespace, name);
    const led = this.#led.get(set);
    const ready = pod !== null && pod.metadata.deletionTimestamp === undefined && isReady(pod);
    if (led === undefined || led.first !== ordinal || led.ready === ready) return;
    led.ready = ready;
    this.#changed();
  }

  annotations(pod: PodView): Readonly<Record<string, string>> {
    const own = pod.metadata.annotations ?? {};
    const isAnnotated = (key: string): boolean => own[SIMULATE + key] !== undefined;
    const { startDelayMs, readyAfterMs } = this.#options;
    const result: Record<string, string> = {};
    if (!isAnnotated('start-delay')) result[`${SIMULATE}start-delay`] = `${startDelayMs}ms`;
    if (!isAnnotated('ready-after')) result[`${SIMULATE}ready-after`] = `${readyMs(pod) ?? readyAfterMs}ms`;
    const [set, ordinal] = memberOf(pod.metadata.namespace, pod.metadata.name);
    for (const one of this.#misconduct) {
      if (one.set === set && one.ordinal === ordinal && isOf(pod, one.of)) Object.assign(result, one.annotations);
    }
    const led = this.#led.get(set);
    if (led !== undefined && !led.ready && ordinal > led.first) Object.assign(result, CRASHING);
    return result;
  }
}

export const NEVER_READY = { [`${SIMULATE}never-ready`]: 'true' };
export const CRASHING = { [`${SIMULATE}crash-loop`]: 'true', [`${SIMULATE}exit-after`]: '1s' };
export const pullFails = (text: string): Readonly<Record<string, string>> => ({ [`${SIMULATE}image-error`]: text });

function isOf(pod: PodView, of: Misconduct['of']): boolean {
  if ('image' in of) return pod.spec?.containers?.[of.container]?.image === of.image;
  return pod.metadata.labels?.[REVISION] === of.revision;
}

/** Parses a pod name into its set (`namespace/name`) and ordinal. The ordinal is -1 if the name has none. */
function memberOf(namespace: string, pod: string): readonly [set: string, ordinal: number] {
  const match = /^(.+)-(\d+)$/.exec(pod);
  return [`${namespace}/${match?.[1] ?? ''}`, Number(match?.[2] ?? -1)];
}

interface Probe {
  readonly initialDelaySeconds?: number;
  readonly periodSeconds?: number;
  readonly successThreshold?: number;
}

/** The earliest time at which the pod's readiness probes can succeed, in ms after it starts running. Null if it has none. */
export function readyMs(pod: PodView): number | null {
  const containers: readonly { readonly readinessProbe?: Probe }[] = pod.spec?.containers ?? [];
  const delays = containers.flatMap(({ readinessProbe: probe }) => {
    if (probe === undefined) return [];
    const { initialDelaySeconds = 0, successThreshold = 1, periodSeconds = 10 } = probe;
    return [(initialDelaySeconds + (successThreshold - 1) * periodSeconds) * 1000];
  });
  return delays.length === 0 ? null : Math.max(...delays);
}
