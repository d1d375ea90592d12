import { expect, it } from 'vitest';
import { leadersAfter } from './failovers.ts';

const data = (...members) => ({ members: members.map((each, at) => ({ name: `db-${at}`, term: null, ...each })) });
const [LEADER, FOLLOWER, SILENT] = [{ role: 'leader' }, { role: 'follower' }, { role: null, silent: 'refused' }];
const changes = (status, reported) =>
  leadersAfter(status, reported).events.map(({ reason, params }) => [reason, params]);
const known = { leaders: [{ member: 'db-0' }] };

it('records a new leader, but not the first one', () => {
  expect(leadersAfter({}, data(LEADER, FOLLOWER))).toEqual({ ...known, events: [] });
  expect(changes(known, data(SILENT, LEADER))).toEqual([['Failover', { from: 'db-0', to: 'db-1' }]]);
});

it('remembers the leader while there is none, or more than one', () => {
  for (const reported of [data(SILENT, SILENT), data(FOLLOWER, FOLLOWER), data(LEADER, LEADER)])
    expect(leadersAfter(known, reported)).toEqual({ ...known, events: [] });
});

it('tells a requested switchover from a failover', () => {
  const entry = (reason) => ({ reason, params: { from: 'db-0', to: 'db-1' } });
  const reasonAfter = (status) => changes({ ...known, ...status }, data(FOLLOWER, LEADER))[0][0];
  expect(reasonAfter({ timeline: [entry('SwitchoverRequested')] })).toBe('SwitchoverComplete');
  expect(reasonAfter({ action: { name: 'beforeStop', member: 'db-0' } })).toBe('SwitchoverComplete');
  expect(reasonAfter({ timeline: [entry('SwitchoverRequested'), entry('SwitchoverComplete')] })).toBe('Failover');
  expect(reasonAfter({ action: { name: 'beforeStop', member: 'db-2' } })).toBe('Failover');
});

it('marks an election that follows a permitted stop', () => {
  expect(changes({ ...known, permit: { member: 'db-0' } }, data(SILENT, LEADER))[0][1].afterStop).toBe(true);
});

it("reports no failover when resharding passes a shard's name on", () => {
  const leaders = ['a', 'b'].map((shard, at) => ({ member: `db-${at}`, shard }));
  expect(changes({ leaders }, data({ ...LEADER, shard: 'c' }, { ...LEADER, shard: 'a' }))).toEqual([]);
});

it('follows each shard separately', () => {
  const leaders = ['a', 'b'].map((shard, at) => ({ member: `db-${at}`, shard }));
  const reported = data({ ...LEADER, shard: 'a' }, SILENT, { ...LEADER, shard: 'b' });
  expect(changes({ leaders }, reported)).toEqual([['Failover', { from: 'db-1', to: 'db-2', shard: 'b' }]]);
});
