import { resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { isStartOption, MAX_SHUTDOWN_GRACE_S } from './up-options.ts';

const GRACE = 'shutdownGracePeriod';
/** Options whose paths must be made absolute, because the systemd unit runs in a different working directory. */
const PATHS: ReadonlySet<string> = new Set(['images', 'resolvConf']);

export const nameOption = (): Option =>
  new Option('--name <name>', 'the name of the unit, to run several clusters').default('perdure').argParser((text) => {
    const name = text.replace(/\.service$/, '');
    if (/^[A-Za-z0-9][\w.-]{0,99}$/.test(name)) return name;
    throw new InvalidArgumentError('Expected letters, digits, "-", "_" and ".".');
  });

/**
 * Adds the startup options of `up` to `command`. One default differs from `up`: `--shutdown-grace-period` defaults to
 * its maximum.
 */
export function withStartOptions(command: Command, up: Command): Command {
  for (const option of up.options.filter((each) => isStartOption(each) && !each.hidden))
    command.addOption(
      option.attributeName() === GRACE
        ? new Option(option.flags, option.description).default(`${MAX_SHUTDOWN_GRACE_S}s`)
        : option,
    );
  return command;
}

/**
 * Converts the startup options of a parsed command into arguments for `perdure up`. The arguments work in any working
 * directory.
 */
export function startArguments(command: Command): string[] {
  return command.options.filter(isStartOption).flatMap((option) => {
    const key = option.attributeName();
    if (key === 'name' || key === 'print') return [];
    if (key !== GRACE && command.getOptionValueSource(key) !== 'cli') return [];
    const value: boolean | string | string[] = command.getOptionValue(key);
    if (typeof value === 'boolean') return value === option.negate ? [] : [option.long!];
    return [value].flat().map((each) => `${option.long}=${PATHS.has(key) ? resolve(each) : each}`);
  });
}
