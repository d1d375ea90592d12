// The trial of a backup driver on its real server. PERDURE_TRIAL=short stops after the restore test.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { type Cluster, imagesFile, kubectl, startCluster } from '../cluster.ts';
import { connect, Database } from '../database.ts';
import { backUp, restore } from '../databases/commands.ts';
import { install } from '../install.ts';
import { soon } from '../soon.ts';
import { steps } from '../steps.ts';
import { retry } from '../waiting.ts';
import type { WriterClient } from '../writer.ts';
import { WITH_DURABLE_WRITE } from './restore-trial.ts';
import { recordIfPassed } from './result.ts';

export interface Source extends Database {
  /** Runs a shell script in a member. */
  sh(script: string, ordinal?: number): Promise<string>;
  backUp(): ReturnType<typeof backUp>;
  /** Expects that a backup fails for this reason, and stores nothing. */
  refuses(reason: RegExp): Promise<void>;
  /** Expects the seeded values and these writes in a namespace. */
  holds(writes: readonly number[], namespace?: string): Promise<void>;
}

type Hook<T = unknown> = (source: Source) => Promise<T>;

export interface BackupTrial {
  /** Also the name of the StatefulSet. */
  readonly profile: string;
  /** Names the trial of a further version. */
  readonly variant?: string;
  /** Leaves out the restores beside the source and in place, which another trial of the driver has. */
  readonly isBrief?: boolean;
  readonly folder: string;
  readonly version: string;
  readonly image: object | null;
  /** The images of the servers that the database depends on. */
  readonly otherImages?: readonly (object | null)[];
  readonly manifests: () => readonly object[];
  /** Its adapter also exports `ready()`, `seed()` and `dump(namespace)`. `write` and `readAll` take a namespace as their last argument. */
  readonly client: WriterClient;
  readonly evidence: string;
  /** Runs after `seed`. */
  readonly prepare?: Hook;
  /** Creates what a killed backup leaves. */
  readonly litter: Hook;
  /** Prints Perdure's temporary objects. */
  readonly leftovers: Hook<string>;
  /** Takes another backup for the restore in place, and returns its path. */
  readonly otherBackup?: Hook<string>;
  /** By title. They run in order, and the source is destroyed after the last. */
  readonly troubles: Readonly<Record<string, Hook>>;
}

/** No writer counts this far. */
const MARK = 1_000_000_000;

export function describeBackup(trial: BackupTrial): void {
  const { profile, variant, folder, version } = trial;
  const isShort = process.env.PERDURE_TRIAL === 'short';
  describe.skipIf(!kubectl || trial.image === null)(`the backup of ${profile} ${version}`, () => {
    let [cluster, source] = [undefined as Cluster, undefined as Source];
    let [store, path] = ['', ''];
    let [seeded, acknowledged] = [undefined, [] as number[]];
    recordIfPassed({ profile, variant: variant ?? 'backup', folder, versions: [version], tested: ['backup'] }, isShort);

    const call = (name: string, ...args: unknown[]) =>
      retry(`${name} succeeds`, () => source.writer.call(name, ...args), 90_000);
    const step = steps();
    const stored = () => readdirSync(store, { recursive: true }).filter((name) => `${name}`.endsWith('backup.yaml'));

    beforeAll(async () => {
      store = mkdtempSync(join(tmpdir(), 'perdure-store-'));
      cluster = await startCluster({
        images: imagesFile(`backup-${profile}`, [trial.image, ...(trial.otherImages ?? [])]),
      });
      source = Object.assign(
        new Database(cluster, await connect(cluster), { namespace: 'source', policy: profile, set: profile }),
        {
          sh: (script, ordinal = 0) => source.exec(`${profile}-${ordinal}`, ['sh', '-c', script]),
          backUp: () => backUp(source.kube, `sts/${profile}`, store, '--with-secrets'),
          async refuses(reason) {
            const before = stored();
            await expect(source.backUp()).rejects.toThrow(reason);
            expect(stored()).toEqual(before);
            expect(await trial.leftovers(source)).toBe('');
          },
          async holds(writes, namespace = 'source') {
            expect(await call('dump', namespace)).toEqual(seeded);
            const found = new Set(await call('readAll', namespace));
            expect(writes.filter((n) => !found.has(n))).toEqual([]);
          },
        },
      );
      await install(source.kube, trial.manifests());
      await source.writer.startIdle(trial.client);
    });
    afterAll(async () => {
      await cluster?.remove();
      rmSync(store, { recursive: true, force: true });
    });

    step('has a source with awkward values', async () => {
      await soon(() => source.changing(), 600_000).toEqual([]);
      await call('ready');
      await source.writer.call('seed');
      await trial.prepare?.(source);
      seeded = await call('dump', 'source');
    });

    step('is taken under load, and removes what a killed one has left', async () => {
      await trial.litter(source);
      expect(await trial.leftovers(source)).not.toBe('');
      await call('resume', 200);
      await source.writer.advances();
      acknowledged = await call('acknowledged');
      ({ path } = await source.backUp().finally(() => call('suspend')));
      expect((await call('acknowledged')).length).toBeGreaterThan(acknowledged.length);
      expect(await trial.leftovers(source)).toBe('');
    });

    step('is verified by a restore test', async () => {
      expect(await restore(source.kube, path, '--test')).toMatchObject({
        verified: true,
        evidence: trial.evidence,
        checks: WITH_DURABLE_WRITE,
      });
    });
    if (isShort) return;

    if (!trial.isBrief) {
      step('is restored beside its source, and neither sees the writes of the other', async () => {
        const before = await call('readAll', 'source');
        await restore(source.kube.in('copy'), path);
        await source.holds(acknowledged, 'copy');
        await call('write', MARK, 'copy');
        expect(await call('readAll', 'source')).toEqual(before);
        await call('write', MARK + 1, 'source');
        expect(new Set((await call('readAll', 'copy')).filter((n) => n >= MARK))).toEqual(new Set([MARK]));
        await source.holds(before);
        await source.kube.ok(['delete', 'namespace', 'copy']);
      });

      step('is restored in place', async () => {
        const backup = (await trial.otherBackup?.(source)) ?? path;
        await call('write', MARK + 2, 'source');
        await restore(source.kube, backup, '--in-place', '--no-safety-copy', '--accept=locked-accounts');
        await source.holds(acknowledged);
        expect(await call('readAll', 'source')).not.toContain(MARK + 2);
      });
    }

    for (const [title, run] of Object.entries(trial.troubles)) step(title, () => run(source));

    step('is restored after its source is destroyed', async () => {
      await source.kube.ok(['delete', 'sts,service,secret,configmap,pvc', '--all', '--cascade=foreground']);
      await restore(source.kube, path);
      await source.holds(acknowledged);
      expect(await trial.leftovers(source)).toBe('');
    });
  });
}
