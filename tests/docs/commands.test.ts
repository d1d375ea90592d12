import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CommanderError } from 'commander';
import { expect, it } from 'vitest';
import { createProgram } from '../../src/cli/program.ts';
import { commandsOf, parseOnly } from '../rig/parse-only.ts';
import { root } from '../rig/paths.ts';
import { BLOCKS, invocationsIn, linesOf, PAGES, runnerOf } from './commands.ts';

const read = (page: string): string => readFileSync(join(root, page), 'utf8');

/** What the real command line says against these arguments. `--version` and `--help` end it with status 0. */
function objectionTo(args: readonly string[]): string | undefined {
  try {
    parseOnly(args);
  } catch (error) {
    if (!(error instanceof CommanderError) || error.exitCode !== 0) return (error as Error).message;
  }
  return undefined;
}

const commands = BLOCKS.flatMap((block) =>
  linesOf(block).flatMap((line) =>
    invocationsIn(line).map((args) => ({ page: block.page, args, runner: runnerOf(block, line) })),
  ),
);
const run = commands.filter(({ runner }) => runner !== undefined);

it(`parses all commands of the manual: ${run.length} that a test runs, and ${commands.length - run.length} others`, () => {
  const rejected = [];
  for (const { page, args } of commands) {
    const objection = objectionTo(args);
    if (objection !== undefined) rejected.push(`${page}: perdure ${args.join(' ')}: ${objection}`);
  }
  expect(rejected).toEqual([]);
  expect(commands.length).toBeGreaterThan(100);
});

it('misses no command in a script or after a prompt', () => {
  const names = createProgram('').commands.map((command) => command.name());
  const mention = new RegExp(
    `(?<!(?:-n|namespace|--context|install|upgrade) |[\\w/.-])perdure (${names.join('|')})\\b`,
    'g',
  );
  const missed = BLOCKS.flatMap(linesOf)
    .map((line) => line.replace(/(^| )#.*/, ''))
    .filter((line) => (line.match(mention) ?? []).length > invocationsIn(line).length);
  expect(missed).toEqual([]);
});

it.for([
  ['perdure restore /backups/db --in-plaice', "unknown option '--in-plaice'"],
  ['perdure resize sts/db', "required option '--to <size>'"],
  ['perdure backup sts/db /backups --volumes all', 'Allowed choices'],
  ['helm template db . | perdure volumes use # back', "missing required argument 'name'"],
])('rejects %s', ([line, objection]) => {
  expect(objectionTo(invocationsIn(line)[0])).toContain(objection);
});

it('names only commands and options that exist in the text', () => {
  const program = createProgram('');
  const unknown = PAGES.flatMap((page) =>
    [...read(page).matchAll(/`perdure ([a-z][^`]*)`/g)]
      .filter(([, text]) => {
        const [name, ...rest] = invocationsIn(`perdure ${text}`)[0];
        const command = program.commands.find((each) => each.name() === name);
        if (command === undefined) return true;
        const flags = commandsOf(command).flatMap(({ options }) => options.flatMap(({ long, short }) => [long, short]));
        return rest.some((word) => /^--?[a-z]/.test(word) && ![...flags, '--help'].includes(word.split('=')[0]));
      })
      .map(([mention]) => `${page}: ${mention}`),
  );
  expect(unknown).toEqual([]);
});

it('has each test that runs commands in CONTRIBUTING.md', () => {
  const runners = [...new Set(run.map(({ runner }) => runner))];
  expect(runners.filter((runner) => !read('CONTRIBUTING.md').includes(`\`${runner}\``))).toEqual([]);
  expect(runners).toHaveLength(4);
});

it.for(['protect', 'restore .*--in-place', 'upgrade'])('runs perdure %s in the first tutorial', (pattern) => {
  const lines = run.filter(({ page }) => page === 'docs/tutorials/postgresql.md').map(({ args }) => args.join(' '));
  expect(lines).toContainEqual(expect.stringMatching(`^${pattern}`));
});
