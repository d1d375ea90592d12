// Point-in-time recovery on a real cluster. PERDURE_ROUNDS is the number of target times; half of them follow a failover.
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { type Cluster, imagesFile, kubectl, startCluster } from '../cluster.ts';
import { connect, Database, readManifests } from '../database.ts';
import { backUp, restore } from '../databases/commands.ts';
import { Faults } from '../faults.ts';
import { install } from '../install.ts';
import type { Kube } from '../kubectl.ts';
import { root } from '../paths.ts';
import { eventually } from '../waiting.ts';
import { recordIfPassed } from './result.ts';

/** The scripts are for the database's own client, and about a database named `shop`. */
export interface PitrTrial {
  /** Also the name of the example and its StatefulSet. */
  readonly profile: string;
  readonly folder: string;
  readonly version: string;
  readonly image: { readonly match: string } | null;
  /** The options of each kind of backup. The rounds use them in turn. */
  readonly kinds: readonly (readonly string[])[];
  adapt(object): void;
  run(kube: Kube, pod: string, script: string): Promise<unknown>;
  /** Waits until both members replicate. */
  ready(kube: Kube): Promise<unknown>;
  readonly seed: string;
  /** Writes until `stop` has run. */
  readonly load: string;
  readonly stop: string;
  /** Commits one transaction for each number, and prints a time after each. */
  commit(numbers: readonly number[]): string;
  /** A query that is true if exactly the transactions from 1 to `last` are there. */
  holds(last: number): string;
  readonly digest: string;
  /** Makes the second member the leader. It must call `kill`, which ends the first member for good, without a shutdown. */
  failOver(kube: Kube, kill: () => Promise<void>): Promise<unknown>;
  /** Makes a change on the second member that cannot be archived. */
  breakLog(kube: Kube): Promise<unknown>;
}

const ROUNDS = Number(process.env.PERDURE_ROUNDS ?? 2);

export function describePitr(trial: PitrTrial): void {
  const { profile: name, folder, version, image, kinds, run } = trial;
  // Each restore runs its own servers.
  vi.setConfig({ maxConcurrency: 2 });
  describe.skipIf(!kubectl || image === null)(`point-in-time recovery of ${name} ${version}`, () => {
    recordIfPassed({ profile: name, variant: 'pitr', folder, versions: [version], tested: ['backup', 'pitr'] });
    const numbers = Array.from({ length: ROUNDS }, (_, index) => index + 1);
    const times: string[] = [];
    let [cluster, kube, directory, digest, failed] = [undefined as Cluster, undefined as Kube, '', undefined, false];
    const storeOf = (kind: number) => join(directory, String(kind % kinds.length));
    const save = (store: string, ...flags: string[]) => backUp(kube, `sts/${name}`, store, ...flags);
    const saveLogs = () => Promise.all(kinds.map((_, kind) => save(storeOf(kind), '--log')));
    const commit = async (ordinal: number, some: number[]) =>
      times.push(...String(await run(kube, `${name}-${ordinal}`, trial.commit(some))).match(/[\d-]+T[\d:.]+Z/g));

    /** The pause keeps the server from handling SIGTERM, and the new ordinals keep its pod from returning. */
    async function killFirst() {
      const faults = new Faults(
        new Database(cluster, await connect(cluster), { namespace: 'default', policy: name, set: name }),
      );
      await faults.pause(`${name}-0`);
      await kube.ok(['patch', `sts/${name}`, '-p={"spec":{"replicas":1,"ordinals":{"start":1}}}']);
      await kube.ok(['delete', `pod/${name}-0`, '--now']);
      await faults.heal();
    }

    beforeAll(async () => {
      directory = mkdtempSync(join(tmpdir(), 'perdure-pitr-'));
      cluster = await startCluster({ images: imagesFile(`pitr-${name}`, [image]) });
      kube = cluster.kube;
      const objects = readManifests(join(root, 'examples', name, `${name}.yaml`)).filter(
        ({ kind }) => kind !== 'DataPolicy',
      );
      const { spec } = objects.find(({ kind }) => kind === 'StatefulSet');
      spec.replicas = 2;
      spec.template.spec.containers[0].image = image.match;
      for (const object of objects) trial.adapt(object);
      await install(kube, objects, { writer: 'after the backup, every transaction must have a known time' });
    });
    beforeEach(({ skip }) => void (failed && skip()));
    afterEach(({ task }) => {
      failed ||= task.result?.state === 'fail' && digest === undefined;
    });
    afterAll(async () => {
      await cluster?.remove();
      rmSync(directory, { recursive: true, force: true });
    });

    it('archives the log after a backup under load, and across a failover', async () => {
      await trial.ready(kube);
      await run(kube, `${name}-0`, trial.seed);
      const load = run(kube, `${name}-0`, trial.load);
      for (const [kind, flags] of kinds.entries()) {
        const { status, warnings } = await save(storeOf(kind), '--with-secrets', ...flags);
        expect(status.log, warnings.join()).toBeDefined();
      }
      await run(kube, `${name}-0`, trial.stop);
      await load;
      await saveLogs();
      await commit(0, numbers.slice(0, ROUNDS / 2));
      await trial.failOver(kube, killFirst);
      await commit(1, [...numbers.slice(ROUNDS / 2), ROUNDS + 1]);
      await saveLogs();
      digest = await run(kube, `${name}-1`, trial.digest);
    });

    it('reports a gap when the log is saved, and goes on after a new backup', async () => {
      const store = join(directory, 'broken');
      cpSync(storeOf(0), store, { recursive: true });
      await trial.breakLog(kube);
      await expect(save(store, '--log')).rejects.toThrow(/there is a gap.*Take a backup/);
      await save(store);
      await save(store, '--log');
      await expect(restore(kube, join(store, name), '--test', '--at', '2100-01-01T00:00:00Z')).rejects.toThrow(
        'ends at',
      );
    });

    it.concurrent('restores every member to the end of the log, after the source is destroyed and then in place', async ({
      expect,
    }) => {
      const destroy = () => kube.ok(['delete', 'sts,pods,pvc', '--all']);
      await destroy();
      try {
        for (const kind of kinds.keys()) {
          await restore(kube, join(storeOf(kind), name), ...(kind > 0 ? ['--in-place', '--no-safety-copy'] : []));
          await trial.ready(kube);
          for (const pod of [`${name}-0`, `${name}-1`])
            await eventually(async () => expect(await run(kube, pod, trial.digest)).toEqual(digest), 90_000);
          await commit(0, [ROUNDS + 2]);
          await eventually(async () => expect(await run(kube, `${name}-1`, trial.digest)).not.toEqual(digest), 90_000);
        }
      } finally {
        await destroy();
      }
    });

    it.concurrent.for(numbers)('stops between transaction %i and the next', async (last, { expect }) => {
      const at = times[last - 1];
      const query = ['--database', 'shop', '--query', trial.holds(last)];
      const restored = await restore(
        kube,
        join(storeOf(last), name),
        '--test',
        '--source-is-gone',
        '--at',
        at,
        ...query,
      );
      expect(restored).toMatchObject({ holdsUntil: at, evidence: expect.stringMatching(/^(values|bytes)$/) });
    });
  });
}
