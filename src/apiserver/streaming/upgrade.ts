import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { createWebSocketStream, type WebSocket } from 'ws';
import type { Clock } from '../../base/clock.ts';
import type { ExecSession } from '../../base/exec-session.ts';
import type { KubeObject } from '../../schema/object.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import { acceptUpgrade, refuseUpgrade } from './http-answer.ts';
import { unreachableNode } from './logs.ts';
import type { NodeEndpoint } from './node-endpoint.ts';
import {
  type ForwardTarget,
  PORT_FORWARD_CHANNELS,
  PORT_FORWARD_PROTOCOL,
  PORT_FORWARD_TUNNEL,
  portsOf,
  servePortForward,
  servePortForwardChannels,
} from './port-forward.ts';
import { negotiate, requestedProtocols } from './protocols.ts';
import { containerOf, nodeOf, queryBool } from './query.ts';
import { joinCommand, type RemoteCommandChannels, type RemoteCommandOptions } from './remote-command.ts';
import { SPDY_COMMAND_PROTOCOLS, spdyChannels } from './spdy-channels.ts';
import { acceptWebSocket, pingWhilePaused } from './websocket.ts';
import { COMMAND_PROTOCOLS, websocketChannels } from './websocket-channels.ts';

export type StreamingSubresource = 'exec' | 'attach' | 'portforward';

/** A request for one of the streaming subresources, already authorized. */
interface StreamingRequest {
  readonly pod: KubeObject;
  readonly subresource: StreamingSubresource;
  readonly query: URLSearchParams;
  /** The agent of the pod's node; null if the node has none in this process. */
  readonly endpoint: NodeEndpoint | null;
}

interface UpgradeRequest extends StreamingRequest {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
  readonly clock: Clock;
}

interface Checked {
  readonly container: string;
  readonly endpoint: NodeEndpoint;
  readonly options: RemoteCommandOptions;
}

/** Runs the checks that upstream makes before it examines the upgrade headers (KEP-4006). Throws StatusError. */
function check(params: StreamingRequest): Checked {
  const container =
    params.subresource === 'portforward' ? '' : containerOf(params.pod, params.query.get('container') ?? '');
  const node = nodeOf(params.pod);
  if (node === '') throw badRequest(`pod ${params.pod.metadata.name} does not have a host assigned`);
  if (params.endpoint === null) throw unreachableNode(node);
  const tty = queryBool(params.query, 'tty');
  const options = {
    stdin: queryBool(params.query, 'stdin'),
    stdout: queryBool(params.query, 'stdout'),
    stderr: queryBool(params.query, 'stderr') && !tty,
    tty,
  };
  return { container, endpoint: params.endpoint, options };
}

/** The error for a request without an Upgrade header, as sent by plain REST clients. */
export function withoutUpgrade(params: StreamingRequest): StatusError {
  try {
    check(params);
  } catch (error) {
    if (error instanceof StatusError) return error;
    throw error;
  }
  return badRequest('Upgrade request required');
}

/**
 * Serves exec, attach or port-forward on the socket of an HTTP/1.1 upgrade, and resolves when the session ends. Never rejects: errors
 * before the upgrade are sent as an HTTP Status, and later ones on the protocol's error channel.
 */
export async function handleUpgrade(params: UpgradeRequest): Promise<void> {
  params.socket.on('error', () => undefined);
  const upgrade = (params.request.headers.upgrade ?? '').toLowerCase();
  try {
    const checked = check(params);
    if (upgrade !== 'websocket' && upgrade !== 'spdy/3.1') throw badRequest('Upgrade request required');
    prepare(params.socket);
    const serve = params.subresource === 'portforward' ? servePorts : serveCommand;
    await serve(params, checked, upgrade === 'websocket');
  } catch (error) {
    if (error instanceof AfterUpgrade) params.socket.destroy();
    else if (error instanceof ProtocolMismatch) refuseUpgrade(params.socket, error.status, error.headers);
    else refuseUpgrade(params.socket, error);
  }
}

/** A failure after the 101 response, when an HTTP error can no longer be sent. */
class AfterUpgrade extends Error {}

class ProtocolMismatch extends Error {
  readonly status: StatusError;
  readonly headers: Readonly<Record<string, string>>;
  constructor(status: StatusError, headers: Readonly<Record<string, string>>) {
    super(status.message);
    this.status = status;
    this.headers = headers;
  }
}

function prepare(socket: Duplex): void {
  const tcp = socket as Duplex & { setNoDelay?(on: boolean): void; setTimeout?(ms: number): void };
  tcp.setNoDelay?.(true);
  tcp.setTimeout?.(0);
}

async function serveCommand(params: UpgradeRequest, checked: Checked, websocket: boolean): Promise<void> {
  const { options } = checked;
  if (!options.stdin && !options.stdout && !options.stderr) {
    throw badRequest('you must specify at least 1 of stdin, stdout, stderr');
  }
  const protocol = websocket
    ? negotiate(requestedProtocols(params.request), COMMAND_PROTOCOLS)
    : negotiateSpdy(params.request, SPDY_COMMAND_PROTOCOLS);
  const command = params.subresource === 'exec' ? params.query.getAll('command') : null;
  const session = await start(params, checked, command);
  let channels: RemoteCommandChannels;
  try {
    channels = websocket
      ? websocketChannels(overWebSocket(params, protocol), protocol, options)
      : await overSpdy(params, protocol, options);
  } catch (error) {
    if (!(session instanceof Error)) session.kill();
    throw new AfterUpgrade('the stream could not be set up', { cause: error });
  }
  if (session instanceof Error) {
    const doing = command === null ? 'attaching to' : 'executing command in';
    channels.stdout?.end();
    channels.stderr?.end();
    channels.finish({ kind: 'failure', message: `error ${doing} container: ${session.message}` });
  } else await joinCommand(session, channels, command);
}

/**
 * Starts the exec or attach session. Rethrows a StatusError, which then becomes the HTTP response. Returns any other
 * error, which the caller sends on the error channel, as a kubelet does.
 */
async function start(
  params: UpgradeRequest,
  checked: Checked,
  command: readonly string[] | null,
): Promise<ExecSession | Error> {
  const { endpoint, container, options } = checked;
  try {
    return await (command === null
      ? endpoint.attach(params.pod, container, options)
      : endpoint.exec(params.pod, container, command, options));
  } catch (error) {
    if (error instanceof StatusError) throw error;
    return error instanceof Error ? error : new Error(String(error));
  }
}

function overWebSocket(params: UpgradeRequest, protocol: string): WebSocket {
  const ws = acceptWebSocket(params.request, params.socket, params.head, protocol);
  pingWhilePaused(ws, params.clock);
  return ws;
}

function overSpdy(
  params: UpgradeRequest,
  protocol: string,
  options: RemoteCommandOptions,
): Promise<RemoteCommandChannels> {
  acceptUpgrade(params.socket, params.head, { Upgrade: 'SPDY/3.1', 'X-Stream-Protocol-Version': protocol });
  return spdyChannels(params.socket, protocol, options, params.clock);
}

/**
 * Returns the first protocol version in the client's list that the server supports. Throws 400 if the client lists no
 * versions. If no listed version is supported, throws a 403 error that names the supported versions.
 */
function negotiateSpdy(request: IncomingMessage, supported: readonly string[]): string {
  const header = request.headers['x-stream-protocol-version'];
  const requested = (Array.isArray(header) ? header.join(',') : (header ?? '')).split(',').map((name) => name.trim());
  if (requested.length === 1 && requested[0] === '')
    throw badRequest('unable to upgrade: header X-Stream-Protocol-Version is required');
  const chosen = requested.find((name) => supported.includes(name));
  if (chosen !== undefined) return chosen;
  const message = `unable to upgrade: unable to negotiate protocol: client supports [${requested.join(' ')}], server accepts [${supported.join(' ')}]`;
  throw new ProtocolMismatch(new StatusError(403, 'Forbidden', message), {
    'X-Accepted-Stream-Protocol-Versions': supported.join(', '),
  });
}

async function servePorts(params: UpgradeRequest, checked: Checked, websocket: boolean): Promise<void> {
  const target: ForwardTarget = {
    podUid: params.pod.metadata.uid ?? '',
    connect: (port) => checked.endpoint.connect(params.pod, port, true),
  };
  if (!websocket) {
    const protocol = negotiateSpdy(params.request, [PORT_FORWARD_PROTOCOL]);
    acceptUpgrade(params.socket, params.head, { Upgrade: 'SPDY/3.1', 'X-Stream-Protocol-Version': protocol });
    await servePortForward(params.socket, target, params.clock);
    return;
  }
  const protocol = negotiate(requestedProtocols(params.request), [PORT_FORWARD_TUNNEL, ...PORT_FORWARD_CHANNELS]);
  const tunnel = protocol === PORT_FORWARD_TUNNEL;
  const ports = tunnel ? [] : portsOf(params.query);
  const ws = overWebSocket(params, protocol);
  if (tunnel) await servePortForward(createWebSocketStream(ws), target, params.clock);
  else await servePortForwardChannels(ws, protocol, ports, target);
}
