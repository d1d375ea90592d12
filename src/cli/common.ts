import type { EventEmitter } from 'node:events';
import { homedir } from 'node:os';
import { delimiter, join, relative, resolve } from 'node:path';
import { type Command, Option } from 'commander';
import { DataDirectory, isAlive, type RunningState } from '../cluster/data-directory.ts';
import { shellQuote } from '../operations/base/text.ts';
import { type OutputFormat, UserError } from './output.ts';

/** `$PERDURE_DATA_DIR`, else the user's data folder (XDG Base Directory). */
function defaultDataDir(): string {
  // An empty XDG_DATA_HOME counts as not set (XDG Base Directory).
  const data = process.env.XDG_DATA_HOME || join(homedir(), '.local', 'share');
  return process.env.PERDURE_DATA_DIR ?? join(data, 'perdure');
}

/** How the user called us, so that a command we print can be typed as it stands. */
export function selfName(): string {
  const script = process.argv[1] ?? 'perdure';
  const near = relative(process.cwd(), script);
  if (near === join('bin', 'perdure')) return near;
  if (script.includes('node_modules')) return 'npx perdure';
  if (process.env.PATH?.split(delimiter).some((folder) => join(folder, 'perdure') === script)) return 'perdure';
  return near.startsWith('..') ? script : near;
}

/** A variable that is not set must not stand for the directory one happens to be in. */
function named(path: string): string {
  if (path.trim() !== '') return path;
  throw new UserError(
    'the data directory has an empty name: --data-dir or PERDURE_DATA_DIR was given a variable that is not set? Name a directory, or leave it out.',
  );
}

export interface CommonOptions {
  readonly dataDir: string;
  readonly output: OutputFormat;
}

/** Options every command takes. */
export function withCommon(command: Command): Command {
  return command
    .addOption(
      new Option('--data-dir <dir>', 'where keys, objects, volumes and logs are kept')
        .default(defaultDataDir())
        .argParser(named),
    )
    .hook('preAction', () => void named(command.getOptionValue('dataDir')))
    .addOption(new Option('-o, --output <format>', 'how to print').choices(['text', 'json']).default('text'));
}

/** Keeps a released flag working, unlisted, as another name of an option. */
export function withOldSpelling(command: Command, flags: string, current: string): Command {
  const old = new Option(flags).hideHelp();
  // A Command is an EventEmitter, though its types leave out `emit`.
  return command
    .addOption(old)
    .on(`option:${old.name()}`, (value) => (command as unknown as EventEmitter).emit(`option:${current}`, value));
}

/** Whether the data directory was named by an option or a variable, and is not merely the usual one. */
export function isDataDirNamed(command: Command): boolean {
  return process.env.PERDURE_DATA_DIR !== undefined || command.getOptionValueSource('dataDir') === 'cli';
}

export function dataDirectory(options: CommonOptions): DataDirectory {
  return new DataDirectory(resolve(options.dataDir));
}

/** The process that runs on the data directory; a UserError with the way out when there is none. */
export function requireRunning(directory: DataDirectory): RunningState {
  const state = directory.running();
  if (state === null && directory.isElsewhere()) {
    throw new UserError(
      `the Perdure on ${directory.path} was started in another container: run the command there. If that container is gone, "perdure up" starts it here.`,
    );
  }
  if (state === null) {
    throw new UserError(
      `no Perdure runs on ${directory.path}. Start one with "perdure up --data-dir ${shellQuote(directory.path)}", or name the right --data-dir.`,
    );
  }
  return state;
}

/** True once `pid` is gone, false when it is still there after `timeoutMs`. */
export async function waitForExit(pid: number, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    if (!isAlive(pid)) return true;
    if (performance.now() > deadline) return false;
    await new Promise((done) => setTimeout(done, 25));
  }
}
