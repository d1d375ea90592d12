import { execFile } from 'node:child_process';
import { RuntimeError } from '../runtime.ts';
import { HELPER_ENVIRONMENT } from './support.ts';

/** Runs several ip(8) commands in one process, stopping at the first failure. */
export async function ipBatch(lines: readonly string[], options: readonly string[] = []): Promise<void> {
  await runIp([...options, '-batch', '-'], lines.join('\n'));
}

/** Runs several ip(8) add commands, ignoring "File exists" errors. */
export async function ipEnsure(lines: readonly string[]): Promise<void> {
  try {
    await ipBatch(lines, ['-force']);
  } catch (error) {
    const errors = (error as Error).message.match(/(?<=answers: |Error: ).+$/gm) ?? ['unknown'];
    if (!errors.every((message) => message.startsWith('File exists'))) throw error;
  }
}

/** Runs ip(8) and resolves with its stdout. Throws RuntimeError with its stderr. */
export function runIp(args: readonly string[], input = ''): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile('ip', args, { env: { ...HELPER_ENVIRONMENT } }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new RuntimeError('CreatePodSandboxError', `ip ${args.join(' ')}: ${stderr.trim() || error.message}`));
    });
    // Ignore write errors. If ip(8) exits before reading its input, its exit status reports the cause.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(input);
  });
}
