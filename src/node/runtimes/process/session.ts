import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { PassThrough, Writable } from 'node:stream';
import type { ExecSession } from '../../../base/exec-session.ts';

const HEAD_BYTES = 5;
const INPUT_BUFFER_BYTES = 512 * 1024;

/** Encodes a frame of the shim's protocol: a type letter, the length, the payload (`native/supervise.c`). */
function frame(kind: string, bytes: Uint8Array): Buffer {
  const head = Buffer.alloc(HEAD_BYTES);
  head.write(kind, 'latin1');
  head.writeUInt32LE(bytes.length, 1);
  return Buffer.concat([head, bytes]);
}

/**
 * Splits the socket's data into frames for `onFrame`. Stdout and stderr are passed on as they arrive, so one frame may
 * take several calls. Other frames are buffered until complete.
 */
function readFrames(socket: Socket, onFrame: (kind: string, bytes: Buffer) => void): void {
  let head = Buffer.alloc(0);
  let kind = '';
  let left = 0;
  let text: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => {
    let rest = chunk;
    while (rest.length > 0) {
      if (kind === '') {
        const part = rest.subarray(0, HEAD_BYTES - head.length);
        head = Buffer.concat([head, part]);
        rest = rest.subarray(part.length);
        if (head.length < HEAD_BYTES) return;
        kind = head.toString('latin1', 0, 1);
        left = head.readUInt32LE(1);
        head = Buffer.alloc(0);
      }
      const bytes = rest.subarray(0, left);
      rest = rest.subarray(bytes.length);
      left -= bytes.length;
      if (kind === 'o' || kind === 'e') onFrame(kind, bytes);
      else text.push(bytes);
      if (left > 0) continue;
      if (kind !== 'o' && kind !== 'e') onFrame(kind, Buffer.concat(text));
      text = [];
      kind = '';
    }
  });
}

const outputLost = (): Error => new Error('the client did not read the output in time, and was detached');

interface SessionOptions {
  readonly stdin: boolean;
  readonly tty: boolean;
  /** The exit code to report if the shim closes the socket without sending an exit code. */
  readonly closed: number;
  /** The shim, if it is a child of this process. */
  readonly shim?: EventEmitter;
}

/** An attach or exec session over a connection to a container's shim. Unread output applies backpressure to the shim. */
export function sessionOver(socket: Socket, options: SessionOptions): ExecSession {
  const stdout = new PassThrough();
  // A TTY merges stdout and stderr.
  const stderr = options.tty ? null : new PassThrough();
  let code: number | null = null;
  let hasWaited = false;
  let isKilled = false;
  let isShimGone = false;
  const resume = (): void => {
    if (isShimGone || !(stdout.writableNeedDrain || stderr?.writableNeedDrain)) socket.resume();
  };
  for (const output of [stdout, stderr]) output?.on('drain', resume).on('close', resume);
  // When the shim exits, read its remaining output at once, ignoring backpressure. Otherwise a write to the closed
  // connection could fail first, and the unread output would be lost. At most one socket buffer of output remains.
  options.shim?.once('exit', () => {
    isShimGone = true;
    resume();
  });
  const pass = (output: PassThrough, bytes: Buffer): void => {
    if (output.destroyed || output.write(bytes) || isShimGone) return;
    hasWaited = true;
    socket.pause();
  };
  const exit = new Promise<number>((resolve, reject) => {
    readFrames(socket, (kind, bytes) => {
      if (kind === 'o') pass(stdout, bytes);
      else if (kind === 'e') pass(stderr ?? stdout, bytes);
      else if (kind === 'x') code = Number(bytes.toString('latin1'));
    });
    socket.once('close', () => {
      // The shim disconnects an attached client that reads so slowly that it blocks the container for a long time.
      // Report that as an error, so that lost output does not look like success.
      if (code === null && options.closed === 0 && hasWaited && !isKilled) reject(outputLost());
      else resolve(code ?? options.closed);
      stdout.end();
      stderr?.end();
    });
  });
  exit.catch(() => undefined);
  if (options.stdin) socket.write(frame('a', Buffer.alloc(0)));
  const stdin = new Writable({
    highWaterMark: INPUT_BUFFER_BYTES,
    write: (chunk: Buffer, _encoding, done) => void socket.write(frame('i', chunk), () => done()),
    final: (done) => void socket.write(frame('z', Buffer.alloc(0)), () => done()),
  });
  // Ignore write errors after the shim has closed the connection.
  stdin.on('error', () => undefined);
  return {
    stdin: options.stdin ? stdin : null,
    stdout,
    stderr,
    resize: (width, height) => {
      const size = Buffer.alloc(4);
      size.writeUInt16LE(width & 0xffff);
      size.writeUInt16LE(height & 0xffff, 2);
      socket.write(frame('w', size));
    },
    kill: () => {
      isKilled = true;
      socket.destroy();
    },
    exit,
  };
}
