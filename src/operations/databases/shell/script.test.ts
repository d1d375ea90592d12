import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { shell } from './script.ts';

function run(...scripts: readonly string[]) {
  const [program, ...args] = shell(scripts);
  const { status, stdout } = spawnSync(program!, args, { encoding: 'utf8' });
  return { status, stdout };
}

describe('a profile script', () => {
  it('stops at a failed command after `set -e`', () => {
    expect(run('set -e', 'echo before', 'false', 'echo after')).toEqual({ status: 1, stdout: 'before\n' });
  });

  it('exits with 0 or 1 only', () => {
    expect([0, 1, 2, 141].map((status) => run(`exit ${status}`).status)).toEqual([0, 1, 1, 1]);
  });
});
