import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, chmodSync, constants, copyFileSync, existsSync, mkdirSync, openSync, renameSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { encodeSteps, type Step } from './steps.ts';

const PROGRAM = fileURLToPath(new URL(`./native/shim-${process.arch}`, import.meta.url));

/** The program beside every container, as it was installed; null where there is none for this kind of processor. */
export function installedShim(): string | null {
  return existsSync(PROGRAM) ? PROGRAM : null;
}

let held: string | null = null;

/** The program by a file that stays open: it can be run also when another version has taken the place of this installation. */
export function holdShim(path: string): string {
  return `/proc/self/fd/${openSync(path, constants.O_RDONLY)}`;
}

/** Where it can be run from: a copy in `directory` when the installation lost its mode. */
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
 * Starts the shim, which outlives us. What it is to do goes through a pipe: arguments and environment of a process are for
 * others to read. Throws RuntimeError for steps that can't be told.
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
