import { closeSync, openSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import type { ExecSession } from '../../../base/exec-session.ts';
import type { ProcessContainer } from './container.ts';
import { sessionOver } from './session.ts';

/**
 * Attaches a client to a container's future output, and to its stdin if it has one. The session ends with the
 * container's exit code, or with 0 if the client detaches. If `stdinOnce` is set, detaching closes the container's
 * stdin. Detaching has no other effect on the container.
 */
export async function attachTo(
  container: ProcessContainer,
  options: { readonly stdin: boolean; readonly tty: boolean },
): Promise<ExecSession> {
  const { file, directory } = container;
  const socket = await connectIn(directory, 'attach');
  return sessionOver(socket, { stdin: options.stdin && file.stdin, tty: file.tty, closed: 0 });
}

/**
 * Connects to the Unix socket `name` in `directory`. The full path might exceed the 107-byte limit on socket paths, so
 * the directory is addressed through /proc/self/fd.
 */
async function connectIn(directory: string, name: string): Promise<Socket> {
  const folder = openSync(directory, 'r');
  try {
    return await new Promise((resolve, reject) => {
      const socket = connect(`/proc/self/fd/${folder}/${name}`);
      socket.once('connect', () => {
        socket.off('error', reject);
        socket.on('error', () => undefined);
        resolve(socket);
      });
      socket.once('error', reject);
    });
  } finally {
    closeSync(folder);
  }
}
