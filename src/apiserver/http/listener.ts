import { createServer as createHttp1Server, type Server as Http1Server, type IncomingMessage } from 'node:http';
import { performServerHandshake, type ServerHttp2Session } from 'node:http2';
import { type AddressInfo, createServer as createNetServer, type Server as NetServer } from 'node:net';
import type { Duplex } from 'node:stream';
import { createServer as createTlsServer, type TLSSocket, type Server as TlsServer } from 'node:tls';
import { systemClock } from '../../base/clock.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import { refuseUpgrade } from '../streaming/http-answer.ts';
import { type Exchange, http1Exchange, http2Exchange } from './exchange.ts';
import type { RequestHandler } from './handler.ts';

export interface ListenOptions {
  readonly host: string;
  readonly port: number;
  /** The server's certificate, as PEM. */
  readonly certificate: string;
  readonly key: string;
  /** The CAs (PEM) trusted for client certificates. */
  readonly clientAuthorities: readonly string[];
  /**
   * A second address to listen on, with the same port. Only clients for which `admits` returns true may connect to this
   * address.
   */
  readonly inner?: { readonly host: string; admits(client: string): boolean };
  /** Called when a request starts. Returns a function to call when the request's handler has finished. */
  readonly onRequest?: (exchange: Exchange) => () => void;
}

/**
 * The size limit for a request's URL and headers. It is large because `exec` puts its command in the URL. A command of
 * 1 MiB can take 3 MiB when percent-encoded.
 */
const MAX_HEAD_BYTES = 3 * 1024 * 1024 + 64 * 1024;

/** How long to keep reading after a malformed request, so that the client can receive the error response. */
const LINGER_MS = 2000;

const HTTP2_OPTIONS = {
  maxSessionMemory: 64,
  settings: { maxConcurrentStreams: 250, initialWindowSize: 1024 * 1024, maxHeaderListSize: MAX_HEAD_BYTES },
};

/** The error response for a request that cannot be parsed. */
function unreadable({ code, message }: NodeJS.ErrnoException): StatusError {
  if (code !== 'HPE_HEADER_OVERFLOW') return badRequest(`malformed HTTP request: ${message}`);
  return new StatusError(
    431,
    '',
    `Request Header Fields Too Large: URL and headers are limited to ${MAX_HEAD_BYTES} bytes`,
  );
}

/**
 * Serves HTTP/1.1 (with upgrades) and HTTP/2 on one port. A plain TLS server accepts each connection, and dispatches it
 * by its ALPN protocol. HTTP/2 requests can then be served as raw streams, without the request and response objects
 * that Node's HTTP/2 compatibility layer creates.
 */
export class Listener {
  readonly #handler: RequestHandler;
  readonly #onRequest: ListenOptions['onRequest'];
  readonly #tls: TlsServer;
  readonly #http1: Http1Server;
  readonly #sockets = new Set<TLSSocket>();
  readonly #sessions = new Set<ServerHttp2Session>();
  #inner: NetServer | null = null;

  private constructor(handler: RequestHandler, options: ListenOptions) {
    this.#handler = handler;
    this.#onRequest = options.onRequest;
    this.#http1 = createHttp1Server({ maxHeaderSize: MAX_HEAD_BYTES }, (request, response) => {
      this.#serve(http1Exchange(request, response), (exchange) => handler.handle(exchange));
    });
    this.#http1.on('clientError', (error: NodeJS.ErrnoException, socket) => {
      // If the client keeps sending after the error response, `clientError` fires again. Ignore the repeats: closing
      // the socket now could discard the response before the client has read it.
      if (!socket.writable) return;
      refuseUpgrade(socket, unreadable(error));
      systemClock.setTimer(LINGER_MS, () => socket.destroy());
    });
    this.#http1.on('upgrade', (message: IncomingMessage, socket: Duplex, head: Buffer) => {
      void import('./upgrade-exchange.ts').then(({ UpgradeExchange }) =>
        this.#serve(new UpgradeExchange(message, socket, head), (exchange) =>
          handler.upgrade(exchange, message, socket, head),
        ),
      );
    });
    // Disable the request timeout, because watches and uploads can take arbitrarily long.
    this.#http1.requestTimeout = 0;
    this.#http1.keepAliveTimeout = 90_000;
    this.#tls = createTlsServer({
      cert: options.certificate,
      key: options.key,
      ...(options.clientAuthorities.length === 0 ? {} : { ca: [...options.clientAuthorities] }),
      requestCert: options.clientAuthorities.length > 0,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2', 'http/1.1'],
    });
    this.#tls.on('secureConnection', (socket) => this.#connected(socket));
    // Ignore failed TLS handshakes, which affect only that client.
    this.#tls.on('tlsClientError', () => {});
  }

  static async open(handler: RequestHandler, options: ListenOptions): Promise<Listener> {
    const listener = new Listener(handler, options);
    const { inner } = options;
    await listening(listener.#tls, options.port, options.host);
    if (inner === undefined) return listener;
    listener.#inner = createNetServer((socket) => {
      if (inner.admits(socket.remoteAddress ?? '')) listener.#tls.emit('connection', socket);
      else socket.destroy();
    });
    try {
      await listening(listener.#inner, listener.port, inner.host);
    } catch (error) {
      await listener.close();
      throw error;
    }
    return listener;
  }

  #connected(socket: TLSSocket): void {
    socket.setNoDelay(true);
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    socket.on('error', () => {});
    if (socket.alpnProtocol === 'h2') this.#serveHttp2(socket);
    else this.#http1.emit('connection', socket);
  }

  #serveHttp2(socket: TLSSocket): void {
    const session = performServerHandshake(socket, HTTP2_OPTIONS);
    this.#sessions.add(session);
    session.once('close', () => this.#sessions.delete(session));
    session.on('error', () => {});
    session.on('stream', (stream, headers) => {
      stream.on('error', () => {});
      this.#serve(http2Exchange(stream, headers, session, socket), (exchange) => this.#handler.handle(exchange));
    });
  }

  #serve(exchange: Exchange, handle: (exchange: Exchange) => Promise<void>): void {
    const handled = this.#onRequest?.(exchange);
    const handling = handle(exchange);
    if (handled !== undefined) void handling.finally(handled);
  }

  get port(): number {
    return (this.#tls.address() as AddressInfo).port;
  }

  /** Stops accepting connections and closes the existing ones. */
  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#inner?.close();
      this.#tls.close(() => resolve());
      for (const session of this.#sessions) session.close();
      for (const socket of this.#sockets) socket.end();
      setImmediate(() => {
        for (const socket of this.#sockets) socket.destroy();
      });
    });
  }
}

function listening(server: NetServer, port: number, host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, host, () => {
      server.removeListener('error', reject);
      resolve();
    });
  });
}
