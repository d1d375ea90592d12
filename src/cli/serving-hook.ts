// `--on-serving`: the user's command that points clients at a database in another cluster.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Option } from 'commander';
import type { ReachOptions } from './reach.ts';

const TIMEOUT_MS = 5 * 60_000;

export const servingOption = (condition: string): Option =>
  new Option(
    '--on-serving <command>',
    `${condition}a shell command to run on this host as soon as the database serves, such as one that changes DNS`,
  );

/** Its output goes to stderr, so that it stays out of the result. */
export function servingHookOf(line: string | undefined, { context = '' }: Pick<ReachOptions, 'context'>) {
  if (line === undefined) return undefined;
  return async (): Promise<void> => {
    const env = { ...process.env, PERDURE_CONTEXT: context };
    const child = spawn(line, { shell: true, env, stdio: ['ignore', 2, 2], timeout: TIMEOUT_MS });
    const [code, signal] = await once(child, 'exit');
    if (code !== 0) throw new Error(signal ? `it was ended by ${signal}` : `it exited with ${code}`);
  };
}
