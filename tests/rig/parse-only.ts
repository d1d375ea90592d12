import type { Command } from 'commander';
import { createProgram } from '../../src/cli/program.ts';

export const commandsOf = (command: Command): Command[] => [command, ...command.commands.flatMap(commandsOf)];

/**
 * Parses arguments with the real command line, and returns the command that would run. Nothing runs.
 * @throws if the command line rejects them
 */
export function parseOnly(args: readonly string[]): Command {
  const program = createProgram('');
  let selected = program;
  for (const command of commandsOf(program)) {
    command.exitOverride().configureOutput({ writeOut() {}, writeErr() {} });
    if ((command as { _actionHandler?: unknown })._actionHandler)
      command.action(() => {
        selected = command;
      });
  }
  program.parse(args, { from: 'user' });
  return selected;
}
