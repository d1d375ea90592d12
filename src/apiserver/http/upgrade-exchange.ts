import { type IncomingHttpHeaders, type IncomingMessage, ServerResponse } from 'node:http';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import type { WebSocket } from 'ws';
import { requestedProtocols } from '../streaming/protocols.ts';
import { openWebSocket } from '../streaming/websocket.ts';
import { type Exchange, http1Exchange, type Messages, type Outgoing, type ResponseHeaders } from './exchange.ts';

/** An output stream that discards all data. It is used when the WebSocket could not be opened. */
const NOWHERE: Outgoing = { write: () => true, end() {}, destroy() {}, buffered: () => 0, drained() {} };

/**
 * A request with an Upgrade header. Message streams (watches and logs) are sent over a WebSocket if the client requested one. All other
 * responses ignore the upgrade and use plain HTTP.
 */
export class UpgradeExchange implements Exchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly input: IncomingMessage;
  readonly socket: TLSSocket;
  readonly host: string;
  code = 0;
  streamed = false;
  readonly #head: Buffer;

  constructor(message: IncomingMessage, socket: Duplex, head: Buffer) {
    this.method = message.method ?? 'GET';
    this.url = message.url ?? '/';
    this.headers = message.headers;
    this.input = message;
    this.socket = socket as TLSSocket;
    this.host = message.headers.host ?? '';
    this.#head = head;
  }

  get connection(): object {
    return this.socket;
  }

  #plain(): Exchange {
    const response = new ServerResponse(this.input);
    response.shouldKeepAlive = false;
    response.assignSocket(this.socket);
    response.once('finish', () => this.socket.end());
    return http1Exchange(this.input, response);
  }

  respond(code: number, headers: ResponseHeaders, body: Buffer | null): void {
    this.code = code;
    this.#plain().respond(code, headers, body);
  }

  stream(code: number, headers: ResponseHeaders, messages?: Messages): Outgoing {
    this.code = code;
    this.streamed = true;
    if (messages === undefined || (this.headers.upgrade ?? '').toLowerCase() !== 'websocket') {
      return this.#plain().stream(code, headers);
    }
    const protocol = messages.choose(requestedProtocols(this.input));
    const ws = openWebSocket(this.input, this.socket, this.#head, protocol);
    return ws === null ? NOWHERE : this.#outgoing(ws, messages, protocol);
  }

  #outgoing(ws: WebSocket, messages: Messages, protocol: string): Outgoing {
    const { socket } = this;
    if (messages.greeting) ws.send('', { binary: !protocol.startsWith('base64.') });
    return {
      write(chunk) {
        for (const message of messages.split(chunk, protocol)) {
          ws.send(message, { binary: typeof message !== 'string' && messages.binary });
        }
        return !socket.writableNeedDrain;
      },
      end: () => ws.close(1000),
      destroy: () => ws.terminate(),
      buffered: () => ws.bufferedAmount,
      drained: (callback) => void socket.once('drain', callback),
    };
  }

  onClose(callback: () => void): void {
    this.socket.once('close', callback);
  }
}
