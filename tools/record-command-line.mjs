// Records the commands and flags of a released commit for tests/promise/command-line.test.ts, in place of the former release.
// usage: node tools/record-command-line.mjs COMMIT
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Command } from 'commander';
import { build } from 'esbuild';

const root = join(import.meta.dirname, '..');
const SAMPLES = ['2', '30s', 'name', 'key=value', '2026-01-15T12:30:00Z'];

function isAccepted({ parseArg, defaultValue }, text) {
  try {
    parseArg?.(text, defaultValue);
    return true;
  } catch {
    return false;
  }
}

const optionOf = (option) => ({
  flags: option.flags,
  choices: option.argChoices,
  default: option.defaultValue,
  env: option.envVar,
  mandatory: option.mandatory || undefined,
  conflicts: option.conflictsWith.length > 0 ? option.conflictsWith : undefined,
  sample:
    option.required || option.optional
      ? (option.argChoices ?? SAMPLES).find((text) => isAccepted(option, text))
      : undefined,
});

const argumentOf = ({ required, variadic, argChoices }) => ({ required, variadic, choices: argChoices });

const commandsOf = (command, path) => [
  {
    path,
    aliases: command.aliases(),
    arguments: command.registeredArguments.map(argumentOf),
    options: command.options.map(optionOf),
  },
  ...command.commands.flatMap((each) => commandsOf(each, [...path, each.name()])),
];

/** Loads the entry point of `commit` up to the moment at which it would parse its arguments. */
async function programOf(commit, folder) {
  const input = execFileSync('git', ['archive', commit, 'src', 'package.json'], { cwd: root, maxBuffer: 2 ** 30 });
  execFileSync('tar', ['-x', '-C', folder], { input });
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  const outfile = join(folder, 'cli.mjs');
  const skipLazyImports = (bundler) =>
    bundler.onResolve({ filter: /./ }, ({ kind }) => (kind === 'dynamic-import' ? { external: true } : undefined));
  await build({
    ...{ entryPoints: [join(folder, 'src/cli/main.ts')], outfile, bundle: true, format: 'esm', platform: 'node' },
    packages: 'external',
    define: { PERDURE_VERSION: '"0"' },
    plugins: [{ name: 'skip-lazy-imports', setup: skipLazyImports }],
  });
  let program;
  Command.prototype.parseAsync = async function () {
    program = this;
  };
  await import(pathToFileURL(outfile));
  return program;
}

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('usage: node tools/record-command-line.mjs COMMIT');
// The test sets the same values.
process.env.HOME = '/home/user';
delete process.env.XDG_DATA_HOME;
delete process.env.PERDURE_DATA_DIR;
const folder = mkdtempSync(join(tmpdir(), 'perdure-release-'));
try {
  const commands = commandsOf(await programOf(commit, folder), []);
  const target = join(root, 'tests/promise/command-line');
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target, { recursive: true });
  writeFileSync(join(target, `${commit}.jsonl`), commands.map((command) => `${JSON.stringify(command)}\n`).join(''));
} finally {
  rmSync(folder, { recursive: true });
}
