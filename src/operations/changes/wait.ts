import { humanDuration } from '../../base/time.ts';
import { StatusError } from '../../schema/status.ts';
import { OperationError, pause } from '../base/context.ts';
import { limitWhileStopped, STALL_MS, watchingHelpers } from '../workload/pods/stall-watch.ts';
import type { Run } from './change.ts';

const TIMEOUT_MS = 15 * 60_000;
const [FIRST_PAUSE_MS, LONGEST_PAUSE_MS] = [100, 3000];

export const timeoutOf = ({ options }: { readonly options: Pick<Run['options'], 'timeoutMs'> }): number =>
  options.timeoutMs ?? TIMEOUT_MS;

const isTransient = (error: unknown): boolean =>
  error instanceof StatusError
    ? error.code >= 500 || [409, 429].includes(error.code)
    : typeof (error as NodeJS.ErrnoException).code === 'string';

/**
 * Calls `obstacle` until it returns null. Any text that it returns is shown as the reason for waiting.
 * @throws OperationError when time is up
 */
export async function waitUntil(
  { context, options }: Pick<Run, 'context'> & { readonly options: Pick<Run['options'], 'timeoutMs'> },
  what: string,
  obstacle: () => Promise<string | null>,
  withinMs = timeoutOf({ options }),
): Promise<void> {
  const began = context.clock.monotonic();
  for (let shown = ''; ; ) {
    const reason = await obstacle().catch((error: Error) =>
      isTransient(error) ? error.message : Promise.reject(error),
    );
    if (reason === null) return;
    const waitedMs = context.clock.monotonic() - began;
    if (waitedMs > withinMs)
      throw new OperationError(`timed out after ${humanDuration(withinMs)} waiting until ${what}: ${reason}`);
    if (reason !== shown) context.report({ kind: 'waiting', reason });
    shown = reason;
    await pause(context, Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS + waitedMs / 10));
  }
}

/** Returns the run for helper pods that a stopped member may have to wait for. */
export function withStallLimit<Own extends Run>(run: Own): Own {
  const { journal, options } = run;
  const isMemberDown = (): boolean => (journal.state.disruption ?? journal.state.replacement) !== undefined;
  const limitOf = (): number =>
    isMemberDown() ? limitWhileStopped(options.timeoutMs) : Math.max(STALL_MS, options.timeoutMs ?? 0);
  return { ...run, context: watchingHelpers(run.context, limitOf) };
}
