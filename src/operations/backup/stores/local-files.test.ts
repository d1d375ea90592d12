import { execFileSync } from 'node:child_process';
import { createReadStream, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { extractInto, untar } from './local-files.ts';

const SQLITE = 'SQLite format 3\0pages';
const FILES = {
  app: SQLITE,
  'app-wal': 'log',
  'app-shm': '',
  idle: SQLITE,
  text: 'SQLite format 3 is',
  'text-wal': '',
};

it.each([
  ['app', ['app', 'app-wal']],
  ['idle', ['idle']],
  ['text', ['text']],
])('extracts %s as %j', async (name, expected) => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-files-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [volume, archive, to] = ['volume', 'archive', 'to'].map((each) => join(home, each));
  mkdirSync(volume);
  for (const [file, text] of Object.entries(FILES)) writeFileSync(join(volume, file), text);
  execFileSync('tar', ['-cf', archive, '-C', volume, '.']);
  await extractInto(to, name, async (directory, suffix = '') => {
    await untar(() => createReadStream(archive), name + suffix, directory);
    return name + suffix;
  });
  expect(readdirSync(to).sort()).toEqual(expected);
});
