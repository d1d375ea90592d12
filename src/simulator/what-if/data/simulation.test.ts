import { describe, expect, it } from 'vitest';
import { STATEFUL_SETS } from '../../../client/resources.ts';
import type { MemberTransport } from '../../../operations/members/index.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { World } from '../../world/world.ts';
import {
  DEFAULTS,
  type Report,
  readSnapshot,
  type Stage,
  scenarioOfWords,
  stageOfManifests,
  stageOfSnapshot,
  whatIf,
  withMembers,
} from '../index.ts';
import { memberName } from '../members.ts';
import { PodBehavior } from '../pod-behavior.ts';
import { printHtml } from '../print/index.ts';
import { set } from '../testing.ts';
import { DataSimulation } from './simulation.ts';

const ours = (kind: string, name: string, spec: object): KubeObject => ({
  apiVersion: 'perdure.dev/v1alpha1',
  kind,
  metadata: { name },
  spec,
});
const policy = ours('DataPolicy', 'db', {});
const db = (image: string, replicas = 3): KubeObject =>
  set('db', {
    replicas,
    claims: 'standard',
    podSpec: {
      containers: [
        { name: 'exporter', image: 'exporter:1' },
        { name: 'db', image },
      ],
    },
  });
const facts = Object.fromEntries(
  ['role', 'term', 'received', 'applied'].map((name) => [name, { match: `${name}=(.*)` }]),
);
const own = ours('DataProfile', 'own', {
  images: ['own'],
  observe: [{ exec: { command: ['status'] }, facts }],
  handOver: { exec: { command: ['yield', '{candidate}'] } },
});

const stageOf = (...objects: KubeObject[]): Stage =>
  stageOfManifests(
    objects.map((object) => ({ source: 'test.yaml', object })),
    { count: 3, zones: ['a', 'b', 'c'] },
  );
const simulate = (stage: Stage, words: string, withoutPolicies = false): Promise<Report> =>
  whatIf({ ...DEFAULTS, limitMs: 240_000, stage, scenario: scenarioOfWords(words)!, withoutPolicies });
const both = async (stage: Stage, words: string) =>
  [await simulate(stage, words), await simulate(stage, words, true)] as const;
const eventsOf = ({ steps }: Report, kind: string) =>
  steps.flatMap(({ events = [] }) => events.filter((event) => event.kind === kind));
const reasonsOf = (report: Report, kind: string): string[] => eventsOf(report, kind).map(({ reason }) => reason);
const leaders = ({ data }: Report): string[] => data![0]!.leaders.map(({ member }) => member);

describe('with and without a policy', () => {
  it('scales away a leader whose followers lag, by a profile of the user', async () => {
    const [kept, plain] = await both(
      stageOf(db('own:1'), own, policy),
      'leader db-2 then lag db-0,db-1 then scale 2 then catch-up db-0,db-1',
    );
    expect(eventsOf(kept, 'held')).toMatchObject([
      {
        reason: 'MemberLagging',
        subject: 'db-2',
        params: { action: 'Remove', member: 'db-0', unit: 'positions' },
        override: expect.stringContaining('let-go=db-2'),
      },
    ]);
    expect(leaders(kept)).toEqual(['db-0', 'db-2', 'db-0']);
    expect(kept).toMatchObject({ outcome: 'as wanted', data: [{ policy: true, lostWrites: 0, stoppedMs: 1000 }] });
    expect(plain.outcome).toBe('writes lost');
    const { lostWrites, outages } = plain.data![0]!;
    expect(lostWrites).toBeCloseTo((outages[0]!.fromMs - plain.steps[2]!.fromMs) / 10, -1);
    expect(plain.steps[0]).toEqual(kept.steps[0]);
    expect(printHtml(plain)).toContain(`${lostWrites} acknowledged writes lost`);
  });

  it('undoes a rollout that changed the format', async () => {
    const [kept, plain] = await both(stageOf(db('postgres:16'), policy), 'roll postgres:17 format=<b> then undo');
    expect(eventsOf(kept, 'refused')).toMatchObject([{ reason: 'ImageFormatMismatch', subject: 'db' }]);
    expect(kept.steps.at(-1)).toMatchObject({ failed: true, stuck: [] });
    expect(printHtml(kept)).not.toContain('<b>');
    expect(eventsOf(plain, 'database').find(({ reason }) => reason === 'FormatUnreadable')?.params).toEqual({
      member: 'db-2',
      image: 'postgres:16',
      format: '<b>',
    });
    expect(plain.outcome).toBe('stuck');
  });

  it('shrinks five voters to two', async () => {
    const [kept, plain] = await both(stageOf(db('etcd:3', 5), policy), 'scale 2');
    expect(kept).toMatchObject({ outcome: 'as wanted', data: [{ outages: [] }] });
    expect(plain).toMatchObject({
      outcome: 'stuck',
      data: [{ outages: [{ reason: 'NoWriteQuorum', params: { acknowledging: 2, voters: 5 } }] }],
    });
  });
});

it('refuses to evict the only copy until the user overrides it', async () => {
  const stage = stageOf(db('patroni:1'), policy);
  const node = (await simulate(stage, 'start')).members[0]!.intervals.at(-1)!.node;
  const report = await simulate(
    stage,
    `lag db-1,db-2 then drain ${node} timeout=20s then let-go db-0 then delete-pod db-0`,
  );
  expect(eventsOf(report, 'refused')).toMatchObject([
    { reason: 'OnlyCopy', subject: 'db-0', params: { request: 'evict' } },
  ]);
  expect(reasonsOf(report, 'stopped')).toContain('FollowersTooFarBehind');
  expect(report.data![0]!.strandedWrites).toBeGreaterThan(0);
});

it('loses no acknowledged write with a leader where writes wait for others', async () => {
  const node = (await simulate(stageOf(db('etcd:3')), 'database')).members[0]!.intervals.at(-1)!.node;
  const voters = await simulate(stageOf(db('etcd:3')), `lag db-1,db-2 then partition ${node} then catch-up db-1,db-2`);
  const waiting = await simulate(
    stageOf(db('own:1'), own),
    'database replication=sync failover=1s then lag db-1,db-2 then delete-pod db-0',
  );
  for (const report of [voters, waiting]) {
    expect(report.data).toMatchObject([
      { lostWrites: 0, outages: [{ fromMs: report.steps.find(({ step }) => step.endsWith('lag'))!.fromMs }] },
    ]);
    expect(leaders(report)).toEqual(['db-0', 'db-1']);
  }
});

it('retries a deletion while the leader switches over', async () => {
  const report = await simulate(stageOf(db('own:1'), own, policy), 'delete-pod db-0');
  expect(reasonsOf(report, 'refused')).toEqual(['SwitchoverPending']);
  expect(report).toMatchObject({ outcome: 'as wanted', data: [{ lostWrites: 0 }] });
});

it('loses all when a leader without a volume comes back empty', async () => {
  const { data } = await simulate(stageOf(set('db')), 'database then delete-pod db-0');
  const { fromMs, toMs } = data![0]!.leaders[0]!;
  expect(data![0]!.lostWrites).toBeCloseTo((toMs - fromMs) / 10, -1);
});

it('reports no database unless the scenario or a policy needs one', async () => {
  expect(JSON.stringify(await simulate(stageOf(db('etcd:3')), 'start'))).not.toMatch(/"(data|events|unwritable)":/);
});

it.each([
  ['let-go db-9', [db('etcd:3'), policy], 'let-go: pod "db-9" does not exist'],
  ['lag db-0', [db('etcd:3')], 'lag: db-0 is the leader at this point'],
  ['lag db-1 then leader db-1', [db('etcd:3')], 'leader: db-1 cannot become the leader'],
  ['leader db-1', [db('cassandra:5')], 'Cassandra has no single leader'],
  ['start', [db('etcd:3'), ours('DataPolicy', 'db', { observeSeconds: 0 })], 'test.yaml: DataPolicy db was rejected'],
])('refuses %s', async (words, objects, says) => {
  await expect(simulate(stageOf(...objects), words)).rejects.toThrow(says);
});

it('begins a live cluster with the leader that its members name, else its policy', async () => {
  const scenario = scenarioOfWords('roll own:2')!;
  const stage = stageOf(db('own:1'), own, ours('DataPolicy', 'db', { labelRoles: true }));
  const data = new DataSimulation({ stage, scenario });
  const options = { seed: 1, nodes: stage.nodes, controllerManagers: 1, everyKind: true, members: data.databaseOf };
  const world = await World.start(options, (unstarted) => data.prepare(unstarted, new PodBehavior(DEFAULTS)));
  const { clock } = world;
  await clock.settle(stage.bringUp!(world));
  await clock.run(clock.now() + 60_000, () => false);
  data.databaseOf('default', 'db-2')!.promote('db-2');
  await clock.run(clock.now() + 20_000, () => false);
  const take = async () => ({
    ...(await clock.settle(readSnapshot(world.client, 'default', clock.now()))),
    profiles: [own],
  });
  const atRest = await take();
  await clock.settle(
    world.client.patch({ ...STATEFUL_SETS, namespace: 'default' }, 'db', 'merge', { spec: { replicas: 2 } }),
  );
  const shrinking = await take();
  world.stop();
  const silent = () => Promise.reject(new Error('forbidden'));
  const found = async (exec: MemberTransport['exec'], snapshot = atRest) =>
    stageOfSnapshot(await withMembers(snapshot, scenario, { http: silent, exec }));

  const [kept, plain] = await both(await found(silent), 'roll own:2');
  expect([kept.outcome, ...leaders(kept)]).toEqual(['as wanted', 'db-2', 'db-0', 'db-2']);
  expect(plain.data).toMatchObject([{ outages: [{ reason: 'LeaderDown', params: { leader: 'db-2' } }] }]);

  expect(leaders(await simulate(await found(silent, shrinking), 'wait 1m'))).toEqual(['db-2', 'db-0']);

  const answering = await found(
    async ({ metadata: { name } }) =>
      `role=${name === 'db-1' ? 'leader' : 'follower'}\nterm=7\nreceived=${name === 'db-0' ? 5 : 9}`,
  );
  const behind = await simulate(answering, 'roll own:2');
  expect(leaders(behind)).toEqual(['db-1']);
  expect(eventsOf(behind, 'held')[0]).toMatchObject({ reason: 'MemberLagging', params: { member: 'db-0' } });
});

describe('a partitioned member', () => {
  const stage = (image: string): Stage => stageOf(db(image), policy);
  const nodeOf = async (image: string, ordinal: number) =>
    (await simulate(stage(image), 'start')).members[ordinal]!.intervals.at(-1)!.node;

  it('leaves the loss unknown if it led with asynchronous replication', async () => {
    const node = await nodeOf('patroni:1', 0);
    const report = await simulate(stage('patroni:1'), `partition ${node} then restore-node ${node}`);
    expect(eventsOf(report, 'at-risk')).toMatchObject([{ reason: 'SecondLeader', params: { isolated: 'db-0' } }]);
    expect(report).toMatchObject({ outcome: 'loss unknown', data: [{ lostWrites: 0, lossUnknown: true }] });
  });

  it.for([
    ['is a follower', 'patroni:1', 1, 'database'],
    ['needs a follower to acknowledge', 'patroni:1', 0, 'database replication=sync'],
    ['is never replaced', 'patroni:1', 0, 'database failover=never'],
    ['needs a quorum', 'etcd:3', 0, 'database'],
  ] as const)('loses nothing if it %s', async ([, image, ordinal, first]) => {
    const node = await nodeOf(image, ordinal);
    const report = await simulate(stage(image), `${first} then partition ${node} then restore-node ${node}`);
    expect(report).toMatchObject({ outcome: 'as wanted', data: [{ lostWrites: 0, lossUnknown: false }] });
  });
});

describe('a PostgreSQL whose policy fails it over', () => {
  const armed = (failover = {}) => ours('DataPolicy', 'db', { failover: { enabled: true, ...failover } });
  const postgres = (replicas = 3, args: string[] = []) => {
    const env = replicas > 1 ? [{ name: 'PRIMARY_HOST', value: 'db-0.db' }] : [];
    const containers = [
      { name: 'db', image: 'postgres:16', args, env, volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    ];
    return set('db', { replicas, claims: 'standard', podSpec: { containers } });
  };
  const stage = stageOf(postgres(), armed());
  const nodeOf = async (member: string, of = stage) =>
    (await simulate(of, 'start')).members.find((line) => memberName(line) === member)!.intervals.at(-1)!.node;
  const endOf = ({ steps, data }: Report) => ({ unwritable: steps.at(-1)!.unwritable, lost: data![0]!.lostWrites });
  const DOWN = { unwritable: ['default/db'], lost: 0 };

  it.each(['lose-node', 'partition', 'drain'])("restarts the leader on a standby's volume after %s", async (step) => {
    const [kept, plain] = await both(stage, `${step} ${await nodeOf('db-0')}`);
    expect(endOf(kept)).toEqual({ unwritable: [], lost: 0 });
    expect(kept.data).toMatchObject([{ lossUnknown: false, strandedWrites: 0 }]);
    expect(kept.data![0]!.stoppedMs).toBeLessThan(20_000);
    expect(leaders(kept)).toEqual(['db-0', 'db-0']);
    expect(endOf(plain)).toEqual(DOWN);
  });

  it('runs the standbys of a single server, and fails over to one', async () => {
    const single = stageOf(postgres(1), armed({ standbys: 2 }));
    const node = await nodeOf('db-0', single);
    const report = await simulate(single, `roll postgres:16.1 then lose-node ${node} then restore-node ${node}`);
    expect(report.members.map(memberName)).toEqual(['db-0', 'db-standby-0', 'db-standby-1']);
    expect(report.steps.flatMap(({ unwritable }) => unwritable)).toEqual([]);
    expect(reasonsOf(report, 'database')).toContain('FailedOver');
    expect(report.outcome).toBe('as wanted');
  });

  it('waits for a standby that is lost together with the leader', async () => {
    const objects = [postgres(), armed()].map((object) => ({ source: 'test.yaml', object }));
    const twoZones = stageOfManifests(objects, { count: 3, zones: ['a', 'a', 'b'] });
    const { nodes } = await simulate(twoZones, 'start');
    const leader = await nodeOf('db-0', twoZones);
    expect(nodes.find(({ name }) => name === leader)!.zone).toBe('a');
    const report = await simulate(twoZones, 'lose-zone a then restore-zone a');
    expect(report.steps.map(({ unwritable }) => unwritable)).toEqual([[], ['default/db'], []]);
    expect(eventsOf(report, 'database')).toContainEqual(
      expect.objectContaining({
        params: expect.objectContaining({ cause: expect.objectContaining({ reason: 'StandbyUnconfirmed' }) }),
      }),
    );
  });

  it('does not fail over if no standby keeps up', async () => {
    const report = await simulate(stage, `lag db-1,db-2 then lose-node ${await nodeOf('db-0')}`);
    expect(endOf(report)).toEqual(DOWN);
    expect(eventsOf(report, 'database').at(-1)).toMatchObject({
      reason: 'LeaderLost',
      params: { cause: { reason: 'NotArmed' } },
    });
  });

  it('does not fail over with a setting that keeps it from being armed', async () => {
    const unarmable = stageOf(postgres(3, ['-c', 'synchronous_standby_names=*']), armed());
    expect(endOf(await simulate(unarmable, `lose-node ${await nodeOf('db-0')}`))).toEqual(DOWN);
  });
});
