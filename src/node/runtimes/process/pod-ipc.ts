import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { begin, carryOut } from './tasks.ts';

/** The size of /dev/shm in containerd and CRI-O. */
export const SHM_OPTIONS = 'size=65536k';

/** The IPC resources that a pod's containers share. They survive container restarts. */
export interface PodIpc {
  /** The directory mounted as /dev/shm. */
  readonly shm: string;
  /** The file that holds the IPC namespace. */
  readonly namespace: string;
}

/**
 * Mounts the pod's /dev/shm and IPC namespace in `directory`, unless that was done for an earlier container. Needs
 * root. Throws on failure.
 */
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
