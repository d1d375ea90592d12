import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, chmodSync, constants, copyFileSync, existsSync, mkdirSync, openSync, renameSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeSteps, type Step } from './steps.ts';

const PROGRAM = fileURLToPath(new URL(`./native/shim-${process.arch}`, import.meta.url));

/** The path of the installed shim, the binary that supervises each container. Null if there is none for this architecture. */
export function installedShim(): string | null {
  return existsSync(PROGRAM) ? PROGRAM : null;
}

let held: string | null = null;

/** Opens the shim and returns a path to the open file, which stays runnable even if an upgrade replaces the installation. */
export function holdShim(path: string): string {
  return `/proc/self/fd/${openSync(path, constants.O_RDONLY)}`;
}

/** Returns an executable path of the shim. If the installed file lost its execute bit, it is copied to `directory`. */
export function runnableShim(directory: string): string {
  if (held !== null) return held;
  const installed = installedShim();
  if (installed === null) throw new Error(`no container shim for the ${process.arch} architecture`);
  try {
    accessSync(installed, constants.X_OK);
    held = holdShim(installed);
    return held;
  } catch {
    const copy = join(directory, 'shim');
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    copyFileSync(installed, `${copy}.tmp`);
    chmodSync(`${copy}.tmp`, 0o700);
    renameSync(`${copy}.tmp`, copy);
    return copy;
  }
}

/**
 * Starts the shim as a detached process, so that it outlives Perdure. `steps` are the instructions for the shim to run.
 * They are sent through a pipe, because other users could read arguments or environment variables.
 * @throws RuntimeError if the steps cannot be encoded
 */
export function startShim(
  path: string,
  steps: readonly Step[],
  directory: string,
): { readonly child: ChildProcess; readonly channel: Socket } {
  const configuration = encodeSteps(steps);
  const child = spawn(path, ['run'], {
    argv0: PROGRAM,
    cwd: directory,
    env: {},
    detached: true,
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  const channel = child.stdio[3] as Socket;
  child.on('error', () => undefined);
  channel.on('error', () => undefined);
  channel.write(configuration);
  return { child, channel };
}
