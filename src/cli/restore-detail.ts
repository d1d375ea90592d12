// What `restore` prints only on request.
import type { OutputFormat } from './output.ts';

interface DetailOptions {
  readonly output: OutputFormat;
  readonly verbose?: boolean | undefined;
  readonly reportFile?: string | undefined;
}

/**
 * Steps that prepare or verify, or are parts of a larger step. None of them stops a workload or replaces its data. A
 * step that is not listed is always shown.
 */
const MINOR_STEPS: ReadonlySet<string> = new Set([
  ...['open-store', 'checksum', 'fit', 'prepare', 'isolate', 'start-loader', 'load-volume', 'compare-volume'],
  ...['transfer', 'check-files', 'quiet', 'check-members'],
  // The parts of a safety copy, and of shipping the rest of the log.
  ...['find-leader', 'inventory', 'count', 'start-mover', 'snapshot', 'copy', 'copy-volume', 'read-back'],
]);

/** A run for a program, such as the Job of a BackupSchedule, keeps a full log because it cannot be asked for later. */
export const isVerbose = ({ verbose, output, reportFile }: DetailOptions): boolean =>
  verbose === true || output === 'json' || reportFile !== undefined;

export const minorStepsOf = (options: DetailOptions): ReadonlySet<string> | undefined =>
  isVerbose(options) ? undefined : MINOR_STEPS;
