import { expect, it } from 'vitest';
import { set } from '../base/testing/objects.ts';
import { UNKNOWN } from '../members/facts.ts';
import { membersAfter } from './members.ts';

it('records a new error of a silent member, but not one that differs only in its figures', () => {
  const after = (members, silent) =>
    membersAfter(
      { facts: { set: set(), members: [], condemned: [] }, status: { members }, spec: { maxLag: 0 }, now: 0 },
      { members: [{ ...UNKNOWN, name: 'web-0', at: 0, silent }] },
    );
  const first = after([], 'port 4001 refused');
  expect(after(first, 'port 4002 refused')).toBe(first);
  expect(after(first, 'wrong password')[0].silent).toBe('wrong password');
});
