import { parseTime } from '../../../base/time.ts';
import type { ContainerStatus } from '../observed.ts';
import type { World } from '../world.ts';
import { runtimeMessage } from './runtime-message.ts';

export type Exit = NonNullable<NonNullable<ContainerStatus['lastState']>['terminated']>;

/** The container's most recent termination. */
export function lastExit(status: ContainerStatus): Exit | null {
  return status.state?.terminated ?? status.lastState?.terminated ?? null;
}

/** The usual meanings of exit codes. The shell uses 126 and 127. A process killed by signal N exits with 128 + N. */
const MEANING: Readonly<Record<number, string>> = {
  126: 'command not executable',
  127: 'command not found',
  134: 'SIGABRT',
  137: 'SIGKILL',
  139: 'SIGSEGV',
  143: 'SIGTERM',
};

export const exitParams = ({ exitCode, reason, message = '' }: Exit, world: World) => ({
  exitCode,
  reason,
  message: world.quoteInline(runtimeMessage(message)),
});

/** Formats a container's exit, as in `exit code 137, SIGKILL: "termination message"`. */
export function exitText({ exitCode, reason, message }: ReturnType<typeof exitParams>): string {
  const meaning = reason === 'OOMKilled' ? reason : MEANING[exitCode];
  return `exit code ${exitCode}${meaning === undefined ? '' : `, ${meaning}`}${message === '' ? '' : `: "${message}"`}`;
}

/** The kubelet resets a container's backoff after it has run this long. */
const BACKOFF_RESET_MS = 600_000;

/**
 * Whether an unready container is in backoff, has terminated, or keeps restarting. The last case needs a recent exit,
 * and at least two restarts over the pod's whole lifetime.
 */
export function isCrashing(status: ContainerStatus, now: number): boolean {
  if (status.ready) return false;
  if (status.state?.terminated !== undefined || status.state?.waiting?.reason === 'CrashLoopBackOff') return true;
  const last = status.lastState?.terminated;
  return status.restartCount >= 2 && last !== undefined && !(now - parseTime(last.finishedAt) > BACKOFF_RESET_MS);
}
