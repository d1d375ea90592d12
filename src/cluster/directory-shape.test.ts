import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DataDirectory } from './data-directory.ts';
import { checkObjects, inspectDirectory } from './directory-mark.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'perdure-test-'));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

const put = (name: string, text = ''): string => {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
};
const VOLUME = 'pvc-40e8174f-04e9-4e34-94b6-915bd82723ab';

describe('whose a directory is', () => {
  it('is a new cluster’s when it is empty or not there, and says so from then on', async () => {
    for (const path of [root, join(root, 'with a space', 'below')]) {
      expect(inspectDirectory(path)).toBe('free');
      const directory = new DataDirectory(path);
      await (await directory.lock()).close();
      expect(JSON.parse(directory.read('perdure.json') ?? '')).toMatchObject({ format: 1 });
      expect(inspectDirectory(path)).toBe('ours');
      directory.unlock();
      directory.remove();
      expect(existsSync(path)).toBe(false);
    }
  });

  it('is the user’s when its files only have the names of ours', async () => {
    put('credentials.json', '{"client_id":"x"}');
    put('state.json', '{"pid":1,"theme":"dark"}');
    put('lock', '');
    put('.git/HEAD', 'ref');
    const before = readdirSync(root);
    const directory = new DataDirectory(root);
    expect(inspectDirectory(root)).toBe('foreign');
    await expect(directory.lock()).rejects.toThrow(
      /contains files that Perdure did not create \(\.git\); nothing was written.*--data-dir/,
    );
    expect(directory.running()).toBe(null);
    expect(readdirSync(root)).toEqual(before);
  });

  it('may have lost its objects only after it had some', async () => {
    const directory = new DataDirectory(root);
    await (await directory.lock()).close();
    // Killed at its first start, again and again.
    for (let start = 0; start < 2; start++) expect(() => checkObjects(root, true)).not.toThrow();
    checkObjects(root, false);
    expect(() => checkObjects(root, true)).toThrow(/are gone/);
  });

  it('is none where a file is', async () => {
    const directory = new DataDirectory(put('file'));
    await expect(directory.lock()).rejects.toThrow(/is not a directory\. Choose another --data-dir/);
    expect(() => directory.isOurs()).toThrow(/is not a directory/);
  });

  it('is nobody’s here when a later release made it', async () => {
    put('perdure.json', '{"format":2}');
    await expect(new DataDirectory(root).lock()).rejects.toThrow(/newer Perdure \(format 2;/);
    expect(readdirSync(root)).toEqual(['perdure.json']);
  });
});

describe('a cluster that is deleted', () => {
  it('leaves what the user put beside and into it, and names that', async () => {
    const directory = new DataDirectory(root);
    await (await directory.lock()).close();
    for (const name of ['store/data.mdb', 'perdure.log', `volumes/${VOLUME}/data/x`, 'nodes/node-1/pods/uid/etc/hosts'])
      put(name);
    const kept = ['notes.txt', 'store/backup.tgz', 'volumes/mine/photo.jpg', 'lock.d/x'].map((name) =>
      put(name, 'mine'),
    );
    expect(directory.remove().sort()).toEqual(['lock.d', 'notes.txt', 'store/backup.tgz', 'volumes/mine']);
    for (const path of kept) expect(readFileSync(path, 'utf8')).toBe('mine');
    expect(readdirSync(root).sort()).toEqual(['lock.d', 'notes.txt', 'store', 'volumes']);
  });

  it('follows links of the user to what it put there, and leaves the links', async () => {
    const disk = put('disk/own.txt', 'mine');
    const data = join(root, 'data');
    symlinkSync(dirname(disk), join(root, 'link'));
    const directory = new DataDirectory(data);
    await (await directory.lock()).close();
    symlinkSync(join(root, 'disk'), join(data, 'volumes'));
    put(`disk/${VOLUME}/file`);
    expect(directory.remove()).toEqual(['volumes/own.txt']);
    expect(readdirSync(join(root, 'disk'))).toEqual(['own.txt']);
    expect(readdirSync(data)).toEqual(['volumes']);
  });

  it('leaves a directory that is reached by a link, empty', async () => {
    mkdirSync(join(root, 'disk'));
    symlinkSync(join(root, 'disk'), join(root, 'link'));
    const directory = new DataDirectory(join(root, 'link'));
    await (await directory.lock()).close();
    expect(directory.remove()).toEqual([]);
    expect(readdirSync(join(root, 'link'))).toEqual([]);
  });
});
