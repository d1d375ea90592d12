import { expect, it } from 'vitest';
import { manager } from '../../../databases/patroni/upgrade/state.ts';
import { whyNotLastLeader } from './managed.ts';

const record = (name, annotations) => ({ metadata: { name, labels: { app: 'pg' }, annotations } });
const CONFIG = record('pg-config', { initialize: '1', config: '{"ttl":30}', history: '[[1,2]]' });
const SYNC = record('pg-sync', { leader: 'pg-1', sync_standby: 'pg-0' });
const lock = (leader, acquireTime = 'noon', transitions = '1') =>
  record('pg-leader', { ...(leader && { leader }), acquireTime, transitions });
const judge = (before, after) =>
  whyNotLastLeader('pg-1', manager.tenureIn([SYNC, CONFIG, ...before]), manager.tenureIn([SYNC, CONFIG, ...after]));

it('accepts a primary that released its lock, or died with it', () => {
  expect(judge([lock('pg-1')], [lock(undefined)])).toBeUndefined();
  expect(judge([lock('pg-1')], [lock('pg-1')])).toBeUndefined();
});

it('notices a replica that led for a moment, even if the primary took the lead back', () => {
  expect(judge([lock('pg-1')], [lock(undefined, 'later', '2')])).toContain('failover');
  expect(judge([lock('pg-1')], [lock('pg-1', 'later', '3')])).toContain('failover');
  expect(judge([lock('pg-2')], [lock('pg-2')])).toContain('no longer the primary');
});

it('does not take a missing lock for evidence', () => {
  expect(judge([lock('pg-1')], [])).toContain('not known');
  expect(judge([], [])).toBeDefined();
});

it('keeps only the configuration, for the new database', () => {
  expect(manager.recordsFor([SYNC, CONFIG, lock('pg-1')], '2')).toEqual([
    record('pg-config', { initialize: '2', config: '{"ttl":30}' }),
  ]);
});
