import { parsedObject } from '../../../base/json.ts';

const STDERR_LINES = 8;

/** Returns the last distinct lines of restic's stderr. Lines in JSON are reduced to their error message. */
export function resticErrors(stderr: string): string {
  const lines = stderr.split('\n').flatMap((line) => {
    const { message, error, item } =
      parsedObject<{ message: string; error: { message?: string }; item: string }>(line) ?? {};
    return (message ?? (error ? `${item}: ${error.message ?? 'error'}` : line)).trim() || [];
  });
  return [...new Set(lines)].slice(-STDERR_LINES).join('\n');
}

/** Escapes the glob characters in a path, so that as a restic pattern it matches only that path. */
export const resticPattern = (path: string): string => path.replace(/[\\*?[]/g, '\\$&');

/**
 * An extended regular expression for the line that restic prints when it retries a write to a full store. Callers stop
 * restic when they see this line, because it would keep retrying for 15 minutes.
 */
export const RETRIES_FULL_STORE =
  'retrying.*(no space left|quota|insufficient storage|storage.?full|free drive threshold)';
