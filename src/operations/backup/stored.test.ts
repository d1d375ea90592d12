import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readKeys } from './age/keys.ts';
import { openBackup, type StoredBackup } from './stored.ts';
import { openStore, storeOf } from './stores/index.ts';
import { writeBackup } from './write.ts';

const SECRET = 'AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR48UAWX40Q2P2LM0';
const OTHER = 'AGE-SECRET-KEY-1GKCC9N4S0GKKWSPLU5VDYCK56WCYGUSYLFYWCKXEYUDRF3ZPYHRSWHHMTK';
const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' } };
const data = Buffer.alloc(200_000, 'rows');
const measured = { bytes: data.length, sha256: createHash('sha256').update(data).digest('hex') };
const contents = { total: 1, objects: [{ name: 'salaries', count: 1, atLeast: 1 }] };
const context = { signal: new AbortController().signal, report() {}, warn() {} };

let folder: string;
const key = (name: string, text: string): string => {
  const file = join(folder, name);
  writeFileSync(file, text);
  return file;
};
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'perdure-kept-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

async function backup(keyFile?: string, compression?: 'gzip'): Promise<string> {
  const store = await openStore(join(folder, 'store'));
  const recipients = keyFile === undefined ? null : readKeys(keyFile).recipients;
  await writeBackup(context, { store, recipients, compression }, 'db-1', async (write) => {
    const run = async (_command, _values, { output }) => {
      output.write(data);
      return measured;
    };
    const { file: _, ...written } = await write('data', { member: { run }, command: [] });
    const status = {
      holdsUntil: '2026-01-15T12:00:00Z',
      position: 7,
      version: null,
      format: null,
      contents,
      ...written,
    };
    const spec = { formatVersion: 3, statefulSet: 'db', profile: 'redis', member: 'db-0' };
    const metadata = { name: 'db-1', namespace: 'shop' };
    return { backup: { apiVersion: 'perdure.dev/v1alpha1', kind: 'Backup', metadata, spec, status }, manifests: [set] };
  });
  return store.address('db-1');
}
const open = (path: string, keyFile?: string) =>
  storeOf(path).then(({ store, name }) => openBackup(store, name, keyFile));
const read = async (kept: StoredBackup): Promise<Buffer> => Buffer.concat(await Readable.from(kept.data()).toArray());

it('is read with its key alone, also after a test', async () => {
  const own = key('own', `# made by hand\n${SECRET}\n`);
  const path = await backup(own);
  expect(readdirSync(path).sort()).toEqual(['backup.yaml', 'data.age', 'manifests.yaml.age']);
  await (await open(path, own)).recordTest({ restoreSeconds: 3 });
  expect(readFileSync(join(path, 'backup.yaml'), 'utf8')).not.toContain('salaries');
  const kept = await open(path, own);
  expect([kept.backup.status.restoreSeconds, kept.manifests]).toEqual([3, [set]]);
  expect(kept.backup.status.contents).toEqual(contents);
  expect((await read(kept)).equals(data)).toBe(true);
  await expect(open(path, key('other', OTHER))).rejects.toThrow('encrypted for another key');
  await expect(open(path, undefined)).rejects.toThrow('--key-file');
});

it('is refused when anything in it was changed', async () => {
  const own = key('own', SECRET);
  const path = await backup(own);
  const refused = async (file: string, changed: (bytes: Buffer) => Buffer): Promise<void> => {
    const was = readFileSync(join(path, file));
    writeFileSync(join(path, file), changed(Buffer.from(was)));
    const checked = open(path, own).then(read);
    await expect(checked, file).rejects.toThrow(/corrupt|damaged|changed|another|not a backup/);
    writeFileSync(join(path, file), was);
  };
  for (const file of ['data.age', 'manifests.yaml.age'])
    for (const share of [0, 0.3, 0.7, 1])
      await refused(file, (bytes) => {
        bytes[Math.floor((bytes.length - 1) * share)]! ^= 1;
        return bytes;
      });
  await refused('data.age', (bytes) => bytes.subarray(0, -1));
  await refused('backup.yaml', (bytes) => Buffer.from(bytes.toString().replace('position: 7', 'position: 6')));
});

it('is not taken for an encrypted one when it is none', async () => {
  const path = await backup();
  expect((await read(await open(path, undefined))).equals(data)).toBe(true);
  await expect(open(path, key('own', SECRET))).rejects.toThrow('it is not encrypted');
});

it('cannot be made for a key that is none, nor read with a public one', async () => {
  expect(() => readKeys(key('ssh', 'ssh-ed25519 AAAA'))).toThrow('line 1: expected AGE-SECRET-KEY-1');
  expect(() => readKeys(key('typo', SECRET.replace('EGTZ', 'EGTX')))).toThrow('line 1');
  expect(() => readKeys(key('empty', '# none'))).toThrow('contains no key');
  const owner = key('public', 'age1e35flntw9dff0gfpr8nxyj9xx6a6u2k0qgt6ce0t49k8sastx9mslg2k7d');
  await expect(open(await backup(owner), owner)).rejects.toThrow('only public keys');
});

it('opens what the first version wrote', async () => {
  const path = join(folder, 'mine');
  mkdirSync(path);
  const sha256 = 'bc51e9e65d79e1c90ba544ab2eae1044ccdf8c1af7a559ba375cba4276f7d99e';
  const files = {
    data: 'rows',
    'manifests.yaml': 'apiVersion: apps/v1\nkind: StatefulSet\nmetadata:\n  name: db\n',
    // As it was after a test.
    'backup.yaml': `{"apiVersion": "perdure.dev/v1alpha1", "kind": "Backup", "metadata": {"name": "db-20260115t120000z", "namespace": "shop"},
      "spec": {"statefulSet": "db", "profile": "redis", "member": "db-0"}, "status": {"holdsUntil": "2026-01-15T12:00:00Z",
      "position": 7, "version": null, "format": null, "bytes": 4, "sha256": "${sha256}", "verifiedAt": "2026-01-16T12:00:00Z"}}`,
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(path, file), text);
  const kept = await open(path, undefined);
  expect([(await read(kept)).toString(), kept.manifests]).toEqual(['rows', [set]]);
});

it('refuses a format that it does not know', async () => {
  const path = await backup();
  const file = join(path, 'backup.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace('formatVersion: 3', 'formatVersion: 5'));
  await expect(open(path)).rejects.toThrow('it has format 5: upgrade Perdure');
});

it('deletes the draft of a process that was killed, and no other', async () => {
  const store = await openStore(join(folder, 'store'));
  const [dead, running] = ['db-20260101t000000z', 'db-20260102t000000z'];
  for (const name of [dead, running]) await store.begin(name);
  const writer = join(store.address(`${dead}.part`), 'writer.json');
  const { pid } = spawnSync('true');
  writeFileSync(writer, JSON.stringify({ ...JSON.parse(readFileSync(writer, 'utf8')), pid }));
  await backup();
  expect(readdirSync(store.address('')).sort()).toEqual(['db-1', `${running}.part`]);
});

it('is compressed before it is encrypted', async () => {
  const keyFile = key('key', SECRET);
  const kept = await open(await backup(keyFile, 'gzip'), keyFile);
  expect(kept.backup.status.bytes).toBeLessThan(data.length / 20);
  expect((await read(kept)).equals(data)).toBe(true);
});
