import { expect, it } from 'vitest';
import { ManualClock } from '../client/testing/manual-clock.ts';
import { ProgressDisplay } from './progress-display.ts';

async function shown(columns: number | null): Promise<string> {
  const clock = new ManualClock();
  let text = '';
  const display = new ProgressDisplay((more) => (text += more), clock, columns);
  display.show({ kind: 'step', step: 'load', description: 'load' });
  await clock.advance(5000);
  display.show({ kind: 'bytes', bytes: 50 * 2 ** 20, totalBytes: 2 ** 30, heldBy: 'the test' });
  await clock.advance(5000);
  display.show({ kind: 'warning', message: 'table \u001b[2Jx' });
  display.end();
  await clock.advance(60_000);
  return text;
}

it('names each step once in a log', async () => {
  const status = '  50 MiB of 1 GiB, 5 MiB/s, 3m15s left (10s)';
  expect((await shown(null)).split('\n')).toEqual(['load', status, '! table ?[2Jx', status, '']);
});

it('redraws one line on a terminal, within its width', async () => {
  const [first] = (await shown(20)).split('\n');
  expect(first!.split('\r\u001b[K').slice(-3, -1)).toEqual(['load: 50 MiB of 1 G', 'load: 50 MiB of 1 G']);
});

it('leaves a wait out of the rate', async () => {
  const [clock, lines] = [new ManualClock(), []];
  const display = new ProgressDisplay((line) => lines.push(line), clock, null);
  display.show({ kind: 'step', step: 'move', description: 'move' });
  await clock.advance(8000);
  display.show({ kind: 'waiting', reason: 'copying' });
  display.show({ kind: 'bytes', bytes: 2 ** 21, heldBy: 'the test' });
  await clock.advance(2000);
  expect(lines.at(-1)).toBe('  2 MiB, 1 MiB/s (10s)\n');
});

function brief(columns: number | null) {
  const clock = new ManualClock();
  let text = '';
  const display = new ProgressDisplay((more) => (text += more), clock, columns, new Set(['minor']));
  const step = (name: string): void => display.show({ kind: 'step', step: name, description: name });
  // A terminal keeps only what follows the last erasure of a line.
  const lines = (): string[] => text.split('\n').map((line) => line.split('\r\u001b[K').at(-1)!);
  return { clock, display, step, lines };
}

it.for([null, 80])('omits a quick minor step, but not its warning (columns: %s)', (columns) => {
  const { display, step, lines } = brief(columns);
  step('minor');
  display.show({ kind: 'bytes', bytes: 1 });
  display.show({ kind: 'warning', message: 'data' });
  step('swap');
  step('minor');
  display.end();
  expect(lines()).toEqual(['! data', 'swap', '']);
});

it.for([null, 80])('names a minor step that is slow or fails (columns: %s)', async (columns) => {
  const { clock, display, step, lines } = brief(columns);
  step('minor');
  await clock.advance(10_000);
  step('minor');
  display.fail();
  expect(lines()).toEqual(['minor (10s)', 'minor', '']);
});
