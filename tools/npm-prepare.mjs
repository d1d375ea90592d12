// npm's `prepare` script: builds the package for `npm pack` and for an install from git.
// An installed package is already built and has no tools/, so package.json skips this file there.
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

function run(command, args, env) {
  // `npm pack --json` and `npm pack --silent` print their result to stdout.
  const { status } = spawnSync(command, args, { cwd: root, env, stdio: ['ignore', 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

const isTemporaryClone = /[/]_cacache[/]tmp[/]git-clone[^/]*$/.test(root);

/**
 * To build a git dependency, npm runs `npm install` in a temporary clone, and then this script once more before it packs the clone.
 * Under `npm install -g` that inner install inherits -g, and replaces the package's new global directory with a link to the clone.
 * npm would unpack through the link, and then delete the clone. So the last run of this script puts the directory back.
 * `bundleDependencies` in package.json makes npm unpack this package before its dependencies, which would be lost with the directory.
 */
function undoGlobalLink() {
  const { npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: isInnerInstall } = process.env;
  if (prefix === undefined || isInnerInstall || !isTemporaryClone) return;
  const target = join(prefix, 'lib', 'node_modules', 'perdure');
  if (!lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink() || !existsSync(target)) return;
  if (realpathSync(target) !== realpathSync(root)) return;
  unlinkSync(target);
  mkdirSync(target);
}

undoGlobalLink();
if (isTemporaryClone && existsSync(join(root, 'dist', 'types'))) process.exit(0);
// A fresh clone has no build tools.
if (!existsSync(join(root, 'node_modules', 'esbuild'))) {
  const inherited = /^npm_config_(global|location|prefix|dry_run|omit|production)$/i;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !inherited.test(name)));
  run('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-fund', '--no-audit', '--loglevel=error'], env);
}
run(process.execPath, [join(root, 'tools', 'build.mjs'), '--types'], process.env);
