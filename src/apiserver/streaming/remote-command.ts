import type { Readable, Writable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { ExecSession } from '../../base/exec-session.ts';

/**
 * How long the server waits, after sending its last message, for the client to close the connection. Megabytes of
 * output can still be in the kernel's buffers at that point. If the server closed first, the client's next ping would
 * cause a TCP reset that discards that output.
 */
export const LINGER_MS = 600_000;

/** The streams that an exec or attach client requested. */
export interface RemoteCommandOptions {
  readonly stdin: boolean;
  readonly stdout: boolean;
  readonly stderr: boolean;
  readonly tty: boolean;
}

/** The client's streams for exec and attach, independent of the transport. */
export interface RemoteCommandChannels {
  readonly stdin: Readable | null;
  readonly stdout: Writable | null;
  readonly stderr: Writable | null;
  onResize(callback: (width: number, height: number) => void): void;
  /** Sends the command's result and closes the connection. */
  finish(end: CommandEnd): void;
  /** Resolves when the client has disconnected. */
  readonly closed: Promise<void>;
}

export type CommandEnd =
  | { readonly kind: 'success' }
  | { readonly kind: 'exit-code'; readonly code: number; readonly message: string }
  | { readonly kind: 'failure'; readonly message: string };

/** The Status that reports a command's result on the error channel (v4 and later, KEP-4006). */
export function endStatus(end: CommandEnd): object {
  if (end.kind === 'success') return { metadata: {}, status: 'Success' };
  if (end.kind === 'exit-code') {
    const message = `command terminated with non-zero exit code: ${end.message}`;
    const details = { causes: [{ reason: 'ExitCode', message: String(end.code) }] };
    return { metadata: {}, status: 'Failure', message, reason: 'NonZeroExitCode', details };
  }
  const message = `Internal error occurred: ${end.message}`;
  return {
    metadata: {},
    status: 'Failure',
    message,
    reason: 'InternalError',
    details: { causes: [{ message: end.message }] },
    code: 500,
  };
}

/** The text older protocols send on the error channel: nothing on success. */
export function endText(end: CommandEnd): string {
  if (end.kind === 'success') return '';
  return end.kind === 'exit-code' ? `command terminated with non-zero exit code: ${end.message}` : end.message;
}

/**
 * Connects a running command to its client until the command ends. Kills the session if the client disconnects first.
 * For attach, `command` is null. An attach reports success whatever the container's exit code, which appears in the
 * pod's status instead.
 */
export async function joinCommand(
  session: ExecSession,
  channels: RemoteCommandChannels,
  command: readonly string[] | null,
): Promise<void> {
  channels.onResize((width, height) => session.resize(width, height));
  if (session.stdin !== null && channels.stdin !== null) {
    session.stdin.on('error', () => channels.stdin?.resume());
    channels.stdin.pipe(session.stdin);
  } else channels.stdin?.resume();
  const outputs = [flow(session.stdout, channels.stdout)];
  if (session.stderr !== null) outputs.push(flow(session.stderr, channels.stderr));
  const left = channels.closed.then(() => 'left' as const);
  const end = await Promise.race([commandEnd(session, command), left]);
  if (end !== 'left') await Promise.race([Promise.all(outputs), left]);
  if (end === 'left') session.kill();
  else {
    // Drain stdin, because the client's close message may be queued behind input that the command never read.
    channels.stdin?.unpipe().resume();
    channels.finish(end);
  }
}

async function commandEnd(session: ExecSession, command: readonly string[] | null): Promise<CommandEnd> {
  try {
    const code = await session.exit;
    if (command === null || code === 0) return { kind: 'success' };
    return { kind: 'exit-code', code, message: `error executing command [${command.join(' ')}], exit code ${code}` };
  } catch (error) {
    return {
      kind: 'failure',
      message: `error ${command === null ? 'attaching to' : 'executing command in'} container: ${text(error)}`,
    };
  }
}

/**
 * Pipes the command's stdout or stderr to the client. Never rejects, because a client that closes one of the two
 * streams still needs the other.
 */
async function flow(from: Readable, to: Writable | null): Promise<void> {
  if (to === null) from.resume();
  else {
    from.pipe(to);
    // If the client closes its stream, keep reading and discarding the output. Otherwise the command would block
    // forever on a write.
    to.on('error', () => from.resume()).on('close', () => from.resume());
  }
  await finished(from).catch(() => undefined);
  if (to !== null && !to.destroyed) await finished(to, { readable: false }).catch(() => undefined);
}

function text(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Parses a resize message, `{"Width":80,"Height":24}`; returns null if it is invalid. */
export function parseResize(message: string): { readonly width: number; readonly height: number } | null {
  try {
    const size = JSON.parse(message) as { Width?: unknown; Height?: unknown } | null;
    const { Width: width, Height: height } = size ?? {};
    if (typeof width !== 'number' || typeof height !== 'number' || width <= 0 || height <= 0) return null;
    return { width, height };
  } catch {
    return null;
  }
}
