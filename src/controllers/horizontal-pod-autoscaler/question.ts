import type { Pod } from '../framework/objects.ts';
import type { Tolerances } from './proposal.ts';

export interface Question {
  readonly namespace: string;
  /** The selector from the target's scale subresource. */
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
  /** The metric's description, as used in rescale events. */
  readonly metric: string;
  readonly status: object;
}

/** A metric could not be read or evaluated. */
export class MetricError extends Error {
  readonly reason: string;
  /** The text that follows "first error is:" when the autoscaler reports that its metrics are invalid. */
  readonly whole: string;

  constructor(reason: string, message: string, whole: string) {
    super(message);
    this.reason = reason;
    this.whole = whole;
  }
}
