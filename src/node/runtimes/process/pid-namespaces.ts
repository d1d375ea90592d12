import { existsSync, mkdirSync, watch } from 'node:fs';
import { join } from 'node:path';
import { RuntimeError } from '../runtime.ts';
import { enterWithOthers } from './other-users.ts';
import { isAlive, type ProcessIdentity, readIdentity, readText } from './processes.ts';
import { startShim } from './shim.ts';
import type { Step } from './steps.ts';
import type { Support } from './support.ts';

/** The PID namespace to share, given as a process in it. Null means the host's. */
export type SharedProcesses = ProcessIdentity | null;

/**
 * Returns the steps that create a container's namespaces. Throws RuntimeError if a rootless container asks for
 * something that needs root, such as hostPID.
 *
 * `shared` is the PID namespace to join, or 'none' to create one. `own` lists the other namespaces to create: `m` for
 * mount, `u` for UTS and `i` for IPC.
 *
 * The process that runs these steps does not itself enter the PID namespace. It switches the root file system, and then
 * starts the container's first process in that namespace.
 */
export function namespaceSteps(
  support: Support,
  user: { readonly uid: number; readonly gid: number },
  shared: SharedProcesses | 'none',
  own = 'mui',
): Step[] {
  if (shared === 'none')
    return support.root
      ? [['unshare', `${own}p`]]
      : support.others
        ? enterWithOthers(support.others, user, `${own}p`)
        : [
            ['unshare', `U${own}p`],
            ['map', user.uid, user.gid],
          ];
  if (shared === null) {
    if (support.root) return [['unshare', own]];
    throw new RuntimeError('CreateContainerError', 'hostPID requires running Perdure as root');
  }
  if (!isAlive(shared)) throw new RuntimeError('CreateContainerError', 'the PID namespace to join no longer exists');
  const enter = (...names: string[]): Step => ['enter', shared.pid, shared.startTime, names];
  if (support.root) return [enter('pid'), ['unshare', own]];
  if (user.uid !== 0)
    throw new RuntimeError(
      'CreateContainerError',
      'in rootless mode, containers that share a PID namespace can run only as user 0. Remove runAsUser',
    );
  return [enter('user', 'pid'), ['unshare', own]];
}

/**
 * Starts the pause process, PID 1 of a pod with a shared PID namespace. The pause process holds the namespace, reaps
 * orphans and keeps running if Perdure exits. Its root file system is empty. `directory` must be private to the pod.
 */
export async function startPause(support: Support, shim: string, directory: string): Promise<ProcessIdentity> {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const { child, channel } = startShim(
    shim,
    [
      ['files', 2],
      ['fork'],
      ...namespaceSteps(support, { uid: 0, gid: 0 }, 'none'),
      ['stage', ''],
      ['mount', 'tmpfs', '/', 'sdxk', 'mode=755'],
      ...(support.root ? [] : [['bind', '/proc', '', '/outer', ''] as const]),
      ['mkdir', '/proc', '555'],
      ['seal'],
      ['pivot'],
      ['init'],
      ['mount', 'proc', '/proc', 'sdxr', ''],
      ...(support.root ? [] : [['unmount', '/outer'] as const]),
      ['wait'],
    ],
    directory,
  );
  child.unref();
  channel.unref();
  const identity = await new Promise<ProcessIdentity | null>((resolve) => {
    const check = (): void => {
      if (!existsSync(join(directory, 'started'))) return;
      watcher.close();
      resolve(readIdentity(directory));
    };
    const watcher = watch(directory, { persistent: false }, check);
    child.once('exit', () => {
      watcher.close();
      resolve(null);
    });
    check();
  });
  if (identity !== null) return identity;
  throw new Error(`cannot create the PID namespace of the pod: ${readText(join(directory, 'error')) ?? ''}`);
}

/**
 * Whether the container can have more than one UID. A rootless container that joins a PID namespace also joins its user
 * namespace. If an earlier Perdure release created that user namespace, it may map only one UID.
 */
export function mayHaveOthers(shared: SharedProcesses | 'none'): boolean {
  if (shared === 'none' || shared === null) return true;
  return (readText(`/proc/${shared.pid}/uid_map`) ?? '').includes('\n');
}
