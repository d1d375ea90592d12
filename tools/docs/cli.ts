import type { Command, Option } from 'commander';
import { exampleLines } from '../../src/cli/help/layout.ts';
import { pageOf, pathOf, TASKS } from '../../src/cli/help/pages.ts';
import { createProgram } from '../../src/cli/program.ts';
import { code, list, page, plain, table } from './markdown.ts';

const VARIABLES = [
  [
    '`PERDURE_DATA_DIR`',
    'The default for `--data-dir`. Without it: `$XDG_DATA_HOME/perdure` or `~/.local/share/perdure`.',
  ],
  ['`KUBECONFIG`', 'Selects [the cluster](../concepts.md#which-cluster-a-command-uses).'],
  ['`PERDURE_DEBUG`', 'Prints a stack trace with an unexpected error.'],
  ['`NO_COLOR`', 'Disables colour.'],
  ['`HTTPS_PROXY`, `NO_PROXY`', 'See [Proxies](kubeconfig.md#proxies).'],
  ['`AWS_*`, `PERDURE_AWS_SESSION_SECONDS`, `PERDURE_S3_*`', 'See [Backup stores](../backup-stores.md).'],
  [
    '`AZURE_*`, `GOOGLE_*`, `PERDURE_GCS_*`, `PERDURE_CA_BUNDLE`, `PERDURE_INSTANCE_CREDENTIALS`',
    'See [Azure and GCS](../azure-and-gcs.md).',
  ],
];

/** The commands whose `--help` ends with a summary of the steps that their page describes in full. */
const SCENARIO_COMMANDS = ['simulate', 'drill'];

const nameOf = (command: Command): string => `perdure ${pathOf(command)}`;

const commandsBelow = (parent: Command): Command[] =>
  parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => parent.commands.includes(command))
    .flatMap((command) => [command, ...commandsBelow(command)]);

/** An option that at least this many commands have is described under "Common options". */
const COMMON = 10;

const linkTo = (command: Command): string => `[${code(pathOf(command))}](#${nameOf(command).replaceAll(' ', '-')})`;

interface Entry {
  readonly name: string;
  readonly line: string;
  /** The heading of the option's group in the help, or an empty string. */
  readonly group: string;
}

/** The visible options, each with its line in the reference. Options with the same line are the same option. */
function optionsOf(command: Command): Entry[] {
  // The real default contains the home directory of the user who generates the page.
  command.options.find(({ long }) => long === '--data-dir')?.default('', '~/.local/share/perdure');
  const describe = (option: Option): string =>
    plain(command.createHelp().optionDescription(option).replace(' (default: [])', ''));
  return command
    .createHelp()
    .visibleOptions(command)
    .filter((option) => command.options.includes(option))
    .map((option) => ({
      name: option.long ?? option.flags,
      line: `${code(option.flags)}: ${describe(option)}`,
      group: option.helpGroupHeading ?? '',
    }));
}

/** What `--help` prints between the options and the examples. */
function notesOf(command: Command): string {
  if (SCENARIO_COMMANDS.includes(command.name()))
    return `See the [steps of a scenario](../${command.name()}.md#scenarios).`;
  let text = '';
  const writeOut = (chunk: string): void => {
    text += chunk;
  };
  command
    .configureHelp({ ...command.configureHelp(), formatHelp: () => '' })
    .configureOutput({ writeOut })
    .outputHelp();
  return plain(text.split('\nExamples:')[0]!.trim());
}

/** Describes only the options that no earlier section has. `described` maps each line to the link that leads to it. */
function groupOf(command: Command, entries: readonly Entry[], described: Map<string, string>): string[] {
  const lines: string[] = [];
  const shared = new Map<string, string[]>();
  for (const { name, line } of entries) {
    const link = described.get(line);
    if (link === undefined) {
      described.set(line, `As for ${linkTo(command)}`);
      lines.push(line);
    } else shared.set(link, [...(shared.get(link) ?? []), code(name)]);
  }
  const heading = entries[0]?.group ? `**${entries[0].group}**` : '';
  const references = [...shared].map(([link, names]) => `${link}: ${names.join(', ')}.`).join(' ');
  return lines.length === 0 ? [`${heading} ${references}`.trim()] : [heading, list(lines), references];
}

function sectionOf(command: Command, described: Map<string, string>): string[] {
  const help = command.createHelp();
  const operands = command.registeredArguments
    .filter(({ description }) => description !== '')
    .map((argument) => `${code(argument.name())}: ${plain(help.argumentDescription(argument))}`);
  const entries = optionsOf(command);
  const groups = [...new Set(entries.map(({ group }) => group))].map((heading) =>
    entries.filter(({ group }) => group === heading),
  );
  const usage = help.commandUsage(command).replace(' [options]', '');
  const commandPage = pageOf(command)!;
  return [
    `## ${nameOf(command)}`,
    usage === nameOf(command) ? '' : code(usage),
    plain(command.description()).replace(/^./, (first) => first.toUpperCase()),
    ['```sh', ...exampleLines(commandPage), '```'].join('\n'),
    list(operands),
    ...groups.flatMap((group) => groupOf(command, group, described)),
    notesOf(command),
    table(
      ['Exit status', 'Meaning'],
      Object.entries(commandPage.exits).map(([status, meaning]) => [status, plain(meaning)]),
    ),
  ].filter((part) => part !== '');
}

export function cliPage(): string {
  const commands = commandsBelow(createProgram(''));
  const lines = commands.flatMap(optionsOf).map(({ line }) => line);
  const common = [...new Set(lines)].filter((line) => lines.filter((other) => other === line).length >= COMMON);
  const described = new Map(common.map((line) => [line, '[Common](#common-options)']));
  const topLevel = commands.filter(({ parent }) => parent?.parent === null);
  return page('CLI reference', 'src/cli and tools/docs/cli.ts', [
    table(
      ['Task', 'Commands'],
      TASKS.map(({ heading, pages }) => [
        heading,
        topLevel
          .filter((command) => command.name() in pages)
          .map(linkTo)
          .join(', '),
      ]),
    ),
    '## Common options',
    'Each command lists those that it takes. `--help` describes all options of a command in one place.',
    list(common),
    '## Exit codes',
    'Every command exits with 0 on success, and with 1 on an error, including invalid arguments and a refused or interrupted operation. Some use 2 and 3 for a verdict. The section of each command lists its exit statuses.',
    '## Environment variables',
    table(['Variable', 'Effect'], VARIABLES),
    ...commands.flatMap((command) => sectionOf(command, described)),
  ]);
}
