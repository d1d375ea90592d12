import { expect, it } from 'vitest';
import { HELD_BY, observeFlow } from '../base/stream-flow.ts';
import { TransferMeter } from './transfer-meter.ts';

const MIB = 2 ** 20;

/** A transfer of 2,000 MiB that moves these MiB in each second. */
function after(perSecond: readonly number[]) {
  const meter = new TransferMeter(0);
  let bytes = 0;
  for (const [second, more] of perSecond.entries()) {
    bytes += more * MIB;
    meter.record({ kind: 'bytes', bytes, totalBytes: 2000 * MIB, heldBy: 'the store is full' }, 1000 * (second + 1));
  }
  return { meter, bytes, now: 1000 * perSecond.length };
}

it('shows the present rate, and the time left at that rate', () => {
  const { meter, now } = after([...Array(9).fill(100), ...Array(50).fill(2)]);
  expect(meter.text(now)).toMatch(/^1,?000 MiB of 2(\.0)? GiB, 2 MiB\/s, 8m20s left$/);
});

it('shows no rate while nothing moves, but the reason', () => {
  const { meter, now } = after([100, ...Array(30).fill(0)]);
  expect(meter.text(now)).toMatch(/^100 MiB of .*; nothing has moved for 30s: the store is full$/);
});

it('keeps the mean rate of a transfer that has ended, however long its step goes on', () => {
  const { meter, bytes, now } = after([30, 10]);
  meter.record({ kind: 'bytes', bytes }, now);
  expect(meter.text(now + 60_000)).toBe('40 MiB, 20 MiB/s');
});

it('knows which end of a stream holds it up', async () => {
  let end: () => void;
  async function* content() {
    yield Buffer.alloc(3);
    await new Promise<void>((resolve) => {
      end = resolve;
    });
  }
  let flow: object;
  const stream = observeFlow(content(), (each) => {
    flow = each;
  });
  await stream.next();
  expect(flow).toEqual({ bytes: 3, heldBy: HELD_BY.destination });
  const ending = stream.next();
  await new Promise(setImmediate);
  expect(flow).toEqual({ bytes: 3, heldBy: HELD_BY.source });
  end();
  await ending;
  expect(flow).toEqual({ bytes: 3 });
});
