import { describe, expect, it } from 'vitest';
import type { Session } from '../driver.ts';
import { afterLeave, cancelDrain, drain } from './actions.ts';
import { parseBrokers, parseFormat, parseNode, parsePartitions, parseQuorum } from './answers.ts';
import { Client } from './client.ts';
import { decodeLedger, encodeLedger, isRecorded, planDrain, recording, whyNoSpace } from './moves.ts';
import { kafka } from './profile.ts';
import { scaleUp } from './scale-up.ts';
import features from './testing/features.txt?raw' with { type: 'text' };
import quorum from './testing/quorum.txt?raw' with { type: 'text' };
import topics from './testing/topics.txt?raw' with { type: 'text' };
import { reportOf, whyQueryFailed, whyUnknownStays } from './verdicts.ts';

const nodeText = (id: number) =>
  `id=${id}\nroles=broker${id < 100 ? ',controller' : ''}\nminInSync=2\nlistening=true\n`;
const node = (id: number, changes = {}) => ({ ...parseNode(nodeText(id)), ...changes });
const IDS = [0, 1, 2, 100];
const partition = (replicas: number[], inSync = replicas, changes = {}) => ({
  ...parsePartitions(topics)[1],
  replicas,
  inSync,
  leader: inSync[0] ?? null,
  ...changes,
});
const cluster = (partitions, behind: number[] = [], nodes = IDS.map((id) => node(id))) => ({
  nodes: new Map(nodes.map((each) => [`kafka-${each.id}`, each])),
  quorum: parseQuorum(quorum).map((each) => (behind.includes(each.id) ? { ...each, behindMs: 2000 } : each)),
  partitions,
});

describe("Kafka's answers", () => {
  it('reads a reassignment, the minimum and the format', () => {
    expect(parsePartitions(topics)[0]).toMatchObject({
      leader: 100,
      replicas: [2, 0, 1, 100],
      inSync: [0, 1, 100],
      adding: [2],
      removing: [100],
      minInSync: 2,
    });
    expect(parseFormat(features)).toBe('4.0-IV3');
  });

  it('rejects a description that lacks a partition, and a quorum without a leader', () => {
    expect(() => parsePartitions(topics.replace(/.*Partition: 3.*/, ''))).toThrow();
    expect(() => parseQuorum(quorum.replace('Leader', 'Follower'))).toThrow();
  });
});

describe("Kafka's verdicts", () => {
  it.each([
    ['all in sync', 0, partition([0, 1, 2]), [], undefined],
    ['at the minimum', 0, partition([0, 1, 100], [0, 1]), [], 'KafkaMinInSync'],
    ['the one that is out of sync', 100, partition([0, 1, 100], [0, 1]), [], undefined],
    ['out of sync below the minimum', 100, partition([0, 1, 100], [0]), [], 'KafkaMinInSync'],
    ['a dead broker that is still in the ISR', 0, partition([0, 1, 100]), [100], 'KafkaMinInSync'],
    ['no more replicas than the minimum', 0, partition([0, 1]), [], 'KafkaNoSpareReplica'],
    ['the last in sync of two', 0, partition([0, 1], [0]), [], 'KafkaLastInSync'],
    ['a single replica', 0, partition([0]), [], 'KafkaNoSpareReplica'],
    ["the topic's own minimum", 0, partition([0, 1, 2, 100], [0, 1, 2], { minInSync: 3 }), [], 'KafkaMinInSync'],
    ['a voter while another lags', 0, partition([100]), [2], 'KafkaQuorumAtRisk'],
    ['the voter that lags', 2, partition([100]), [2], undefined],
    ['a broker while a voter lags', 100, partition([0, 1, 100]), [2], undefined],
  ])('may stop: %s', (_, id, only, behind, code) => {
    const { mayStop } = reportOf(node(id), cluster([only], behind));
    expect([mayStop.value, mayStop.why?.reason]).toEqual([code === undefined, code]);
  });

  it('counts only the brokers that respond, with ZooKeeper', () => {
    const answers =
      'a:9092 (id: 0 rack: null) -> (\n\tProduce(0): 0 to 11\n)\nb:9092 (id: 1 rack: null) -> ERROR: timeout\n';
    const state = { ...cluster([partition([0, 1])]), quorum: [], registered: parseBrokers(answers) };
    const [up, down] = [0, 1].map((id) => reportOf(node(id, { usesZooKeeper: true }), state));
    expect(up).toMatchObject({ healthy: { value: true }, mayStop: { why: { reason: 'KafkaLastInSync' } } });
    expect(down.healthy.why.reason).toBe('KafkaNotRegistered');
  });

  it.each(IDS)('ignores the view of broker %i while it is cut off, with ZooKeeper', async (isolated) => {
    const others = IDS.filter((id) => id !== isolated);
    const exec = async ({ id }, command) => {
      if (command.length === 3) return `id=${id}\nroles=broker,zookeeper\nlistening=true\n`;
      if (command.includes('--describe')) return id === isolated ? Promise.reject(new Error('timeout')) : topics;
      return (id === isolated ? [id] : others).map((each) => `a:9092 (id: ${each} rack: null) -> (\n)\n`).join('');
    };
    const client = await Client.of({ members: IDS.map((id) => ({ id, name: `kafka-${id}`, ready: true })), exec });
    expect([...(await client.cluster()).registered]).toEqual(others);
  });

  it('needs downtime to restart one of two voters', () => {
    const state = { ...cluster([]), quorum: parseQuorum(quorum).filter(({ id }) => id !== 2) };
    expect(reportOf(node(0), state).mayStop).toMatchObject({ value: false, downtimeOnly: true });
  });

  it('uses the highest static minimum when brokers disagree', () => {
    const nodes = [node(0, { minInSync: 1 }), node(1)];
    const state = cluster([partition([0, 1, 2], [0, 1], { minInSync: null })], [], nodes);
    expect(reportOf(nodes[0], state).mayStop.why.reason).toBe('KafkaMinInSync');
  });

  it.each([
    ['receiving a reassigned partition', {}, parsePartitions(topics), [], undefined],
    ['out of sync', {}, [partition([0, 2], [0])], [], 'KafkaOutOfSync'],
    ['behind the controller', {}, [], [2], 'KafkaMetadataBehind'],
    ['fenced', { listening: false }, [], [], 'KafkaNotListening'],
    ['recovering', { recovering: true }, [], [], 'KafkaLoadingLogs'],
  ])('healthy: %s', (_, changes, partitions, behind, code) => {
    expect(reportOf(node(2, changes), cluster(partitions, behind)).healthy.why?.reason).toBe(code);
  });
});

describe('planning the drain of a broker', () => {
  const plan = (partitions, racks: Record<number, string> = {}, ids = [0, 1, 2]) =>
    planDrain(
      100,
      partitions,
      { targets: ids.map((id) => node(id, { rack: racks[id] ?? '' })), rackOf: (id) => racks[id] ?? '' },
      new Map(),
    );

  it('spreads replicas evenly and over racks', () => {
    expect(plan([0, 1, 2].map((index) => partition([100], [100], { index }))).moves.map(({ to }) => to)).toEqual([
      0, 1, 2,
    ]);
    expect(plan([partition([100, 0])], { 0: 'a', 1: 'a', 2: 'b', 100: 'b' }).moves[0].to).toBe(2);
  });

  it('never lowers redundancy', () => {
    expect(plan([partition([100, 0, 1])], {}, [0, 1]).blocked.reason).toBe('KafkaTooFewBrokers');
    expect(plan([partition([100, 0])], { 0: 'a', 1: 'a', 2: 'a', 100: 'b' }).blocked.reason).toBe('KafkaTooFewRacks');
    expect(plan([partition([100], [])]).blocked.reason).toBe('KafkaPartitionOffline');
  });

  it('needs space on the receiving broker', () => {
    const { moves } = plan([partition([100, 0, 1])]);
    const space = (free) =>
      new Map([
        [100, { free: 0, partitions: new Map([['orders-1', 900]]) }],
        [2, { free, partitions: new Map() }],
      ]);
    expect(whyNoSpace(moves, space(1000))).toBeNull();
    expect(whyNoSpace(moves, space(999)).reason).toBe('KafkaNoSpace');
  });

  it('records as many moves as fit in the state, and the same ones each time', () => {
    const ledger = new Map(Array.from({ length: 9000 }, (_, n) => [`t${Math.floor(n / 30)}:${n % 30}`, n % 7]));
    const text = encodeLedger(ledger);
    expect(text.length).toBeLessThan(4090);
    expect([...decodeLedger(text)]).toEqual([...ledger].slice(0, decodeLedger(text).size));
    expect(decodeLedger(text).size).toBeGreaterThan(3000);
    expect(encodeLedger(new Map([...decodeLedger(text), ...ledger]))).toBe(text);
  });

  it('gets to record every move of a topic that is larger than the state', () => {
    let { moves } = plan(Array.from({ length: 9000 }, (_, index) => partition([100, 0], [100, 0], { index })));
    let ledger = decodeLedger();
    for (const _ of [1, 2, 3]) {
      ledger = decodeLedger(recording(moves, ledger));
      moves = moves.filter((move) => !isRecorded(move, ledger));
    }
    expect(moves).toEqual([]);
  });
});

describe("Kafka's driver", () => {
  const CONFIGS = '--describe --entity-type brokers';
  /** A session on recorded answers. `changes` collects the commands that change something, each with its input. */
  function recorded(answers = {}, down: number[] = []) {
    const changes = [];
    const settings = [];
    const replies = {
      '--describe': topics,
      'describe --replication': quorum,
      describe: features,
      [CONFIGS]: '',
      ...answers,
    };
    const exec = async ({ name }, command, { input = '' } = {}) => {
      const id = Number(name.slice(6));
      if (down.includes(id)) throw new Error('no server');
      if (command[2].includes('sync -f')) return `${changes.push(['sync', name])}`;
      if (command.length === 3) return `${nodeText(id)}free 1000\n`;
      const args = command.slice(6).join(' ');
      if (command[6] === '--alter') settings.push(command.slice(10).join(' '));
      else if (!(args in replies)) changes.push([command[6], input.trim() && JSON.parse(input).partitions]);
      return replies[args] ?? '';
    };
    const members = IDS.map((id) => ({
      name: `kafka-${id}`,
      ready: true,
      leaving: id === 100,
      pod: { spec: {} },
      container: {},
    }));
    return { session: { members, exec, absent: [] } as unknown as Session, changes, settings };
  }
  const task = { member: 'kafka-100', id: '100' };
  const orders = (index, replicas) => ({ topic: 'orders', partition: index, replicas });

  const MOVED = topics.replace(/Replicas: 2,0,1,100.*/, 'Replicas: 2,0,1\tIsr: 2,0,1');

  it('stores its plan before it moves a partition', async () => {
    const { session, changes } = recorded({ '--describe': MOVED });
    const { state, remaining } = await drain(session, task);
    expect([remaining, changes]).toEqual([2, []]);
    await drain(session, { ...task, state });
    expect(changes).toEqual([['--execute', [orders(2, [1, 2, 100, 0]), orders(3, [2, 100, 1, 0])]]]);
  });

  it('cancels what is in progress, then returns what has moved', async () => {
    const first = recorded();
    await cancelDrain(first.session, { ...task, state: '2 c4SikY:0' });
    expect(first.changes).toEqual([
      ['sync', 'kafka-100'],
      ['--execute', [orders(0, [100, 0, 1])]],
    ]);
    const second = recorded({ '--describe': MOVED });
    await cancelDrain(second.session, { ...task, state: '2 c4SikY:0' });
    expect(second.changes).toEqual([['--execute', [orders(0, [2, 100, 0, 1])]]]);
  });

  const onePartition = (replicas: string, inSync = replicas, more = '') => ({
    '--describe': `Topic: orders\tTopicId: c4SikY\tPartitionCount: 1\tReplicationFactor: 1\tConfigs: \n\tTopic: orders\tPartition: 0\tLeader: 100\tReplicas: ${replicas}\tIsr: ${inSync}${more}\n`,
  });
  const COPYING = onePartition('100,2', '100', '\tAdding Replicas: 2\tRemoving Replicas: ');
  const assigning = (...replicas: number[]) => ['--execute', [orders(0, replicas)]];
  const inBatch = (action) => (session) => action(session, { state: '[["orders",0,100,2]]' });
  const inLedger = (action) => (session) => action(session, { ...task, state: '2 c4SikY:0' });

  it.for([
    ['a drain', inLedger(drain), inLedger(cancelDrain)],
    ['a rebalancing', inBatch(scaleUp.rebalance), inBatch(scaleUp.cancelRebalance)],
  ])('drops a replica in %s once the new one is on disk', async ([, move, cancel]) => {
    const changesOf = async (action, answers) => {
      const { session, changes } = recorded(answers);
      await action(session);
      return changes;
    };
    expect(await changesOf(move, onePartition('100'))).toEqual([assigning(100, 2)]);
    expect(await changesOf(move, COPYING)).toEqual([]);
    expect(await changesOf(move, onePartition('100,2', '100'))).toEqual([]);
    expect(await changesOf(move, onePartition('100,2'))).toEqual([['sync', 'kafka-2'], assigning(2)]);
    for (const answers of [COPYING, onePartition('100,2')])
      expect(await changesOf(cancel, answers)).toEqual([['sync', 'kafka-100'], assigning(100)]);
    expect(await changesOf(move, onePartition('100,1'))).toEqual([assigning(100, 2, 1)]);
    expect(await changesOf(move, onePartition('100,2,1', '100,1'))).toEqual([]);
    expect(await changesOf(move, onePartition('100,2,1'))).toEqual([['sync', 'kafka-2'], assigning(2, 1)]);
    expect(await changesOf(cancel, onePartition('100,2,1'))).toEqual([['sync', 'kafka-100'], assigning(100, 1)]);
    const withoutSource = onePartition('100,2,1', '1', '\tAdding Replicas: 2\tRemoving Replicas: ');
    expect(await changesOf(cancel, withoutSource)).toEqual([assigning(100, 1)]);
  });

  it.for([
    ['a drain', inLedger(drain)],
    ['a rebalancing', inBatch(scaleUp.rebalance)],
  ])('has a broker sync each write while it receives replicas in %s', async ([, move]) => {
    const SETTING = 'log.flush.interval.messages';
    const settingsOf = async (answers, value?: string) => {
      const line = `Dynamic configs for broker 2 are:\n  ${SETTING}=1 synonyms={DYNAMIC_BROKER_CONFIG:${SETTING}=${value}}`;
      const { session, settings } = recorded({ ...answers, [CONFIGS]: value ? line : '' });
      await move(session);
      return settings;
    };
    expect(await settingsOf(onePartition('100'))).toEqual([`2 --add-config ${SETTING}=01`]);
    expect(await settingsOf(COPYING, '01')).toEqual([]);
    expect(await settingsOf(onePartition('2'), '01')).toEqual([`2 --delete-config ${SETTING}`]);
    for (const replicas of ['100', '2']) expect(await settingsOf(onePartition(replicas), '1')).toEqual([]);
  });

  it("syncs a new broker's volumes before it gets data", async () => {
    const { session, changes } = recorded();
    expect((await scaleUp.join(session, task)).done).toBe(true);
    expect(changes).toEqual([['sync', 'kafka-100']]);
  });

  it('only removes its throttles while a broker is out of sync', async () => {
    const { session, changes } = recorded({
      ...onePartition('100,2,1', '100,2'),
      '--describe --entity-type brokers': '',
    });
    expect((await kafka.driver.observe(session))['kafka-1'].interrupted).toBe(true);
    expect((await scaleUp.rebalance(session, { state: '[["orders",0,0,2]]' })).state).toBe('');
    for (const state of ['', '[["orders",0,2,0]]'])
      expect((await scaleUp.rebalance(session, { state, newMembers: [] })).why.reason).toBe('KafkaOutOfSync');
    expect(changes.map(([mode]) => mode)).toEqual(['--verify']);
  });

  it('moves nothing off a voter of a static quorum', async () => {
    const step = await drain(recorded().session, { member: 'kafka-2', id: '2' });
    expect([step.blocked, step.why.reason]).toEqual([true, 'KafkaStaticVoter']);
  });

  it('unregisters a broker only when it has no replica', async () => {
    const [holding, empty] = [recorded({}, [100]), recorded({ '--describe': '' }, [100])];
    expect((await afterLeave(holding.session, task)).done).toBe(false);
    expect((await afterLeave(empty.session, task)).done).toBe(true);
    expect([holding.changes, empty.changes]).toEqual([[], [['unregister', '']]]);
  });

  it('does not conclude that there are no brokers while a member is missing', async () => {
    const { session } = recorded({}, [100]);
    const exec = async (...request) => (await session.exec(...request)).replace('roles=broker,', 'roles=');
    expect((await afterLeave({ ...session, exec }, task)).done).toBe(true);
    await expect(afterLeave({ ...session, exec, absent: ['kafka-101'] }, task)).rejects.toThrow(/no broker is running/);
  });

  it('lets a silent member leave only if the others account for every replica', async () => {
    const mayLeave = async (answers) =>
      (await kafka.driver.observe(recorded(answers, [100]).session))['kafka-100'].mayLeave.value;
    expect([await mayLeave({}), await mayLeave({ '--describe': '' })]).toEqual([false, true]);
  });

  it('does not drain a silent member while no broker can list the partitions', () => {
    expect(
      whyUnknownStays(
        cluster(
          [],
          [],
          [0, 1, 2].map((id) => node(id, { isBroker: false })),
        ),
      ).reason,
    ).toBe('KafkaQueryFailed');
  });

  it('objects to everything if the cluster cannot be queried', async () => {
    const reports = await kafka.driver.observe(recorded({ 'describe --replication': '' }).session);
    expect(reports['kafka-0'].mayStop.why.reason).toBe('KafkaQueryFailed');
  });
});

it.each([
  ['metadataAge=40', 'KafkaNoController'],
  ['metadataAge=1', 'KafkaQueryFailed'],
  ['metadataAge=40\nidleInterval=0', 'KafkaQueryFailed'],
  ['', 'KafkaQueryFailed'],
])('blames a failed query on the controllers only if every metadata log has stalled: %j', (second, reason) => {
  const nodes = ['metadataAge=60', second].map((lines, id) => parseNode(`${nodeText(id)}${lines}\n`));
  expect(whyQueryFailed(nodes, 'timed out').reason).toBe(reason);
});
