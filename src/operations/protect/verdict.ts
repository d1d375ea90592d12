import type { Reason } from '../base/reason.ts';
import type { ProtectResult } from './options.ts';
import type { gap } from './reasons.ts';

type Gap = keyof typeof gap;

const SUSPECT: readonly string[] = ['DatabaseUnhealthy', 'HealthUnknown', 'DataChanged'] satisfies Gap[];
/**
 * The gaps in which a restore would lack data that the user has not chosen to do without. Whether an omission is such a
 * gap is judged by the backup itself, and arrives as `RunHarmed`.
 */
const HARMS: readonly string[] = ['NoLogShipping', 'LogUnproven', 'LiveCopy', 'RunHarmed'] satisfies Gap[];

/** Whether a gap casts doubt on the database's health or data. */
export const isSuspect = ({ reason }: Reason): boolean => SUSPECT.includes(reason);

export const isHarmful = ({ reason }: Reason): boolean => HARMS.includes(reason);

/** A live copy that restores is the best backup of an application's files that some clusters allow. */
function isTestedLiveCopy(gaps: readonly Reason[]): boolean {
  const has = (name: Gap): boolean => gaps.some(({ reason }) => reason === name);
  return has('LiveCopy') && !has('CopiesVolumes');
}

/** 1 unless each protection that `protect` set up is confirmed to work. 2 if they work, but leave a harmful gap. */
export function exitStatusOf(result: ProtectResult): 0 | 1 | 2 {
  const { policy, gatesRollouts, gatesDrains, backup, failover, unprotected } = result;
  const isGated = policy === null || (gatesRollouts && gatesDrains);
  const isBackedUp = backup === null || backup.state === 'verified' || isTestedLiveCopy(unprotected);
  if (!isGated || !isBackedUp || failover?.state === 'unknown' || unprotected.some(isSuspect)) return 1;
  return unprotected.some(isHarmful) ? 2 : 0;
}
