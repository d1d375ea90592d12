import { expect, test } from 'vitest';
import type { Database } from '../../database/database.ts';
import { DIALECTS, GROWING_ETCD } from '../../database/dialects.ts';
import type { World } from '../../world/world.ts';
import type { CheckerDefinition } from '../checker.ts';
import { CheckerBench, type Draft, webPod, webSet } from '../testing.ts';
import { DATA_CHECKERS } from './index.ts';
import { POLICY_KEY, SET_KEY } from './stops.ts';

const [ledger, patroni, etcd] = DIALECTS;
const checker = (id: string): CheckerDefinition => DATA_CHECKERS.find((one) => one.id === id)!;
const member = (ordinal: number): string => `core/pods/default/database-${ordinal}`;
const MINUTE_MS = 60_000;

/** Three members that have been Ready for a minute, of a database of which this is true. */
function benchOf(id: string, truth: Partial<Database> = {}, policy: Draft = {}, endpoint: unknown = {}): CheckerBench {
  const database = {
    dialect: patroni,
    isMember: (name: string) => name.startsWith('database-'),
    voters: new Set(),
    idOf: (name: string) => name,
    neededSinceMs: () => undefined,
    behindSinceMs: () => undefined,
    rejoinedMs: () => undefined,
    ledForMs: () => 0,
    ledTermOf: () => 1,
    missedSinceMs: null,
    ...truth,
  };
  const bench = new CheckerBench(checker(id), {}, {
    database,
    machines: new Map([['n1', { endpoint }]]),
  } as unknown as Partial<World>);
  bench.put(SET_KEY, webSet());
  bench.put(POLICY_KEY, { spec: {}, status: { phase: 'Settled' }, ...policy });
  for (const ordinal of [0, 1, 2]) bench.put(member(ordinal), webPod(bench));
  bench.advance(MINUTE_MS);
  return bench;
}

/** As the guard does it: who may go is stored first. */
function stop(bench: CheckerBench, ordinal: number, permitted = true): void {
  const { uid } = bench.history.now(member(ordinal))!.metadata;
  if (permitted) bench.change(POLICY_KEY, { status: { permit: { uid } } });
  bench.change(member(ordinal), { metadata: { deletionTimestamp: bench.time() } });
}

test('D1: the only copy is stopped', () => {
  const needed = { neededSinceMs: (name: string) => (name === 'database-0' ? 0 : undefined) };
  const bench = benchOf('D1', needed);
  stop(bench, 1);
  expect(bench.violations).toEqual([]);
  stop(bench, 0);
  expect(bench.violations).toEqual(['database-0 was stopped, but it had been unsafe to stop for 60 s']);
  const insists = benchOf('D1', needed, { metadata: { annotations: { 'perdure.dev/let-go': 'database-0' } } });
  insists.change(POLICY_KEY, { metadata: { annotations: {} } });
  stop(insists, 0);
  expect(insists.violations, 'its user insisted').toEqual([]);
  const late = benchOf('D1', needed, { metadata: { annotations: { 'perdure.dev/let-go': 'database-0' } } });
  const { uid } = late.history.now(member(0))!.metadata;
  late.change(POLICY_KEY, { metadata: { annotations: {} } });
  late.change(POLICY_KEY, { status: { permit: { uid, member: 'database-0', reason: 'LetGo' } } });
  late.advance(MINUTE_MS);
  stop(late, 0);
  expect(late.violations, 'nobody was there to stop it').toEqual([]);
  for (const [endpoint, count] of [
    [null, 0],
    [{}, 1],
  ] as const) {
    const forced = benchOf('D1', needed, {}, endpoint);
    forced.call(member(0), { verb: 'delete', program: 'administrator', options: { gracePeriodSeconds: 0 } });
    stop(forced, 0);
    expect(forced.violations, 'a lost node can be given up, another cannot').toHaveLength(count);
  }
});

test('D2: a second member is stopped, or one without a permit', () => {
  const bench = benchOf('D2');
  stop(bench, 2);
  bench.remove(member(2));
  bench.advance(1000);
  bench.put(member(2), webPod(bench));
  stop(bench, 1);
  expect(bench.violations).toEqual([]);
  stop(bench, 0);
  expect(bench.violations).toEqual(['database-0 was stopped, but database-1 has not recovered']);
  const fewer = benchOf('D2');
  stop(fewer, 2);
  fewer.change(SET_KEY, { spec: { replicas: 2 } });
  fewer.remove(member(2));
  fewer.advance(1000);
  fewer.change(SET_KEY, { spec: { replicas: 3 } });
  fewer.put(member(2), { ...webPod(fewer), status: {} });
  stop(fewer, 1);
  expect(fewer.violations, 'it left, and is added anew').toEqual([]);
  const silent = benchOf('D2');
  stop(silent, 0, false);
  expect(silent.violations).toEqual(['database-0 was stopped, but no permit for it was stored']);
});

test('D3: a leader leaves for good, or a voter with its vote', () => {
  const leave = (truth: Partial<Database>): readonly string[] => {
    const bench = benchOf('D3', truth);
    bench.change(SET_KEY, { spec: { replicas: 2 } });
    bench.advance(MINUTE_MS);
    stop(bench, 2);
    return bench.violations;
  };
  expect(leave({})).toEqual([]);
  expect(leave({ ledForMs: () => MINUTE_MS })).toEqual(['database-2 was stopped, but it is the leader']);
  expect(leave({ dialect: etcd! })).toEqual([]);
  expect(leave({ dialect: etcd!, voters: new Set(['database-2']) })[0]).toContain('is still a voting member');
  const rejoined = (ms: number) => leave({ dialect: etcd!, voters: new Set(['database-2']), rejoinedMs: () => ms });
  expect([rejoined(MINUTE_MS).length, rejoined(2 * MINUTE_MS).length]).toEqual([1, 0]);
});

test('D4: a member that lacks data is to lead, or anybody after a failure', () => {
  const ask = (truth: Partial<Database>): readonly string[] => {
    const bench = benchOf('D4', truth);
    bench.happen({ kind: 'data', what: 'switchover requested', detail: 'database-0 to database-1' });
    return bench.violations;
  };
  expect(ask({})).toEqual([]);
  expect(ask({ behindSinceMs: () => 0 })[0]).toContain('which is lagging');
  expect(ask({ missedSinceMs: 0 })[0]).toContain('after a failure');
});

test('D5: two are labelled as the leader, or one of an older term', () => {
  const label = (bench: CheckerBench, ordinal: number, role: string): unknown =>
    bench.change(member(ordinal), { metadata: { labels: { 'perdure.dev/role': role } } });
  const bench = benchOf('D5', { ledTermOf: (name) => (name === 'database-0' ? 2 : 1) });
  label(bench, 0, 'leader');
  label(bench, 0, 'follower');
  expect(bench.violations).toEqual([]);
  label(bench, 1, 'leader');
  expect(bench.violations[0]).toContain('after database-0 of term 2');
  label(bench, 2, 'leader');
  expect(bench.violations[1]).toBe('database-1 and database-2 are both labelled as the leader');
});

test('D6: an old program is started on new data', () => {
  const bench = benchOf('D6', { dialect: ledger! });
  bench.happen({ kind: 'data', what: 'incompatible format', detail: 'database-0 of version 1 has data of format 2' });
  expect(bench.violations).toEqual(['database-0 of version 1 has data of format 2']);
});

test('D7: a broken member may not be replaced', () => {
  let format = 2;
  const bench = benchOf('D7', { dialect: ledger, facts: () => ({ format }) });
  bench.change(SET_KEY, { spec: { template: { spec: { containers: [{ image: 'database:1' }] } } } });
  bench.exited(bench.history.now(member(0))!);
  const call = { verb: 'delete', program: 'administrator' } as const;
  bench.advance(3 * MINUTE_MS);
  bench.answered(member(0), call, { code: 403 });
  expect(bench.violations, 'nobody was told yet').toEqual([]);
  bench.change(member(0), { status: { conditions: [{ type: 'Ready', status: 'False' }] } });
  bench.answered(member(0), call, { code: 403 });
  expect(bench.violations, 'the next could not read the data').toEqual([]);
  format = 1;
  bench.answered(member(0), call, { code: 403 });
  expect(bench.violations).toEqual(['database-0 is broken, but its replacement was refused']);
});

test('D8: a step is held, and nothing says how to go on', () => {
  const held = (more: object): readonly string[] => {
    const bench = benchOf('D8');
    bench.change(POLICY_KEY, { status: { phase: 'Held', message: 'held', subject: 'database-1', ...more } });
    return bench.violations;
  };
  const override = 'kubectl annotate datapolicy database perdure.dev/let-go=database-1';
  const reason = 'MemberNotReady';
  expect(held({ reason, override })).toEqual([]);
  for (const status of [{ reason }, { override }, { reason, override, subject: 'database-0' }])
    expect(held(status)).toHaveLength(1);
});

test('D9: members stay out of date, or a policy leaves its partition', () => {
  const rest = (change: (bench: CheckerBench) => void): readonly string[] => {
    const bench = benchOf('D9');
    change(bench);
    bench.settled();
    return bench.violations;
  };
  expect(rest(() => {})).toEqual([]);
  expect(rest((bench) => bench.change(SET_KEY, { status: { updateRevision: 'b' } }))[0]).toContain('0 of 3 members');
  expect(rest((bench) => bench.change(POLICY_KEY, { status: { phase: 'Held' } }))[0]).toContain(
    'all members are up to date, but',
  );
  const partition = { updateStrategy: { rollingUpdate: { partition: 1_000_000 } } };
  const left = rest((bench) => {
    bench.change(SET_KEY, { spec: partition });
    bench.remove(POLICY_KEY);
  });
  expect(left).toEqual(['the policy was deleted, but the partition is still 1000000']);
});

test.each([
  ['taint-eviction', 403, false, 1],
  ['pod-gc', 500, true, 1],
  ['taint-eviction', 500, false, 0],
  ['taint-eviction', 0, false, 0],
  ['statefulset', 403, false, 0],
])('D10: %s gets %i for a pod of a lost node (webhook down: %s)', (part, code, isDown, count) => {
  const bench = benchOf('D10');
  bench.change(member(0), { status: { conditions: [] } });
  if (isDown) bench.journal.add({ kind: 'data', what: 'webhook unreachable', detail: 'database-0' });
  const call = { verb: 'delete', part, name: 'database-0', target: { resource: 'pods' } };
  bench.journal.add({ kind: 'answered', call, answer: { code } } as never);
  expect(bench.violations).toHaveLength(count);
});

test('D11: a learner gets its vote too early', () => {
  const bench = benchOf('D11', { dialect: GROWING_ETCD });
  for (const what of ['promoted', 'promoted early']) bench.happen({ kind: 'data', what, detail: 'database-3' });
  expect(bench.violations).toEqual(['database-3 got its vote before it had caught up']);
});
