// Handlers for the API errors that a read expects.
import { isStatus, StatusError } from '../../schema/status.ts';

/** Whether an error is a 404. This checks the status code, because the 404 for an unknown kind has no `reason`. */
export const isMissing = (error: unknown): boolean => error instanceof StatusError && error.code === 404;

export const nullIfMissing = (error: unknown): null => {
  if (isMissing(error)) return null;
  throw error;
};

export function unlessForbidden(error: unknown): null {
  if (isStatus(error, 'Forbidden')) return null;
  throw error;
}
