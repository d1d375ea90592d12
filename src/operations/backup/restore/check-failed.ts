import { OperationError } from '../../base/context.ts';
import type { Check } from '../proof/evidence.ts';

/** The restored data failed a check. */
export class CheckFailed extends OperationError {
  readonly checks: readonly Check[];

  constructor(checks: readonly Check[]) {
    const failed = checks.filter(({ result }) => result === 'failed');
    super(failed.map(({ name, detail }) => `check ${name} failed: ${detail}`).join('\n'));
    this.checks = checks;
  }
}
