import { expect, it } from 'vitest';
import { withoutLaterKeys } from './later-keys.ts';

const saved = { kind: 'Secret', metadata: {}, data: { password: 'old', other: 'old' } };
const replayed = { from: '2026-01-02T00:00:00Z', until: '2026-01-04T00:00:00.5Z' };
const setOn = (day: number, manager = 'helm', field = 'f:data') => ({
  metadata: {
    managedFields: [{ manager, time: `2026-01-0${day}T00:00:00Z`, fieldsV1: { [field]: { 'f:password': {} } } }],
  },
  data: { password: 'new', other: 'new' },
});

it.each([
  ['while the log was written', setOn(3), ['other']],
  ['by applying stringData', setOn(4, 'helm', 'f:stringData'), ['other']],
  ['before the backup', setOn(1), ['password', 'other']],
  ['after the restored time', setOn(5), ['password', 'other']],
  ['by a restore', setOn(3, 'perdure-restore'), ['password', 'other']],
])('decides on a key that was set %s', (_, live, restored) => {
  expect(Object.keys(withoutLaterKeys(saved, live, replayed).data)).toEqual(restored);
  expect(withoutLaterKeys(saved, live, undefined)).toBe(saved);
});
