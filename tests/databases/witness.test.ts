import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { startCli } from '../rig/cli.ts';
import { kubectl } from '../rig/cluster.ts';
import { diskFlags, harshNamespace } from '../rig/harsh.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { Kube, manifestOf } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { Perdure } from '../rig/perdure.ts';
import { until } from '../rig/waiting.ts';
import { compare, type History } from './witness/history.ts';
import { entryOf, matrix } from './witness/matrix.ts';
import { Session } from './witness/session.ts';
import type { Setup } from './witness/setup.ts';
import { Writer } from './witness/writer.ts';

/**
 * Backs up under write load, destroys the namespace, restores, and compares every row or key with a model. It uses
 * Perdure's command line and the databases' own clients, and none of Perdure's checks.
 *
 * PERDURE_WITNESS       `all`, or names of set-ups with commas between them. Default: the slice below
 * PERDURE_WITNESS_SEED  chooses the combinations of `all`, and the writes
 */
const SLICE = [
  'pg13+busybox+scram-password-file+wal-volume+odd-strings',
  'pg15+no-replication-line+read-only-root+existing-claim+odd-names+encrypted',
  'pg18+scram+other-user+tablespace-and-wal-volumes+ddl+extra-claims',
  'pg15+minimal-wal',
  'redis6+aof+password-in-config-file+non-root+other-namespace',
  'redis7+busybox+aof-other-names+password-file+expiring-keys+restore-test',
  'valkey+rdb-other-names+other-port+password-variable+sidecar-with-claim',
  'redis7+no-volume',
];
const { PERDURE_WITNESS: wanted, PERDURE_WITNESS_SEED: seed = '1' } = process.env;
const entries = (wanted === 'all' ? matrix(seed) : (wanted?.split(',') ?? SLICE)).map(entryOf);
const images = [...new Set(entries.map(({ setup }) => setup.container.image))];
const KEY_FILE = join(root, 'tests/promise/backup-format-1/test-key.txt');
const EXCUSES = { restricted: 'the user and the security context are among the traits that vary' };

vi.setConfig({ maxConcurrency: 4 });

async function command(kube: Kube, ...args: string[]) {
  const cluster = ['--kubeconfig', kube.kubeconfig, ...(args.includes('--test') ? [] : ['-n', kube.namespace])];
  return startCli([...args, ...cluster]).done;
}

/** Opens a session once the server accepts queries. */
async function connect(kube: Kube, history: History): Promise<Session> {
  await kube.ok(['wait', 'sts/db', '--for=jsonpath={.status.readyReplicas}=1', '--timeout=200s']);
  return until('the database accepts queries', async () => {
    const session = new Session(kube, history.client);
    await session.run('');
    return session;
  });
}

async function destroy(kube: Kube): Promise<void> {
  await kube.ok(['delete', 'namespace', kube.namespace, '--ignore-not-found']);
  await until('its volumes are deleted', async () => {
    const { items } = await kube.json(['get', 'persistentvolumes']);
    return items.every(({ spec }) => spec.claimRef?.namespace !== kube.namespace);
  });
}

/** What the manifests hold that YAML could distort. A copy also gets the host aliases that keep it from its source. */
async function strings(kube: Kube) {
  const { items } = await kube.json(['get', 'sts,configmaps,secrets']);
  return items
    .filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt')
    .map(({ metadata, data, spec }) => [metadata.name, data ?? { ...spec.template.spec, hostAliases: undefined }]);
}

function expectOmissions({ notSaved }: Setup, named: unknown, output: string): void {
  for (const name of notSaved) expect(JSON.stringify(named)).toContain(name);
  if (notSaved.length > 0) expect(output).not.toContain('all data');
}

describe.skipIf(!kubectl || !images.every(canBuild))(`an independent witness, seed ${seed}`, () => {
  let perdure: Perdure;
  let stores: string;
  beforeAll(async () => {
    stores = mkdtempSync(join(tmpdir(), 'perdure-witness-'));
    perdure = new Perdure();
    await perdure.up(...diskFlags());
    await Promise.all(images.map((image) => importImage(perdure, image)));
  });
  afterAll(async () => {
    await perdure?.remove();
    rmSync(stores, { recursive: true, force: true });
  });

  for (const [index, { name, setup }] of entries.entries())
    it.concurrent(`${setup.refused ? 'refuses' : 'restores'} ${name}`, async ({ onTestFinished }) => {
      const source = new Kube(kubectl, perdure.kubeconfig, `shop-${index}`);
      const target = setup.moved ? new Kube(kubectl, perdure.kubeconfig, `copy-${index}`) : source;
      const store = join(stores, source.namespace);
      const history = setup.history(`${seed} ${name}`);
      let session: Session;
      onTestFinished(async () => {
        await source.try(['delete', 'namespace', source.namespace, target.namespace, '--wait=false']);
        await session?.close();
        rmSync(store, { recursive: true, force: true });
      });

      const input = manifestOf(harshNamespace(source.namespace, setup.manifests(), EXCUSES));
      const key = setup.encrypted ? ['--key-file', KEY_FILE] : [];
      await source.ok(['create', '-f', '-'], { input });
      session = await connect(source, history);
      const manifests = await strings(source);
      const startLogs = (kube: Kube) =>
        Promise.all(
          setup.startLogs.map(([container, path]) =>
            kube.ok(['exec', 'db-0', '-c', container, '--', 'head', '-n1', path]),
          ),
        );
      const firstStarts = await startLogs(source);

      const writer = new Writer(history, session);
      await writer.start();
      const beforeBackup = writer.acknowledged;
      const backup = await command(source, 'backup', 'sts/db', store, '--with-secrets', ...key, '-o', 'json');
      await writer.stop();
      expect(writer.acknowledged, 'writes during the backup').toBeGreaterThan(beforeBackup);
      expect(await compare(history, session), 'the source').toMatchObject({
        step: writer.acknowledged,
        differences: [],
      });
      await session.close();

      if (setup.refused) {
        expect(backup.code, backup.output).not.toBe(0);
        expect(backup.stderr).toMatch(setup.refused);
        expect(existsSync(store) ? readdirSync(store) : []).toEqual([]);
        return;
      }
      expect(backup.code, backup.stderr).toBe(0);
      const { inventory, consistency } = JSON.parse(backup.stdout).status;
      expect(inventory.complete, JSON.stringify(inventory)).toBe(setup.notSaved.length === 0);
      expect(inventory.notSaved.length, JSON.stringify(inventory)).toBe(setup.notSaved.length);
      expectOmissions(setup, inventory.notSaved, backup.output);

      await destroy(source);
      if (setup.tested) {
        const test = await command(target, 'restore', join(store, 'db'), '--test', ...key);
        expect(test.code, test.output).toBe(0);
        expectOmissions(setup, test.output, test.output);
      }
      const restore = await command(target, 'restore', join(store, 'db'), ...key, '-o', 'json');
      expect(restore.code, restore.output).toBe(0);

      session = new Session(target, history.client);
      const { step, model, differences } = await compare(history, session);
      expect(differences).toEqual([]);
      expect(step, 'the newest restored step').toBeGreaterThanOrEqual(beforeBackup);
      expect(await strings(target)).toEqual(manifests);
      expect(await startLogs(target)).toEqual(firstStarts);
      const report = JSON.parse(restore.stdout);
      // Claims besides the database's are copied while they are in use.
      expect(report.verified, JSON.stringify(report.checks)).toBe(consistency !== 'live');
      expectOmissions(setup, report.notRestored, restore.output);

      await session.run(`${history.resume(step + 1)}\n${history.step(step + 1, model)}`);
      if (setup.restarted) {
        await session.close();
        await target.ok(['delete', 'pod', 'db-0']);
        session = await connect(target, history);
      }
      expect(await compare(history, session), 'after a write').toMatchObject({ step: step + 1, differences: [] });
    });
});
