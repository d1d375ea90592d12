import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { hasSeparator } from './paths.ts';
import { isWindows, platform } from './platform.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/** The arguments of `spawn`. */
interface Invocation {
  readonly file: string;
  readonly args: readonly string[];
  readonly windowsVerbatimArguments?: boolean;
}

/** The terminal device. A prompt reads the user's answer from this device when standard input is redirected. */
export const TERMINAL = isWindows ? '\\\\.\\CONIN$' : '/dev/tty';

/** Opens a file in the user's default application. */
export const OPENER = isWindows ? 'explorer.exe' : platform === 'darwin' ? 'open' : 'xdg-open';

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/**
 * Looks up an environment variable, ignoring case on Windows. `process.env` does that by itself, but `env` may be a
 * copy, which is case-sensitive.
 */
const variable = (env: Environment, name: string): string | undefined =>
  isWindows ? Object.entries(env).find(([key]) => key.toUpperCase() === name)?.[1] : env[name];

/** The file that a shell would run for `command`, if there is one. */
export function findProgram(command: string, env: Environment = process.env): string | undefined {
  const extensions = isWindows ? (variable(env, 'PATHEXT') ?? '.COM;.EXE;.BAT;.CMD').toLowerCase().split(';') : [''];
  const hasExtension = extensions.some((extension) => command.toLowerCase().endsWith(extension));
  const names = hasExtension ? [command] : extensions.map((extension) => `${command}${extension}`);
  const directories = (variable(env, 'PATH') ?? '').split(delimiter).filter((directory) => directory !== '');
  const paths = hasSeparator(command) ? names : directories.flatMap((each) => names.map((name) => join(each, name)));
  return paths.find(isProgram);
}

/**
 * Runs a batch file through cmd.exe, because Node.js cannot start batch files directly.
 * @throws Error for an argument that cmd.exe would interpret even in quotes
 */
export function batchInvocation(file: string, args: readonly string[]): Invocation {
  const words = [file, ...args];
  if (words.some((word) => /["%\r\n]/.test(word)))
    throw new Error(`${file} is a batch file, so its arguments cannot contain quotes, percent signs or line breaks`);
  // Double any trailing backslashes, which would otherwise escape the closing quote.
  const line = words.map((word) => `"${word.replace(/\\+$/, '$&$&')}"`).join(' ');
  return { file: 'cmd.exe', args: ['/d', '/v:off', '/s', '/c', `"${line}"`], windowsVerbatimArguments: true };
}

/** How to start a command that the user configured. On Windows, many command-line tools are batch files. */
export function invocationOf(command: string, args: readonly string[], env: Environment): Invocation {
  const file = (isWindows && findProgram(command, env)) || command;
  return isWindows && /\.(cmd|bat)$/i.test(file) ? batchInvocation(file, args) : { file, args };
}
