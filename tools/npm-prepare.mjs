// npm's `prepare` script: builds the package for `npm pack` and for an install from git.
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

function run(command, args, env) {
  // `npm pack --json` and `npm pack --silent` print their result to stdout.
  const { status } = spawnSync(command, args, { cwd: root, env, stdio: ['ignore', 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * For `npm install -g git+…`, npm runs `npm install` in a temporary clone with -g still set. That links the clone into
 * the global prefix, and the package would be unpacked through the link and deleted with the clone.
 */
function undoGlobalLink() {
  const prefix = process.env.npm_config_global_prefix;
  if (prefix === undefined) return;
  const link = join(prefix, 'lib', 'node_modules', 'perdure');
  const isClone = /[/\\]_cacache[/\\]tmp[/\\]git-clone/.test(root);
  if (!isClone || !lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink()) return;
  if (!existsSync(link) || realpathSync(link) !== realpathSync(root)) return;
  unlinkSync(link);
  mkdirSync(link);
}

// That inner install may run this script twice at once. The outer one runs it again when it packs the clone.
if (process.env._PACOTE_NO_PREPARE_ !== undefined) process.exit(0);

// A fresh clone has no build tools, and a global install adds none.
if (!existsSync(join(root, 'node_modules', 'esbuild'))) {
  const inherited = /^npm_config_(global|location|prefix|dry_run|omit|production)$/i;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !inherited.test(name)));
  run('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-fund', '--no-audit', '--loglevel=error'], env);
}
run(process.execPath, [join(root, 'tools', 'build.mjs'), '--types'], process.env);
undoGlobalLink();
