import { type Clock, foregroundClock } from '../../base/clock.ts';
import { type Random, systemRandom } from '../../base/random.ts';
import type { Client } from '../../client/client.ts';
import type { PodExec, PodLogs } from '../../client/exec.ts';
import type { Reason } from './reason.ts';
import { type HarmKind, isHarm, type WarningKind } from './warning.ts';

/** What an operation reports while it runs. */
export type Progress =
  /** `step` is a stable name, `description` is for people. */
  | { readonly kind: 'step'; readonly step: string; readonly description: string }
  /** How much data the current step has moved. Until the transfer ends, `heldBy` is why no more would move. */
  | { readonly kind: 'bytes'; readonly bytes: number; readonly totalBytes?: number; readonly heldBy?: string }
  /** What the current step is waiting for. */
  | { readonly kind: 'waiting'; readonly reason: string }
  /** A fact about the run that asks nothing of the reader. */
  | { readonly kind: 'note'; readonly message: string }
  /** `reason` is a stable code. Only warnings about the fate of data have one. */
  | {
      readonly kind: 'warning';
      readonly category: WarningKind | HarmKind;
      readonly message: string;
      readonly reason?: string;
    };

/** An operation has passed its last check, and still holds these journals. */
export interface Completion {
  readonly locks: readonly {
    readonly operation: string;
    readonly namespace: string;
    readonly workload: string;
    readonly token: string;
  }[];
  readonly result: object;
}

/** The Job of `--in-cluster`, which runs an operation again if its process is killed. */
interface Job {
  /** The journal that this run finds is its own, however old it is. */
  readonly isRetry: boolean;
  /** Called before the journals are released, because a run that finds none would start over. */
  complete(completion: Completion): Promise<unknown>;
}

/** What every function of `perdure/operations` takes. */
export interface OperationContext {
  readonly client: Client & PodExec & Partial<PodLogs>;
  /** Default: real time. */
  readonly clock?: Clock | undefined;
  /** Default: the operating system's random source. */
  readonly random?: Random | undefined;
  /** Cancels the operation: it cleans up, then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: Progress) => void) | undefined;
  /** Internal. */
  readonly job?: Job | undefined;
  /** Internal. */
  readonly isOperator?: boolean | undefined;
}

/** A refusal or failure whose message is for the user: what failed, then what to do. */
export class OperationError extends Error {}

export type TransferMode = 'auto' | 'direct' | 'api-server';

export interface TransferOptions {
  /**
   * How data travels between a pod and a store or another node. `auto`, the default, sends 64 MiB or more directly, and
   * `direct` any amount. Both fall back to the API server if there is no direct path.
   */
  readonly transfer?: TransferMode | undefined;
  /**
   * The image of the pods that copy data. It needs `sh`, and:
   * - restic, if the store is a restic repository that pods can reach. Default: `restic/restic`.
   * - otherwise GNU tar, and Node.js for direct transfers. Default: `node:22-slim` for those, else `debian:12-slim`.
   */
  readonly moverImage?: string | undefined;
}

/** The way that a pod's data took. Transfers that are too small for the direct path are not listed. */
export interface TransferPath {
  readonly pod: string;
  readonly path: 'direct' | 'api-server';
  /** Why the direct path was not used. */
  readonly reason?: string;
}

export interface HelperPlace {
  readonly namespace: string;
  readonly pod: string;
}

/** A context with its defaults filled in, for one call. */
export interface Context extends TransferOptions {
  readonly transfers: TransferPath[];
  readonly job?: Job | undefined;
  readonly client: Client & PodExec & Partial<PodLogs>;
  readonly clock: Clock;
  readonly random: Random;
  readonly signal: AbortSignal;
  /** The caller's own signal. Clean-up goes on after it, but waits only for what is quick. */
  readonly interrupt?: AbortSignal | undefined;
  /** Every message that has been passed to `warn` or `harm`. */
  readonly warnings: readonly string[];
  /** Every message that has been passed to `harm`. */
  readonly harms: readonly string[];
  /** The IDs of the risks that the user has accepted for this call (custody/risks.ts). */
  readonly accepted?: readonly string[];
  /** Whether this call may add an ephemeral container to a member that has no shell (members/lent-shell). */
  readonly lendsShell?: boolean | undefined;
  /** The UIDs of the pods that were given more time in vain. Without it, none is given any (members/patience.ts). */
  readonly hanging?: Set<string> | undefined;
  /** Runs a command in a helper pod, and aborts its signal if it stalls (workload/pods/stall-watch.ts). */
  watchHelper?<T>(place: HelperPlace, command: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** True if the operator makes this call. */
  readonly isOperator?: boolean | undefined;
  /** Whether this call holds its operation's lock (custody/journal.ts). */
  holdsLock?(): boolean;
  report(progress: Progress): void;
  /** Reports a fact that asks nothing of the reader. */
  note(message: string): void;
  warn(kind: WarningKind, warning: string | Reason): void;
  /** Reports a harm that could not be known before something had changed. The command then exits with 2. */
  harm(kind: HarmKind, harm: string | Reason): void;
}

/** The parts of a context through which code talks to the user. */
export type Messages = Pick<Context, 'note' | 'warn' | 'harm'>;

/** Spread this over a context whose work is only a trial, so that it tells the user nothing. */
export const SILENT: Messages = { note() {}, warn() {}, harm() {} };

export function contextOf(
  { client, clock, random, signal, onProgress, job, isOperator }: OperationContext,
  { transfer, moverImage }: TransferOptions = {},
): Context {
  const warnings: string[] = [];
  const harms: string[] = [];
  const notes = new Set<string>();
  const report = onProgress ?? ((): void => {});
  const tell = (category: WarningKind | HarmKind, text: string | Reason, lists: string[][]): void => {
    const { message, reason } = typeof text === 'string' ? { message: text, reason: undefined } : text;
    const lacking = lists.filter((list) => !list.includes(message));
    if (lacking.length === 0) return;
    for (const list of lacking) list.push(message);
    report({ kind: 'warning', category, message, ...(reason && { reason }) });
  };
  return {
    client,
    clock: clock ?? foregroundClock,
    random: random ?? systemRandom,
    signal: signal ?? new AbortController().signal,
    interrupt: signal,
    transfer,
    moverImage,
    transfers: [],
    hanging: new Set(),
    job,
    isOperator,
    warnings,
    harms,
    report,
    note(message) {
      if (!notes.has(message)) report({ kind: 'note', message });
      notes.add(message);
    },
    warn: (kind, warning) => tell(kind, warning, [warnings]),
    harm: (kind, harm) => tell(kind, harm, [warnings, harms]),
  };
}

/** Passes on a warning or harm from an operation that runs within another. */
export function forward(context: Messages, { category, message }: Progress & { kind: 'warning' }): void {
  if (isHarm(category)) context.harm(category, message);
  else context.warn(category, message);
}

/** The `transfers` field of an operation's result. */
export const transfersOf = ({ transfers }: Context): { readonly transfers?: readonly TransferPath[] } =>
  transfers.length === 0 ? {} : { transfers };

/** Returns a context that may lend members a shell. Dry runs and commands that only read must not. */
export const lending = (context: Context, lendsShell = true): Context => ({ ...context, lendsShell });

/** Returns a context that ignores cancellation. Use it for work that must finish, such as cleaning up. */
export const uncancellable = (context: Context): Context => ({
  ...context,
  signal: new AbortController().signal,
  hanging: context.interrupt?.aborted ? undefined : context.hanging,
});

/** Waits, and rejects as soon as the operation is cancelled. */
export function pause({ clock, signal }: Pick<Context, 'clock' | 'signal'>, delayMs: number): Promise<void> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const abort = (): void => {
      timer.cancel();
      reject(signal.reason);
    };
    const timer = clock.setTimer(delayMs, () => {
      signal.removeEventListener('abort', abort);
      resolve();
    });
    signal.addEventListener('abort', abort, { once: true });
  });
}

/** Returns a `catch` handler that prefixes an error with what failed. A cancellation passes unchanged. */
export const failedTo =
  ({ signal }: Pick<Context, 'signal'>, what: string) =>
  (error: unknown): never => {
    signal.throwIfAborted();
    throw new OperationError(`${what}: ${(error as Error).message}`, { cause: error });
  };

/**
 * Waits for `work`, but rejects as soon as the operation is cancelled. Cancellation does not stop `work`, which runs on
 * until it finishes or times out. Callers must therefore pass only read-only work.
 */
export function unlessCancelled<T>(signal: AbortSignal, work: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

export interface PlannedStep {
  /** A stable, machine-readable name. */
  readonly name: string;
  readonly description: string;
}
