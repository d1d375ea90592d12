import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startCluster } from '../../src/cluster/cluster.ts';
import { DataDirectory } from '../../src/cluster/data-directory.ts';
import { DEFAULT_OPTIONS, type RuntimeName } from '../../src/cluster/options.ts';

/**
 * What people stored with the first release has to open, whole, in every later one. `format-1` holds two data
 * directories as that release left them after `perdure down`, and the objects it had in them. They are never made anew.
 */
const HERE = join(import.meta.dirname, 'format-1');
const OBJECTS = JSON.parse(gunzipSync(readFileSync(join(HERE, 'objects.json.gz'))).toString('utf8'));

let root = '';
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'perdure-promise-'));
  execFileSync('tar', ['-xzf', join(HERE, 'directories.tar.gz'), '--no-same-owner', '-C', root]);
});
afterAll(() => rmSync(root, { recursive: true, force: true }));

let copies = 0;
function copyOf(runtime: string): string {
  const path = join(root, `a copy ${copies++}`);
  cpSync(join(root, runtime), path, { recursive: true, verbatimSymlinks: true });
  return path;
}

const quiet = { onStep: () => {}, onWarning: () => {} };
const start = (dataDir: string, runtime: RuntimeName) =>
  startCluster({ ...DEFAULT_OPTIONS, dataDir, runtime, nodes: 0 }, quiet);

describe('a data directory of the first release', () => {
  it.each(['process', 'simulated'])('has every object at its revision (%s)', async (runtime) => {
    const directory = new DataDirectory(copyOf(runtime));
    const store = await directory.lock();
    const { revision, entries } = await store.load();
    const found = [...entries].map(({ key, revision: at, bytes }) => [
      key,
      { revision: at, value: JSON.parse(bytes.toString('utf8')) },
    ]);
    expect(Object.fromEntries(found)).toEqual(OBJECTS[runtime].entries);
    expect(revision).toBe(OBJECTS[runtime].revision);
    await store.close();
    directory.unlock();
  });

  it('is a cluster wherever it is put, with the data of every volume', async () => {
    const path = copyOf('process');
    const cluster = await start(path, 'process');
    const in_ = (group: string, version: string, resource: string) => ({ group, version, resource, namespace: 'shop' });
    const { client } = cluster;
    const map = await client.get(in_('', 'v1', 'configmaps'), 'settings');
    expect(map).toMatchObject({ data: { mode: 'on', text: 'line one\nline two\n' }, binaryData: { blob: 'AAECAwT/' } });
    const secret = await client.get(in_('', 'v1', 'secrets'), 'password');
    expect(Buffer.from(secret.data!.password, 'base64').toString()).toBe('correct horse');
    const gear = await client.get(in_('example.com', 'v1', 'widgets'), 'gear');
    expect(gear.spec).toEqual({ size: 7, label: 'a custom resource' });
    const set = await client.get(in_('apps', 'v1', 'statefulsets'), 'store');
    expect(set.metadata.uid).toBe(OBJECTS.process.entries['apps/statefulsets/shop/store'].value.metadata.uid);
    const contents: Record<string, string> = {};
    for (const [claim, file] of [
      ['data-store-0', 'first'],
      ['data-store-1', 'first'],
      ['spare', 'note'],
    ] as const) {
      const { spec } = await client.get(in_('', 'v1', 'persistentvolumeclaims'), claim);
      const volume = await client.get({ group: '', version: 'v1', resource: 'persistentvolumes' }, spec.volumeName);
      const at: string = volume.spec.hostPath?.path ?? volume.spec.csi.volumeAttributes.path;
      expect(at.startsWith(`${path}/volumes/`)).toBe(true);
      contents[claim] = readFileSync(join(at, file), 'utf8').trim();
    }
    expect(contents).toEqual({
      'data-store-0': 'written by store-0',
      'data-store-1': 'written by store-1',
      spare: 'kept',
    });
    await cluster.stop();
  });

  it.each([
    'state.json',
    'credentials.json',
    'kubeconfig',
    'perdure.log',
  ])('opens when a power cut left nothing of %s', async (name) => {
    const path = copyOf('simulated');
    writeFileSync(join(path, name), '');
    const cluster = await start(path, 'simulated');
    const { items } = await cluster.client.list({
      group: '',
      version: 'v1',
      resource: 'configmaps',
      namespace: 'shop',
    });
    expect(items.map(({ metadata }) => metadata.name)).toContain('settings');
    await cluster.stop();
  });

  it('says what is corrupt and how to fix it, and changes nothing', async () => {
    const path = copyOf('simulated');
    const file = join(path, 'credentials.json');
    writeFileSync(file, readFileSync(file, 'utf8').slice(0, 100));
    await expect(start(path, 'simulated')).rejects.toThrow(/credentials\.json is corrupt\. .*backup.*delete it/);
    expect(readFileSync(file, 'utf8')).toHaveLength(100);
  });

  it('is not taken for a new one when its objects are lost', async () => {
    const path = copyOf('simulated');
    await (await start(path, 'simulated')).stop();
    rmSync(join(path, 'store'), { recursive: true });
    await expect(start(path, 'simulated')).rejects.toThrow(/objects of the cluster .* are gone/);
  });
});
