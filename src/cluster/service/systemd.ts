import { execFile } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import { writeDurably } from '../durable-file.ts';
import type { UnitScope } from './unit.ts';

/** The state of a unit, from the file system and systemd. */
export interface UnitState {
  /** The contents of the unit file: '' for a symlink or other special file, null if it does not exist. */
  readonly text: string | null;
  /** Another file from which systemd loads a unit of this name. */
  readonly otherFile: string | null;
  readonly isEnabled: boolean;
  /** systemd's ActiveState, such as `active`, `inactive` or `failed`. */
  readonly activeState: string;
  /** The PID of the unit's main process, or 0 if there is none. */
  readonly mainPid: number;
}

/** One unit, in the systemd instance that manages it. Methods reject with what systemd reports. */
export interface Unit {
  readonly name: string;
  readonly scope: UnitScope;
  readonly path: string;
  read(): Promise<UnitState>;
  /** Writes the unit file, or deletes it if `text` is null, and then reloads systemd. */
  write(text: string | null): Promise<void>;
  control(verb: 'start' | 'stop' | 'enable' | 'disable' | 'reset-failed'): Promise<void>;
  /** Returns the last lines of the unit's journal, or '' if the journal cannot be read. */
  journal(): Promise<string>;
}

/** Detects systemd in the same way as sd_booted(3). */
export const hasSystemd = (): boolean => existsSync('/run/systemd/system');

/**
 * Runs a systemd tool. The tool inherits this process's environment, which it needs to find the user's systemd
 * instance.
 */
const run = (program: string, args: readonly string[]): Promise<string> =>
  new Promise((resolve, reject) => {
    execFile(program, args, (error, stdout, stderr) =>
      error === null ? resolve(stdout) : reject(new Error(`${program}: ${stderr.trim() || error.message}`)),
    );
  });

/** Whether this user's systemd instance starts at boot and outlives logouts; null if that cannot be read. */
export async function isLingering(): Promise<boolean | null> {
  const args = ['show-user', String(process.getuid?.()), '--property=Linger', '--value'];
  const value = (await run('loginctl', args).catch(() => '')).trim();
  return value === '' ? null : value === 'yes';
}

function textAt(path: string): string | null {
  const info = lstatSync(path, { throwIfNoEntry: false });
  if (info === undefined) return null;
  return info.isFile() ? readFileSync(path, 'utf8') : '';
}

const isSameFile = (a: string, b: string): boolean =>
  a === b || (existsSync(a) && existsSync(b) && realpathSync(a) === realpathSync(b));

const directoryOf = (scope: UnitScope): string =>
  scope === 'system'
    ? '/etc/systemd/system'
    : join(process.env.XDG_CONFIG_HOME || join(homedir(), '.config'), 'systemd', 'user');

export function systemdUnit(name: string, scope: UnitScope): Unit {
  const path = join(directoryOf(scope), name);
  const systemctl = (...args: string[]): Promise<string> => run('systemctl', [`--${scope}`, ...args]);
  return {
    ...{ name, scope, path },
    async read() {
      const shown = await systemctl(
        'show',
        '--property=FragmentPath,LoadState,UnitFileState,ActiveState,MainPID',
        name,
      );
      const property = (key: string): string => new RegExp(`^${key}=(.*)$`, 'm').exec(shown)?.[1] ?? '';
      const file = property('FragmentPath');
      return {
        text: textAt(path),
        otherFile: file === '' || isSameFile(file, path) ? null : file,
        isEnabled: property('UnitFileState') === 'enabled',
        activeState: property('ActiveState'),
        mainPid: Number(property('MainPID')),
      };
    },
    async write(text) {
      if (text === null) rmSync(path, { force: true });
      else {
        mkdirSync(dirname(path), { recursive: true });
        writeDurably(path, text, 0o644);
      }
      await systemctl('daemon-reload');
    },
    control: async (verb) => void (await systemctl(verb, name)),
    journal: () =>
      run('journalctl', [scope === 'user' ? '--user-unit' : '--unit', name, '-q', '-n', '15', '-o', 'cat']).catch(
        () => '',
      ),
  };
}
