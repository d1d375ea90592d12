import { expect, it } from 'vitest';
import { loginsToKeep } from './old-logins.ts';

const returning = { id: 'a-old', phase: 'kept' };
const leaving = { id: 'b-old', phase: 'swapping', incomingId: returning.id };
const UNKNOWN = { before: undefined, withSecrets: [] };

it.for([
  ['finishes an interrupted swap', returning, [returning, leaving], UNKNOWN],
  ['follows a finished swap', undefined, [{ ...leaving, phase: 'kept' }], UNKNOWN],
  ['undoes a swap', leaving, [returning, leaving], undefined],
])('has the logins to compare for a run that %s', async ([, set, sets, expected]) => {
  expect(await loginsToKeep(undefined, set, sets)).toEqual(expected);
});
