// Runs a command that loads the operations from dist/cli.cjs, and keeps what V8 compiled for it (bin/compiled.cjs).
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import v8 from 'node:v8';
import { cacheFor, run } from '../bin/compiled.cjs';

// The cache is for a process with the flags that this one began with.
v8.setFlagsFromString = () => {};

const store = mkdtempSync(join(tmpdir(), 'perdure-build-'));
process.argv.splice(1, process.argv.length, 'perdure', 'backup', 'list', store);
const script = run(undefined);
process.on('exit', () => {
  writeFileSync(cacheFor('backup'), script.createCachedData());
  rmSync(store, { recursive: true });
});
