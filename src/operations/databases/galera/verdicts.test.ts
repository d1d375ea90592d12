import { expect, it } from 'vitest';
import { parseNode } from './node.ts';
import { galeraAnswer as up } from './testing/answer.ts';
import { galeraReports } from './verdicts.ts';

const PODS = ['a', 'b', 'c'];
const reports = (answers, leaving = []) =>
  galeraReports(
    answers.map((text, at) => parseNode(PODS[at], text)),
    PODS,
    leaving,
  );
const down = (seqno, flag = 0, uuid = 'a') =>
  `uuid\t${uuid}\nseqno\t${seqno}\nsafe_to_bootstrap\t${flag}\nend\tstopped\n`;
const cutOff = (more = {}) => up(0, { wsrep_cluster_status: 'non-Primary', ...more });

it.each([
  ['the highest seqno', [down(9), down(10), cutOff()], { member: 'b', isRunning: false }],
  ['the last to leave among equals', [down(9), down(9), down(9, 1)], { member: 'c' }],
  ['a running server among equals', [down(9), cutOff(), down(9)], { member: 'b', isRunning: true }],
])('names the member to bootstrap: %s', (_, answers, params) => {
  expect(reports(answers).a.healthy.why).toMatchObject({ reason: 'GaleraBootstrap', params });
});

it.each([
  ['is silent', []],
  ['has crashed', [down(-1)]],
  ['has an empty seqno', [down('')]],
  ['has no history', [down(0, 0, '00000000-0000-0000-0000-000000000000')]],
  ['is still applying', [cutOff({ wsrep_local_recv_queue: 4 })]],
  ['is disconnected', [cutOff({ wsrep_cluster_status: 'Disconnected' })]],
])('names no member to bootstrap if a member %s', (_, third) => {
  const { why } = reports([down(9), down(10), ...third]).a.healthy;
  expect(why).toMatchObject({ reason: 'GaleraPositionsUnknown', params: { members: ['c'] } });
});

it.each([
  ['the UUIDs differ', [down(9), down(9), down(9, 0, 'other')]],
  ['a member ran alone and is behind', [down(9, 1), down(10), down(10)]],
  ['two members ran alone', [down(9, 1), down(9, 1), down(8)]],
])('names no member to bootstrap if %s', (_, answers) => {
  expect(reports(answers).a.healthy.why.reason).toBe('GaleraHistoriesDiffer');
});

it('has two leaders if two members were bootstrapped', () => {
  const { a, b } = reports(Array(2).fill(up(0, { wsrep_cluster_size: 1 })));
  expect([a.role, b.role, a.mayStop.why.reason]).toEqual(['leader', 'leader', 'GaleraViewsDiffer']);
});

it('shows the data that a bootstrap of the wrong member left behind', () => {
  expect(reports([up(0, { wsrep_cluster_size: 1 }), down(12), down(3, 0, 'other')])).toMatchObject({
    b: { role: 'follower', ahead: 3 },
    c: { role: 'follower', identity: { id: 'other' } },
  });
});

it('keeps a donor, a majority and the last copy', () => {
  const { a, b } = reports([up(0, { wsrep_local_state_comment: 'Donor/Desynced' }), up(1), up(2)], ['b', 'c']);
  expect([a.mayStop, b.mayStop, b.mayLeave].map(({ why }) => why.reason)).toEqual([
    'GaleraMemberState',
    'GaleraMajority',
    'GaleraLastCopy',
  ]);
});

it.each([
  ['Synced', undefined],
  ['Donor/Desynced', 'GaleraPeerDesynced'],
])('judges a member that the majority does not need beside one that is %s', (state, reason) => {
  const pods = ['a', 'b', 'c', 'd', 'e'];
  const nodes = pods.map((name, at) =>
    parseNode(name, up(at, { wsrep_cluster_size: 5, wsrep_local_state_comment: name === 'b' ? state : 'Synced' })),
  );
  const { e } = galeraReports(nodes, pods, ['e']);
  expect([e.mayStop.why?.reason, e.mayLeave.why?.reason]).toEqual([reason, reason]);
});

it('keeps a member with tables that are not replicated, and a member that receives a state transfer', () => {
  const { b, c } = reports([up(0), up(1, { local_tables: 1 }), 'end\tjoining\n']);
  expect([b.mayLeave.why.reason, c.recovering.value]).toEqual(['GaleraLocalTables', true]);
});

it('does not take a paused member with an old view for a second cluster', () => {
  const paused = up(0, { wsrep_local_state_comment: 'Donor/Desynced' });
  const beside = (size) => reports([paused, up(0, { wsrep_cluster_conf_id: 4, wsrep_cluster_size: size })]).a;
  expect([2, 1].map((size) => beside(size).healthy.why.reason)).toEqual(['GaleraMemberState', 'GaleraViewsDiffer']);
});

it('doubts a primary component without a majority, even after it has overtaken the other members', () => {
  const primary = (wsrep_cluster_size, index = 0) => up(index, { wsrep_cluster_size, wsrep_last_committed: 20 });
  expect(reports([primary(1), cutOff(), cutOff()]).b).toMatchObject({
    role: 'follower',
    healthy: { why: { reason: 'GaleraLeftOut' } },
    mayStop: { value: false },
  });
  expect(reports([primary(2), primary(2, 1), cutOff()]).c.healthy.why.reason).toBe('GaleraMemberState');
});
