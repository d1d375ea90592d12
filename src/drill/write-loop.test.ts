import { expect, it, vi } from 'vitest';
import type { ExecRequest, ExecStreams } from '../client/exec.ts';
import { ManualClock } from '../client/testing/manual-clock.ts';
import type { Context } from '../operations/base/context.ts';
import { History } from './history.ts';
import type { Workload } from './workloads/workload.ts';
import { type Attachment, WriteLoop } from './write-loop.ts';

it.each([
  ['acknowledged', 11],
  ['refused', 6],
])('backs off a stream client only while its writes fail: %s', async (outcome, connections) => {
  const clock = new ManualClock();
  const stopped = new AbortController();
  const exec = vi.fn(async (_: ExecRequest, { output }: ExecStreams) => void output?.write('reply\n'));
  const client = { kind: 'stream', command: () => [], reply: () => ({ index: 0, outcome }) };
  const running = new WriteLoop({ client: { exec }, clock, signal: stopped.signal } as unknown as Context, {
    writer: { via: 'service', name: 'node-1' },
    workload: { client: () => client } as unknown as Workload,
    history: new History(() => clock.monotonic()),
    intervalMs: 1000,
    attach: () => ({ endpoint: { login: { env: {} } } }) as Attachment,
    whenActive: async () => {},
    isActive: () => true,
    onError() {},
  }).run();
  await clock.advance(2000);
  stopped.abort();
  await running;
  expect(exec).toHaveBeenCalledTimes(connections);
});
