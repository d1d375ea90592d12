import type { Pod } from '../framework/objects.ts';
import type { Tolerances } from './proposal.ts';

export interface Question {
  readonly namespace: string;
  /** As the scale of the target has it. */
  readonly selector: string;
  readonly pods: readonly Pod[];
  readonly currentReplicas: number;
  /** `status.replicas` of the target's scale. */
  readonly observedReplicas: number;
  readonly tolerances: Tolerances;
  readonly now: number;
}

export interface Answer {
  readonly replicas: number;
  /** As reasons of a rescale name it. */
  readonly metric: string;
  readonly status: object;
}

/** Why a metric has no answer. */
export class MetricError extends Error {
  readonly reason: string;
  /** As the autoscaler as a whole fails with it. */
  readonly whole: string;

  constructor(reason: string, message: string, whole: string) {
    super(message);
    this.reason = reason;
    this.whole = whole;
  }
}
