// `npm run release -- --base-image IMAGE`: checks the long suites' results, installs, bundles tools/release, and runs it.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { prepare, root } from './prepare.mjs';
import { unproven } from './verify/results.mjs';

const lacking = process.argv.includes('--help') ? [] : unproven();
if (lacking.length > 0) {
  console.error(lacking.join('\n'));
  console.error(`release: ${lacking.length} suites have not passed. Run "npm run verify", and commit its results.`);
  process.exit(1);
}

prepare({ build: false });
const { buildSync } = await import('esbuild');
// Not in dist/, which `npm pack` rebuilds and packs.
const outfile = join(root, 'node_modules', '.cache', 'perdure', 'release.mjs');
const entryPoints = [join(root, 'tools', 'release', 'main.ts')];
buildSync({ entryPoints, outfile, bundle: true, packages: 'external', platform: 'node', format: 'esm' });
const { status } = spawnSync(process.execPath, [outfile, ...process.argv.slice(2)], { cwd: root, stdio: 'inherit' });
process.exit(status ?? 1);
