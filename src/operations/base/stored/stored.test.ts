import { expect, it } from 'vitest';
import { decodeJournal, encodeJournal } from './journals.ts';
import { decodeLedger } from './ledgers.ts';
import { assertTransition } from './phases.ts';

const former = (kind, state) => decodeJournal(kind, { data: { state: JSON.stringify(state) } }).record;

it.each([
  [{ id: 'b', test: true }, 'test', 'preparing'],
  [{ id: 'b', reached: 'loaded' }, 'create', 'prepared'],
  [{ id: 'b', reached: 'started', swap: {} }, 'swap', 'committed'],
  [{ id: 'b', reached: 'loaded', swap: { isUndoing: true } }, 'swap', 'undoing'],
  [{ id: 'b', replaced: { replicas: 1 } }, 'overwrite', 'preparing'],
  [{ id: '' }, 'lock', 'preparing'],
])('upgrades the restore %j of format 1', (state, mode, phase) => {
  expect(former('restore', state)).toMatchObject({ mode, phase });
});

it.each([
  [{}, undefined],
  [{ swap: {} }, 'member-swap prepared'],
  [{ swap: { isReversed: true } }, 'member-swap undoing'],
  [{ cutOver: { id: 'a' } }, 'cut-over preparing'],
  [{ cutOver: { id: 'a', copied: {} } }, 'cut-over prepared'],
  [{ cutOver: { id: 'a', isCommitted: true } }, 'cut-over committed'],
  [{ isRotated: true }, 'password committed'],
])('upgrades the change %j of format 1', (state, expected) => {
  const { replacement, details } = former('change', { command: 'perdure volumes use db-a-old', ...state });
  expect([details.operation, replacement && `${replacement.kind} ${replacement.phase}`]).toEqual(['use', expected]);
});

it('writes no journal under the key that earlier releases read', () => {
  const data = encodeJournal('change', { token: 'a' });
  expect(Object.keys(data)).toEqual(['record']);
  expect(decodeJournal('change', { data })).toEqual({ status: 'read', record: { token: 'a' } });
});

it('tells the record of a later release from a damaged one', () => {
  const statusOf = (custody) => decodeLedger({ data: { custody } }).status;
  expect(['{"format":2}', '{"format":"x"}', '{', '{}'].map(statusOf)).toEqual(['later', 'damaged', 'damaged', 'read']);
});

const stage = (text) => text && { kind: text.split(' ')[0], phase: text.split(' ')[1] };

it.each([
  ['whole-set kept', 'whole-set staged'],
  ['member-set outdated', 'member-set kept'],
  ['restore committed', 'restore prepared'],
  ['restore undoing', 'restore committed'],
  [undefined, 'cut-over committed'],
  ['member-swap prepared', 'cut-over preparing'],
])('refuses to go from %s to %s', (from, to) => {
  expect(() => assertTransition(stage(from), stage(to))).toThrow('unsafe step');
});
