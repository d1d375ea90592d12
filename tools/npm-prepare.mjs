// npm's `prepare` script: builds the package for `npm pack` and for an install from git.
// An installed package is already built and has no tools/, so package.json skips this file there.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './prepare.mjs';

function run(command, args, env) {
  // `npm pack --json` and `npm pack --silent` print their result to stdout.
  const { status } = spawnSync(command, args, { cwd: root, env, stdio: ['ignore', 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

// A fresh clone has no build tools.
if (!existsSync(join(root, 'node_modules', 'esbuild'))) {
  const inherited = /^npm_config_(global|location|prefix|dry_run|omit|production)$/i;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !inherited.test(name)));
  run('npm', ['ci', '--include=dev', '--ignore-scripts', '--no-fund', '--no-audit', '--loglevel=error'], env);
}
run(process.execPath, [join(root, 'tools', 'build.mjs'), '--types'], process.env);
