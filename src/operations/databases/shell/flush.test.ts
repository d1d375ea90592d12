import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { compact, FLUSH } from './script.ts';

const SHELLS = [['/bin/sh'], ['/bin/bash', '--posix'], ['/bin/busybox', 'sh']].filter(([path]) => existsSync(path));
/** The pipe `flushed` makes a command wait for the first flush. */
const syncThat = (outcome: string) => `sync() { [ "$2" = /dev/null ] && return; echo >flushed; ${outcome}; }`;

describe.for(SHELLS)('flushing in %s', ([program, ...options]) => {
  function run(sync: string, command: string) {
    const cwd = mkdtempSync(join(tmpdir(), 'perdure-flush-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const script = `set -e; mkfifo flushed; ${sync}\n${compact(FLUSH)}\nflushing ${command}`;
    const { status, stdout, stderr } = spawnSync(program, [...options, '-c', script], {
      cwd,
      input: 'data',
      encoding: 'utf8',
      timeout: 20_000,
    });
    return { status, stdout, stderr };
  }

  it('flushes while the command runs, and leaves it its input', () => {
    expect(run(syncThat(':'), 'cat - flushed')).toEqual({ status: 0, stdout: 'data\n', stderr: '' });
  });

  it('fails if a flush fails while the command ends', () => {
    const failure = { status: 1, stderr: expect.stringContaining('could not be written') };
    expect(run(syncThat('return 1'), 'cat flushed')).toMatchObject(failure);
  });

  it("returns the command's status, also if sync has no -f", () => {
    for (const sync of [syncThat(':'), 'sync() { return 1; }'])
      expect([0, 3].map((status) => run(sync, `sh -c 'exit ${status}'`).status)).toEqual([0, 3]);
  });
});
