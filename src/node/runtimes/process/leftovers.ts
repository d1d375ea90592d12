import { closeSync, openSync, readlinkSync } from 'node:fs';
import { isAlive, namespaceOf, type ProcessIdentity, processIds, send } from './processes.ts';

/** The maximum number of scans for processes to kill. One scan is not enough, because a process can fork during it. */
const MAX_SCANS = 20;

/**
 * The processes that remain after a container without a private PID namespace exits. They are recognized by their mount
 * namespace. The shim, the native helper that supervises the container, normally kills them (`native/leftovers.c`).
 * Perdure has to kill them itself if the shim was killed or is from an earlier release.
 */
export interface Leftovers {
  kill(): void;
  /** Closes the namespace. Do not call `kill` afterwards. */
  release(): void;
}

/**
 * Prepares to kill a running container's leftover processes later. They will be found by `name`, the ID of the
 * container's mount namespace as the shim recorded it. The kernel can reuse the ID of a destroyed namespace for
 * unrelated processes, so this function holds the namespace open. Returns null if the container has already exited.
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
