// `npm run differential:node`: builds Perdure, and runs node/main.ts.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { prepare, root } from '../prepare.mjs';

prepare();
const { buildSync } = await import('esbuild');
const outfile = join(root, 'node_modules', '.cache', 'perdure', 'differential-node.mjs');
buildSync({
  entryPoints: [join(root, 'tools', 'differential', 'node', 'main.ts')],
  outfile,
  bundle: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
});
const args = [outfile, ...process.argv.slice(2)];
process.exit(spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' }).status ?? 1);
