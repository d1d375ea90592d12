import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { runnableShim } from './shim.ts';
import { encodeSteps, type Step } from './steps.ts';

/**
 * Runs the shim (Perdure's native helper) synchronously with these steps, on the host and outside any container. Throws
 * with the shim's error message.
 */
export function carryOut(shim: string, steps: readonly Step[]): void {
  const input = encodeSteps([...steps, ['done']]);
  const { status, stderr, error } = spawnSync(shim, ['try'], { input, env: {}, stdio: 'pipe' });
  if (status !== 0) throw error ?? new Error(stderr.toString().trim() || `exit code ${status}`);
}

/** Tests shim steps. Returns null if they succeed, or else the error message. */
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

/** Runs shim steps asynchronously. The caller must write any input that the steps read, and close stdin. */
export function begin(
  shim: string,
  steps: readonly Step[],
): { readonly child: ChildProcess & { readonly stdin: Writable }; readonly ended: Promise<void> } {
  const child = spawn(shim, ['try'], { env: {}, stdio: ['pipe', 'ignore', 'pipe'] });
  let output = '';
  child.stderr.on('data', (text) => {
    output += text;
  });
  const ended = new Promise<void>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) =>
      code === 0 ? resolve() : reject(new Error(output.trim() || `the helper exited with ${signal ?? code}`)),
    );
  });
  ended.catch(() => undefined);
  // The shim may exit before reading all its input. Its exit status reports the cause.
  child.stdin.on('error', () => undefined);
  child.stdin.write(encodeSteps([...steps, ['done']]));
  return { child, ended };
}

/**
 * Returns a path from which the shim can be run. If the installed file is not executable, this is a temporary copy.
 * Always call `giveBack` afterwards to clean up.
 */
export function borrowShim(): { readonly shim: string; readonly giveBack: () => void } {
  const own = mkdtempSync(join(tmpdir(), 'perdure-shim-'));
  return { shim: runnableShim(own), giveBack: () => rmSync(own, { recursive: true, force: true }) };
}
