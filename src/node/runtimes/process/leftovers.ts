import { closeSync, openSync, readlinkSync } from 'node:fs';
import { isAlive, namespaceOf, type ProcessIdentity, processIds, send } from './processes.ts';

/** New processes can appear while the others are being killed; a handful of looks finds them all. */
const LOOKS = 20;

/**
 * What a container without a PID namespace of its own leaves behind: the processes in its mount namespace. Its shim ends
 * them (`native/leftovers.c`); this is for a shim that is killed, or is of an earlier release.
 */
export interface Leftovers {
  kill(): void;
  /** The last thing to be done with it. */
  release(): void;
}

/**
 * Holds the mount namespace of a container that runs, which its shim has called `name`; null when it runs no more. The
 * kernel gives the name of a namespace that is gone to the next one anybody makes, so the name counts only while it is held.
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
  for (let look = 0; look < LOOKS; look++) {
    const found = processIds().filter((pid) => namespaceOf(pid, 'mnt') === name);
    if (found.length === 0) return;
    for (const pid of found) send(pid, 'SIGKILL');
  }
}
