// Scales a real database up, down and up again under a writer. Perdure is killed once in each direction.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kubectl } from '../cluster.ts';
import { soon } from '../soon.ts';
import { startTrial, type Trial } from './trial.ts';
import { PATIENCE_MS, type TrialSet } from './trial-set.ts';

export interface ScaleTrial
  extends Pick<
    Trial,
    'profile' | 'name' | 'set' | 'manifests' | 'images' | 'adapt' | 'beforeApply' | 'client' | 'prepare'
  > {
  /** The replicas before and after a scale-up. */
  readonly sizes: readonly [number, number];
  /** The pods that the database's own client lists as full members. */
  members(t: TrialSet): Promise<readonly string[]>;
  /** For a sharded database: how much data each shard or node stores, by its own client. */
  loads?(t: TrialSet): Promise<readonly number[]>;
  /** Whether a majority of the voters is up, by its own client. It is sampled throughout, and a sample that rejects is skipped. */
  hasQuorum(t: TrialSet): Promise<boolean>;
  readonly extra?: Readonly<Record<string, (t: TrialSet) => Promise<unknown>>>;
}

const claimsOf = async (t: TrialSet) =>
  new Map((await t.kube.json(['get', 'pvc'])).items.map(({ metadata, spec }) => [metadata.name, spec.volumeName]));

async function killWhen(t: TrialSet, isDue: (status) => unknown) {
  await expect.poll(async () => Boolean(isDue(await t.status())), { timeout: PATIENCE_MS, interval: 200 }).toBe(true);
  await t.cluster.crash();
}

export function describeScaling(trial: ScaleTrial): void {
  const { profile, sizes } = trial;
  const [small, large] = sizes;
  describe.skipIf(!kubectl || trial.images.includes(null))(
    `${profile} from ${small} to ${large} members and back`,
    () => {
      let [t, failed, isSampling] = [undefined as TrialSet, false, true];
      /** Since the last size was reached. */
      let samples = { held: 0, lost: [] as Date[], skipped: 0 };
      let left: Map<string, string>;

      const step = (title: string, run: () => Promise<unknown>) =>
        it(title, { timeout: 3 * PATIENCE_MS }, async ({ skip }) => {
          if (failed) skip();
          failed = true;
          await run().catch(async (error) => {
            console.log(JSON.stringify(await t.status(), null, 1), await t.kube.ok(['get', 'pods,pvc']));
            throw error;
          });
          failed = false;
        });

      async function expectSize(size: number) {
        await t.settled();
        const pods = Array.from({ length: size }, (_, ordinal) => `${t.set}-${ordinal}`);
        expect((await trial.members(t)).toSorted()).toEqual(expect.arrayContaining(pods));
        expect((await trial.members(t)).filter((name) => name.startsWith(`${t.set}-`))).toHaveLength(size);
        await t.writer.advances();
        await soon(t.writer.lost, 120_000).toEqual([]);
        const loads = (await trial.loads?.(t)) ?? [1];
        const mean = loads.reduce((sum, load) => sum + load) / loads.length;
        const unevenness = Math.max(...loads.map((load) => Math.abs(load / mean - 1)));
        console.log(`${profile} at ${size}:`, JSON.stringify({ ...(await t.writer.totals()), loads, quorum: samples }));
        expect(samples.lost).toEqual([]);
        expect(samples.held).toBeGreaterThan(samples.skipped);
        samples = { held: 0, lost: [], skipped: 0 };
        if (size === large) expect(unevenness).toBeLessThanOrEqual(0.2);
      }

      async function sample() {
        while (isSampling) {
          await trial.hasQuorum(t).then(
            (holds) => (holds ? samples.held++ : samples.lost.push(new Date())),
            () => samples.skipped++,
          );
          await new Promise((resolve) => setTimeout(resolve, 2000));
        }
      }

      beforeAll(async () => {
        t = await startTrial({
          ...trial,
          adapt(object) {
            if (object.kind === 'DataPolicy') object.spec.scaleUp = { join: true, rebalance: true, selfJoinSeconds: 5 };
            trial.adapt?.(object);
          },
        });
      });
      afterAll(async () => {
        isSampling = false;
        await t?.cluster.remove();
      });

      step('starts', async () => {
        await t.settled();
        await trial.prepare?.(t);
        await t.writer.start(trial.client);
        await soon(() => trial.hasQuorum(t)).toBe(true);
        void sample();
      });
      step('adds members, although Perdure is killed', async () => {
        await t.scale(large);
        await killWhen(t, ({ scaleUp }) => (trial.loads ? scaleUp?.action?.remaining : scaleUp?.action?.state));
        await expectSize(large);
        left = new Map(
          [...(await claimsOf(t))].filter(([name]) => Number(/\d+$/.exec(name)) >= small && name.includes(t.set)),
        );
      });
      step('removes them, although Perdure is killed, and keeps their volumes under other claims', async () => {
        await t.scale(small);
        await killWhen(t, ({ action, permit }) => action?.state ?? permit);
        await expectSize(small);
        const claims = await claimsOf(t);
        expect(left.size).toBe(large - small);
        for (const [name, volume] of left) {
          expect(claims.has(name)).toBe(false);
          expect([...claims].find(([, its]) => its === volume)?.[0]).toMatch(new RegExp(`^${name}-\\w+-old$`));
        }
      });
      step('adds them again, on new volumes', async () => {
        await t.scale(large);
        await expectSize(large);
        const claims = await claimsOf(t);
        for (const [name, volume] of left)
          expect([claims.get(name) === volume, [...claims.values()].includes(volume)]).toEqual([false, true]);
      });
      for (const [title, run] of Object.entries(trial.extra ?? {})) step(title, () => run(t));
    },
  );
}
