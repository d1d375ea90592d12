import type { Outcome } from './contents.ts';

/** How databases and their clients report that they lack a resource. */
const SHORTAGES = [
  /too many (clients|connections)|remaining connection slots|max number of clients/i,
  /out of (shared )?memory|cannot allocate memory|no space left on device|too many open files/i,
  /lock (wait )?timeout|statement timeout|max_statement_time exceeded|deadlock (detected|found)/i,
];

/**
 * The outcome of a check whose command failed with this message. If the command only lacked a resource, such as a
 * connection or a lock, the error says nothing about the data.
 */
export const outcomeOfError = (message: string): Outcome =>
  SHORTAGES.some((pattern) => pattern.test(message)) && !/corrupt/i.test(message)
    ? { result: 'unknown', incomplete: true, detail: `the check could not run: ${message}` }
    : { result: 'failed', detail: message };
