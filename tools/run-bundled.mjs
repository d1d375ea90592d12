// Bundles a program that uses the simulator, runs it, and exits with its status. The bundle never touches dist/.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { prepare, root } from './prepare.mjs';

/**
 * One thread does everything, collecting garbage too: helpers would only be waited for. No object is made old from the
 * start: an old one that is dead keeps its whole world alive through every small collection. The rest is worth a twentieth
 * of the time.
 */
const FLAGS = [
  '--single-threaded-gc',
  '--max-old-space-size=4096',
  '--heap-growing-percent=800',
  '--min-semi-space-size=64',
  '--max-semi-space-size=64',
  '--always-sparkplug',
  '--no-allocation-site-pretenuring',
  '--max-inlined-bytecode-size-cumulative=460',
];

/** `edit` may change the text of each source file before it is bundled. */
export async function runBundled(entry, args, edit = undefined) {
  prepare({ build: false });
  const { build } = await import('esbuild');
  const { sharedShapes, withSharedShapes } = await import('./shared-shapes.mjs');
  const edited = {
    name: 'edited',
    setup: ({ onLoad }) =>
      onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const text = edit(path);
        return text === undefined ? undefined : { contents: withSharedShapes(text), loader: 'ts' };
      }),
  };
  const directory = mkdtempSync(join(tmpdir(), 'perdure-simulate-'));
  const outfile = join(directory, 'simulate.mjs');
  await build({
    entryPoints: [join(root, entry)],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    packages: 'external',
    plugins: [...(edit ? [edited] : []), sharedShapes],
    sourcemap: 'inline',
  });
  symlinkSync(join(root, 'node_modules'), join(directory, 'node_modules'));
  const result = spawnSync(
    process.execPath,
    [...process.execArgv, ...FLAGS, '--enable-source-maps', outfile, ...args],
    {
      stdio: 'inherit',
    },
  );
  rmSync(directory, { recursive: true, force: true });
  process.exit(result.status ?? 1);
}
