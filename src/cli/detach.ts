import { spawn } from 'node:child_process';
import type { DataDirectory } from '../cluster/data-directory.ts';
import { UserError } from './output.ts';

/** A message from the background process to the command that started it. */
interface Message {
  readonly print?: string;
  readonly ready?: boolean;
  /** An error message. After sending it, the background process may either exit or keep running. */
  readonly failed?: string;
}

/**
 * Reruns this command in the background, without `--detach`. Shows the background process's progress until it is ready.
 * Later output goes to the log in the data directory.
 */
export async function startDetached(directory: DataDirectory): Promise<void> {
  const log = directory.openLog();
  const args = process.argv.slice(1).filter((argument) => argument !== '--detach');
  const child = spawn(process.execPath, args, {
    detached: true,
    windowsHide: true,
    stdio: ['inherit', log, log, 'ipc'],
    env: { ...process.env, ...(process.stdout.isTTY === true ? { PERDURE_TERMINAL: '1' } : {}) },
  });
  await new Promise<void>((resolve, reject) => {
    child.on('message', ({ print, ready, failed }: Message) => {
      if (print !== undefined) process.stdout.write(print);
      if (ready === true) resolve();
      if (failed !== undefined) reject(new UserError(failed));
    });
    child.once('exit', (code) =>
      reject(new UserError(`the cluster failed to start (exit status ${code}). See ${directory.log}.`)),
    );
  });
  if (child.connected) child.disconnect();
  child.unref();
}
