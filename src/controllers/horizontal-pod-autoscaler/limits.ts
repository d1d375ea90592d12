import type { ScalingRules } from './types.ts';

/**
 * The default scale-down stabilization window. The autoscaler does not scale below the highest replica count that it
 * recommended within this time. An autoscaler can override the window in `spec.behavior`.
 */
const DOWN_WINDOW_MS = 300_000;
const FASTEST_GROWTH = 2;
const ALWAYS_ALLOWED = 4;

interface Moment {
  readonly at: number;
  readonly replicas: number;
}

/** An autoscaler's recent history. Kept in memory only, as upstream does. */
export interface Memory {
  readonly recommendations: readonly Moment[];
  /** `ups` records how many pods each scale-up added, and `downs` how many pods each scale-down removed. */
  readonly ups: readonly Moment[];
  readonly downs: readonly Moment[];
}

export const NO_MEMORY: Memory = { recommendations: [], ups: [], downs: [] };

export interface Verdict {
  readonly reason: string;
  readonly message: string;
  /** Whether the replica count was limited or stabilized. */
  readonly held: boolean;
}

interface Bounded {
  readonly replicas: number;
  readonly able: Verdict;
  readonly limited: Verdict;
}

export interface ScaleRequest {
  readonly current: number;
  readonly desired: number;
  readonly min: number;
  readonly max: number;
  readonly behavior: { readonly scaleUp?: ScalingRules; readonly scaleDown?: ScalingRules } | undefined;
  readonly now: number;
}

const FITS: Verdict = {
  reason: 'DesiredWithinRange',
  message: 'the desired count is within the acceptable range',
  held: false,
};
const READY: Verdict = {
  reason: 'ReadyForNewScale',
  message: 'recommended size matches current size',
  held: false,
};
const DOWN_STABILIZED: Verdict = {
  reason: 'ScaleDownStabilized',
  message: 'recent recommendations were higher than current one, applying the highest recent recommendation',
  held: true,
};
const UP_STABILIZED: Verdict = {
  reason: 'ScaleUpStabilized',
  message: 'recent recommendations were lower than current one, applying the lowest recent recommendation',
  held: true,
};
const TOO_FEW: Verdict = {
  reason: 'TooFewReplicas',
  message: 'the desired replica count is less than the minimum replica count',
  held: true,
};
const TOO_MANY: Verdict = {
  reason: 'TooManyReplicas',
  message: 'the desired replica count is more than the maximum replica count',
  held: true,
};
const TOO_FAST_UP: Verdict = {
  reason: 'ScaleUpLimit',
  message: 'the desired replica count is increasing faster than the maximum scale rate',
  held: true,
};
const TOO_FAST_DOWN: Verdict = {
  reason: 'ScaleDownLimit',
  message: 'the desired replica count is decreasing faster than the maximum scale rate',
  held: true,
};

const windowMs = (rules: ScalingRules | undefined, fallback: number): number =>
  rules?.stabilizationWindowSeconds === undefined ? fallback : rules.stabilizationWindowSeconds * 1000;

function stabilized({ current, desired, behavior, now }: ScaleRequest, { recommendations }: Memory): number {
  const within = (ms: number): number[] =>
    recommendations.filter(({ at }) => at > now - ms).map(({ replicas }) => replicas);
  const highest = Math.max(desired, ...within(windowMs(behavior?.scaleDown, DOWN_WINDOW_MS)));
  if (behavior === undefined) return highest;
  const lowest = Math.min(desired, ...within(windowMs(behavior.scaleUp, 0)));
  return Math.min(Math.max(current, lowest), highest);
}

/** Returns the highest replica count that the scaling policies allow for a scale-up, or the lowest for a scale-down. */
function furthest(
  rules: ScalingRules | undefined,
  up: boolean,
  { current, now }: ScaleRequest,
  memory: Memory,
): number {
  const { selectPolicy = 'Max', policies = [] } = rules ?? {};
  if (selectPolicy === 'Disabled' || policies.length === 0) return current;
  const changed = (moments: readonly Moment[], seconds: number): number =>
    moments.reduce((sum, { at, replicas }) => (at > now - seconds * 1000 ? sum + replicas : sum), 0);
  const allowed = policies.map(({ type, value, periodSeconds }) => {
    const before = current - changed(memory.ups, periodSeconds) + changed(memory.downs, periodSeconds);
    if (type === 'Pods') return up ? before + value : before - value;
    return up ? Math.ceil(before * (1 + value / 100)) : Math.trunc(before * (1 - value / 100));
  });
  return (selectPolicy === 'Min') === up ? Math.min(...allowed) : Math.max(...allowed);
}

function limited(request: ScaleRequest, stable: number, memory: Memory): readonly [number, Verdict] {
  const { current, min, max, behavior } = request;
  if (behavior === undefined) {
    const fastest = Math.max(FASTEST_GROWTH * current, ALWAYS_ALLOWED);
    if (stable < min) return [min, TOO_FEW];
    if (stable > Math.min(max, fastest)) return max > fastest ? [fastest, TOO_FAST_UP] : [max, TOO_MANY];
    return [stable, FITS];
  }
  if (stable > current) {
    const fastest = Math.max(current, furthest(behavior.scaleUp, true, request, memory));
    if (stable > Math.min(max, fastest)) return max > fastest ? [fastest, TOO_FAST_UP] : [max, TOO_MANY];
  } else if (stable < current) {
    const fastest = Math.min(current, furthest(behavior.scaleDown, false, request, memory));
    if (stable < Math.max(min, fastest)) return min < fastest ? [fastest, TOO_FAST_DOWN] : [min, TOO_FEW];
  }
  return [stable, FITS];
}

/** Applies stabilization and limits (upstream: pkg/controller/podautoscaler/horizontal.go, normalizeDesiredReplicas…). */
export function bound(request: ScaleRequest, memory: Memory): Bounded {
  const stable = stabilized(request, memory);
  const [replicas, verdict] = limited(request, stable, memory);
  const held = request.behavior !== undefined && request.desired >= request.current ? UP_STABILIZED : DOWN_STABILIZED;
  return { replicas, able: stable === request.desired ? READY : held, limited: verdict };
}

/** History older than this is dropped, because no stabilization window or policy period can be longer. */
const FORGOTTEN_MS = 3_600_000;

export function remember(memory: Memory, now: number, what: keyof Memory, replicas: number): Memory {
  const kept = memory[what].filter(({ at }) => at > now - FORGOTTEN_MS);
  return { ...memory, [what]: [...kept, { at: now, replicas }] };
}
