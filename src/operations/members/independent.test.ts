import { expect, it } from 'vitest';
import type { SetDataFacts } from '../base/member-facts.ts';
import { container, pod, set } from '../base/testing/objects.ts';
import { assessData } from './assess.ts';
import { withHistory } from './history.ts';
import { withIndependence } from './independent.ts';
import { mayStop } from './may-stop.ts';

const identity = (id: string) => ({ identity: { known: true, value: { id, position: 50 } } });
const member = (ordinal: number, more = {}) => ({
  name: `web-${ordinal}`,
  role: 'leader',
  term: 1 + ordinal,
  received: 50 + ordinal,
  applied: 50 + ordinal,
  standalone: true,
  at: 0,
  ...identity(`data-${ordinal}`),
  ...more,
});
const DOWN = { role: null, term: null, received: null, applied: null, identity: undefined, silent: 'not running' };

const starting = (...command: string[]) => ({
  containers: [container({ command, args: [], volumeMounts: [{ name: 'files', mountPath: '/files' }] })],
  volumes: [{ name: 'files', configMap: { name: 'files' } }],
});

const observe = (second = {}, spec = starting('postgres'), first = {}): SetDataFacts =>
  withIndependence({ votes: false, unit: 'bytes', members: [member(0, first), member(1, second)] }, [
    pod(0, { spec }),
    pod(1, { spec }),
  ]);
const after = (earlier: SetDataFacts, data: SetDataFacts): SetDataFacts =>
  withHistory(data, withHistory(earlier, earlier.history ?? [], [set()]).history ?? [], [set()]);
const problemsOf = (data: SetDataFacts): readonly string[] => assessData(data).problems.map(({ why }) => why.reason);

it('finds independent members healthy only if they are declared, and lets each stop', () => {
  const undeclared = observe({}, starting('redis-server', '/files/redis.conf'));
  expect([assessData(undeclared).health, ...problemsOf(undeclared)]).toEqual(['degraded', 'SeparateDatabases']);
  const data = { ...undeclared, declaredIndependent: true };
  expect([assessData(data).health, ...data.members.map((each) => mayStop(each, data))]).toEqual([
    'healthy',
    true,
    true,
  ]);
});

it.each([
  ['share their data', identity('data-0'), undefined],
  ['show a trace of replication', { standalone: undefined }, undefined],
  ['are started as replicas', {}, starting('sh', '-c', 'exec redis-server --replicaof web-0')],
  ['are started by an unread script', {}, starting('sh', '/files/start')],
])('sees a split brain if the leaders %s', (_, second, spec) => {
  expect(problemsOf(observe(second, spec))).toContain('MultipleLeaders');
});

it('sees a split brain if a former follower comes back as a new database', () => {
  const replicating = observe({ role: 'follower', term: 1, received: 50, ...identity('data-0') });
  expect(problemsOf(after(replicating, observe()))).toContain('MultipleLeaders');
});

it('follows the data of each member through restarts', () => {
  const restarting = after(after(observe(), observe(DOWN)), observe({}, undefined, DOWN));
  expect(problemsOf(after(restarting, observe()))).toEqual(['SeparateDatabases']);
  expect(problemsOf(after(restarting, observe({}, undefined, identity('new'))))).toEqual([
    'LeaderIdentityChanged',
    'SeparateDatabases',
  ]);
});
