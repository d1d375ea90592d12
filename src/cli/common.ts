import { homedir } from 'node:os';
import { delimiter, join, relative, resolve } from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { VOLUME_LAYOUTS } from '../api/shared/volume-layout.ts';
import { DataDirectory, type RunningState } from '../cluster/data-directory.ts';
import { isAlive } from '../host/processes.ts';
import { shellQuote } from '../operations/base/text.ts';
import { type OutputFormat, UserError } from './output.ts';

/** `$PERDURE_DATA_DIR`, else the user's data directory (XDG Base Directory). */
function defaultDataDir(): string {
  // An empty XDG_DATA_HOME counts as not set (XDG Base Directory).
  const data = process.env.XDG_DATA_HOME || join(homedir(), '.local', 'share');
  return process.env.PERDURE_DATA_DIR ?? join(data, 'perdure');
}

/** Returns the command with which the user started Perdure, so that suggested commands can be pasted unchanged. */
export function selfName(): string {
  const script = process.argv[1] ?? 'perdure';
  const near = relative(process.cwd(), script);
  if (near === join('bin', 'perdure')) return near;
  if (script.includes('node_modules')) return 'npx perdure';
  if (process.env.PATH?.split(delimiter).some((folder) => join(folder, 'perdure') === script)) return 'perdure';
  return near.startsWith('..') ? script : near;
}

/** Rejects an empty path, so that an unset shell variable does not select the current directory. */
function named(path: string): string {
  if (path.trim() !== '') return path;
  throw new UserError(
    '--data-dir or PERDURE_DATA_DIR is empty, perhaps because a shell variable is unset. Specify a directory, or omit it.',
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
      new Option('--data-dir <dir>', "the local cluster's directory for keys, objects, volumes and logs")
        .default(defaultDataDir())
        .argParser(named),
    )
    .hook('preAction', () => void named(command.getOptionValue('dataDir')))
    .addOption(new Option('-o, --output <format>', 'output format').choices(['text', 'json']).default('text'));
}

/** Creates the `--volume-layout` option. `applies` names the affected volumes in the help text. */
export const volumeLayoutOption = (applies: string): Option =>
  new Option(
    '--volume-layout <layout>',
    `how ${applies} start: as a real disk (owned by root, mode 755, lost+found), or open to all users and empty`,
  ).choices(VOLUME_LAYOUTS);

export function portOf(text: string): number {
  const port = Number(text);
  if (/^\d+$/.test(text) && port <= 65_535) return port;
  throw new InvalidArgumentError('Expected a port from 0 to 65535.');
}

/** Whether the data directory was set by the flag or the environment variable. */
export function isDataDirNamed(command: Command): boolean {
  return process.env.PERDURE_DATA_DIR !== undefined || command.getOptionValueSource('dataDir') === 'cli';
}

export function dataDirectory(options: CommonOptions): DataDirectory {
  return new DataDirectory(resolve(options.dataDir));
}

/** The cluster process of a data directory. Throws a UserError if there is none. */
export function requireRunning(directory: DataDirectory): RunningState {
  const state = directory.running();
  if (state === null && directory.isElsewhere()) {
    throw new UserError(
      `the cluster in ${directory.path} was started in another container. Run the command there or, if that container is gone, start it here with "perdure up".`,
    );
  }
  if (state === null) {
    throw new UserError(
      `no cluster is running in ${directory.path}. Start one with "perdure up --data-dir ${shellQuote(directory.path)}", or check --data-dir.`,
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

export const withAccept = (command: Command): Command =>
  command.option(
    '--accept <risk>',
    'go ahead despite the risk that a refusal names; may be repeated',
    (ids: string, before: readonly string[] = []) => [...before, ...ids.split(',')],
  );
