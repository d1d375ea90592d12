// Bundles the entry points into dist/ (one file each plus shared chunks) and, with --types, emits declarations.
// Several hundred modules loaded one by one would cost more than a cold start may; what a start does not need is a dynamic import.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { buildLibraries, builtLibraries } from './build-libraries.mjs';
import { sharedShapes } from './shared-shapes.mjs';
import { SHIM_SOURCES } from './shim-sources.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
process.chdir(root);
rmSync('dist', { recursive: true, force: true });
const entries = {
  cli: 'src/cli/main.ts',
  index: 'src/index.ts',
  client: 'src/client/index.ts',
  operations: 'src/operations/index.ts',
  testing: 'src/testing/index.ts',
  etcd: 'src/cluster/envtest/etcd.ts',
  'what-if-worker': 'src/ui/server/what-if-worker.ts',
  'kube-apiserver': 'src/cluster/envtest/kube-apiserver.ts',
};
/** Preact is a development dependency, so it is bundled. */
const bundlePreact = {
  name: 'bundle-preact',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^preact\b/ }, ({ path }) => ({ path: fileURLToPath(import.meta.resolve(path)) })),
};
const common = {
  bundle: true,
  platform: 'node',
  target: 'node20',
  packages: 'external',
  plugins: [sharedShapes, bundlePreact, builtLibraries],
  legalComments: 'none',
  logLevel: 'warning',
  define: { PERDURE_VERSION: JSON.stringify(JSON.parse(readFileSync('package.json', 'utf8')).version) },
};
await build({
  ...common,
  entryPoints: Object.fromEntries(Object.entries(entries).filter(([, path]) => existsSync(path))),
  outdir: 'dist',
  splitting: true,
  format: 'esm',
});
/** Most commands load these. As part of the script, they are in V8's cache, and need no search for their files. */
const bundleForCommands = {
  name: 'bundle-for-commands',
  setup: (bundler) =>
    bundler.onResolve({ filter: /^(commander|ws|yaml)$/ }, ({ path }) => ({
      path: fileURLToPath(import.meta.resolve(path)),
    })),
};
const {
  outputFiles: [script],
  metafile,
} = await build({
  ...common,
  plugins: [...common.plugins, bundleForCommands],
  metafile: true,
  entryPoints: [entries.cli],
  write: false,
  format: 'cjs',
  minifyWhitespace: true,
  supported: { 'dynamic-import': true },
  define: { ...common.define, 'import.meta.url': 'importMetaUrl' },
});
// The script imports through bin/compiled.cjs, so a relative path starts there.
const text = script.text.replace(/\bimport\("/g, '$import("').replaceAll('$import("./', '$import("../dist/');
writeFileSync('dist/cli.cjs', `(function (require, $import, importMetaUrl) {${text}\n})`);
await buildLibraries('dist', Object.keys(metafile.inputs));
// The agent is sent to helper pods as one script, so it includes its dependencies.
await build({
  ...common,
  entryPoints: { agent: 'src/operations/backup/direct/agent/main.ts' },
  outdir: 'dist',
  packages: 'bundle',
  format: 'cjs',
  minify: true,
});
await build({
  entryPoints: { page: 'src/ui/page/main.tsx', index: 'src/ui/page/index.html', icon: 'src/ui/page/icon.svg' },
  outdir: 'dist/ui',
  loader: { '.html': 'copy', '.svg': 'copy' },
  bundle: true,
  minify: true,
  format: 'esm',
  target: 'es2023',
  logLevel: 'warning',
});
for (const name of readdirSync(SHIM_SOURCES))
  if (name.startsWith('shim-')) cpSync(join(SHIM_SOURCES, name), join('dist', 'native', name));
// Without these a start takes longer, and works.
for (const tool of ['compile-ahead.mjs', 'compile-operations-ahead.mjs'])
  spawnSync(process.execPath, [join('tools', tool)], {
    stdio: ['ignore', 'ignore', 'inherit'],
    timeout: 60_000,
    killSignal: 'SIGKILL',
  });
if (process.argv.includes('--types')) {
  const tsc = spawnSync(join('node_modules', '.bin', 'tsc'), ['--emitDeclarationOnly'], { stdio: 'inherit' });
  process.exit(tsc.status ?? 1);
}
