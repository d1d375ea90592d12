import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { begin, carryOut } from './tasks.ts';

/** The size of /dev/shm in containerd and CRI-O. */
export const SHM_OPTIONS = 'size=65536k';

/** What the containers of a pod share for inter-process communication. It outlives their restarts. */
export interface PodIpc {
  /** The directory that is their /dev/shm. */
  readonly shm: string;
  /** The file of their IPC namespace. */
  readonly namespace: string;
}

/** Mounts both in `directory`, unless they are there from an earlier container. Needs root. Throws Error. */
export function openPodIpc(shim: string, directory: string): PodIpc {
  const ipc = { shm: join(directory, 'shm'), namespace: join(directory, 'namespace') };
  if (!existsSync(ipc.namespace))
    carryOut(shim, [
      ['mount', 'tmpfs', directory, 'sdx', `mode=700,${SHM_OPTIONS}`],
      ['mkdir', ipc.shm, '1777'],
      ['unshare', 'i'],
      ['keep', 'ipc', ipc.namespace],
    ]);
  return ipc;
}

export async function closePodIpc(shim: string, directory: string): Promise<void> {
  if (!existsSync(directory)) return;
  const { child, ended } = begin(shim, [['unmount', directory]]);
  child.stdin.end();
  await ended;
}
