// Packs the built checkout into a directory, and prints the tarball's path. Usage: node tools/pack.mjs DIRECTORY
// `npm pack` in the checkout would rebuild dist/, which other suites may be using, so this packs a copy.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { prepare, root } from './prepare.mjs';

const destination = resolve(process.argv[2]);
prepare();
const { files, bundleDependencies = [] } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const copy = mkdtempSync(join(tmpdir(), 'perdure-pack-'));
try {
  const bundled = bundleDependencies.map((name) => `node_modules/${name}`);
  for (const path of ['package.json', 'README.md', 'LICENSE', ...files, ...bundled])
    cpSync(join(root, path), join(copy, path), { recursive: true });
  const name = execFileSync('npm', ['pack', '--silent', '--pack-destination', destination], { cwd: copy });
  console.log(join(destination, String(name).trim()));
} finally {
  rmSync(copy, { recursive: true, force: true });
}
