import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isSqliteFile } from './local-files.ts';

it('recognizes a SQLite database by its header', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'perdure-files-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const files = { app: 'SQLite format 3\0pages', 'notes.db': 'SQLite format 3 is', empty: '' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  const verdicts = [...Object.keys(files), '.'].map((name) => isSqliteFile(join(directory, name)));
  expect(await Promise.all(verdicts)).toEqual([true, false, false, false]);
});
