import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { perdure } from '../cli.ts';
import { backUp, restore } from '../databases/commands.ts';
import type { Kube } from '../kubectl.ts';
import { soon } from '../soon.ts';
import type { TrialSet } from './trial-set.ts';

/** Matches the checks of a restore that has proved a durable write. */
export const WITH_DURABLE_WRITE = expect.arrayContaining([
  expect.objectContaining({ name: 'durable-write', result: 'passed' }),
]);

/** Scripts for the database's own client, about a database named `shop`. */
interface RestoreTrial {
  run(kube: Kube, pod: string, script: string): Promise<unknown>;
  readonly seed: string;
  /** Until `stop` has run, it adds one row to each of two tables per transaction. */
  readonly load: string;
  readonly stop: string;
  /** The two counts, with a comma between them. */
  readonly pairs: string;
  /** Describes all that `seed` wrote. */
  readonly digest: string;
  /** For `restore --query`. */
  readonly query: string;
  /** The name of the profile's own check. */
  readonly verifier: string;
  /** Asserts that the copy, with this leader, has nothing to do with the source. */
  isolated(copy: Kube, leader: string, sourceLeader: string): Promise<void>;
}

/** Backs up under load, tests the backup, restores it beside its source, and compares every restored member with the source. */
export async function restoresUnderLoad(t: TrialSet, trial: RestoreTrial): Promise<void> {
  const { run } = trial;
  const { kube } = t;
  const store = mkdtempSync(join(tmpdir(), 'perdure-store-'));
  const leader = (await t.facts()).members.find(({ role }) => role === 'leader').name;
  const pairs = async (where: Kube, pod: string) =>
    String(await run(where, pod, trial.pairs))
      .split(',')
      .map(Number);
  try {
    await run(kube, leader, trial.seed);
    const digest = await run(kube, leader, trial.digest);
    const load = run(kube, leader, trial.load);
    await soon(async () => (await pairs(kube, leader))[0]).toBeGreaterThan(10);
    const [before] = await pairs(kube, leader);
    const { path } = await backUp(kube, `sts/${t.set}`, store, '--with-secrets').finally(() =>
      run(kube, leader, trial.stop),
    );
    await load;
    const [after] = await pairs(kube, leader);

    const tested = await restore(kube, path, '--test', '--database', 'shop', '--query', trial.query);
    const passed = ['checksum', 'placement', 'contents', trial.verifier, 'read', 'query', 'durable-write'];
    expect(tested).toMatchObject({
      verified: true,
      evidence: expect.stringMatching(/^(values|bytes)$/),
      checks: expect.arrayContaining(passed.map((name) => expect.objectContaining({ name, result: 'passed' }))),
    });

    const copy = kube.in('copy');
    await restore(copy, path);
    const why = ['why', `sts/${t.set}`, '--kubeconfig', kube.kubeconfig, '-n', 'copy', '-o', 'json'];
    const members = async () => JSON.parse(await perdure(...why)).data?.members ?? [];
    const caughtUp = async () =>
      (await members()).filter(
        ({ role, healthy, applied }, _, all) => role && healthy?.value !== false && applied === all[0].applied,
      );
    await soon(caughtUp).toHaveLength(await t.replicas());
    for (const { name } of await members()) {
      expect(await run(copy, name, trial.digest)).toEqual(digest);
      const [first, second] = await pairs(copy, name);
      expect(second).toBe(first);
      expect(first).toBeGreaterThanOrEqual(before);
      expect(first).toBeLessThan(after);
    }
    await trial.isolated(copy, `${t.set}-0`, leader);
  } finally {
    rmSync(store, { recursive: true, force: true });
  }
}
