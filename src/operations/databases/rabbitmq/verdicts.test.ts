import { describe, expect, it } from 'vitest';
import { type Broker, brokerOf, type Cluster, clusterOf, type Group, type Replica } from './cluster.ts';
import { rabbitmq } from './profile.ts';
import RECORDED from './testing/rabbitmq-4.2.json' with { type: 'json' };
import { mayStop, planDrain, strayIn, whyNotLeave, whyRecovering, whyUnhealthy } from './verdicts.ts';

/** A group with a replica on each letter of `on`. The first leads. */
const group = (kind: Group['kind'], on: string, changes: Record<string, Partial<Replica>> = {}, size = 3): Group => ({
  ...{ kind, vhost: '/', name: `${kind} on ${on}`, size },
  replicas: [...on].map((node, index) => ({
    node,
    state: index === 0 ? 'leader' : 'follower',
    lag: 0,
    ...changes[node],
  })),
});
const broker = (node: string, changes: Partial<Broker> = {}): Broker => ({ node, running: true, ...changes });
const cluster = (groups: readonly Group[], nodes = 'abcd'): Cluster => ({
  nodes: [...nodes].map((node) => broker(node)),
  groups,
  alarms: [],
  maxLag: 0,
});

it('the answer of RabbitMQ 4.2 shows three healthy nodes that may stop', () => {
  const found = clusterOf(
    `a warning\nPERDURE ${Buffer.from(JSON.stringify({ alarms: [], ...RECORDED })).toString('base64')}\nok\n`,
    0,
  );
  expect(new Set(found.groups.map(({ kind }) => kind))).toEqual(new Set(['internal', 'quorum', 'stream']));
  for (const name of ['rabbitmq-0', 'rabbitmq-1', 'rabbitmq-2']) {
    const node = brokerOf({ name }, found)!;
    expect([node.node.includes(name), whyUnhealthy(node, found), mayStop(node, found)]).toEqual([
      true,
      undefined,
      { value: true },
    ]);
  }
  expect(brokerOf({ name: 'rabbitmq-10' }, found)).toBeUndefined();
});

it.each([
  ['other', { healthy: { why: { reason: 'NotClustered' } } }],
  ['ours', { silent: expect.stringContaining('cannot reach') }],
])('asks an unreachable node itself, whose cluster is %s', async (id, report) => {
  const nodes = RECORDED.nodes.map((each) => (each.node.includes('rabbitmq-1') ? { node: each.node } : each));
  const exec = async ({ name }) =>
    `PERDURE ${btoa(JSON.stringify({ ...RECORDED, nodes, id: name === 'rabbitmq-1' ? id : 'ours' }))}\n`;
  const members = ['rabbitmq-0', 'rabbitmq-1'].map((name) => ({ name, ready: true }));
  expect((await rabbitmq.driver.observe({ members, exec, maxLag: 0 }))['rabbitmq-1']).toMatchObject(report);
});

it.each([
  ['disk', false],
  ['memory', true],
])('with a %s alarm on one node, that any may stop is %s', (resource, value) => {
  const alarmed = { ...cluster([group('quorum', 'abc')]), alarms: [{ node: 'a', resource }] };
  expect(['a', 'b'].map((node) => mayStop(broker(node), alarmed).value)).toEqual([value, value]);
  const small = { ...cluster([group('quorum', 'ab')]), alarms: alarmed.alarms };
  expect(mayStop(broker('a'), small).downtimeOnly).toBe(value);
});

describe('the health of a node', () => {
  it.each<[Partial<Replica>, string | undefined]>([
    [{}, undefined],
    [{ lag: 3 }, 'QueueReplicaBehind'],
    [{ lag: null }, 'QueueReplicaBehind'],
    [{ state: 'down' }, 'QueueReplicaDown'],
    [{ lag: 3, voter: false }, undefined],
  ])('with a replica %o is %s', (b, code) => {
    expect(whyUnhealthy(broker('b'), cluster([group('quorum', 'abc', { b })]))?.reason).toBe(code);
  });

  it('does not depend on the other replicas', () => {
    const leaderless = group('quorum', 'abc', {
      a: { state: 'down' },
      b: { state: 'pre_vote', lag: null },
      c: { state: 'down' },
    });
    expect(whyUnhealthy(broker('b'), cluster([leaderless]))).toBeUndefined();
  });

  it('shows maintenance and recovery', () => {
    expect(whyUnhealthy(broker('a', { maintenance: true }), cluster([]))?.reason).toBe('InMaintenance');
    expect(whyRecovering(broker('b'), cluster([group('quorum', 'abc', { b: { state: 'recover' } })]))?.reason).toBe(
      'QueueReplicaRecovering',
    );
  });
});

it.each<[string, Group[], true | [string, boolean]]>([
  ['three replicas in sync', [group('quorum', 'abc'), group('stream', 'bca')], true],
  ['its own replica stopped by maintenance mode', [group('quorum', 'bca', { a: { state: 'down' } })], true],
  ['a queue elsewhere that is degraded', [group('quorum', 'bcd', { d: { state: 'down' } })], true],
  ['a lagging replica', [group('stream', 'abc', { c: { lag: 9 } })], ['QuorumCritical', false]],
  [
    'a replica that does not vote yet',
    [group('quorum', 'abcd', { c: { state: 'down' }, d: { voter: false } })],
    ['QuorumCritical', false],
  ],
  ['two replicas', [group('quorum', 'ab')], ['QuorumCritical', true]],
  [
    'two replicas, and a degraded metadata store',
    [group('quorum', 'ab'), group('internal', 'abc', { b: { lag: 1 } })],
    ['QuorumCritical', false],
  ],
  ['a classic queue', [group('classic', 'a')], ['HostsClassicQueue', true]],
])('a restart with %s', (_, groups, expected) => {
  const { value, why, downtimeOnly } = mayStop(broker('a'), cluster(groups));
  expect(value || [why?.reason, downtimeOnly]).toEqual(expected);
});

describe('a scale-down', () => {
  const plan = (groups: Group[], nodes = 'abcd', leaving = ['d']) => {
    const { changes, blocked } = planDrain('d', leaving, cluster(groups, nodes));
    return blocked?.reason ?? changes.map(({ change, node }) => `${change} ${node}`);
  };

  it('adds a replica, waits for it, and only then deletes one', () => {
    expect(plan([group('quorum', 'abd')])).toEqual(['add c']);
    expect(plan([group('quorum', 'abdc', { c: { voter: false } })])).toEqual([]);
    expect(plan([group('stream', 'abdc', { c: { lag: 5 } })])).toEqual([]);
    expect(plan([group('quorum', 'abdc')])).toEqual(['delete d']);
  });

  it("deletes a stream's replica only once the others are on disk", async () => {
    const nodes = [...'ad'].map((node) => broker(node, { host: node, version: '4.2.5' }));
    const answer = `PERDURE ${btoa(JSON.stringify({ nodes, alarms: [], groups: [group('stream', 'da', {}, 1)] }))}\n`;
    const done = [];
    const exec = async ({ name }, command, { input = '' }) => {
      if (command[2].includes('sync -f')) done.push(`sync ${name} ${command.at(-1)}`);
      if (input.startsWith('Input')) done.push('delete');
      return answer;
    };
    const pod = { spec: { volumes: [{ name: 'data', persistentVolumeClaim: {} }] } };
    const container = { volumeMounts: [{ name: 'data', mountPath: '/data' }] };
    const members = [...'ad'].map((name) => ({ name, pod, container, ready: true, leaving: name === 'd' }));
    await rabbitmq.driver.actions.drain({ members, exec, maxLag: 0 }, { member: 'd' });
    expect(done).toEqual(['sync a /data', 'delete']);
  });

  it('spreads new replicas over the nodes that remain', () => {
    const single = group('quorum', 'd', {}, 1);
    expect(plan([single, single, single], 'abcd', ['c', 'd'])).toEqual(['add a', 'add b', 'add a']);
  });

  it('is held by too few nodes, a classic queue, and a metadata store of two', () => {
    expect(plan([group('quorum', 'abd')], 'abd')).toBe('NoNodeForReplica');
    expect(plan([group('classic', 'd')])).toBe('HostsClassicQueue');
    expect(plan([group('internal', 'ad')], 'ad')).toBe('QuorumCritical');
  });

  it('suspects a node that is down and still has queues', () => {
    const nodes = [broker('a', { version: '4' }), { node: 'b' }, { node: 'c' }];
    expect(strayIn({ nodes, groups: [group('internal', 'abc'), group('quorum', 'ac')], maxLag: 0 })?.node).toBe('c');
  });

  it('ends with an empty node in maintenance mode', () => {
    const metadata = group('internal', 'abcd');
    expect(whyNotLeave(broker('d', { maintenance: true }), cluster([group('stream', 'abd')]))?.reason).toBe(
      'HostsReplicas',
    );
    expect(whyNotLeave(broker('d'), cluster([metadata]))?.reason).toBe('NotInMaintenance');
    expect(whyNotLeave(broker('d', { maintenance: true }), cluster([metadata]))).toBeUndefined();
  });
});
