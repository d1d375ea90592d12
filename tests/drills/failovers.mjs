// `node tests/drills/failovers.mjs [OPTIONS]`: README.md has the options.
// It builds a copy of the checkout, so that the product needs no switch for what this drill changes.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { root } from '../../tools/prepare.mjs';
import { editsFor } from './failovers/edits.mjs';

const args = process.argv.slice(2);
const edits = editsFor(args.includes('--plant') ? args[args.indexOf('--plant') + 1] : undefined);
const copy = mkdtempSync(join(tmpdir(), 'perdure-failovers-'));
// The drill cleans up after a signal, and this process removes the copy afterwards.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
try {
  for (const name of ['bin', 'charts', 'examples', 'src', 'tests', 'tools', 'package.json', 'tsconfig.json'])
    cpSync(join(root, name), join(copy, name), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  for (const [file, from, to] of edits) {
    const text = readFileSync(join(copy, file), 'utf8');
    if (!text.includes(from)) throw new Error(`${file} no longer has: ${from}`);
    writeFileSync(join(copy, file), text.replace(from, to));
  }
  execFileSync(process.execPath, [join(copy, 'tools/build.mjs')], { cwd: copy, stdio: 'inherit' });
  const outfile = join(copy, 'dist/failovers.js');
  const entryPoints = [join(copy, 'tests/drills/failovers/main.ts')];
  buildSync({ entryPoints, outfile, bundle: true, packages: 'external', platform: 'node', format: 'esm' });
  process.exitCode = spawnSync(process.execPath, [outfile, ...args], { stdio: 'inherit' }).status ?? 1;
} finally {
  rmSync(copy, { recursive: true, force: true });
}
