import { AccessDenied } from './stores/store.ts';

/**
 * Returns a `catch` handler that turns AccessDenied into the value `otherwise`. Write-only credentials cause that
 * error, because they cannot list the store.
 */
export const unlessDenied =
  <T>(otherwise: T) =>
  (error: unknown): T => {
    if (error instanceof AccessDenied) return otherwise;
    throw error;
  };
