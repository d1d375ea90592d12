import { describe, expect, it } from 'vitest';
import { streakOf, whyShardFails } from './check-writes.ts';
import type { Write, Writer } from './history.ts';
import { ACKNOWLEDGED, OTHER_SHARD, refused, unknown } from './workloads/shared.ts';

const REPLIES = new Map(Object.entries({ x: refused('full'), '?': unknown('timeout'), '>': OTHER_SHARD }));

/** One write for each character. A dot is an acknowledgement. */
const writesOf = (pattern: string, everyMs = 200, writer: Writer = { via: 'service', name: 'node-1' }): Write[] =>
  [...pattern].map((mark, value) => ({
    ...{ value, writer, startMs: value * everyMs, endMs: value * everyMs + 1 },
    ...(REPLIES.get(mark) ?? ACKNOWLEDGED),
  }));
const good = (count: number): string => '.'.repeat(count);

describe('streakOf', () => {
  it.each([
    ['no write', '', 'WritesFailing'],
    ['one acknowledgement', 'xx.', 'WritesFailing'],
    ['a third refused', 'x..'.repeat(50), 'WritesFailing'],
    ['writes that stop', good(32) + '?'.repeat(193), 'WritesFailing'],
    ['a lucky streak', '.??'.repeat(20) + good(20), 'WritesFailing'],
    ['the end of an outage', 'x'.repeat(50) + good(10), undefined],
    ['one timeout', `..?${good(14)}`, undefined],
  ])('judges %s alike on a fast and a slow host', (_, pattern, reason) => {
    for (const everyMs of [200, 5000]) expect(streakOf(writesOf(pattern, everyMs), 0).weakness?.reason).toBe(reason);
  });

  it('waits for a client that has not come back', () => {
    const writes = [...writesOf('.', 200, { via: 'service', name: 'node-2' }), ...writesOf(good(20))];
    expect(streakOf(writes, 100)).toMatchObject({ fromMs: 201, weakness: { params: { nodes: ['node-2'] } } });
  });
});

it("judges a shard by the latest write of one of the shard's own keys", () => {
  const judge = (pattern: string) =>
    whyShardFails(writesOf(pattern, 1, { via: 'member', name: 'a' }), [{ name: 'a', role: 'leader', shard: 's' }], 0)
      ?.reason;
  expect(['.x>', 'x.>', '>>'].map(judge)).toEqual(['ShardUnwritable', undefined, undefined]);
});
