import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Clock } from '../../base/clock.ts';
import { LINGER_MS } from './remote-command.ts';

const PING_MS = 5000;

/**
 * Completes the WebSocket handshake with an already chosen subprotocol. The library refuses names with a `/`
 * (`SPDY/3.1+portforward.k8s.io`), so it never sees the header and the answer's is added by us. Null: the request was none, and is
 * answered so.
 */
export function openWebSocket(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  protocol: string,
): WebSocket | null {
  const options = {
    noServer: true,
    perMessageDeflate: false,
    clientTracking: false,
    maxPayload: 16 << 20,
    closeTimeout: LINGER_MS,
  };
  const server = new WebSocketServer(options);
  delete request.headers['sec-websocket-protocol'];
  if (protocol !== '') server.on('headers', (lines) => lines.push(`Sec-WebSocket-Protocol: ${protocol}`));
  let opened: WebSocket | null = null;
  server.handleUpgrade(request, socket, head, (ws) => {
    ws.on('error', () => ws.terminate());
    opened = ws;
  });
  return opened;
}

/** The same for whoever has nothing to do without it. Throws Error. */
export function acceptWebSocket(request: IncomingMessage, socket: Duplex, head: Buffer, protocol: string): WebSocket {
  const opened = openWebSocket(request, socket, head, protocol);
  if (opened === null) throw new Error('the client disconnected during the WebSocket handshake');
  return opened;
}

/** A socket that is not being read answers no pings and does not notice that its peer has gone. Sending does both jobs. */
export function pingWhilePaused(ws: WebSocket, clock: Clock): void {
  const beat = (): void => {
    if (ws.isPaused && ws.readyState === ws.OPEN && ws.bufferedAmount === 0) ws.ping();
    timer = clock.setTimer(PING_MS, beat);
  };
  let timer = clock.setTimer(PING_MS, beat);
  ws.once('close', () => timer.cancel());
}
