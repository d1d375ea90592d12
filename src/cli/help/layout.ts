// Applies the pages to Commander's help.
import { type Command, Help } from 'commander';
import type { Groups, Page } from './page.ts';
import { commandGroups, flagGroupsOf, pageOf } from './pages.ts';

interface Groupable {
  helpGroup(heading: string): unknown;
}

/** Puts each item in the first group that names it, and sorts the items like the groups. The others come last. */
function arranged<T extends Groupable>(items: readonly T[], groups: Groups, nameOf: (item: T) => unknown): T[] {
  const grouped = new Set<T>();
  for (const [heading, names] of Object.entries(groups))
    for (const name of names.split(' ')) {
      const item = items.find((each) => nameOf(each) === name);
      if (item === undefined || grouped.has(item)) continue;
      item.helpGroup(`${heading}:`);
      grouped.add(item);
    }
  return [...new Set([...grouped, ...items])];
}

export const exampleLines = ({ examples }: Page): readonly string[] =>
  Object.entries(examples).flatMap(([purpose, line]) => [`# ${purpose}`, line]);

function epilogueOf(command: Command): string {
  const page = pageOf(command);
  if (page === undefined) return '';
  const help = command.createHelp();
  help.prepareContext({ helpWidth: process.stdout.isTTY ? process.stdout.columns : 80 });
  const exits = Object.entries(page.exits);
  const width = Math.max(...exits.map(([status]) => status.length));
  return [
    ...['', 'Examples:', ...exampleLines(page).map((line) => `  ${line}`)],
    ...['', 'Exit status:', ...exits.map(([status, meaning]) => help.formatItem(status, width, meaning, help))],
  ].join('\n');
}

/** Call this before adding commands, which inherit it. Nothing is computed until help is shown. */
export const withHelp = (program: Command): Command =>
  program
    .configureHelp({
      // The default of 40 leaves the descriptions unwrapped beside the longest flags.
      minWidthToWrap: 30,
      visibleCommands(this: Help, command: Command) {
        const commands = Help.prototype.visibleCommands.call(this, command);
        return command === program ? arranged(commands, commandGroups(), (each) => each.name()) : commands;
      },
      visibleOptions(this: Help, command: Command) {
        return arranged(Help.prototype.visibleOptions.call(this, command), flagGroupsOf(command), ({ long }) => long);
      },
      // Commander would order the groups by the order of registration.
      groupItems: (_registered, visible, headingOf) => Help.prototype.groupItems(visible, visible, headingOf),
      subcommandTerm: (command) =>
        command.parent === program ? command.name() : Help.prototype.subcommandTerm(command).replace(' [options]', ''),
      subcommandDescription: (command) => (command.parent && pageOf(command)?.summary) || command.description(),
    })
    .addHelpText('afterAll', ({ command }) => epilogueOf(command));
