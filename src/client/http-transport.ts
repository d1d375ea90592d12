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
  /** It may hold its connection for long, and so must not take one from the limited pool. */
  readonly longRunning?: boolean;
}

/** 429 with `Retry-After`: the server is overloaded, or its cache of a kind is not filled yet. Nothing was carried out. */
export class Busy extends StatusError {
  readonly waitMs: number;

  constructor({ status }: StatusError, waitMs: number) {
    super(429, status.reason ?? '', status.message ?? '', status.details);
    this.waitMs = waitMs;
  }
}

/** The options of a request that identify the caller. */
interface Identity {
  readonly headers: Record<string, string | string[]>;
}

/** Connections and credentials for one API server, shared by requests, watches and exec. */
export class Transport {
  readonly #connection: Connection;
  readonly #secure: boolean;
  readonly #pool: Agent;
  readonly #longRunningPool: Agent;
  #closed = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.#secure = connection.server.startsWith('https:');
    const tls = {
      ...(connection.certificateAuthority === undefined ? {} : { ca: connection.certificateAuthority }),
      ...(connection.clientCertificate === undefined ? {} : { cert: connection.clientCertificate }),
      ...(connection.clientKey === undefined ? {} : { key: connection.clientKey }),
      ...(connection.tlsServerName === undefined ? {} : { servername: connection.tlsServerName }),
      rejectUnauthorized: connection.insecureSkipTlsVerify !== true,
    };
    const settings = { secure: this.#secure, tls };
    this.#pool = createAgent({ ...settings, maxSockets: MAX_SOCKETS });
    this.#longRunningPool = createAgent(settings);
  }

  close(): void {
    this.#closed = true;
    this.#pool.destroy();
    this.#longRunningPool.destroy();
  }

  /** When one connection has died silently, the idle ones to the same server probably have too. */
  closeIdle(): void {
    closeIdleSockets(this.#pool);
    closeIdleSockets(this.#longRunningPool);
  }

  /** A request that was refused for its credentials was not carried out, and is sent once more if there are newer ones. */
  async authenticated<T>(send: (identity: Identity) => Promise<T>): Promise<T> {
    const { currentToken } = this.#connection;
    const token = await currentToken?.();
    try {
      return await send({ headers: headersOf(this.#connection, token) });
    } catch (error) {
      const next = isStatus(error, 'Unauthorized') ? await currentToken?.(token) : token;
      if (next === token) throw error;
      return send({ headers: headersOf(this.#connection, next) });
    }
  }

  /**
   * Resolves with a successful response; `signal` also ends its body.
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

  /** Loads the library, and returns what opens a WebSocket. */
  async webSockets(): Promise<(path: string, protocols: string[], identity: Identity) => WebSocket> {
    const { WebSocket } = await import('ws');
    return (path, protocols, identity) =>
      new WebSocket(this.#connection.server.replace(/^http/, 'ws') + path, protocols, {
        ...identity,
        agent: this.#longRunningPool,
        maxPayload: MAX_WEBSOCKET_MESSAGE_BYTES,
        perMessageDeflate: false,
      });
  }

  #send(call: HttpRequest, identity: Identity, signal: AbortSignal): Promise<IncomingMessage> {
    signal.throwIfAborted();
    const body = Buffer.from(call.body === undefined ? '' : JSON.stringify(call.body));
    const headers = {
      accept: 'application/json',
      ...identity.headers,
      // Node leaves the length out for DELETE: the server would take the body for the next request.
      ...(body.length === 0
        ? {}
        : { 'content-type': call.contentType ?? 'application/json', 'content-length': body.length }),
    };
    const agent = call.longRunning === true ? this.#longRunningPool : this.#pool;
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
        // A load balancer has dropped the pooled connection. Only a read is safe to repeat.
        const isStale = outgoing.reusedSocket && (error.code === 'ECONNRESET' || error.code === 'EPIPE');
        if (isStale && call.method === 'GET' && response === undefined && !signal.aborted && !this.#closed)
          resolve(this.#send(call, identity, signal));
        else reject(error);
      });
      outgoing.end(body);
    });
  }
}
