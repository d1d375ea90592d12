import { closeSync, openSync, readlinkSync } from 'node:fs';
import { isAlive, namespaceOf, type ProcessIdentity, processIds, send } from './processes.ts';

/** The maximum number of scans for processes to kill. One scan is not enough, because a process can fork during it. */
const MAX_SCANS = 20;

/**
 * Processes that outlive their container, which can happen if it has no private PID namespace. They are recognized by
 * their mount namespace. The container's shim normally kills them (`native/leftovers.c`). If the shim was killed or is
 * from an earlier release, Perdure has to do so.
 */
export interface Leftovers {
  kill(): void;
  /** Closes the namespace. Do not call `kill` afterwards. */
  release(): void;
}

/**
 * Prepares to kill a container's leftover processes later. Returns null if the container has already exited.
 * The mount namespace is held open until `release`. If it were freed, the kernel could reuse its ID, and `kill` would
 * hit unrelated processes.
 * @param name the namespace's ID, as recorded by the shim
 */
export function holdLeftovers(first: ProcessIdentity, name: string): Leftovers | null {
  let held: number;
  try {
    held = openSync(`/proc/${first.pid}/ns/mnt`, 'r');
  } catch {
    return null;
  }
  const release = (): void => closeSync(held);
  if (isAlive(first) && readlinkSync(`/proc/self/fd/${held}`) === name && name !== namespaceOf('self', 'mnt'))
    return { kill: () => killAllIn(name), release };
  release();
  return null;
}

function killAllIn(name: string): void {
  for (let scan = 0; scan < MAX_SCANS; scan++) {
    const found = processIds().filter((pid) => namespaceOf(pid, 'mnt') === name);
    if (found.length === 0) return;
    for (const pid of found) send(pid, 'SIGKILL');
  }
}
