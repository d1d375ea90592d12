// The part of a DataPolicy that judges a rollout by metrics (docs/rollout-metrics.md).
import { isRecord } from '../../base/json.ts';

/** A value of `OVERRIDE_ANNOTATION`. It lets the rollout pass the member whose metrics are being judged. */
export const SKIP_ANALYSIS = 'analysis';

export interface Metric {
  readonly name: string;
  /** PromQL. Every series of its result must be within the limits. */
  readonly query: string;
  readonly min?: number;
  readonly max?: number;
}

export interface AnalysisSpec {
  /** The name that the operator's administrator has given to a Prometheus. */
  readonly prometheus: string;
  readonly metrics: readonly Metric[];
  readonly initialDelayMs: number;
  readonly failureLimit: number;
  readonly maxAgeMs: number;
}

export interface AnalysisStatus {
  /** The member that was updated last, and the revision that it was updated to. */
  readonly member: string;
  readonly revision: string;
  readonly healthySince?: string;
  /** The start and end of the present run of good measurements. */
  readonly passingSince?: string;
  readonly measuredAt?: string;
  readonly failures?: number;
  /** For each metric that was measured, its value that is closest to a limit, or furthest beyond it. */
  readonly values?: readonly { readonly name: string; readonly value: number }[];
  /** The measurement that exceeded `failureLimit`. It is final for this revision. */
  readonly breach?: { readonly name: string; readonly value: number; readonly limit: number };
}

const DEFAULT_MAX_AGE_SECONDS = 120;

export function analysisSpec(given: unknown): AnalysisSpec | undefined {
  if (!isRecord(given) || !Array.isArray(given.metrics) || given.metrics.length === 0) return undefined;
  const { prometheus, metrics, initialDelaySeconds = 0, failureLimit = 0 } = given;
  return {
    prometheus: String(prometheus),
    metrics: metrics as readonly Metric[],
    initialDelayMs: Number(initialDelaySeconds) * 1000,
    failureLimit: Number(failureLimit),
    maxAgeMs: Number(given.maxAgeSeconds ?? DEFAULT_MAX_AGE_SECONDS) * 1000,
  };
}
