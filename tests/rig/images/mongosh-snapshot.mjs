// `node mongosh-snapshot.mjs NPM-PREFIX PREFIX` writes PREFIX/bin/mongosh, which starts from a V8 snapshot as the official
// build does. The npm package takes more than twice as long to start.
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { build } from 'esbuild';

const [source, prefix] = process.argv.slice(2);
const resolveDir = join(source, 'lib/node_modules/mongosh/');
const require = createRequire(resolveDir);
const [outfile, blob] = ['mongosh.cjs', 'mongosh.blob'].map((name) => join(prefix, name));

/** These cannot be part of a snapshot, so they are loaded on first use. */
const LAZY = /^((node:)?(https?|tls)|express|openid-client|@babel\/code-frame|@mongodb-js\/devtools-proxy-support)$/;
/** A snapshot's script has neither of these. */
const GLOBALS =
  'var exports = {}, SharedArrayBuffer = class { get growable() { throw Error() } get byteLength() { throw Error() } };';

function forwarder(name) {
  const [real, load] = [require(name), `require(${JSON.stringify(name)})`];
  return `module.exports = ${typeof real === 'function' ? `(...args) => ${load}(...args)` : '{}'};
    module.exports.__esModule = ${real.__esModule};
    for (const key of ${JSON.stringify(Object.keys(real))})
      Object.defineProperty(module.exports, key, { enumerable: true, get: () => ${load}[key] });`;
}

function setup({ onResolve, onLoad }) {
  onResolve({ filter: LAZY }, ({ path, namespace }) => (namespace === 'lazy' ? null : { path, namespace: 'lazy' }));
  onLoad({ filter: /./, namespace: 'lazy' }, ({ path }) => ({ resolveDir, contents: forwarder(path) }));
}

await build({
  entryPoints: [require.resolve('@mongosh/cli-repl/lib/run')],
  outfile,
  bundle: true,
  platform: 'node',
  logLevel: 'error',
  minifyWhitespace: true,
  legalComments: 'none',
  supported: { 'dynamic-import': false },
  external: ['*.node', 'electron', '@babel/preset-typescript', 'cpu-features'],
  banner: { js: GLOBALS },
  plugins: [{ name: 'lazy', setup }],
});
execFileSync(process.execPath, ['--no-warnings', '--snapshot-blob', blob, '--build-snapshot', outfile]);
mkdirSync(join(prefix, 'bin'), { recursive: true });
const script = `#!/bin/sh\nexec '${process.execPath}' --no-warnings --snapshot-blob '${blob}' -- mongosh "$@"\n`;
writeFileSync(join(prefix, 'bin/mongosh'), script, { mode: 0o755 });
