import type { Command, Option } from 'commander';
import { createProgram } from '../../src/cli/program.ts';
import { code, list, page, plain, table } from './markdown.ts';

const EXIT_CODES = [
  ['0', 'all', 'Success.'],
  ['1', 'all', 'An error, including invalid arguments or input, and a refused or interrupted operation.'],
  ['1', '`up --wait`', 'The workloads did not become Ready within `--timeout`.'],
  ['2', '`check`', 'There is a finding at or above the severity of `--fail-on`.'],
  ['2', '`simulate`', 'Something is stuck or accepts no writes, a step was denied, or writes were lost.'],
  ['2', '`doctor`', 'Real pods cannot run on this host.'],
  ['2', '`operator status`', 'The operator is not installed, or not known to be ready.'],
  ['2', '`drill`', 'The database failed the drill.'],
  ['3', '`drill`', 'The drill was inconclusive.'],
];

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

const nameOf = (command: Command): string =>
  command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;

const commandsBelow = (parent: Command): Command[] =>
  parent
    .createHelp()
    .visibleCommands(parent)
    .filter((command) => parent.commands.includes(command))
    .flatMap((command) => [command, ...commandsBelow(command)]);

/** An option that at least this many commands have is described under "Common options". */
const COMMON = 10;

const linkTo = (command: Command): string =>
  `[${code(nameOf(command).replace('perdure ', ''))}](#${nameOf(command).replaceAll(' ', '-')})`;

/** The visible options, each with its line in the reference. Options with the same line are the same option. */
function optionsOf(command: Command): { name: string; line: string }[] {
  // The real default contains the home directory of the user who generates the page.
  command.options.find(({ long }) => long === '--data-dir')?.default('', '~/.local/share/perdure');
  const describe = (option: Option): string =>
    plain(command.createHelp().optionDescription(option).replace(' (default: [])', ''));
  return command.options
    .filter(({ hidden }) => !hidden)
    .map((option) => ({ name: option.long ?? option.flags, line: `${code(option.flags)}: ${describe(option)}` }));
}

/** What `--help` prints after the options, such as examples. */
function epilogueOf(command: Command): string {
  if (SCENARIO_COMMANDS.includes(command.name()))
    return `See the [steps of a scenario](../${command.name()}.md#scenarios).`;
  let text = '';
  const writeOut = (chunk: string): void => {
    text += chunk;
  };
  command
    .configureHelp({ formatHelp: () => '' })
    .configureOutput({ writeOut })
    .outputHelp();
  return text.trim() === '' ? '' : `\`\`\`text\n${text.trim()}\n\`\`\``;
}

/** Describes only the options that no earlier section has. `described` maps each line to the link that leads to it. */
function sectionOf(command: Command, described: Map<string, string>): string[] {
  const lines = command.registeredArguments
    .filter(({ description }) => description !== '')
    .map((argument) => `${code(argument.name())}: ${plain(command.createHelp().argumentDescription(argument))}`);
  const shared = new Map<string, string[]>();
  for (const { name, line } of optionsOf(command)) {
    const link = described.get(line);
    if (link === undefined) {
      described.set(line, `As for ${linkTo(command)}`);
      lines.push(line);
    } else shared.set(link, [...(shared.get(link) ?? []), code(name)]);
  }
  const usage = command.createHelp().commandUsage(command).replace(' [options]', '');
  const description = plain(command.description()).replace(/^./, (first) => first.toUpperCase());
  return [
    `## ${nameOf(command)}`,
    usage === nameOf(command) ? '' : code(usage),
    description,
    list(lines),
    [...shared].map(([link, names]) => `${link}: ${names.join(', ')}.`).join(' '),
    epilogueOf(command),
  ].filter((part) => part !== '');
}

export function cliPage(): string {
  const commands = commandsBelow(createProgram(''));
  const lines = commands.flatMap(optionsOf).map(({ line }) => line);
  const common = [...new Set(lines)].filter((line) => lines.filter((other) => other === line).length >= COMMON);
  const described = new Map(common.map((line) => [line, '[Common](#common-options)']));
  return page('CLI reference', 'src/cli and tools/docs/cli.ts', [
    commands
      .filter(({ parent }) => parent?.parent === null)
      .map(linkTo)
      .join(', '),
    '## Common options',
    'Each command lists those that it takes. `--help` describes all options of a command in one place.',
    list(common),
    '## Exit codes',
    table(['Code', 'Command', 'Meaning'], EXIT_CODES),
    '`why` exits with 0 even if the resource is blocked. `restore --test` exits with 0 if no check failed, even if the contents are unknown. In scripts, read `state` or `verified` from `-o json`.',
    '## Environment variables',
    table(['Variable', 'Effect'], VARIABLES),
    ...commands.flatMap((command) => sectionOf(command, described)),
  ]);
}
