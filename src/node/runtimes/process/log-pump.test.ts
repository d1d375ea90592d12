import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ManualClock } from '../../../client/testing/manual-clock.ts';
import { LogPump } from './log-pump.ts';

let root = '';
let mounted = false;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'perdure-logs-'));
  mkdirSync(join(root, 'small'));
  mounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', join(root, 'small')]).status === 0;
});
afterEach(() => {
  if (mounted) spawnSync('umount', [join(root, 'small')]);
  rmSync(root, { recursive: true, force: true });
});

const canMount = process.getuid?.() === 0;
describe.skipIf(!canMount)(`the log of a container on a full disk${canMount ? '' : ' (needs root)'}`, () => {
  it('goes on where it stopped once there is room, with each line once', async ({ skip }) => {
    skip(!mounted, 'cannot mount a tmpfs');
    const clock = new ManualClock();
    const logPath = join(root, 'small', 'log');
    const pump = () => new LogPump({ directory: root, logPath, positionFile: join(root, 'small', 'at'), clock });
    const first = pump();
    const lines = Array.from({ length: 600 }, (_, i) => `line ${i}`);
    const write = (from: number, to: number) =>
      appendFileSync(
        join(root, 'stdout'),
        lines
          .slice(from, to)
          .map((line) => `${line}\n`)
          .join(''),
      );
    write(0, 10);
    first.drain(false);
    writeFileSync(join(root, 'small', 'ballast'), Buffer.alloc(46_000));
    write(10, 550);
    first.drain(false);
    rmSync(join(root, 'small', 'ballast'));
    write(550, 600);
    // Another Perdure, which knows only what is on disk.
    pump().drain(true);
    const read = readFileSync(logPath, 'utf8').trim().split('\n');
    expect(read.map((line) => line.split(' F ')[1])).toEqual(lines);
  });
});
