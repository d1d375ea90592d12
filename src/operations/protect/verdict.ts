import type { Reason } from '../base/reason.ts';
import type { ProtectResult } from './options.ts';
import type { gap } from './reasons.ts';

const SUSPECT: readonly string[] = ['DatabaseUnhealthy', 'HealthUnknown', 'DataChanged'] satisfies (keyof typeof gap)[];

/** Whether a gap casts doubt on the database's health or data. */
export const isSuspect = ({ reason }: Reason): boolean => SUSPECT.includes(reason);

/** A live copy that restores is the best backup of an application's files that some clusters allow. */
function isTestedLiveCopy(gaps: readonly Reason[]): boolean {
  const has = (name: keyof typeof gap): boolean => gaps.some(({ reason }) => reason === name);
  return has('LiveCopy') && !has('CopiesVolumes');
}

/** Whether a run of `perdure protect` succeeded. Each protection that it set up must be confirmed to work. */
export const hasSucceeded = ({ policy, gatesRollouts, gatesDrains, backup, unprotected }: ProtectResult): boolean =>
  (policy === null || (gatesRollouts && gatesDrains)) &&
  (backup === null || backup.state === 'verified' || isTestedLiveCopy(unprotected)) &&
  !unprotected.some(isSuspect);
