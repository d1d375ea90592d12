import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { type WebSocket, WebSocketServer } from 'ws';
import type { Clock } from '../../base/clock.ts';
import { LINGER_MS } from './remote-command.ts';

const PING_MS = 5000;

/**
 * Completes the WebSocket handshake with an already chosen subprotocol. The `ws` library rejects names that contain `/`
 * (`SPDY/3.1+portforward.k8s.io`), so the request header is hidden from it and the response header is added here. Returns null if the
 * handshake is invalid; the library has then sent the error response.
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
