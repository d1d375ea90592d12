import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { IncomingHttpHeaders as IncomingHttp2Headers, ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import type { Readable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { StatusError } from '../../schema/status.ts';

export type ResponseHeaders = Record<string, string | readonly string[]>;

/** A streaming response. */
export interface Outgoing {
  /** Returns false if the buffer is full; wait for `drained` before writing more. */
  write(chunk: Buffer): boolean;
  end(): void;
  destroy(): void;
  /** The number of bytes written but not yet sent. */
  buffered(): number;
  drained(callback: () => void): void;
}

/** How a streamed response is split into messages for a WebSocket client. */
export interface Messages {
  /** Whether Buffer messages are sent as binary frames rather than text frames. */
  readonly binary: boolean;
  /** Whether to send an empty first message, which tells the client that the stream has started. */
  readonly greeting: boolean;
  /** Selects one of the subprotocols that the client requested. Throws BadRequest if none is supported. */
  choose(requested: readonly string[]): string;
  /** Splits a written chunk into messages. */
  split(chunk: Buffer, protocol: string): Iterable<Buffer | string>;
}

/** One request and its response, over HTTP/1.1 or HTTP/2. */
export interface Exchange {
  readonly method: string;
  /** Path and query as sent. */
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  /** Identifies the connection; used as the cache key for its verified client certificate. */
  readonly connection: object;
  readonly socket: TLSSocket | null;
  /** The host that the client addressed. */
  readonly host: string;
  readonly input: Readable;
  /** The HTTP status code; 0 until the response starts. For an upgrade, the handler sets it. */
  code: number;
  /** Whether the response is streamed. */
  readonly streamed: boolean;
  respond(code: number, headers: ResponseHeaders, body: Buffer | null): void;
  /**
   * Starts a streaming response. If `messages` is given, the response can be sent over a WebSocket as well as over
   * plain HTTP.
   */
  stream(code: number, headers: ResponseHeaders, messages?: Messages): Outgoing;
  onClose(callback: () => void): void;
}

type Settable = Record<string, string | string[]>;

/**
 * Bodies of at least this size use `endOnceDrained`. Together with the headers, they could fill the connection's 16 KiB
 * write buffer.
 */
const LARGE_BYTES = 8 * 1024;

/**
 * Ends a response only after the write buffer has drained. Node.js pauses a connection while that buffer is full. If
 * the response ended earlier, the client's next request could arrive on the paused connection and fail with a parse
 * error.
 */
function endOnceDrained(response: ServerResponse, last?: Buffer): void {
  const end = (): void => void response.end(last);
  if (response.writableNeedDrain) response.once('drain', end);
  else end();
}

class Http1Exchange implements Exchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly input: IncomingMessage;
  code = 0;
  streamed = false;
  readonly #response: ServerResponse;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.method = request.method ?? 'GET';
    this.url = request.url ?? '/';
    this.headers = request.headers;
    this.input = request;
    this.#response = response;
  }
  get connection(): object {
    return this.input.socket;
  }
  get socket(): TLSSocket | null {
    return 'getPeerCertificate' in this.input.socket ? (this.input.socket as TLSSocket) : null;
  }
  get host(): string {
    return this.headers.host ?? '';
  }
  respond(code: number, headers: ResponseHeaders, body: Buffer | null): void {
    this.code = code;
    if (body !== null) headers['content-length'] = String(body.length);
    this.#response.writeHead(code, headers as Settable);
    if (body === null || this.method === 'HEAD') this.#response.end();
    else if (body.length < LARGE_BYTES) this.#response.end(body);
    else {
      this.#response.write(body.subarray(0, -1));
      endOnceDrained(this.#response, body.subarray(-1));
    }
  }
  stream(code: number, headers: ResponseHeaders): Outgoing {
    this.code = code;
    this.streamed = true;
    const response = this.#response;
    response.writeHead(code, headers as Settable);
    response.flushHeaders();
    return {
      write: (chunk) => response.write(chunk),
      end: () => endOnceDrained(response),
      destroy: () => response.destroy(),
      buffered: () => response.writableLength,
      drained: (callback) => response.once('drain', callback),
    };
  }
  onClose(callback: () => void): void {
    this.#response.once('close', callback);
  }
}

class Http2Exchange implements Exchange {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly input: ServerHttp2Stream;
  readonly connection: ServerHttp2Session;
  readonly socket: TLSSocket;
  code = 0;
  streamed = false;

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttp2Headers,
    session: ServerHttp2Session,
    socket: TLSSocket,
  ) {
    this.method = headers[':method'] ?? 'GET';
    this.url = headers[':path'] ?? '/';
    this.headers = headers;
    this.input = stream;
    this.connection = session;
    this.socket = socket;
  }
  get host(): string {
    return (this.headers as IncomingHttp2Headers)[':authority'] ?? this.headers.host ?? '';
  }
  respond(code: number, headers: ResponseHeaders, body: Buffer | null): void {
    this.code = code;
    if (this.input.destroyed || this.input.headersSent) return;
    const empty = body === null || this.method === 'HEAD';
    headers[':status'] = code as never;
    this.input.respond(headers as OutgoingHttpHeaders, { endStream: empty });
    if (!empty) this.input.end(body);
  }
  stream(code: number, headers: ResponseHeaders): Outgoing {
    this.code = code;
    this.streamed = true;
    const stream = this.input;
    headers[':status'] = code as never;
    if (!stream.destroyed) stream.respond(headers as OutgoingHttpHeaders);
    return {
      write: (chunk) => (stream.destroyed ? true : stream.write(chunk)),
      end: () => stream.end(),
      destroy: () => stream.destroy(),
      buffered: () => stream.writableLength,
      drained: (callback) => stream.once('drain', callback),
    };
  }
  onClose(callback: () => void): void {
    this.input.once('close', callback);
  }
}

export function http1Exchange(request: IncomingMessage, response: ServerResponse): Exchange {
  return new Http1Exchange(request, response);
}

export function http2Exchange(
  stream: ServerHttp2Stream,
  headers: IncomingHttp2Headers,
  session: ServerHttp2Session,
  socket: TLSSocket,
): Exchange {
  return new Http2Exchange(stream, headers, session, socket);
}

const MAX_BODY_BYTES = 3 * 1024 * 1024;

/** Reads the whole body. Throws 413 past 3 MiB. */
export function readBody(exchange: Exchange): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let size = 0;
    exchange.input.on('data', (chunk: Buffer) => {
      size += chunk.length;
      if (size <= MAX_BODY_BYTES) chunks.push(chunk);
    });
    exchange.input.once('end', () => {
      if (size > MAX_BODY_BYTES) {
        const message = `Request entity too large: limit is ${MAX_BODY_BYTES}`;
        reject(new StatusError(413, 'RequestEntityTooLarge', message));
      } else resolve(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, size));
    });
    exchange.input.once('error', reject);
    exchange.input.once('aborted', () => reject(new Error('the client disconnected')));
  });
}
