import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { activityCommand, activityIn, hasAdvanced } from './activity.ts';

it.each([
  ['nothing', 'task 7 S 10 1000 10\ndisk 8:0 5', false],
  ['a polling script', 'task 7 S 14 3000 160\ntask 9 S 0 4000 1\ndisk 8:0 5', false],
  ["others' use of its disk", 'task 7 T 10 1000 10\ndisk 8:0 900', false],
  ['a stalled disk', 'task 7 D 10 1000 10\ndisk 8:0 5', false],
  ['a long sync', 'task 7 D 10 1000 10\ndisk 8:0 6', true],
  ['computing', 'task 7 R 90 1000 10', true],
  ['a slow copy', 'task 7 S 10 90000 12', true],
  ['deleting files over a network', 'task 7 D 12 1000 3000', true],
  ['a new process at work', 'task 8 S 0 90000 0', true],
])('judges %s', (_, now, expected) => {
  expect(hasAdvanced(activityIn('task 7 S 10 1000 10\ndisk 8:0 5'), activityIn(now))).toBe(expected);
});

it.for([
  ['an empty flush', '4328 101 296450 2973 34887 16433 1270483 73293 0 57232 121442 289 0 2899312 591 18214 44583', 0],
  ['a read', '4329 101 296458 2974 34886 16433 1270483 73293 0 57232 121442 289 0 2899312 591 18213 44583', 0],
  ['a write', '4328 101 296450 2973 34887 16433 1270491 73294 0 57232 121442 289 0 2899312 591 18213 44583', 8],
] as const)('counts the sectors that %s writes', ([, counters, sectors], { onTestFinished }) => {
  const proc = mkdtempSync(join(tmpdir(), 'perdure-proc-'));
  onTestFinished(() => rmSync(proc, { recursive: true }));
  mkdirSync(join(proc, 'self'));
  writeFileSync(join(proc, 'self/mountinfo'), '90 80 7:19 / /data rw - ext4 /dev/loop19 rw\n');
  const [program, ...args] = activityCommand(['/data']).map((word) => word.replaceAll('/proc/', `${proc}/`));
  const writtenWith = (line: string) => {
    writeFileSync(join(proc, 'diskstats'), `   7      19 loop19 ${line}\n`);
    return activityIn(execFileSync(program, args, { encoding: 'utf8' })).written;
  };
  const before = '4328 101 296450 2973 34886 16433 1270483 73293 0 57232 121442 289 0 2899312 591 18213 44583';
  expect(writtenWith(counters) - writtenWith(before)).toBe(sectors);
});

it.runIf(process.platform === 'linux')('reads the counters of a real process', () => {
  const [program, ...args] = activityCommand(['/']);
  const own = () => activityIn(execFileSync(program, args, { encoding: 'utf8' })).tasks.get(`${process.pid}`);
  const before = own();
  writeFileSync('/dev/null', Buffer.alloc(2 ** 20));
  const after = own();
  expect(after.bytes - before.bytes).toBeGreaterThanOrEqual(2 ** 20);
  expect(after.waits).toBeGreaterThan(before.waits);
  expect(after.ticks).toBeGreaterThan(0);
});
