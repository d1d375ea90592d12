// Reads Linux's /proc (proc(5)). The read functions return null if the entry is missing or the system is not Linux.
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { isLinux } from './platform.ts';

function attempt<T>(read: (path: string) => T, entry: string): T | null {
  try {
    return isLinux ? read(`/proc/${entry}`) : null;
  } catch {
    return null;
  }
}

export const procText = (entry: string): string | null => attempt((path) => readFileSync(path, 'utf8').trim(), entry);

/** Lists a directory under /proc, as full paths. */
export const procEntries = (entry: string): string[] | null =>
  attempt((path) => readdirSync(path).map((name) => `${path}/${name}`), entry);

/** Returns the fields of `/proc/PID/stat`, starting with the third field, which is the process state. */
export function processStat(pid: number): readonly string[] | null {
  const stat = attempt((path) => readFileSync(path, 'latin1'), `${pid}/stat`);
  return stat === null ? null : stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** Returns the boot ID, which changes with every boot, or '' if it is unknown. */
export const currentBoot = (): string => procText('sys/kernel/random/boot_id') ?? '';

/**
 * Returns the boot ID, and throws if it is unknown. Use this when deleting state from earlier boots, where an unknown
 * ID would make current state look stale.
 */
export function requireBoot(): string {
  const boot = currentBoot();
  if (boot === '') throw new Error('cannot read the boot ID from /proc');
  return boot;
}

/** Identifies the PID namespace of this process; '' if it is unknown. */
export const processNamespace = (): string => attempt((path) => readlinkSync(path), 'self/ns/pid') ?? '';
