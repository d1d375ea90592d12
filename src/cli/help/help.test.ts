import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { commandsOf, parseOnly } from '../../../tests/rig/parse-only.ts';
import { createProgram } from '../program.ts';
import { pageOf, pathOf, TASKS } from './pages.ts';

/** A command with more flags than this must group them. */
const LONG = 12;

const program = createProgram('');
const isListed = (command: Command): boolean =>
  command.parent === null || command.createHelp().visibleCommands(command.parent).includes(command);
const commands = commandsOf(program).filter(isListed);
const named = commands.map((command) => [`perdure ${pathOf(command)}`.trim(), command] as const);

function helpOf(command: Command): string {
  const chunks: string[] = [];
  command.configureOutput({ writeOut: (chunk) => chunks.push(chunk), getOutHelpWidth: () => 80 }).outputHelp();
  return chunks.join('');
}

/** The arguments of `perdure` in a shell line, for the syntax that the examples use. */
function argumentsIn(line: string): string[] {
  const [, call = ''] = /\bperdure ((?:'[^']*'|"[^"]*"|[^|>)])*)/.exec(line) ?? [];
  return [...call.matchAll(/"([^"]*)"|'([^']*)'|(\S+)/g)].map(([, double, single, bare]) => double ?? single ?? bare!);
}

describe.for(named)('%s', ([name, command]) => {
  it('shows examples and exit statuses', () => {
    expect(helpOf(command)).toMatch(/\nExamples:\n {2}# .+\n.*perdure [\s\S]*\nExit status:\n {2}0 [\s\S]*\n {2}1 /);
  });

  it('has examples that the command line accepts', () => {
    for (const line of Object.values(pageOf(command)!.examples)) {
      const args = argumentsIn(line);
      if (args.includes('--help')) expect(() => parseOnly(args), line).toThrow('(outputHelp)');
      else expect(`perdure ${pathOf(parseOnly(args))} `, line).toContain(`${name} `);
    }
  });

  it('groups all its flags if it has many, and only flags that it has', () => {
    const flags = command.options.filter(({ hidden }) => !hidden).map(({ long }) => long);
    const { flags: groups } = pageOf(command)!;
    if (flags.length > LONG || groups !== undefined) expect(helpOf(command)).not.toContain('\nOptions:');
    expect(flags).toEqual(expect.arrayContaining(Object.values(groups ?? {}).flatMap((names) => names.split(' '))));
  });
});

it('has no page without a command', () => {
  expect(TASKS.flatMap(({ pages }) => Object.keys(pages)).sort()).toEqual(commands.slice(1).map(pathOf).sort());
});

it('lists each command on one line, under its task', () => {
  const sections = helpOf(program).split('\n\n');
  expect(sections.filter((section) => section.startsWith('Commands:'))).toEqual([]);
  for (const { heading, pages } of TASKS) {
    const rows = sections.find((section) => section.startsWith(`${heading}:`))!.split('\n');
    const expected = Object.entries(pages).flatMap(([path, { summary }]) =>
      path.includes(' ') ? [] : `${path} ${summary}`,
    );
    expect(rows.slice(1, expected.length + 1).map((row) => row.trim().replace(/ +/, ' '))).toEqual(expected);
  }
});

it('documents each exit status that the file of a command sets', () => {
  const folder = join(import.meta.dirname, '..');
  const found = readdirSync(folder).flatMap((file) => {
    const pages = commands.filter((command) => pathOf(command).split(' ')[0] === file.split(/[-.]/)[0]);
    if (pages.length === 0 || !/(?<!\.test)\.ts$/.test(file)) return [];
    const source = readFileSync(join(folder, file), 'utf8');
    const documented = pages.flatMap((command) => Object.keys(pageOf(command)!.exits));
    return [...source.matchAll(/(?:exitCode = |leave\()(\w+)/g)].flatMap(([, value]) => {
      const text = new RegExp(`const ${value} = (.*)`).exec(source)?.[1] ?? value!;
      // A status that an operation computes is tested with that operation.
      return (text.match(/\d+/g) ?? []).map((status) => ({ file, status, isDocumented: documented.includes(status) }));
    });
  });
  expect(found.filter(({ isDocumented }) => !isDocumented)).toEqual([]);
  expect(found).toContainEqual({ file: 'drill.ts', status: '3', isDocumented: true });
});
