import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { runnableShim } from './shim.ts';
import { encodeSteps, type Step } from './steps.ts';

/** Has the shim do something on the machine itself, outside of containers. Throws Error with what it complains of. */
export function carryOut(shim: string, steps: readonly Step[]): void {
  const input = encodeSteps([...steps, ['done']]);
  const { status, stderr, error } = spawnSync(shim, ['try'], { input, env: {}, stdio: 'pipe' });
  if (status !== 0) throw error ?? new Error(stderr.toString().trim() || `exit code ${status}`);
}

/** Whether the shim can do something here; null: it can, or else why not. */
export function tryOut(steps: readonly Step[]): string | null {
  const { shim, giveBack } = borrowShim();
  try {
    carryOut(shim, steps);
    return null;
  } catch (error) {
    return (error as Error).message;
  } finally {
    giveBack();
  }
}

/** Has the shim do something while we go on; what the steps read is for the caller to write, and to end. */
export function begin(
  shim: string,
  steps: readonly Step[],
): { readonly child: ChildProcess & { readonly stdin: Writable }; readonly ended: Promise<void> } {
  const child = spawn(shim, ['try'], { env: {}, stdio: ['pipe', 'ignore', 'pipe'] });
  let said = '';
  child.stderr.on('data', (text) => {
    said += text;
  });
  const ended = new Promise<void>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) =>
      code === 0 ? resolve() : reject(new Error(said.trim() || `the helper exited with ${signal ?? code}`)),
    );
  });
  ended.catch(() => undefined);
  // It may end before it has read everything; how it ended says why.
  child.stdin.on('error', () => undefined);
  child.stdin.write(encodeSteps([...steps, ['done']]));
  return { child, ended };
}

/** A shim for whoever has no folder to keep one in. */
export function borrowShim(): { readonly shim: string; readonly giveBack: () => void } {
  const own = mkdtempSync(join(tmpdir(), 'perdure-shim-'));
  return { shim: runnableShim(own), giveBack: () => rmSync(own, { recursive: true, force: true }) };
}
