// Compiles the container shim (src/node/runtimes/process/native) for all platforms. The results are
// committed: nobody needs a compiler to install Perdure. Needs Python with the package ziglang, which brings compiler and C library:
//   pip install ziglang==0.17.1 && node tools/build-shim.mjs [x64]
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { SHIM_SOURCES, shimSourceHash } from './shim-sources.mjs';

const TARGETS = { x64: 'x86_64-linux-musl', arm64: 'aarch64-linux-musl', arm: 'arm-linux-musleabihf' };
const wanted = process.argv.slice(2);
const sources = readdirSync(SHIM_SOURCES).filter((name) => name.endsWith('.c'));
const hash = shimSourceHash();
for (const [arch, target] of Object.entries(TARGETS)) {
  if (wanted.length > 0 && !wanted.includes(arch)) continue;
  const flags = ['-Os', '-static', '-s', '-Wall', '-Wextra', '-Werror', '-Wno-sign-compare', `-DSOURCE_HASH="${hash}"`];
  const args = ['-m', 'ziglang', 'cc', '-target', target, ...flags, '-o', `shim-${arch}`, ...sources];
  execFileSync('python3', args, { cwd: SHIM_SOURCES, stdio: 'inherit' });
  console.log(join(SHIM_SOURCES, `shim-${arch}`), hash);
}
