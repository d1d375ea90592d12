import { expect, it } from 'vitest';
import { doubtfulSlots, slotOf } from './markers.ts';

it('hashes as Redis Cluster does', () => {
  expect(slotOf('123456789')).toBe(0x31c3);
});

// T: moved with its marker, t: moved without it, S and s: the same for a slot that the source still owns.
it.for([
  ['nothing is lost', 'TTTTTSS', '3,4,5'],
  ['the target has lost its newest writes', 'TTTttSS', '2,3,4,5'],
  ['a marker has arrived after the restart', 'TTTTTtT', '4,5,6'],
  ['the target has dropped a slot', 'TTtTTTT', '1,2,3,4,5,6'],
  ['the source has taken slots back', 'TTTssSS', '1,2,3,4,5'],
  ['no slot has moved', 'SSS', '0'],
  ['no marker could be set', 'tts', '0,1,2'],
])('doubts the right slots if %s', ([, layout, expected]) => {
  const slots = [...layout].map((_, slot) => slot);
  const marked = new Set(slots.filter((slot) => /[TS]/.test(layout[slot])));
  expect(doubtfulSlots(slots, marked, (slot) => /t/i.test(layout[slot])).join()).toBe(expected);
});
