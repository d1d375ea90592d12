import type { View } from '../view.ts';

/**
 * The result of a check: null if the invariant does not apply, true if it holds, or a string that describes a
 * violation.
 */
export type Verdict = null | true | string;

/**
 * A rule that the StatefulSet controller's decision must satisfy, given the state that the controller observed. `id`,
 * such as S3, identifies the rule's row in src/simulator/README.md.
 */
export interface Invariant {
  readonly id: string;
  readonly name: string;
  readonly check: (view: View) => Verdict;
}
