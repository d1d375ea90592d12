import { describe, expect, it } from 'vitest';
import type { Session } from '../driver.ts';
import { afterRollout, cancelDrain, drain } from './actions.ts';
import { parseActivity, parseDescription, parseNode, parseStatus } from './answers.ts';
import { scaleUp } from './scale-up.ts';
import description from './testing/describecluster.txt?raw' with { type: 'text' };
import status from './testing/status.txt?raw' with { type: 'text' };
import { reportOf, whyIrreplaceable, whyItOwnsTokens } from './verdicts.ts';

/** Written after the format of nodetool's output, not recorded. */
const netstats = `Mode: LEAVING
Unbootstrap 0d3c1f50-0000-11f0-8000-000000000000
    /10.0.0.1
        Sending 4 files, 2000 bytes total. Already sent 1 files (25.00%), 500 bytes total (25.00%)
`;
const RING = parseStatus(status).toSorted((x, y) => x.rack.localeCompare(y.rack));
const [A, B, C] = RING;
const DESCRIPTION = parseDescription(description);

const seeing = (node, state: string) => RING.map((each) => (each === node ? { ...each, state } : each));
/** Three members, each with its own changes. */
function cluster(changes = [], rest = {}) {
  const members = RING.map(({ rack, address }, index) => ({
    ...{ name: rack, address, version: '5.0.6', listening: true, free: 2 ** 30, ring: RING, mode: 'NORMAL' },
    ...changes[index],
  }));
  return { ...DESCRIPTION, members, ...rest };
}
const codes = (state, verdict: string) => state.members.map((each) => reportOf(each, state)[verdict].why?.reason);

describe("Cassandra's answers", () => {
  it('reads the ring, the replication factors and the streams', () => {
    expect(A).toMatchObject({ state: 'UN', datacenter: 'dc1', rack: 'a', id: expect.stringMatching(/^[\w-]{36}$/) });
    expect(A.load).toBeGreaterThan(10_000);
    expect(DESCRIPTION.keyspaces).toContainEqual({ name: 'system_distributed', datacenter: null, replicas: 3 });
    const twoSites = `${description}\tshop -> Replication class: NetworkTopologyStrategy {dc1=3, eu-2=2}\n`;
    expect(parseDescription(twoSites).keyspaces.at(-1)).toEqual({ name: 'shop', datacenter: 'eu-2', replicas: 2 });
    expect(parseActivity(netstats).mode).toBe('LEAVING');
    expect(parseActivity(netstats).unsent).toBeGreaterThan(0);
  });

  it('compares IPv6 addresses in one form', () => {
    expect(parseStatus('UN  fd00:0:0:0:0:0:0:1  ?  16  ?  a')[0].address).toBe(parseNode('', 'fd00::1').address);
  });
});

describe("Cassandra's verdicts", () => {
  const NOT_NORMAL = 'CassandraNotNormal';

  it('lets only the node that is down restart', () => {
    const state = cluster([{ ring: seeing(B, 'DN') }, {}, { ring: seeing(B, 'DN') }]);
    expect(codes(state, 'healthy')).toEqual([undefined, NOT_NORMAL, undefined]);
    expect(codes(state, 'mayStop')).toEqual([NOT_NORMAL, undefined, NOT_NORMAL]);
  });

  it.each([
    [{ datacenter: 'dc1', replicas: 1 }, 'CassandraLowFactor'],
    [{ datacenter: null, replicas: 2 }, 'CassandraLowFactor'],
    [{ datacenter: 'dc1', replicas: 3 }, undefined],
    [{ datacenter: 'dc2', replicas: 1 }, undefined],
  ])('judges a restart with a keyspace of %j', (keyspace, reason) => {
    const state = cluster([], { keyspaces: [...DESCRIPTION.keyspaces, { name: 'shop', ...keyspace }] });
    const { mayStop, healthy } = reportOf(state.members[0], state);
    expect([mayStop.why?.reason, mayStop.downtimeOnly, healthy.value]).toEqual([reason, reason && true, true]);
  });

  it('stops no other node if only one has heard that a node is down', () => {
    const state = cluster([{ ring: seeing(B, 'DN') }]);
    expect(codes(state, 'healthy')).toEqual([undefined, undefined, undefined]);
    expect(codes(state, 'mayStop')).toEqual([NOT_NORMAL, undefined, NOT_NORMAL]);
  });

  it('lets a node that is cut off restart', () => {
    const alone = { ring: RING.map((each) => (each === A ? each : { ...each, state: 'DN' })) };
    const state = cluster([alone, { ring: seeing(A, 'DN') }, { ring: seeing(A, 'DN') }]);
    expect(codes(state, 'mayStop')[0]).toBeUndefined();
  });

  it('wants one schema version among the nodes of one release', () => {
    const schemas = new Map([...DESCRIPTION.schemas, [C.address, 'other']]);
    expect(codes(cluster([], { schemas }), 'healthy')).toEqual([undefined, undefined, 'CassandraSchemaDiffers']);
    expect(codes(cluster([], { schemas }), 'mayStop')[0]).toBe('CassandraSchemaDiffers');
    expect(codes(cluster([{}, {}, { version: '4.1.10' }], { schemas }), 'mayStop')[0]).toBeUndefined();
  });

  it('lets a node leave only when it is decommissioned and no other has it in its ring', () => {
    const without = { ring: [A, B] };
    const left = { ...without, mode: 'DECOMMISSIONED' };
    expect(codes(cluster([without, without, left]), 'mayLeave')[2]).toBeUndefined();
    expect(codes(cluster([without, {}, left]), 'mayLeave')[2]).toBe('CassandraOwnsTokens');
    expect(codes(cluster([without, without, { ...without, mode: 'LEAVING' }]), 'mayLeave')[2]).toBe(
      'CassandraOwnsTokens',
    );
  });

  it('does not let a silent node leave while the ring has one that no member accounts for', () => {
    const state = cluster();
    expect(whyItOwnsTokens(undefined, { ...state, members: state.members.slice(0, 2) })).not.toBeNull();
  });

  it.each([
    ['enough of everything', { datacenter: 'dc1', replicas: 2 }, {}, undefined],
    ['another datacenter', { datacenter: 'dc2', replicas: 3 }, {}, undefined],
    ['too few nodes', { datacenter: 'dc1', replicas: 3 }, {}, 'CassandraTooFewNodes'],
    ['a full disk', { datacenter: null, replicas: 1 }, { free: 1000 }, 'CassandraNoSpace'],
    ['an unknown disk', { datacenter: null, replicas: 1 }, { free: null }, 'CassandraSpaceUnknown'],
  ])('decommission with %s', (_, keyspace, first, code) => {
    const state = cluster([first], { keyspaces: [{ name: 'shop', ...keyspace }] });
    expect(whyIrreplaceable(state.members[2], state)?.reason).toBe(code);
  });

  it('keeps the last node of a rack that a keyspace needs', () => {
    const ring = [A, { ...B, rack: 'a' }, C];
    const state = cluster([{}, {}, { ring }], { keyspaces: [{ name: 'shop', datacenter: 'dc1', replicas: 2 }] });
    expect(whyIrreplaceable(state.members[2], state).reason).toBe('CassandraTooFewRacks');
  });
});

describe("Cassandra's actions", () => {
  /** A session on recorded answers. `changes` collects the other commands. */
  function recorded(answers = {}, { sstables = 'oa', progress = '', version = '5.0.6', facts = '' } = {}) {
    const changes = [];
    const replies = {
      status,
      netstats,
      compactionstats: '',
      describecluster: description.replace('=3', '=2'),
      flush: '',
      ...answers,
    };
    const exec = async ({ name }, command) => {
      if (command[4] === 'list') return progress;
      if (command[4] === 'forget') return `${changes.push(`restart ${name} without ${command[5]}`)}`;
      if (command[5] === 'sjk') return `StorageService\n${replies[command.at(-1)]}\n`;
      const node = `listening=true\nfree=1000000\nversion=${version}\n${facts}`;
      if (command.length === 3) return command[2].includes('Data.db') ? sstables : node;
      if (!(command[5] in replies)) changes.push(`${command[5]} ${name}`);
      return replies[command[5]] ?? '';
    };
    const containerStatuses = [{ state: { running: { startedAt: '1970-01-01T00:01:40Z' } } }];
    const members = RING.map(({ rack, address }) => ({
      name: rack,
      ready: false,
      container: {},
      pod: { status: { podIP: address, containerStatuses } },
    }));
    return { session: { members, exec, connection: {} } as unknown as Session, changes };
  }
  const task = { member: 'c', id: C.id };
  const leaving = { status: status.replace(`UN  ${C.address}`, `UL  ${C.address}`) };

  it('stores its intent before it decommissions, and does not ask twice', async () => {
    const [idle, streaming] = [recorded(), recorded(leaving)];
    const { state } = await drain(idle.session, task);
    expect(idle.changes).toEqual([]);
    await drain(idle.session, { ...task, state });
    await drain(streaming.session, { ...task, state });
    expect([idle.changes, streaming.changes]).toEqual([['decommission c'], []]);
  });

  it('does not decommission a node that would skip the ranges of an earlier attempt', async () => {
    const { session, changes } = recorded({}, { progress: '50' });
    await drain(session, { ...task, state: 'requested' });
    expect(changes).toEqual(['restart c without transferred_ranges_v2']);
  });

  const STORED = { progress: '200' };
  const FOUR = { version: '4.1.10' };
  it.for([
    ['has failed', true, { netstats: 'Mode: JOINING_FAILED\n' }, {}],
    ['has been resumed', false, { netstats: 'Mode: JOINING_FAILED\nBootstrap 0d3c1f50\n' }, {}],
    ['is about to stream', false, {}, {}],
    ['would skip ranges', true, { tablestats: 'Memtable cell count: 0\n' }, STORED],
    ['has the records of an earlier run', true, {}, { progress: '50' }],
    ['has succeeded before a restart', false, { status }, { progress: '50' }],
    ['has just succeeded', false, { tablestats: 'Memtable cell count: 3\n' }, STORED],
    ['has failed on Cassandra 4', true, { DaemonSetupCompleted: true, BootstrapMode: true }, FOUR],
    ['is about to stream on Cassandra 4', false, { DaemonSetupCompleted: false, BootstrapMode: true }, FOUR],
    ['has just succeeded on Cassandra 4', false, { DaemonSetupCompleted: true, BootstrapMode: false }, FOUR],
  ] as const)('starts a bootstrap again that %s: %s', async ([, restarts, answers, node]) => {
    const joining = { netstats: 'Mode: JOINING\n', status: status.replace(`UN  ${C.address}`, `UJ  ${C.address}`) };
    const { session, changes } = recorded({ ...joining, ...answers }, node);
    await scaleUp.join(session, task);
    expect(changes).toEqual(restarts ? ['restart c without available_ranges_v2'] : []);
  });

  it.for([
    ['has restarted on Cassandra 4', 'CassandraBootstrapInDoubt', { ...FOUR, ...STORED, facts: 'created=50' }],
    ['is of unknown age on Cassandra 4', 'CassandraBootstrapInDoubt', { ...FOUR, ...STORED }],
    ['is told to resume on Cassandra 5', 'CassandraBootstrapInDoubt', { ...STORED, facts: 'created=50\nresets=false' }],
    ['is in its first run', 'CassandraCleaningUp', { ...FOUR, ...STORED, facts: 'created=101' }],
    ['has streamed everything since its restart', 'CassandraCleaningUp', { ...FOUR, facts: 'created=50' }],
    ['forgets its progress at each start', 'CassandraCleaningUp', { ...FOUR, ...STORED, facts: 'resets=true' }],
    ['has restarted on Cassandra 5', 'CassandraCleaningUp', { ...STORED, facts: 'created=50' }],
  ] as const)('judges a cleanup after a node that %s', async ([, reason, node]) => {
    const { session, changes } = recorded({ tablestats: 'Number of partitions (estimate): 2\n' }, node);
    const step = await scaleUp.rebalance(session, { member: '', newMembers: ['c'] });
    expect([step.why.reason, changes]).toEqual([reason, reason === 'CassandraCleaningUp' ? ['cleanup a'] : []]);
  });

  it('never forces a decommission below the replication factor', async () => {
    const { session, changes } = recorded({ describecluster: description });
    const step = await drain(session, { ...task, state: 'requested' });
    expect([step.blocked, step.why.reason, changes]).toEqual([true, 'CassandraTooFewNodes', []]);
  });

  it('restarts only a node that is still leaving', async () => {
    const [idle, streaming] = [recorded(), recorded(leaving)];
    expect((await cancelDrain(idle.session, { ...task, state: 'requested' })).done).toBe(true);
    await cancelDrain(streaming.session, { ...task, state: 'requested' });
    expect([idle.changes, streaming.changes]).toEqual([[], ['restart c without transferred_ranges_v2']]);
  });

  it('does not pretend to undo a decommission that is complete', async () => {
    const { session, changes } = recorded({
      status: status.replace(/^UN .*c *$/m, ''),
      netstats: 'Mode: DECOMMISSIONED',
    });
    const step = await cancelDrain(session, { ...task, state: 'requested' });
    expect([step.blocked, step.why.reason, changes]).toEqual([true, 'CassandraAlreadyLeft', []]);
  });

  it('upgrades SSTables on one node at a time, and only if it has old ones', async () => {
    const current = recorded();
    const old = recorded({}, { sstables: 'oa\nnb' });
    expect((await afterRollout(current.session, { member: '' })).done).toBe(true);
    expect((await afterRollout(old.session, { member: '', state: 'a' })).state).toBe('b');
    expect([current.changes, old.changes]).toEqual([[], ['upgradesstables b']]);
  });
});
