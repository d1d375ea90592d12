import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Environment } from '../../../client/http-proxy-url.ts';
import { OperationError } from '../../base/context.ts';
import { credentialsFor } from './restic-access.ts';
import { RETRIES_FULL_STORE, resticErrors } from './restic-output.ts';

/** restic exited with an error. */
export class ResticFailed extends Error {
  readonly status: number | null;
  /** restic could not write its lock file. */
  readonly cannotLock: boolean;

  constructor(status: number | null, stderr: string) {
    super(`restic: ${resticErrors(stderr) || `it exited with status ${status}`}`);
    this.status = status;
    this.cannotLock = /Save\(<lock\/|unable to create lock/.test(stderr);
  }

  /**
   * Whether restic failed because the repository does not exist. Before 0.17, restic has no distinct exit status for a
   * missing or locked repository, so this getter and `isLocked` fall back to the error message.
   */
  get isMissing(): boolean {
    return this.status === 10 || /unable to open config file.*(no such file|not exist)/s.test(this.message);
  }

  get isLocked(): boolean {
    return this.status === 11 || /repository is already locked/.test(this.message);
  }
}

const RETRIES_READ_ONLY = /Save\(<lock\/.*retrying.*(read-only|denied|forbidden|not permitted|authoriz)/i;

/** Collects restic's stderr. Interrupts restic if the store is full or read-only, as it would retry for minutes. */
async function errorsOf(child: ChildProcessWithoutNullStreams): Promise<string> {
  const isFull = new RegExp(RETRIES_FULL_STORE, 'i');
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stderr })) {
    lines.push(line);
    if ((isFull.test(line) || RETRIES_READ_ONLY.test(line)) && !child.killed) child.kill('SIGINT');
  }
  return lines.join('\n');
}

/**
 * Runs restic, and yields its output. If reading `input` fails, restic is killed before its stdin is closed. Otherwise
 * restic would treat the truncated input as complete, and save it as a snapshot.
 * @throws ResticFailed, or the error of `input`
 */
export async function* restic(
  repository: string,
  env: Environment,
  args: readonly string[],
  input?: AsyncIterable<Buffer>,
  onWarnings?: (stderr: string) => void,
): AsyncGenerator<Buffer> {
  const { RESTIC_REPOSITORY_FILE: _, ...inherited } = env;
  const child = spawn(env.PERDURE_RESTIC || 'restic', args, {
    env: { ...inherited, ...(await credentialsFor(repository, env)), RESTIC_REPOSITORY: repository },
  });
  await once(child, 'spawn').catch((error: Error) => {
    throw new OperationError(`restic cannot be started (${error.message}). Install restic 0.14 or later on the PATH`);
  });
  const closed = once(child, 'close');
  const stderr = errorsOf(child);
  // Ignore write errors. If restic has exited, its exit status reports the cause.
  child.stdin.on('error', () => {});
  const feed = async (): Promise<void> => {
    for await (const chunk of input ?? []) {
      const failed = await new Promise((resolve) => child.stdin.write(chunk, resolve));
      if (failed) return;
    }
    child.stdin.end();
  };
  let inputError: unknown;
  const feeding = feed().catch((error: unknown) => {
    inputError = error;
    child.kill('SIGKILL');
  });
  try {
    yield* child.stdout;
    const [status] = await closed;
    await feeding;
    if (inputError !== undefined) throw inputError;
    if (status !== 0) throw new ResticFailed(status, await stderr);
    onWarnings?.(await stderr);
  } finally {
    child.kill('SIGINT');
  }
}
