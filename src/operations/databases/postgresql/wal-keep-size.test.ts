import { expect, it } from 'vitest';
import { walNeeds } from './wal-keep-size.ts';

const MIB = 2 ** 20;
const stock = { keeps: 0, segmentBytes: 16 * MIB, freeBytes: 100_000 * MIB, unloaded: null };
const needs = (states, claimBytes?) =>
  walNeeds(
    states.map((each, index) => ({ ...stock, member: `db-${index}`, ...each })),
    claimBytes,
    (_, ...args) => args,
  );
const values = (...args) => needs(...args).settings.map(({ member, value }) => `${member} ${value}`);

it('stays within the room of the fullest member, and of its claim', () => {
  expect(values([{}])).toEqual(['db-0 1024MB']);
  expect(values([{}], 1024 * MIB)).toEqual(['db-0 256MB']);
  expect(values([{}, { freeBytes: 500 * MIB }])).toEqual(['db-0 112MB', 'db-1 112MB']);
});

it('leaves a value that a user or Patroni has set', () => {
  expect(values([{ keeps: 128 * MIB, isOnCommandLine: true }, {}])).toEqual(['db-1 1024MB']);
});

it('undoes to what was there', () => {
  expect(needs([{}, { isAltered: true }]).settings.map(({ undo }) => undo[0])).toEqual([
    'ALTER SYSTEM RESET wal_keep_size',
    'ALTER SYSTEM SET wal_keep_size = 0',
  ]);
});

it.for([
  [{ isOnCommandLine: true }, 'wal_keep_size=1024MB'],
  [{ freeBytes: 100 * MIB }, 'Enlarge'],
  [{ freeBytes: undefined }, 'Enlarge'],
  [{ unloaded: '/etc/pg_hba.conf' }, '/etc/pg_hba.conf'],
])('sets nothing on any member if one has %j', ([state, text]) => {
  expect(needs([{}, state])).toEqual({ obstacle: expect.stringContaining(text) });
});
