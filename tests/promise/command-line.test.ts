// Every command and flag of the last release still works, unless the changelog gives an upgrade step. tools/record-command-line.mjs records a release.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createProgram } from '../../src/cli/program.ts';
import { parseOnly } from '../rig/parse-only.ts';

interface ReleasedOption {
  readonly flags: string;
  readonly choices?: readonly string[];
  readonly default?: unknown;
  readonly env?: string;
  readonly mandatory?: true;
  readonly conflicts?: readonly string[];
  /** A value that the release accepted. */
  readonly sample?: string;
}

interface ReleasedCommand {
  readonly path: readonly string[];
  readonly aliases: readonly string[];
  readonly arguments: readonly { required: boolean; variadic: boolean; choices?: readonly string[] }[];
  readonly options: readonly ReleasedOption[];
}

const FOLDER = join(import.meta.dirname, 'command-line');
/** Flags that the command line rejects without another one. */
const NEEDS: Readonly<Record<string, string>> = { '--credentials-from': '--in-cluster' };
/** The changelog has the upgrade step for each. */
const WITHDRAWN_FLAGS = [
  '--file',
  '--direct',
  '--allow-downtime',
  '--accept-risks',
  '--trust-roles',
  '--allow-unmount',
  '--discard',
  '--force',
];
/** Defaults that were unsafe. The changelog has the upgrade step. */
const WITHDRAWN_DEFAULTS = ['perdure-backups'];

let program: Command;
beforeAll(() => {
  vi.stubEnv('HOME', '/home/user').stubEnv('XDG_DATA_HOME', undefined).stubEnv('PERDURE_DATA_DIR', undefined);
  program = createProgram('');
});
afterAll(() => void vi.unstubAllEnvs());

const wordsOf = ({ flags, sample }: ReleasedOption): string[] => [new Option(flags).long!, ...(sample ? [sample] : [])];

/** An unrestricted value allows every former choice. */
function expectChoices(now: readonly string[] | undefined, before: readonly string[] | undefined, what: string): void {
  if (now !== undefined) expect(now, what).toEqual(expect.arrayContaining([...(before ?? ['any value'])]));
}

function expectOption(command: Command, released: ReleasedOption, names: readonly string[]): void {
  const { long, short, required, optional, variadic } = new Option(released.flags);
  const option = command.options.find((each) => each.long === long)!;
  expect(option, long).toMatchObject({ required, optional, variadic, ...(short && { short }) });
  expect(option.mandatory && !released.mandatory, `${long} is now mandatory`).toBe(false);
  if (![undefined, ...WITHDRAWN_DEFAULTS].includes(released.default))
    expect(option.defaultValue, long).toEqual(released.default);
  if (released.env !== undefined) expect(option.envVar, long).toBe(released.env);
  expectChoices(option.argChoices, released.choices, long!);
  const { conflictsWith } = option as Option & { conflictsWith: string[] };
  const added = conflictsWith.filter((name) => names.includes(name) && !released.conflicts?.includes(name));
  expect(added, `${long} has new conflicts`).toEqual([]);
}

describe.for(readdirSync(FOLDER))('%s', (file) => {
  const commands = readFileSync(join(FOLDER, file), 'utf8')
    .trimEnd()
    .split('\n')
    .map((line): ReleasedCommand => JSON.parse(line));

  it.for(commands.map((each) => [each.path.join(' '), each] as const))('perdure %s', ([, released]) => {
    const command = released.path.reduce(
      (parent, name) => parent.commands.find((each) => each.name() === name)!,
      program,
    );
    expect(command?.aliases()).toEqual(expect.arrayContaining([...released.aliases]));

    expect(command.registeredArguments.length).toBeGreaterThanOrEqual(released.arguments.length);
    for (const [index, { required, variadic, argChoices }] of command.registeredArguments.entries()) {
      const before = released.arguments[index];
      expect(required && !before?.required, `argument ${index} is now required`).toBe(false);
      expect(!variadic && before?.variadic === true, `argument ${index} no longer repeats`).toBe(false);
      if (before !== undefined) expectChoices(argChoices, before.choices, `argument ${index}`);
    }

    const options = released.options.filter(({ flags }) => !WITHDRAWN_FLAGS.includes(new Option(flags).long!));
    const names = options.map(({ flags }) => new Option(flags).attributeName());
    for (const option of options) expectOption(command, option, names);

    // The only flag of the program itself prints the version and exits.
    if (released.path.length === 0) return;
    const operands = released.arguments.flatMap(({ required, choices }) => (required ? (choices?.[0] ?? 'name') : []));
    const mandatory = released.options.filter((each) => each.mandatory).flatMap(wordsOf);
    for (const option of options) {
      const words = wordsOf(option);
      const args = [...released.path, ...operands, ...mandatory, ...words, ...[NEEDS[words[0]!] ?? []].flat()];
      expect(() => parseOnly(args), args.join(' ')).not.toThrow();
    }
  });
});
