// Runs the built `perdure` command.
import { join } from 'node:path';
import { root } from './paths.ts';
import { type Running, type RunOptions, start, stdoutOf } from './process.ts';

export const PERDURE_BIN = join(root, 'bin/perdure');
/** A backup beside a hanging member waits for several timeouts, and the trouble matrix sets them to 90 s. */
const BACKUP_TIMEOUT_MS = 600_000;

interface CliOptions extends RunOptions {
  /** A command that runs its arguments, such as `nsenter …`. */
  readonly enter?: readonly string[];
  /** A module that Node.js loads first, relative to the checkout. */
  readonly preload?: string | undefined;
}

export function startCli(args: readonly string[], { enter = [], preload, ...options }: CliOptions = {}): Running {
  const flags = preload ? ['--import', join(root, preload)] : [];
  return start([...enter, process.execPath, ...flags, PERDURE_BIN, ...args], options);
}

/** The output of a command that must succeed. PERDURE_IMITATE runs it as on another platform. */
export function perdure(...args: readonly string[]): Promise<string> {
  const preload = process.env.PERDURE_IMITATE && 'tests/platforms/imitate.mjs';
  return stdoutOf(startCli(args, { preload, timeoutMs: args[0] === 'backup' ? BACKUP_TIMEOUT_MS : 0 }));
}

/** The JSON result of a command that must finish, and exit with 2 because it has found a harm. */
export const harmed = (running: Promise<unknown>) =>
  running.then(
    () => Promise.reject(new Error('it exited with 0, not with 2')),
    (error) => (error.code === 2 ? JSON.parse(error.stdout) : Promise.reject(error)),
  );
