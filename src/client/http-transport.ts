import { type Agent, type IncomingMessage, request as plainRequest } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { WebSocket } from 'ws';
import { isStatus, StatusError } from '../schema/status.ts';
import { closeIdleSockets, createAgent } from './http-agent.ts';
import { headersOf } from './http-headers.ts';
import { readText, toError } from './http-status.ts';
import type { Connection } from './kubeconfig.ts';

const MAX_SOCKETS = 64;
const MAX_WEBSOCKET_MESSAGE_BYTES = 16 * 1024 * 1024;

export interface HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
  /**
   * True if the request may hold its connection for a long time. Such a request bypasses the regular connection pool,
   * whose size is limited.
   */
  readonly longRunning?: boolean;
}

/** A 429 with `Retry-After`: the server is overloaded, or its watch cache is not ready yet. The request was not processed. */
export class Busy extends StatusError {
  readonly waitMs: number;

  constructor({ status }: StatusError, waitMs: number) {
    super(429, status.reason ?? '', status.message ?? '', status.details);
    this.waitMs = waitMs;
  }
}

/** The request options that identify the caller. */
interface Identity {
  readonly headers: Record<string, string | string[]>;
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

/** Connections and credentials for one API server, shared by requests, watches and exec. */
export class Transport {
  readonly #connection: Connection;
  readonly #secure: boolean;
  readonly #pools: Readonly<Record<'calls' | 'longRunning' | 'upgrades', Agent>>;
  #closed = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#secure = connection.server.startsWith('https:');
    const settings = {
      secure: this.#secure,
      ca: connection.certificateAuthority,
      servername: connection.tlsServerName,
      insecure: connection.insecureSkipTlsVerify,
      proxyUrl: connection.proxyUrl,
    };
    this.#pools = {
      calls: createAgent({ ...settings, maxSockets: MAX_SOCKETS }),
      longRunning: createAgent(settings),
      upgrades: createAgent({ ...settings, upgrades: true }),
    };
  }

  close(): void {
    this.#closed = true;
    for (const pool of Object.values(this.#pools)) pool.destroy();
  }

  /**
   * Closes the idle connections. Call this after a request has timed out: if one connection has died silently, the
   * other connections to the same server have probably died too.
   */
  closeIdle(): void {
    for (const pool of Object.values(this.#pools)) closeIdleSockets(pool);
  }

  /**
   * Calls `send` with the current credentials. A request that gets a 401 had no effect, and is retried once if the
   * credentials can be renewed.
   */
  async authenticated<T>(send: (identity: Identity) => Promise<T>): Promise<T> {
    const { currentToken, currentCertificate } = this.#connection;
    const token = await currentToken?.();
    const certificate = await currentCertificate?.();
    try {
      return await send(this.#identity(token, certificate));
    } catch (error) {
      if (!isStatus(error, 'Unauthorized')) throw error;
      const nextToken = await currentToken?.(token);
      // Passing the rejected certificate forces its renewal. Skip that if the token was just renewed, because one run
      // of a credential plug-in renews both the token and the certificate.
      const nextCertificate = await currentCertificate?.(nextToken === token ? certificate : undefined);
      if (nextToken === token && nextCertificate === certificate) throw error;
      return send(this.#identity(nextToken, nextCertificate));
    }
  }

  /**
   * Builds the request options that carry the credentials. A renewed client certificate gets new connections, because
   * the HTTP agent keeps a separate pool for each certificate.
   */
  #identity(token: string | undefined, certificate: string | undefined): Identity {
    const { clientCertificate, clientKey } = this.#connection;
    return {
      headers: headersOf(this.#connection, token),
      cert: certificate ?? clientCertificate,
      key: certificate ?? clientKey,
    };
  }

  /**
   * Resolves with a 2xx response. `signal` also aborts reading its body.
   * @throws StatusError for any other response
   */
  async request(call: HttpRequest, identity: Identity, signal: AbortSignal): Promise<IncomingMessage> {
    const response = await this.#send(call, identity, signal);
    const code = response.statusCode ?? 0;
    if (code >= 200 && code <= 299) return response;
    const error = toError(code, await readText(response));
    const seconds = Number(response.headers['retry-after']);
    throw code === 429 && seconds >= 0 ? new Busy(error, seconds * 1000) : error;
  }

  /** Loads the `ws` library and returns a function that opens a WebSocket. */
  async webSockets(): Promise<(path: string, protocols: string[], identity: Identity) => WebSocket> {
    const { WebSocket } = await import('ws');
    return (path, protocols, identity) =>
      new WebSocket(this.#connection.server.replace(/^http/, 'ws') + path, protocols, {
        ...identity,
        agent: this.#pools.upgrades,
        maxPayload: MAX_WEBSOCKET_MESSAGE_BYTES,
        perMessageDeflate: false,
        // WebSocket masking costs both ends more CPU than TLS does. Its only purpose is to protect proxies that can
        // read the traffic, so it is not needed over TLS. An all-zero mask makes `ws` skip the masking.
        ...(this.#connection.server.startsWith('https:') && { generateMask: (mask: Buffer) => void mask.fill(0) }),
      });
  }

  #send(call: HttpRequest, identity: Identity, signal: AbortSignal): Promise<IncomingMessage> {
    signal.throwIfAborted();
    const body = Buffer.from(call.body === undefined ? '' : JSON.stringify(call.body));
    const headers = {
      accept: 'application/json',
      ...identity.headers,
      // Set Content-Length explicitly, because Node.js omits it for DELETE. Without the header, the server would parse
      // the body as the next request.
      ...(body.length === 0
        ? {}
        : { 'content-type': call.contentType ?? 'application/json', 'content-length': body.length }),
    };
    const agent = call.longRunning === true ? this.#pools.longRunning : this.#pools.calls;
    const options = { ...identity, method: call.method, headers, agent };
    const outgoing = (this.#secure ? secureRequest : plainRequest)(this.#connection.server + call.path, options);
    return new Promise((resolve, reject) => {
      let response: IncomingMessage | undefined;
      const abort = (): void => {
        reject(signal.reason);
        (response ?? outgoing).destroy(signal.reason);
      };
      signal.addEventListener('abort', abort);
      outgoing.on('close', () => signal.removeEventListener('abort', abort));
      outgoing.on('response', (incoming) => {
        response = incoming;
        resolve(incoming);
      });
      outgoing.on('error', (error: NodeJS.ErrnoException) => {
        // If a load balancer dropped an idle connection, the next request on that connection fails with ECONNRESET or
        // EPIPE. Retry a GET, but not a write, which may already have taken effect.
        const isStale = outgoing.reusedSocket && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
        if (isStale && call.method === 'GET' && response === undefined && !signal.aborted && !this.#closed)
          resolve(this.#send(call, identity, signal));
        else reject(error);
      });
      outgoing.end(body);
    });
  }
}
