import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { whyStateIsKept } from '../../members/may-stop.ts';
import { groupReports } from './group.ts';
import { beforeStop, cancelDrain, drain } from './group-actions.ts';
import { parseGtidSet } from './gtid-set.ts';
import { replicationDriver, replicationReports } from './replication.ts';
import { parseServer } from './server.ts';

const recorded = (name) => readFileSync(new URL(`testing/${name}.xml`, import.meta.url), 'utf8');
const [primary, replica, grouped] = ['mysql-primary', 'mysql-replica', 'group-primary'].map((name) =>
  parseServer(recorded(name)),
);

const samplesOf = (servers, flags = {}) =>
  servers.map((now, n) => ({ peer: { name: `db-${n}`, outdated: false, ...flags[n] }, before: now, now }));
const verdicts = (reports, name) => Object.values(reports).map((each) => each[name]?.why?.reason ?? each[name]?.value);

describe('asynchronous replication', () => {
  const source = (gtids, fields = {}) => ({
    ...primary,
    logged: parseGtidSet(gtids),
    applied: parseGtidSet(gtids),
    ...fields,
  });
  const copy = (gtids, channel = {}) => ({
    ...replica,
    applied: parseGtidSet(gtids),
    channels: [{ ...replica.channels[0], retrieved: parseGtidSet(''), ...channel }],
  });
  const reports = (...servers) => Object.values(replicationReports(samplesOf(servers), true));
  it('names a replication filter as a risk', () => {
    const filtered = recorded('mysql-replica').replace('"Replicate_Wild_Ignore_Table">', '$&shop.%');
    expect(reports(primary, replica, parseServer(filtered)).map(({ notices }) => notices)).toMatchObject([
      undefined,
      undefined,
      [{ severity: 'risk', why: { params: { filters: ['replicate_wild_ignore_table'] } } }],
    ]);
  });

  const observe = (...answers) =>
    replicationDriver('mysql').observe({
      members: answers.map((_, n) => ({ name: `db-${n}` })),
      absent: [],
      pause: async () => {},
      exec: async ({ name }) => answers[name.at(-1)],
    });

  const threads = ['Yes', 'No', 'Connecting'].flatMap((receiver) =>
    ['Yes', 'No'].map((applier) => ({ receiver, applier })),
  );
  it.each(threads)('keeps a replica from restarting only if that would start a stopped thread: %j', (channel) => {
    const [, { link }] = reports(source(''), copy('', channel));
    expect(whyStateIsKept({ link: { known: true, value: link } }) !== null).toBe(Object.values(channel).includes('No'));
  });

  it('lets a replica restart whose receiver has failed', () => {
    const [, { link }] = reports(source(''), copy('', { receiver: 'No', receiverError: 1236 }));
    expect(whyStateIsKept({ link: { known: true, value: link } })).toBeNull();
  });

  it('calls no transaction a sole copy that another replica has, while there is no primary', () => {
    const servers = ['1', '2'].map((id) => ({ ...replica, id, origins: ['0-1-4', '0-2-5'] }));
    expect(reports(...servers).map(({ soleCopies }) => soleCopies.count)).toEqual([0, 0]);
  });

  it('reports what MariaDB logged under its earlier server IDs', () => {
    const renamed = { ...primary, id: '7', origins: ['0-5-3', '0-6-8', '0-7-20', '1-5-2'] };
    expect(reports(renamed)[0].identity).toMatchObject({ id: '7', inherited: 10 });
    expect(reports(primary)[0].identity).not.toHaveProperty('inherited');
  });

  it.each(['mysql', 'mariadb'])('reads the answers of %s', async (flavor) => {
    const { 'db-0': leader, 'db-1': follower } = await observe(
      recorded(`${flavor}-primary`),
      recorded(`${flavor}-replica`),
    );
    expect(leader).toMatchObject({ role: 'leader', directory: '/var/lib/mysql/data', received: 2 });
    const { version, format, directory, received, applied } = leader;
    const link = { upstream: 'db-0', receiving: true, applying: true };
    expect(follower).toMatchObject({ version, format, directory, received, applied, role: 'follower', link });
    expect(follower.healthy).toBeUndefined();
  });

  it('names the other profile for a member of a group', async () => {
    expect(await observe(recorded('group-primary'))).toEqual({ 'db-0': { profile: 'mysql-group-replication' } });
  });

  it('takes a cut-off answer for none', async () => {
    expect((await observe(recorded('mysql-replica').slice(0, 600)))['db-0']).toEqual({ silent: expect.any(String) });
  });

  it('tells what is received from what is applied, and sees gaps', () => {
    const [, report] = reports(source('a:1-10'), copy('a:1-3:5', { retrieved: parseGtidSet('a:4-8') }));
    expect(report).toMatchObject({ received: 8, applied: 4 });
  });

  it('does not let errant transactions make up for missing ones', () => {
    const [, report] = reports(source('a:1-10'), copy('a:1-8,b:1-2'));
    const why = { reason: 'MysqlErrantTransactions', params: { gtids: 'b:1-2' } };
    expect(report).toMatchObject({ received: 8, healthy: { why }, mayLeave: { why } });
  });

  it('does not take writes in flight for errant ones', () => {
    const [first, second] = samplesOf([source('a:1-10'), copy('a:1-11')]);
    const report = replicationReports([{ ...first, now: source('a:1-12') }, second], true)['db-1'];
    expect([report.received, report.healthy]).toEqual([10, undefined]);
  });

  it('objects to a disconnected replica that is level, and keeps the last connected one', () => {
    const all = reports(source('a:1'), copy('a:1'), copy('a:1', { receiver: 'Connecting' }));
    expect(verdicts(all, 'healthy')).toEqual([undefined, undefined, 'MysqlReceiverStopped']);
    expect(verdicts(all, 'mayStop')).toEqual([undefined, 'MysqlLastReplica', undefined]);
  });

  it('reports no position for replicas whose primary is elsewhere', () => {
    expect(reports(copy('a:1'), copy('a:1')).map(({ received }) => received)).toEqual([null, null]);
  });

  describe('without GTIDs', () => {
    const logs = [
      { file: 'log.000008', offset: 1000 },
      { file: 'log.000009', offset: 300 },
    ];
    const at = (file, offset, channel = {}) =>
      reports(
        source('', { hasGtids: false, logs }),
        copy('', { read: { file, offset }, executed: { file, offset }, ...channel }),
      );

    it('counts bytes across files', () => {
      expect(at('log.000008', 900)).toMatchObject([{ received: 1300, unit: 'bytes' }, { received: 900 }]);
      expect(at('log.000009', 300)[1].received).toBe(1300);
    });

    it.each([
      ['a purged file', ['log.000007', 5], undefined],
      ['a place beyond the end', ['log.000009', 301], 'MysqlAheadOfSource'],
      ['a file beyond the end', ['log.000010', 4], 'MysqlAheadOfSource'],
      ['the log of another server', ['log.000009', 300, { source: 'other' }], 'MysqlOtherSource'],
    ])('reports no position in %s', (_, place, reason) => {
      const [, { received, healthy }] = at(...place);
      expect([received, healthy?.why.reason]).toEqual([null, reason]);
    });
  });
});

describe('Group Replication', () => {
  const entries = grouped.group.view
    .toSorted((a, b) => a.host.localeCompare(b.host))
    .map((each, n) => ({ ...each, host: `db-${n}.db` }));
  const changed = (changes) => entries.flatMap((each, n) => (changes[n] === null ? [] : { ...each, ...changes[n] }));
  const member = (n, view = entries, fields = {}) => ({
    ...grouped,
    id: entries[n].id,
    group: { singlePrimary: true, view },
    ...fields,
  });
  const all = (view = entries) => [0, 1, 2].map((n) => member(n, view));
  const reports = (servers) => groupReports(samplesOf(servers), ['db-0', 'db-1', 'db-2'], 0);
  const left = (fields = {}) => [
    ...all(changed({ 2: null })).slice(0, 2),
    member(2, [{ ...entries[2], state: 'OFFLINE' }], fields),
  ];

  it('reads a healthy group', () => {
    const common = {
      voters: 3,
      lag: 0,
      healthy: { value: true },
      mayStop: { value: true },
      mayLeave: { value: false },
    };
    expect(Object.values(reports(all()))).toMatchObject(
      ['leader', 'follower', 'follower'].map((role) => ({ role, ...common })),
    );
  });

  it('does not believe a primary that is cut off', () => {
    const isolated = member(0, changed({ 1: { state: 'UNREACHABLE' }, 2: { state: 'UNREACHABLE' } }));
    const found = reports([isolated, ...all(changed({ 0: null, 1: { role: 'PRIMARY' } })).slice(1)]);
    expect(Object.values(found).map(({ role }) => role)).toEqual([null, 'leader', 'follower']);
    expect(verdicts(found, 'healthy')).toEqual(['MysqlMemberState', true, true]);
    expect(verdicts(found, 'mayStop').slice(1)).toEqual(['MysqlGroupMajority', 'MysqlGroupMajority']);
  });

  it('notices a member that bootstrapped a second group', () => {
    const split = [...left().slice(0, 2), member(2, [{ ...entries[2], role: 'PRIMARY' }])];
    expect(verdicts(reports(split), 'healthy')).toEqual(Array(3).fill('MysqlSeparateGroups'));
  });

  it('counts neither a recovering member nor a lagging one as healthy', () => {
    const recovering = reports(all(changed({ 2: { state: 'RECOVERING' } })));
    expect(recovering['db-2']).toMatchObject({ recovering: { value: true }, healthy: { value: false } });
    expect(verdicts(recovering, 'mayStop')).toEqual(['MysqlGroupMajority', 'MysqlGroupMajority', true]);
    expect(
      verdicts(reports([...all().slice(0, 2), member(2, entries, { applied: parseGtidSet('') })]), 'healthy')[2],
    ).toBe('MysqlLagging');
  });

  it('lets a member leave once it is out of the group, unless it has errant transactions', () => {
    expect(verdicts(reports(left()), 'mayLeave')[2]).toBe(true);
    expect(verdicts(reports(left().slice(0, 2)), 'mayLeave')[2]).toBe(true);
    expect(verdicts(reports(all().slice(0, 2)), 'mayLeave')[2]).toBe('MysqlStillInGroup');
    expect(verdicts(reports(left({ applied: parseGtidSet('b:1') })), 'mayLeave')[2]).toBe('MysqlErrantTransactions');
  });

  it.each([
    ['an updated member', {}, { 1: { outdated: true } }, 'db-2'],
    ['a member that stays', {}, { 1: { leaving: true } }, 'db-2'],
    ['a member of the lowest version', { 1: { version: '10.0.0' } }, { 2: { outdated: true } }, 'db-2'],
    ['no member if all others are newer', { 1: { version: '10.0.0' }, 2: { version: '10.0.0' } }, {}, undefined],
  ])('switches over to %s', (_, changes, flags, successor) => {
    const plan = beforeStop(samplesOf(all(changed(changes)), flags), { member: 'db-0' });
    expect([plan.done, plan.run?.on.name]).toEqual([successor === undefined, successor]);
  });

  it('records a drain before it stops the member, and undoes only a recorded one', () => {
    const task = { member: 'db-2' };
    const { state, run } = drain(samplesOf(all()), task);
    expect(run).toBeUndefined();
    expect(drain(samplesOf(all()), { ...task, state }).run).toMatchObject({
      on: { name: 'db-2' },
      statement: 'STOP GROUP_REPLICATION',
    });
    expect(drain(samplesOf(left()), { ...task, state }).done).toBe(true);
    expect(cancelDrain(samplesOf(left()), { ...task, state }).run.statement).toContain('START GROUP_REPLICATION');
    expect(cancelDrain(samplesOf(left()), task)).toEqual({ done: true });
  });

  it('does not drain a member that the rest needs', () => {
    const plan = drain(samplesOf(all(changed({ 1: { state: 'UNREACHABLE' } }))), { member: 'db-2', state: 'member' });
    expect(plan).toMatchObject({ blocked: true, why: { reason: 'MysqlGroupMajority' } });
  });
});
