import { describe, expect, it } from 'vitest';
import { formatGtidSet, parseGtidPosition, parseGtidSet, sizeOf, subtract, union } from './gtid-set.ts';

describe('GTID sets', () => {
  it.each([
    ['a:1-10', 'a:3-4:7', 'a:1-2:5-6:8-10'],
    ['a:1-5:8', 'a:1-9', ''],
    ['a:1-5,\nB:1-2', 'b:1,c:1-9', 'a:1-5,b:2'],
    ['a:1-5:tag:1-3', 'a:1-5', 'a:tag:1-3'],
    ['a:9007199254740992-9007199254740993', 'a:9007199254740992', 'a:9007199254740993'],
    ['', 'a:1', ''],
  ])('%j without %j is %j', (from, other, rest) => {
    expect(formatGtidSet(subtract(parseGtidSet(from), parseGtidSet(other)))).toBe(rest);
  });

  it('count a transaction once', () => {
    expect(sizeOf(union(parseGtidSet('a:1-5:9'), parseGtidSet('a:4-6,b:1')))).toBe(8);
  });

  it("compare MariaDB's positions by domain, whichever server wrote last", () => {
    const [primary, replica] = [parseGtidPosition('0-2-10,7-2-3'), parseGtidPosition('0-1-12,7-1-1')];
    expect([sizeOf(subtract(primary, replica)), sizeOf(subtract(replica, primary))]).toEqual([2, 2]);
  });
});
