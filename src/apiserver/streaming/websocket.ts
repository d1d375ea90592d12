import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Clock } from '../../base/clock.ts';
import { LINGER_MS } from './remote-command.ts';

const PING_MS = 5000;

/**
 * Completes the WebSocket handshake with an already chosen subprotocol. If the handshake is invalid, the `ws` library
 * sends the error response, and this function returns null.
 * `ws` rejects subprotocol names that contain `/`, such as `SPDY/3.1+portforward.k8s.io`. This function therefore hides
 * the request's Sec-WebSocket-Protocol header from `ws`, and adds that header to the response itself.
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

/** Like `openWebSocket`, but throws instead of returning null. */
export function acceptWebSocket(request: IncomingMessage, socket: Duplex, head: Buffer, protocol: string): WebSocket {
  const opened = openWebSocket(request, socket, head, protocol);
  if (opened === null) throw new Error('the client disconnected during the WebSocket handshake');
  return opened;
}

/**
 * Sends pings while the socket is paused. A paused socket neither answers pings nor notices that the peer has
 * disconnected. Outgoing pings keep the connection alive and reveal a disconnect.
 */
export function pingWhilePaused(ws: WebSocket, clock: Clock): void {
  const beat = (): void => {
    if (ws.isPaused && ws.readyState === ws.OPEN && ws.bufferedAmount === 0) ws.ping();
    timer = clock.setTimer(PING_MS, beat);
  };
  let timer = clock.setTimer(PING_MS, beat);
  ws.once('close', () => timer.cancel());
}
