// Gives Perdure, Patroni and CloudNativePG the same faults at the same moments, on real kubelets. See ../README.md.
import { loadavg } from 'node:os';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Armed, Contender } from '../../tests/rig/bed/failover.ts';
import { Pgbench } from '../../tests/rig/bed/pgbench.ts';
import { run } from '../../tests/rig/process.ts';
import { succeeds, until } from '../../tests/rig/waiting.ts';

const ROUNDS = {
  idle: { faults: 10, switches: 10, withOperator: 2 },
  pgbench: { faults: 3, switches: 5, withOperator: 1 },
};
const LOADS = (process.env.PERDURE_LOADS ?? 'idle,pgbench').split(',');
const FAULTS = ['power cut', 'partition'];
/** Shared by the contenders of a round. Twice as much saturates two cores. */
const TPS = 150;
/** A rival that takes longer to settle is installed again. */
const RIVAL_MS = 2 * 60_000;
const HOUR_MS = 60 * 60_000;

const median = (values: number[]) => {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
};

const results: { event: string; of: string; seconds: number; lost: number }[] = [];

const print = (text: string) =>
  console.log(`${new Date().toISOString().slice(11, 19)} load ${loadavg()[0].toFixed(1)}: ${text}`);

function record(event: string, { namespace }: Contender, ms: number, lost: number) {
  results.push({ event, of: namespace, seconds: ms / 1000, lost });
  print(`${event}: ${namespace} ${(ms / 1000).toFixed(1)} s, ${lost} lost`);
}

function summary() {
  const kinds = new Map(results.map(({ event, of }) => [`${event} ${of}`, { event, of }]));
  return [...kinds.values()].map(({ event, of }) => {
    const rounds = results.filter((each) => each.event === event && each.of === of);
    const seconds = rounds.map((each) => each.seconds);
    return {
      event,
      of,
      rounds: rounds.length,
      'median s': median(seconds).toFixed(1),
      'longest s': Math.max(...seconds).toFixed(1),
      lost: rounds.reduce((sum, each) => sum + each.lost, 0),
    };
  });
}

describe.skipIf(!process.env.PERDURE_BED_STATE)('failover beside its rivals', { timeout: 2 * HOUR_MS }, () => {
  let rig: typeof import('../../tests/rig/bed/failover.ts');
  let ours: Armed;
  let patroni: Contender;
  let cloudNativePg: Contender;
  let all: Contender[];
  const loads = new Map<Contender, Pgbench>();

  async function install(contender: Contender) {
    await contender.start();
    await run('env', ...contender.asClient('pgbench', '--initialize', '--scale=5', '--quiet'));
  }

  beforeAll(async () => {
    // These modules fail without a bed.
    rig = await import('../../tests/rig/bed/failover.ts');
    const { CloudNativePg, Patroni } = await import('../../tests/rig/bed/rivals.ts');
    ours = new rig.Armed('perdure-db');
    patroni = new Patroni('patroni');
    cloudNativePg = new CloudNativePg('cloudnativepg');
    all = [ours, patroni, cloudNativePg];
    await rig.reserveSafeNode();
    await install(ours);
  }, HOUR_MS);

  afterAll(() => {
    for (const each of all) each.stop();
    console.table(summary());
  });

  async function orInstallAgain(contender: Contender, step: (timeoutMs?: number) => Promise<unknown>) {
    if (contender === ours) return step();
    return step(RIVAL_MS).catch(async (error) => {
      print(`${contender.namespace} is installed again: ${error.message}`);
      await install(contender);
      return step();
    });
  }

  /** Returns the node that then has all three leaders. It is CloudNativePG's, whose switchover takes longest. */
  async function gatherLeaders() {
    const node = (await cloudNativePg.leader()).spec.nodeName;
    await Promise.all(all.map((each) => orInstallAgain(each, (timeoutMs) => each.leadFrom(node, timeoutMs))));
    return node;
  }

  /** Waits for 1 to 10 s of commits, so that the rounds meet each phase of the contenders' timers. */
  async function leadIn(round: number, contenders: Contender[]) {
    await Promise.all(contenders.map((each) => loads.get(each)?.untilRunning()));
    const commits = 5 * (1 + ((round * 3) % 10));
    const wanted = contenders.map(({ writer }) => writer.writes.length + commits);
    await until('the writers have run', () => contenders.every(({ writer }, at) => writer.writes.length >= wanted[at]));
  }

  const countLost = async (contender: Contender) => (await contender.lost()).length;

  /** Keeps the fault until each contender has committed on a new connection. */
  async function strike(event: string, { begin, end }, node: string, round: number, contenders: Contender[]) {
    const lostBefore = await Promise.all(contenders.map(countLost));
    const beside = await Promise.all(contenders.map((each) => each.writeBesideLeader()));
    await leadIn(round, contenders);
    await begin(node);
    const since = Date.now();
    const pauseOf = async ({ writer }: Contender) =>
      (await succeeds(writer.untilWritten(since))) ? writer.pauseAround(since) : Number.POSITIVE_INFINITY;
    const pauses = await Promise.all(contenders.map(pauseOf));
    await end(node);
    // A failure to settle shows in the next round.
    const finish = async (contender: Contender, at: number) => {
      await succeeds(contender.settled(RIVAL_MS));
      beside[at].stop();
      return (await countLost(contender).catch(() => Number.NaN)) - lostBefore[at];
    };
    const lost = await Promise.all(contenders.map(finish));
    for (const [at, each] of contenders.entries()) record(event, each, pauses[at], lost[at]);
  }

  describe.each(LOADS)('%s', (load) => {
    const roundsOf = (kind: string) => Number(process.env.PERDURE_ROUNDS ?? ROUNDS[load][kind]);

    function startLoad(contenders: Contender[]) {
      if (load === 'pgbench')
        for (const each of contenders) loads.set(each, new Pgbench(each, TPS / contenders.length));
    }

    afterEach(() => {
      for (const [{ namespace }, pgbench] of loads) print(`${namespace} had a median of ${median(pgbench.stop())} tps`);
      loads.clear();
    });

    it("faults of the leaders' node", async () => {
      const rivals = [patroni, cloudNativePg];
      // Their clients would take CPU from the rounds that measure only Perdure.
      onTestFinished(() => Promise.all(rivals.map((each) => each.remove())), HOUR_MS);
      await rig.reserveSafeNode();
      await Promise.all(rivals.map(install));
      startLoad(all);
      for (let round = 0; round < roundsOf('faults'); round++)
        for (const fault of FAULTS)
          await strike(`${fault}, ${load}`, rig.FAULTS[fault], await gatherLeaders(), round, all);
      expect(await ours.lost()).toEqual([]);
    });

    it('planned switch', async () => {
      startLoad([ours]);
      for (let round = 0; round < roundsOf('switches'); round++) {
        await ours.settled();
        await leadIn(0, [ours]);
        const since = Date.now();
        await ours.perdure('switchover', 'sts/postgres', '--yes');
        await ours.writer.untilWritten(Date.now());
        record(`planned switch, ${load}`, ours, ours.writer.longestPause(since), await countLost(ours));
      }
      expect(await ours.lost()).toEqual([]);
    });

    it("faults of a node that also has the operator's leader", async () => {
      await rig.runOperatorAmongMembers();
      startLoad([ours]);
      for (let round = 0; round < roundsOf('withOperator'); round++)
        for (const fault of FAULTS) {
          const node = await rig.nodeOfLeadingOperator();
          await ours.leadFrom(node);
          expect(await rig.nodeOfLeadingOperator()).toBe(node);
          await strike(`${fault} with the operator, ${load}`, rig.FAULTS[fault], node, round, [ours]);
        }
      expect(await ours.lost()).toEqual([]);
    });
  });
});
