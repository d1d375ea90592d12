import type { ProtectResult } from './options.ts';
import type { gap } from './reasons.ts';

const SUSPECT: readonly string[] = ['DatabaseUnhealthy', 'HealthUnknown', 'DataChanged'] satisfies (keyof typeof gap)[];

/** Whether a run of `perdure protect` succeeded. Each protection that it set up must be confirmed to work. */
export const hasSucceeded = ({ policy, gatesRollouts, gatesDrains, backup, unprotected }: ProtectResult): boolean =>
  (policy === null || (gatesRollouts && gatesDrains)) &&
  (backup === null || backup.state === 'verified') &&
  !unprotected.some(({ reason }) => SUSPECT.includes(reason));
