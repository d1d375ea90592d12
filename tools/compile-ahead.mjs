// Starts a cluster from dist/cli.cjs, and keeps what V8 compiled for it (bin/compiled.cjs).
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import v8 from 'node:v8';
import { cacheFor, run } from '../bin/compiled.cjs';

// The cache is for a process with the flags that this one began with.
v8.setFlagsFromString = () => {};

const directory = mkdtempSync(join(tmpdir(), 'perdure-build-'));
process.argv.splice(
  1,
  process.argv.length,
  'perdure',
  'up',
  '--runtime',
  'simulated',
  '--port',
  '0',
  '--data-dir',
  directory,
);
const write = process.stdout.write.bind(process.stdout);
let server = '';
process.stdout.write = (text) => {
  server ||= /https:\/\/127\.0\.0\.1:\d+/.exec(String(text))?.[0] ?? '';
  if (!/^ +stop /m.test(String(text))) return true;
  process.stdout.write = write;
  keep();
  return true;
};
const script = run(undefined);

/** Everything has started: what that took is worth keeping. */
function keep() {
  get(`${server}/readyz`, { rejectUnauthorized: false }, (answer) => {
    answer.resume().on('end', () => {
      writeFileSync(cacheFor('up'), script.createCachedData());
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
      // Nothing of this cluster is wanted any more: no orderly end.
      process.kill(process.pid, 'SIGKILL');
    });
  });
}
