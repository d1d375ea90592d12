import type { Command } from 'commander';
import { systemClock } from '../base/clock.ts';
import type { OperationContext } from '../operations/base/context.ts';
import { shellQuote } from '../operations/base/text.ts';
import { isHarm } from '../operations/base/warning.ts';
import { isDataDirNamed } from './common.ts';
import { recordHarm } from './harms.ts';
import { withHeartbeat } from './heartbeat.ts';
import { printable, UserError } from './output.ts';
import { ProgressDisplay } from './progress-display.ts';
import { type ReachOptions, reach } from './reach.ts';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Connects to the cluster selected by `options`, and runs an operation there while showing its progress. */
export async function operate<T>(
  options: ReachOptions & { readonly minorSteps?: ReadonlySet<string> | undefined },
  command: Command,
  run: (context: OperationContext, defaultNamespace: string, endProgress: () => void, kubectl: string) => Promise<T>,
): Promise<T> {
  const { client, connection, kubectl } = await reach({ ...options, dataDirNamed: isDataDirNamed(command) });
  return withProgress(
    (context, end) => run({ ...context, client }, connection.namespace, end, kubectl),
    options.minorSteps,
  ).finally(() => client.close());
}

/**
 * Shows an operation's progress on stderr. The first signal cancels the operation and lets it clean up. A second signal
 * ends the process.
 */
export async function withProgress<T>(
  run: (context: Omit<OperationContext, 'client'>, endProgress: () => void) => Promise<T>,
  minorSteps?: ReadonlySet<string>,
): Promise<T> {
  const { stderr } = process;
  stderr.on('error', () => {});
  const columns = stderr.isTTY && process.env.TERM !== 'dumb' ? stderr.columns || 80 : null;
  const display = new ProgressDisplay((text) => stderr.write(text), systemClock, columns, minorSteps);
  const cancelled = new AbortController();
  const stopListening = (): void => {
    for (const signal of SIGNALS) process.off(signal, cancel);
  };
  const cancel = (): void => {
    stopListening();
    display.show({
      kind: 'warning',
      category: 'unfinished',
      message: 'interrupted; cleaning up. A second Ctrl-C leaves that to the next run',
    });
    cancelled.abort(new UserError('interrupted'));
  };
  for (const signal of SIGNALS) process.on(signal, cancel);
  const onProgress = withHeartbeat((progress) => {
    if (progress.kind === 'warning' && isHarm(progress.category)) recordHarm(progress.message);
    display.show(progress);
  });
  try {
    return await run({ signal: cancelled.signal, onProgress }, () => display.end());
  } catch (error) {
    display.fail();
    throw error;
  } finally {
    stopListening();
    display.end();
  }
}

/** Points a command that ends the line at the user's cluster, so that pasting it cannot change another. */
export function withCluster(
  line: string,
  { context, kubeconfig }: Pick<ReachOptions, 'context' | 'kubeconfig'>,
): string {
  if (!/(^|\s)perdure \w.* -n [a-z0-9-]+$/.test(line)) return line;
  const flags = Object.entries({ context, kubeconfig }).map(([flag, value]) =>
    value ? ` --${flag} ${shellQuote(value)}` : '',
  );
  return line + flags.join('');
}

/** Prints `result` as JSON if the user passed `-o json`. Otherwise prints `lines`. */
export function printResult(options: ReachOptions, result: object, lines: readonly string[]): void {
  const text = lines.map((line) => printable(withCluster(line, options))).join('\n');
  process.stdout.write(`${options.output === 'json' ? JSON.stringify(result) : text}\n`);
}
