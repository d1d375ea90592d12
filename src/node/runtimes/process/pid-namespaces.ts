import { existsSync, mkdirSync, watch } from 'node:fs';
import { join } from 'node:path';
import { RuntimeError } from '../runtime.ts';
import { enterWithOthers } from './other-users.ts';
import { isAlive, type ProcessIdentity, readIdentity, readText } from './processes.ts';
import { startShim } from './shim.ts';
import type { Step } from './steps.ts';
import type { Support } from './support.ts';

/** Whose processes a container sees: a holder of their namespace, or with null all of the machine. */
export type SharedProcesses = ProcessIdentity | null;

/**
 * The namespaces of a container: its own, or with `shared` the PID namespace of others, which only its first process
 * enters: by then that has a root of its own. `own` are the letters of its other new namespaces.
 * Throws RuntimeError where that needs root.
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
 * Starts the process that is PID 1 of a pod whose containers see each other's processes: it holds the namespace, reaps
 * what containers leave behind, and outlives us. Its root is empty. `directory` is one of the pod's own.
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
    const look = (): void => {
      if (!existsSync(join(directory, 'started'))) return;
      watcher.close();
      resolve(readIdentity(directory));
    };
    const watcher = watch(directory, { persistent: false }, look);
    child.once('exit', () => {
      watcher.close();
      resolve(null);
    });
    look();
  });
  if (identity !== null) return identity;
  throw new Error(`cannot create the PID namespace of the pod: ${readText(join(directory, 'error')) ?? ''}`);
}

/** Whether there can be several users in the user namespace that a container is to be in; an earlier release made none such. */
export function mayHaveOthers(shared: SharedProcesses | 'none'): boolean {
  if (shared === 'none' || shared === null) return true;
  return (readText(`/proc/${shared.pid}/uid_map`) ?? '').includes('\n');
}
