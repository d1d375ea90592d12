import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import etcdSave from '../etcd/save.sh?raw' with { type: 'text' };
import redisHarm from '../redis/harm.sh?raw' with { type: 'text' };
import { FREE_MEMORY } from './budget.ts';
import { compact, WATCHDOG } from './script.ts';

const SHELLS = [['/bin/sh'], ['/bin/bash', '--posix'], ['/bin/busybox', 'sh']].filter(([path]) => existsSync(path));
const QUICK_ROUNDS = 'sleep() { :; }';

describe.skipIf(process.platform !== 'linux').for(SHELLS)('the watchdog in %s', ([program, ...flags]) => {
  const run = (...scripts: string[]) =>
    spawnSync(program, [...flags, '-ec', compact([WATCHDOG, ...scripts].join('\n'))], {
      encoding: 'utf8',
      timeout: 60_000,
    });
  function scratch(): string {
    const directory = mkdtempSync(join(tmpdir(), 'perdure-watchdog-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    return directory;
  }
  /** Sends the output to a pipe that nothing reads. */
  const stall = (): string => `cd ${scratch()}; mkfifo pipe; exec 1<>pipe`;

  it('passes on the output and the failure of a harmless command', () => {
    const script = 'find_harm() { :; }; save() { echo a; $1; echo b; }';
    expect(run(script, 'watch_output save true')).toMatchObject({ status: 0, stdout: 'a\nb\n', stderr: '' });
    expect(run(script, 'watch_output save false')).toMatchObject({ status: 1, stdout: 'a\n' });
  });

  it.for([
    ['[ $stalled = 0 ] || harm=locks', 'the store was accepting no data and locks'],
    ['false', 'could not be measured'],
  ])('ends a stalled command after: %s', ([check, message]) => {
    expect(run(QUICK_ROUNDS, stall(), `find_harm() { ${check}; }`, 'watch_output yes')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(message),
    });
  });

  it.for([
    [1, 100, 90, false],
    [1, 25, 24, true],
    [1, 100, 60, true],
    [0, 100, 20, false],
    [0, 10, 9, true],
  ])('with stalled=%i, judges a fall of free space from %i to %i percent: %s', ([stalled, previous, now, harms]) => {
    const state = `stalled=${stalled} volume_first=100 volume_free=${previous}; free_bytes() { echo ${now}; }`;
    expect(run(state, 'check_volume; printf %s "$harm"').stdout !== '').toBe(harms);
  });

  it("releases etcd's snapshot file if its volume fills up", () => {
    const data = scratch();
    const etcd = `data=${data}; size() { echo 1; }; etcdctl() { head -c 2000000 /dev/zero >"$3"; }`;
    expect(run(etcd, '{', etcdSave, '} | wc -c').stdout.trim()).toBe('2000000');
    const filling = 'free_bytes() { echo $((20 - rounds)); }';
    expect(run(QUICK_ROUNDS, stall(), etcd, filling, etcdSave).stderr).toContain('was filling up');
    expect(readdirSync(data)).toEqual([]);
  });

  it("gives up before Redis's memory runs out", () => {
    const script =
      'note_room; find_harm; echo "[$harm]"; memory_first=$((memory_first * 100)); find_harm; echo "$harm"';
    expect(run(FREE_MEMORY, redisHarm, 'stalled=0', script).stdout).toMatch(/^\[\]\nRedis was running out of memory/);
  });

  it.for([
    ['no', 200, ':', 1],
    ['no', 200, 'echo compressed >dump.rdb', 0],
    ['no', 50, ':', 0],
    ['yes', 200, ':', 0],
  ])('checks the room for an RDB file: diskless %s, %i percent, after %s', ([diskless, bytes, before, status]) => {
    const redis = `cd ${scratch()}; directory=. volume_free=100; cli() { :; }; setting() { echo ${diskless}; }; field() { echo ${bytes}; }`;
    expect(run(redisHarm, redis, before, 'require_room_for_file').status).toBe(status);
  });
});
