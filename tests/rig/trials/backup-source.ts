import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { Database } from '../database.ts';
import { backUp } from '../databases/commands.ts';
import { until } from '../waiting.ts';
import { startTrial } from './trial.ts';
import type { TrialSet } from './trial-set.ts';

/** An example that runs for the tests of one `describe`, with a directory for their stores. */
export class BackupSource {
  source: TrialSet;
  #home: string;

  constructor(trial: Parameters<typeof startTrial>[0]) {
    beforeAll(async () => {
      this.#home = mkdtempSync(join(tmpdir(), 'perdure-stores-'));
      this.source = await startTrial({
        ...trial,
        adapt(object) {
          if (object.kind === 'DataPolicy') Object.assign(object.spec, { observeSeconds: 15, idleSeconds: 600 });
          trial.adapt?.(object);
        },
      });
    });
    afterAll(async () => {
      await this.source?.cluster.remove();
      rmSync(this.#home, { recursive: true, force: true });
    });
  }

  store = (name = 'store') => join(this.#home, name);
  backUp = (store = this.store(), ...flags: string[]) =>
    backUp(this.source.kube, `sts/${this.source.set}`, store, '--with-secrets', ...flags);

  in(namespace: string): Database {
    const { cluster, api, policy, set } = this.source;
    return new Database(cluster, api, { namespace, policy, set });
  }
}

/** Deletes a database with its volumes. */
export async function destroy(db: Database): Promise<void> {
  await db.kube.ok(['delete', 'datapolicy,sts,job,pvc', '--all', '--wait=false']);
  await until('its claims are gone', async () => (await db.kube.ok(['get', 'pvc', '-o', 'name'])) === '');
}
