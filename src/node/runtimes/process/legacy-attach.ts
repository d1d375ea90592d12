import { constants, openSync } from 'node:fs';
import { Socket } from 'node:net';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import type { ExecSession } from '../../../base/exec-session.ts';
import type { ProcessContainer } from './container.ts';
import { outputLost } from './session.ts';

/**
 * A container that Perdure 0.1.0 started writes its output to files, so an attached client cannot apply backpressure.
 * To keep a slow client's buffer from growing without limit, the client is detached once it has this much unread
 * output.
 */
const MAX_UNREAD_BYTES = 16 * 1024 * 1024;

/** Like `attachTo`, for a container that Perdure 0.1.0 started. Its output is in files, and its stdin is a named pipe. */
export function attachToFiles(
  container: ProcessContainer,
  options: { readonly stdin: boolean; readonly tty: boolean },
): ExecSession {
  const { file } = container;
  const logs = container.logs!;
  const stdout = new PassThrough();
  // A TTY merges stdout and stderr.
  const stderr = file.tty ? null : new PassThrough();
  const listener = (stream: 'stdout' | 'stderr', bytes: Buffer): void => {
    const output = stream === 'stdout' ? stdout : stderr;
    if ((output?.writableLength ?? 0) > MAX_UNREAD_BYTES) leave(outputLost());
    else output?.write(bytes);
  };
  logs.listeners.add(listener);
  let leave: (error?: Error) => void = () => undefined;
  const left = new Promise<number>((done, fail) => {
    leave = (error) => (error === undefined ? done(0) : fail(error));
  });
  const stdin = options.stdin && file.stdin ? pipeInto(join(container.directory, 'stdin')) : null;
  const exit = Promise.race([left, container.exited.then((state) => state.exitCode ?? 0)]).finally(() => {
    logs.listeners.delete(listener);
    stdout.end();
    stderr?.end();
    stdin?.destroy();
  });
  exit.catch(() => undefined);
  return { stdin, stdout, stderr, resize: () => undefined, kill: () => leave(), exit };
}

/** Opens the named pipe so that writes never block a thread, even if the container does not read. */
function pipeInto(path: string): Socket {
  const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  const socket = new Socket({ fd, readable: false, writable: true });
  socket.on('error', () => undefined);
  return socket;
}
