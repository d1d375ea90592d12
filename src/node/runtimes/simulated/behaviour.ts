import { quantityMilli, quantityValue } from '../../../base/quantity.ts';
import { parseGoDuration } from '../../../base/time.ts';
import type { PodView } from '../runtime.ts';
import { endOf } from './ends.ts';

/**
 * The prefix of the annotations that control simulated pods. A key that ends in a container's name, such as
 * `ready-after.db`, applies only to that container.
 */
export const SIMULATE = 'simulate.perdure.dev/';

/** How one container behaves. Durations in milliseconds. */
export interface Behaviour {
  /** The time from the start request until the container is running. */
  readonly startDelay: number;
  /** The time from running to ready. */
  readonly readyAfter: number;
  readonly neverReady: boolean;
  /** The time from running until it exits with `exitCode`. If null, it runs until stopped. */
  readonly exitAfter: number | null;
  readonly exitCode: number;
  /** The time from SIGTERM to exit. */
  readonly stopDelay: number;
  readonly ignoreSigterm: boolean;
  /** All probes fail for this long after the container starts. A value above 0 turns on `honorProbes`. */
  readonly recovery: number;
  /** Memory usage in bytes. If it exceeds the limit, the container is OOM-killed as soon as it starts. */
  readonly memory: number;
  /** CPU usage in millicores. */
  readonly cpuMilli: number;
  /** The time from running until the liveness probe starts failing. */
  readonly livenessFailAfter: number | null;
  /**
   * A host name that the container depends on. If the name does not resolve, the container exits with code 1 on start.
   * The dependency is ignored if it names the container's own pod.
   */
  readonly needs: string | null;
  /** Pulling the image fails with this text. */
  readonly imageError: string | null;
  /** If true, probes run on the schedule in the pod spec. If false, their results take effect immediately. */
  readonly honorProbes: boolean;
  /** If true, preStop hooks are run, and `sleep N` in a hook takes N seconds. */
  readonly honorHooks: boolean;
}

/**
 * Without annotations, containers start, become ready and stop at once. `endOf` decides which containers exit by
 * themselves.
 */
const DEFAULT: Behaviour = {
  startDelay: 0,
  readyAfter: 0,
  neverReady: false,
  exitAfter: null,
  exitCode: 0,
  stopDelay: 0,
  ignoreSigterm: false,
  recovery: 0,
  memory: 0,
  cpuMilli: 0,
  livenessFailAfter: null,
  needs: null,
  imageError: null,
  honorProbes: false,
  honorHooks: false,
};

/** An init container without annotations completes at once. */
const DEFAULT_INIT: Behaviour = { ...DEFAULT, exitAfter: 0 };

function defaultOf(pod: PodView, container: string, init: boolean, steered: boolean): Behaviour {
  if (init) return DEFAULT_INIT;
  const end = endOf(pod, container, steered);
  return end === null ? DEFAULT : { ...DEFAULT, exitAfter: end.afterMs, exitCode: end.code };
}

function duration(text: string | undefined, fallback: number): number {
  if (text === undefined) return fallback;
  // A bare number is seconds.
  if (/^\d+(\.\d+)?$/.test(text)) return Number(text) * 1000;
  try {
    return parseGoDuration(text);
  } catch {
    return fallback;
  }
}

function quantity(text: string | undefined, read: (text: string) => number): number {
  if (text === undefined) return 0;
  try {
    return read(text);
  } catch {
    return 0;
  }
}

/**
 * Reads a container's behaviour from its pod's annotations. Most are named after a field of `Behaviour`, such as
 * `ready-after` for `readyAfter`. Durations are Go durations or seconds, and flags are "true". Special cases:
 * - `crash-loop` makes the container exit at once with code 1.
 * - `exit-after: never` keeps the container running.
 * - Init containers use `init-duration` and `init-exit-code`.
 */
export function behaviourOf(pod: PodView, container: string, init: boolean): Behaviour {
  const annotations: Readonly<Record<string, string>> | undefined = pod.metadata.annotations;
  let any = false;
  for (const key in annotations) {
    if (key.startsWith(SIMULATE)) {
      any = true;
      break;
    }
  }
  const base = defaultOf(pod, container, init, any);
  if (annotations === undefined || !any) return base;
  const own = (key: string): string | undefined => annotations[`${SIMULATE}${key}.${container}`];
  const read = (key: string): string | undefined => own(key) ?? annotations[SIMULATE + key];
  // Pod-wide exit annotations apply to app containers. Init containers have their own `init-` keys.
  const exit = init ? (key: string) => own(key) ?? annotations[`${SIMULATE}init-${key}`] : read;
  const crash = exit('crash-loop') === 'true';
  const exitAfter = init ? (own('exit-after') ?? annotations[`${SIMULATE}init-duration`]) : read('exit-after');
  const recovery = duration(read('recovery'), 0);
  return {
    startDelay: duration(read('start-delay'), 0),
    readyAfter: duration(read('ready-after'), 0),
    neverReady: read('never-ready') === 'true',
    exitAfter:
      exitAfter === 'never' ? null : crash || exitAfter !== undefined ? duration(exitAfter, 0) : base.exitAfter,
    exitCode: Number(exit('exit-code') ?? (crash ? 1 : exitAfter === undefined ? base.exitCode : 0)) || 0,
    stopDelay: duration(read('stop-delay'), 0),
    ignoreSigterm: read('ignore-sigterm') === 'true',
    recovery,
    memory: quantity(init ? own('memory') : read('memory'), quantityValue),
    cpuMilli: quantity(init ? own('cpu') : read('cpu'), quantityMilli),
    livenessFailAfter: read('liveness-fail-after') === undefined ? null : duration(read('liveness-fail-after'), 0),
    needs: read('needs') ?? null,
    imageError: read('image-error') ?? null,
    honorProbes: recovery > 0 || read('honor-probes') === 'true',
    honorHooks: read('honor-hooks') === 'true',
  };
}
