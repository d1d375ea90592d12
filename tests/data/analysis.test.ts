// A rollout that is judged by metrics, in virtual time. tests/databases/rollout-metrics.test.ts has a real Prometheus.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { DataWorld } from '../rig/simulated/data-world.ts';

const PODS = ['db-0', 'db-1', 'db-2'];
const ANALYSIS = { prometheus: 'main', metrics: [{ name: 'p99', query: 'latency', max: 0.2 }] };
const each = (value) => Object.fromEntries(PODS.map((pod) => [pod, value]));

let world: DataWorld;
let prometheus: { values: object; ages: object; isDown?: boolean };
const asked: string[] = [];

beforeEach(() => {
  prometheus = { values: each(0.1), ages: each(1) };
  asked.length = 0;
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, { body }) => {
    asked.push(url);
    if (prometheus.isDown) throw new Error('connection refused');
    const series = body.get('query') === 'latency' ? prometheus.values : prometheus.ages;
    const result = Object.entries(series).map(([pod, value]) => ({ metric: { pod }, value: [0, `${value}`] }));
    const text = JSON.stringify({ status: 'success', data: { resultType: 'vector', result } });
    return { headers: new Map([['content-type', 'application/json']]), body: [Buffer.from(text)] };
  });
});
afterEach(() => {
  world.stop();
  vi.restoreAllMocks();
});

async function start(analysis = {}) {
  const policy = { rollout: { soakSeconds: 30, analysis: { ...ANALYSIS, ...analysis } } };
  world = await DataWorld.start({ policy, guard: true, prometheus: { main: 'http://prometheus.test' } });
}
const reason = (code: string) => world.until(code, async () => (await world.policy()).status.reason === code);
async function staysHeld(code: string, images: string[]) {
  await reason(code);
  await world.pass(600_000);
  expect([await world.images(), await world.status()]).toMatchObject([images, { phase: 'Held', reason: code }]);
}

it('judges every member, the last one too, and asks nothing while idle', async () => {
  await start();
  expect(asked).toEqual([]);
  await world.setImage(2);
  await world.settled(2);
  const passed = (await world.status()).timeline.filter((entry) => entry.reason === 'MetricsPassed');
  expect(passed.map(({ subject }) => subject)).toEqual(PODS.toReversed());
});

it('keeps a breach across good values and a restart, but lets a drain and the undo pass', async () => {
  await start();
  prometheus.values['db-2'] = 0.9;
  await world.setImage(2);
  await reason('MetricBreached');
  prometheus.values = each(0.1);
  world.stopController();
  world.startController();
  await staysHeld('MetricBreached', ['1', '1', '2']);
  await world.evict('db-1');
  await world.pass(120_000);
  expect(await world.images()).toEqual(['1', '1', '2']);
  prometheus.isDown = true;
  await world.setImage(1);
  await world.settled(1);
});

it('tolerates failureLimit, and an override passes one member', async () => {
  await start({ failureLimit: 3 });
  prometheus.values['db-2'] = 0.9;
  await world.setImage(2);
  await reason('MetricBreached');
  expect((await world.status()).analysis.failures).toBe(4);
  await world.annotate('analysis');
  await world.until('the next is judged', async () => (await world.policy()).status.analysis?.member === 'db-1');
  await staysHeld('MetricBreached', ['1', '2', '2']);
});

it.each([
  ['MetricMissing', { values: {} }],
  ['MetricMissing', { values: each('NaN') }],
  ['MetricMissing', { ages: { 'db-0': 1, 'db-1': 1 } }],
  ['MetricStale', { ages: { ...each(1), 'db-2': 200 } }],
])('holds with %s for %j, until the answer is good', async (code, trouble) => {
  await start();
  Object.assign(prometheus, trouble);
  await world.setImage(2);
  await staysHeld(code, ['1', '1', '2']);
  prometheus = { values: each(0.1), ages: each(1) };
  await world.settled(2);
});

it('updates no member while Prometheus is down, and holds no eviction', async () => {
  await start();
  prometheus.isDown = true;
  await world.setImage(2);
  await staysHeld('MetricQueryFailed', ['1', '1', '1']);
  await world.evict('db-1');
});

it('contacts no Prometheus that the administrator has not named', async () => {
  await start({ prometheus: 'http://other.test' });
  await world.setImage(2);
  await staysHeld('MetricQueryFailed', ['1', '1', '1']);
  expect(asked).toEqual([]);
});
