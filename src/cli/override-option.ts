import { Option } from 'commander';
import type { RiskId } from '../operations/index.ts';

/** A released flag that `--accept` replaces. It still works, and only the CLI reference lists it. */
export class OverrideOption extends Option {
  readonly risks: readonly RiskId[];

  constructor(flag: string, ...risks: readonly RiskId[]) {
    super(flag);
    this.risks = risks;
    this.hideHelp();
  }
}
