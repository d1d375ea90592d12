import type { Readable, Writable } from 'node:stream';
import { WebSocket } from 'ws';
import { sleep, systemClock } from '../base/clock.ts';
import { authorizationOf, type Connection } from './kubeconfig.ts';

interface ExecRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: readonly string[];
}

const STDIN = 0;
const STDOUT = 1;
const STDERR = 2;
const STATUS = 3;
/** Ends one of the streams, from version 5 of the protocol on (KEP-4006). */
const CLOSE = 255;
const MOST_BYTES = 1024 * 1024;
/** What may wait to be sent before more is read. */
const MOST_WAITING = 4 * 1024 * 1024;
const LOOK_MS = 10;

function open(
  connection: Connection,
  token: string | undefined,
  request: ExecRequest,
  stdin: boolean,
  handshakeTimeout: number,
): WebSocket {
  const { namespace, pod, container, command } = request;
  const query = new URLSearchParams({ container, stdout: 'true', stderr: 'true', ...(stdin ? { stdin: 'true' } : {}) });
  for (const word of command) query.append('command', word);
  const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods/${encodeURIComponent(pod)}/exec?${query}`;
  return new WebSocket(
    connection.server.replace(/^http/, 'ws') + path,
    // Only version 5 can say that the input ends.
    stdin ? ['v5.channel.k8s.io'] : ['v5.channel.k8s.io', 'v4.channel.k8s.io'],
    {
      headers: authorizationOf(connection, token),
      ca: connection.certificateAuthority,
      cert: connection.clientCertificate,
      key: connection.clientKey,
      ...(connection.tlsServerName === undefined ? {} : { servername: connection.tlsServerName }),
      rejectUnauthorized: connection.insecureSkipTlsVerify !== true,
      handshakeTimeout,
      maxPayload: MOST_BYTES,
    },
  );
}

const refusal = (statusCode = 0): string =>
  statusCode === 403 ? 'not allowed to run commands in it (pods/exec)' : `the server answered ${statusCode}`;

/**
 * What a command prints that is run in a container, over `pods/exec` (WebSockets, KEP-4006).
 * @throws Error with what the command or the server said, also when the time is over
 */
export async function execIn(connection: Connection, request: ExecRequest, timeoutMs: number): Promise<string> {
  const socket = open(connection, await connection.currentToken?.(), request, false, timeoutMs);
  return new Promise((resolve, reject) => {
    const said: Record<number, Buffer[]> = { [STDOUT]: [], [STDERR]: [], [STATUS]: [] };
    let size = 0;
    const text = (channel: number): string => Buffer.concat(said[channel] ?? []).toString('utf8');
    const fail = (message: string): void => {
      timer.cancel();
      reject(new Error(message));
      socket.terminate();
    };
    const timer = systemClock.setTimer(timeoutMs, () => fail(`no answer within ${timeoutMs / 1000} s`));
    socket.on('message', (data: Buffer) => {
      size += data.length;
      if (size > MOST_BYTES) fail('the answer is too long');
      else said[data[0] ?? 0]?.push(data.subarray(1));
    });
    socket.on('error', ({ message }) => fail(message));
    socket.on('unexpected-response', (_request, { statusCode }) => fail(refusal(statusCode)));
    socket.on('close', () => {
      timer.cancel();
      const status = text(STATUS);
      if (status.includes('"Success"')) resolve(text(STDOUT));
      else reject(new Error(text(STDERR).trim() || messageOf(status)));
    });
  });
}

/**
 * Runs a command whose output or input is of any size: each goes as fast as the slower side. Resolves when it has ended well.
 * @throws Error with the end of what it said
 */
export async function streamIn(
  connection: Connection,
  request: ExecRequest,
  { output, input }: { readonly output?: Writable; readonly input?: Readable },
): Promise<void> {
  // A stream that fails while the token is fetched would have nobody to tell.
  for (const stream of [input, output]) stream?.on('error', () => undefined);
  const token = await connection.currentToken?.();
  const failed = input?.errored ?? output?.errored;
  if (failed) throw failed;
  const socket = open(connection, token, request, input !== undefined, 30_000);
  let status = '';
  let said = '';
  const ended = new Promise<void>((resolve, reject) => {
    const fail = (error: Error): void => {
      reject(error);
      socket.terminate();
    };
    output?.on('error', fail);
    input?.on('error', fail);
    socket.on('message', (data: Buffer) => {
      const rest = data.subarray(1);
      if (data[0] === STATUS) status += rest.toString('utf8');
      else if (data[0] === STDERR) said = (said + rest.toString('utf8')).slice(-2000);
      else if (data[0] === STDOUT && output !== undefined && rest.length > 0 && !output.write(rest)) {
        socket.pause();
        output.once('drain', () => socket.resume());
      }
    });
    socket.on('error', fail);
    socket.on('unexpected-response', (_request, { statusCode }) => fail(new Error(refusal(statusCode))));
    socket.on('close', () => {
      if (status.includes('"Success"')) resolve();
      else reject(new Error(said.trim() || messageOf(status)));
    });
  });
  if (input !== undefined) {
    const sent = new Promise<void>((resolve) => {
      socket.on('open', resolve);
    }).then(() => send(socket, input));
    await Promise.race([sent, ended]);
  }
  await ended;
}

async function send(socket: WebSocket, input: Readable): Promise<void> {
  for await (const chunk of input) {
    if (socket.readyState !== WebSocket.OPEN) return;
    socket.send(Buffer.concat([Buffer.of(STDIN), chunk as Buffer]));
    while (socket.bufferedAmount > MOST_WAITING && socket.readyState === WebSocket.OPEN)
      await sleep(systemClock, LOOK_MS);
  }
  socket.send(Buffer.of(CLOSE, STDIN));
}

function messageOf(status: string): string {
  try {
    return String((JSON.parse(status) as { readonly message?: string }).message);
  } catch {
    return 'the connection was closed before the command had ended';
  }
}
