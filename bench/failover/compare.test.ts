// Gives Perdure, Patroni and CloudNativePG the same faults at the same moments, on real kubelets. See ../README.md.
import { spawn } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Armed, Contender, FAULTS } from '../../tests/rig/bed/failover.ts';
import type { Rival } from '../../tests/rig/bed/rivals.ts';
import { run } from '../../tests/rig/process.ts';
import { retry, until } from '../../tests/rig/waiting.ts';

const ROUNDS = Number(process.env.PERDURE_ROUNDS ?? 10);
const LOADS = (process.env.PERDURE_LOADS ?? 'idle,pgbench').split(',');
/** For each of the three databases, which share the host's cores. */
const PGBENCH = ['pgbench', '--no-vacuum', '--client=4', '--rate=100', '--time=3600'];
const HOUR_MS = 60 * 60_000;

const median = (values: number[]) => {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
};

describe.skipIf(!process.env.PERDURE_BED_STATE)('failover beside its rivals', { timeout: 2 * HOUR_MS }, () => {
  let faults: typeof FAULTS;
  let ours: Armed;
  let rivals: Rival[];
  let all: Contender[];
  const table = [];

  beforeAll(async () => {
    // These modules fail without a bed.
    const bed = await import('../../tests/rig/bed/failover.ts');
    const { CloudNativePg, Patroni } = await import('../../tests/rig/bed/rivals.ts');
    faults = bed.FAULTS;
    ours = new bed.Armed('perdure-db');
    rivals = [new Patroni('patroni'), new CloudNativePg('cloudnativepg')];
    all = [ours, ...rivals];
    await bed.reserveSafeNode();
    await Promise.all(all.map((each) => each.start()));
    for (const each of all) await run('env', ...each.asClient('pgbench', '--initialize', '--scale=5', '--quiet'));
  }, HOUR_MS);

  afterAll(() => {
    for (const each of all) each.stop();
    console.table(table);
  });

  /** Returns the node that then has all three leaders. */
  async function gatherLeaders() {
    await Promise.all(all.map((each) => each.settled()));
    const node = (await ours.leader()).spec.nodeName;
    const gather = async (rival) => {
      await retry(`${rival.namespace} switches over`, () => rival.leadFrom(node));
      const hasMoved = () =>
        rival.leader().then(
          ({ spec }) => spec.nodeName === node,
          () => false,
        );
      await until(`${rival.namespace} leads from ${node}`, hasMoved, 5 * 60_000);
      await rival.settled();
    };
    await Promise.all(rivals.map(gather));
    return node;
  }

  /** Resolves once the load has run for 25 of the writer's commits. */
  async function startLoad(load: string, contenders) {
    const loads =
      load === 'idle' ? [] : contenders.map((each) => spawn('env', each.asClient(...PGBENCH), { stdio: 'ignore' }));
    const counts = contenders.map(({ writer }) => writer.writes.length);
    await until('the load has run', () =>
      contenders.every(({ writer }, at) => writer.writes.length >= counts[at] + 25),
    );
    return () => {
      for (const each of loads) each.kill('SIGKILL');
    };
  }

  /** Returns each contender's seconds until a new connection has committed, and the commits that it has lost. */
  async function round(fault: string, load: string) {
    const node = await gatherLeaders();
    const lostBefore = await Promise.all(all.map((each) => each.lost()));
    const beside = await Promise.all(all.map((each) => each.writeBesideLeader()));
    const stopLoad = await startLoad(load, all);
    await faults[fault].begin(node);
    const since = Date.now();
    await Promise.all(all.map(({ writer }) => writer.untilWritten(since))).finally(() => faults[fault].end(node));
    // Cutting the power takes a moment, so the pause is counted from the last commit before it.
    const pauses = all.map(({ writer }) => writer.pauseAround(since) / 1000);
    stopLoad();
    for (const writer of beside) writer.stop();
    await Promise.all(all.map((each) => each.settled()));
    const lost = await Promise.all(all.map(async (each, at) => (await each.lost()).length - lostBefore[at].length));
    console.log(
      `${fault}, ${load}:`,
      all.map(({ namespace }, at) => `${namespace} ${pauses[at].toFixed(1)} s, ${lost[at]} lost`).join('; '),
    );
    return all.map((_, at) => ({ seconds: pauses[at], lost: lost[at] }));
  }

  function record(event: string, load: string, { namespace }, results) {
    const seconds = results.map((each) => each.seconds);
    const lost = results.reduce((sum, each) => sum + each.lost, 0);
    table.push({
      event,
      load,
      of: namespace,
      'median s': median(seconds).toFixed(1),
      'longest s': Math.max(...seconds).toFixed(1),
      lost,
    });
  }

  describe.each(LOADS)('%s', (load) => {
    it.each(['power cut', 'partition'])('%s', async (fault) => {
      const rounds = [];
      while (rounds.length < ROUNDS) rounds.push(await round(fault, load));
      for (const [at, each] of all.entries())
        record(
          fault,
          load,
          each,
          rounds.map((results) => results[at]),
        );
      expect(await ours.lost()).toEqual([]);
    });

    it('planned switch', async () => {
      const results = [];
      while (results.length < ROUNDS) {
        await ours.settled();
        const stopLoad = await startLoad(load, [ours]);
        const since = Date.now();
        await ours.perdure('switchover', 'sts/postgres', '--yes').finally(stopLoad);
        await ours.writer.untilWritten(Date.now());
        results.push({ seconds: ours.writer.longestPause(since) / 1000, lost: (await ours.lost()).length });
      }
      record('planned switch', load, ours, results);
      expect(await ours.lost()).toEqual([]);
    });
  });
});
