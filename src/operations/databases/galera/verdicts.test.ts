import { expect, it } from 'vitest';
import { galeraReports } from './verdicts.ts';

const PODS = ['a', 'b', 'c'];
const reports = (nodes, leaving = []) =>
  galeraReports(
    nodes.map((node, at) => ({ name: PODS[at], history: 'h', seqno: 5, safeToBootstrap: false, ...node })),
    PODS,
    leaving,
  );
const up = (index, more = {}) => ({
  server: { version: '11.4.2', state: 'Synced', isPrimary: true, view: '3', size: 3, index, ...more },
});

it.each([
  [
    'the highest seqno, whatever the flags say',
    [{ safeToBootstrap: true }, { seqno: 7 }, {}],
    'GaleraBootstrap',
    { member: 'b' },
  ],
  ['the last to leave among equals', [{}, {}, { safeToBootstrap: true }], 'GaleraBootstrap', { member: 'c' }],
  ['none after a crash', [{}, { seqno: -1 }, {}], 'GaleraPositionsUnknown', { members: ['b'] }],
  ['none while one is silent', [{}, {}], 'GaleraPositionsUnknown', { members: ['c'] }],
  ['none among different histories', [{}, {}, { history: 'other' }], 'GaleraHistoriesDiffer', {}],
])('names the member to bootstrap: %s', (_, nodes, reason, params) => {
  expect(reports(nodes).a.healthy.why).toMatchObject({ reason, params });
});

it('has no leader if two members were bootstrapped', () => {
  const { a } = reports([up(0, { size: 1 }), up(0, { size: 1 })]);
  expect([a.role, a.mayStop.why.reason]).toEqual([undefined, 'GaleraViewsDiffer']);
});

it('keeps a donor, a majority and the last copy', () => {
  const { a, b } = reports([up(0, { state: 'Donor/Desynced' }), up(1), up(2)], ['b', 'c']);
  expect([a.mayStop, b.mayStop, b.mayLeave].map(({ why }) => why.reason)).toEqual([
    'GaleraMemberState',
    'GaleraMajority',
    'GaleraLastCopy',
  ]);
});
