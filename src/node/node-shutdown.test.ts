import { expect, it, vi } from 'vitest';
import { ManualClock } from '../client/testing/manual-clock.ts';
import { endPods } from './node-shutdown.ts';
import type { PodWorker } from './pod/worker.ts';

it('cancels the timer of the grace period when the pods exit early', async () => {
  const clock = new ManualClock();
  const cancel = vi.fn();
  vi.spyOn(clock, 'setTimer').mockReturnValue({ cancel });
  const worker = { pod: { spec: {} }, graceMs: () => 30_000, evict() {} } as unknown as PodWorker;
  await endPods([worker], { totalMs: 30_000, criticalMs: 0 }, clock, async () => {});
  expect(cancel).toHaveBeenCalledOnce();
});
