import { leave } from '../store/backends/leave.ts';
import type { Output } from './output.ts';

/**
 * The signals that stop the cluster. SIGHUP is included because systemd sends it right after SIGTERM when a login
 * session ends. An unhandled SIGHUP would kill the process during shutdown.
 */
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
/**
 * A SIGINT within this time of the first signal does not count as a second Ctrl-C. Under `npm start` or `npx`, a single
 * Ctrl-C arrives twice: once from the terminal, and once forwarded by the parent process.
 */
const SAME_KEYPRESS_MS = 500;

/**
 * Decides how to respond to a signal. `sinceFirstMs` is the time since the first signal, or null for the first signal
 * itself. A second Ctrl-C exits without waiting for the pods. Other repeated signals are ignored, because a service
 * manager may send its signal more than once.
 */
export function responseTo(
  signal: (typeof SIGNALS)[number],
  sinceFirstMs: number | null,
): 'stop' | 'ignore' | 'abandon' {
  if (sinceFirstMs === null) return 'stop';
  return signal === 'SIGINT' && sinceFirstMs >= SAME_KEYPRESS_MS ? 'abandon' : 'ignore';
}

interface Shutdown {
  /** Whether a signal has arrived. The process then exits as soon as the cluster has stopped. */
  isStopping(): boolean;
  /** Stops the cluster, unless it is already stopping. */
  stop(): Promise<void>;
}

/**
 * Stops the cluster on a signal, and exits. If the cluster is still starting, waits for startup to finish, so that any
 * pods already started are stopped too.
 */
export function stopOnSignals(starting: Promise<{ stop(): Promise<void> }>, graceMs: number, output: Output): Shutdown {
  let firstAt: number | null = null;
  let stopping: Promise<void> | null = null;
  const stop = (): Promise<void> => {
    stopping ??= starting.then((cluster) => cluster.stop());
    return stopping;
  };
  const onSignal = (signal: (typeof SIGNALS)[number]): void => {
    const now = performance.now();
    const response = responseTo(signal, firstAt === null ? null : now - firstAt);
    // Exit without waiting for the pods. The next `perdure up` adopts any that are still running.
    if (response === 'abandon') leave(130);
    if (response !== 'stop') return;
    firstAt = now;
    output.line(
      `Stopping. Pods get their grace period, up to ${graceMs / 1000} s. Press Ctrl-C again to leave them running.`,
    );
    stop().then(
      () => {
        output.step('Stopped', performance.now() - now);
        leave(0);
      },
      (error: Error) => {
        process.stderr.write(`perdure: failed to stop: ${error.message}\n`);
        leave(1);
      },
    );
  };
  for (const signal of SIGNALS) process.on(signal, onSignal);
  return { isStopping: () => firstAt !== null, stop };
}
