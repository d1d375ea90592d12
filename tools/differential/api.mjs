// `npm run differential:api -- --upstream DIRECTORY`: builds Perdure, bundles the API differential test and runs it.
import { join } from 'node:path';
import { prepare, root } from '../prepare.mjs';

prepare();
const { buildSync } = await import('esbuild');
const outfile = join(root, 'dist', 'differential-api.js');
buildSync({
  entryPoints: [join(root, 'tools', 'differential', 'api', 'main.ts')],
  outfile,
  bundle: true,
  packages: 'external',
  platform: 'node',
  format: 'esm',
  target: 'node20',
});
await import(outfile);
