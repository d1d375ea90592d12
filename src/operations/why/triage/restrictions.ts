// Decides which accounts must not be tried, because a failed login could lock them or would prove nothing.
import type { ClientDriver, Restriction } from '../../databases/client-driver.ts';
import { DELAYED, type Verdict } from './attempts.ts';
import type { Login } from './logins.ts';

export interface AccountFacts {
  /** The output of the driver's `restrictions`. Undefined if it is not known. */
  readonly restrictions: string | undefined;
  /** The error of Perdure's own query, if it used the administrator's password that the Secret holds now. */
  readonly adminError: string | undefined;
}

export const isRestricted = (restrictions: string, restriction: Restriction, user: string): boolean =>
  restrictions.split('\n').some((line) => line === `${restriction} *` || line === `${restriction} ${user}`);

/** Returns what stands for the result of a login that must not be tried. `isClients` means that a pod uses it. */
export function excuseFor(
  driver: ClientDriver,
  { restrictions, adminError }: AccountFacts,
  { user, isAdmin }: Login,
  isClients: boolean,
): Verdict | undefined {
  if (driver.restrictions === undefined) return undefined;
  if (restrictions === undefined) {
    const message = isAdmin ? adminError?.split('\n').find((line) => driver.errors.rejected.test(line)) : undefined;
    return message === undefined
      ? { kind: 'unknown', message: 'the server did not say whether failed logins lock an account' }
      : { kind: 'rejected', message };
  }
  const has = (restriction: Restriction): boolean => isRestricted(restrictions, restriction, user);
  if (has('delayed')) return DELAYED;
  if (has('lockable')) return { kind: 'unknown', message: 'failed logins can lock the account' };
  if (has('local') && !isClients)
    return { kind: 'unknown', message: 'the account is only for certain hosts or certificates' };
  return undefined;
}
