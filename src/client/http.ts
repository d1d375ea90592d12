import {
  type ClientRequest,
  type IncomingMessage,
  type OutgoingHttpHeaders,
  Agent as PlainAgent,
  request as plainRequest,
} from 'node:http';
import { Agent, request } from 'node:https';
import { sleep, systemClock } from '../base/clock.ts';
import type { KubeObject } from '../schema/object.ts';
import { isStatus, StatusError } from '../schema/status.ts';
import type {
  Client,
  DeleteOptions,
  ListOptions,
  ObjectList,
  PatchType,
  Target,
  WatchEvent,
  WatchHandlers,
  WriteOptions,
} from './client.ts';
import type { ExecRequest, ExecStreams, PodExec } from './exec.ts';
import { EXEC_PROTOCOLS, ExecSession } from './http-exec-session.ts';
import { deleteBody, execPath, listQuery, PATCH_TYPES, pathOf, queryOf, writeQuery } from './http-paths.ts';
import { readText, toError } from './http-status.ts';
import { authorizationOf, type Connection, impersonationHeaders } from './kubeconfig.ts';

const MAX_SOCKETS = 64;
/** An API server answers within a minute, if only to say that it gives up; a pod behind its proxy may never. */
const SILENCE_MS = 70_000;
const PROXIED = /\/(pods|services|nodes)\/[^/]+\/proxy\b/;
const EVICTION = /\/pods\/[^/]+\/eviction\b/;
/** As client-go. */
const MAX_RETRIES = 10;
const MAX_EXEC_MESSAGE_BYTES = 16 * 1024 * 1024;
const MAX_WATCH_LINE = 64 * 1024 * 1024;

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: unknown;
  readonly contentType?: string;
}

/** 429 with `Retry-After`: the server has too much to do, or its cache of a kind is not filled yet. Nothing was carried out. */
class Busy extends StatusError {
  readonly waitMs: number;

  constructor({ status }: StatusError, waitMs: number) {
    super(429, status.reason ?? '', status.message ?? '', status.details);
    this.waitMs = waitMs;
  }
}

/** `Client` over HTTP, for any Kubernetes API server. Objects returned are this call's own. */
export class HttpClient implements Client, PodExec {
  readonly #connection: Connection;
  readonly #secure: boolean;
  readonly #agent: Agent | PlainAgent;
  readonly #watchAgent: Agent | PlainAgent;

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
    const agent = (maxSockets: number) =>
      this.#secure
        ? new Agent({ keepAlive: true, maxSockets, ...tls })
        : new PlainAgent({ keepAlive: true, maxSockets });
    this.#agent = agent(MAX_SOCKETS);
    // A watch holds its connection for good, and so may a silent pod: neither must take one from the calls.
    this.#watchAgent = agent(Number.POSITIVE_INFINITY);
  }

  /** Closes idle connections; watches must be stopped by whoever began them. */
  close(): void {
    this.#agent.destroy();
    this.#watchAgent.destroy();
  }

  get<T extends KubeObject>(target: Target, name: string, subresource?: string): Promise<T> {
    return this.#call({ method: 'GET', path: pathOf(target, name, subresource) });
  }

  async list<T extends KubeObject>(target: Target, options?: ListOptions): Promise<ObjectList<T>> {
    const answer = await this.#call<{
      apiVersion: string;
      kind: string;
      metadata: { resourceVersion?: string; continue?: string };
      items: T[] | null;
    }>({
      method: 'GET',
      path: pathOf(target) + queryOf(listQuery(options)),
    });
    const kind = answer.kind.replace(/List$/, '');
    const more = answer.metadata.continue;
    return {
      resourceVersion: answer.metadata.resourceVersion ?? '0',
      ...(more === undefined || more === '' ? {} : { continue: more }),
      // Lists leave kind and apiVersion out of their items.
      items: (answer.items ?? []).map((item) =>
        item.kind === undefined ? { ...item, apiVersion: answer.apiVersion, kind } : item,
      ),
    };
  }

  create<T extends KubeObject>(target: Target, object: object, options?: WriteOptions): Promise<T> {
    return this.#call({ method: 'POST', path: pathOf(target) + queryOf(writeQuery(options)), body: object });
  }

  createSub<T>(target: Target, name: string, subresource: string, object: object, options?: WriteOptions): Promise<T> {
    return this.#call({
      method: 'POST',
      path: pathOf(target, name, subresource) + queryOf(writeQuery(options)),
      body: object,
    });
  }

  update<T extends KubeObject>(
    target: Target,
    object: KubeObject,
    subresource?: string,
    options?: WriteOptions,
  ): Promise<T> {
    const path = pathOf(target, object.metadata.name ?? '', subresource) + queryOf(writeQuery(options));
    return this.#call({ method: 'PUT', path, body: object });
  }

  patch<T extends KubeObject>(
    target: Target,
    name: string,
    type: PatchType,
    patch: unknown,
    subresource?: string,
    options: WriteOptions & { readonly force?: boolean } = {},
  ): Promise<T> {
    const query = queryOf({ ...writeQuery(options), force: options.force });
    return this.#call({
      method: 'PATCH',
      path: pathOf(target, name, subresource) + query,
      body: patch,
      contentType: PATCH_TYPES[type],
    });
  }

  async delete(target: Target, name: string, options?: DeleteOptions): Promise<KubeObject | null> {
    const answer = await this.#call<KubeObject>({
      method: 'DELETE',
      path: pathOf(target, name) + queryOf(writeQuery(options)),
      body: deleteBody(options),
    });
    return answer.kind === 'Status' ? null : answer;
  }

  watch<T extends KubeObject>(
    target: Target,
    options: { readonly resourceVersion: string; readonly labelSelector?: string; readonly fieldSelector?: string },
    handlers: WatchHandlers<T>,
  ): () => void {
    let ended = false;
    const end = (error: Error | null) => {
      if (ended) return;
      ended = true;
      handlers.onEnd(error);
    };
    const path = pathOf(target) + queryOf({ watch: 1, allowWatchBookmarks: true, ...options });
    let outgoing: ClientRequest | undefined;
    this.#withToken(async (token) => {
      if (ended) return;
      outgoing = this.#open({ method: 'GET', path }, this.#watchAgent, token);
      readEvents<T>(await answerTo(outgoing.end()), (events) => !ended && handlers.onEvents(events), end);
    }).catch(end);
    return () => {
      ended = true;
      outgoing?.destroy();
    };
  }

  async exec(request: ExecRequest, streams: ExecStreams = {}): Promise<void> {
    const { input, output, errors, signal } = streams;
    const all = [input, output, errors];
    // A stream that fails before the session listens would be an uncaught exception.
    const ignore = (): void => undefined;
    for (const stream of all) stream?.on('error', ignore);
    try {
      const { WebSocket } = await import('ws');
      const url = this.#connection.server.replace(/^http/, 'ws') + execPath(request, input !== undefined);
      await this.#withToken(async (token) => {
        signal?.throwIfAborted();
        for (const stream of all) if (stream?.errored) throw stream.errored;
        const socket = new WebSocket(url, EXEC_PROTOCOLS, {
          agent: this.#watchAgent,
          headers: this.#headers(token),
          handshakeTimeout: 30_000,
          maxPayload: MAX_EXEC_MESSAGE_BYTES,
          perMessageDeflate: false,
        });
        await new ExecSession(socket, streams).done;
      });
    } finally {
      // A destroyed stream may have its error event still to come.
      for (const stream of all) if (!stream?.errored) stream?.off('error', ignore);
    }
  }

  async #call<T>(call: Call): Promise<T> {
    for (let retries = 0; ; retries++) {
      try {
        return await this.#send<T>(call);
      } catch (error) {
        // From a pod or a disruption budget it is an answer, which the caller wants to hear.
        const isAnswer = PROXIED.test(call.path) || EVICTION.test(call.path);
        if (!(error instanceof Busy) || isAnswer || retries === MAX_RETRIES) throw error;
        await sleep(systemClock, Math.min(error.waitMs, SILENCE_MS));
      }
    }
  }

  #send<T>(call: Call): Promise<T> {
    return this.#withToken(async (token) => {
      const body = Buffer.from(call.body === undefined ? '' : JSON.stringify(call.body));
      const outgoing = this.#open(call, PROXIED.test(call.path) ? this.#watchAgent : this.#agent, token);
      outgoing.setTimeout(SILENCE_MS, () => outgoing.destroy(new Error(`no answer within ${SILENCE_MS / 1000} s`)));
      // Node leaves it out for DELETE: the server would take the body for the next request.
      if (body.length > 0) outgoing.setHeader('content-length', body.length);
      return JSON.parse(await readText(await answerTo(outgoing.end(body)))) as T;
    });
  }

  /** What was refused for its token was not carried out, and is sent once more if there is a newer one. */
  async #withToken<T>(send: (token?: string) => Promise<T>): Promise<T> {
    const { currentToken } = this.#connection;
    if (currentToken === undefined) return send();
    const token = await currentToken();
    try {
      return await send(token);
    } catch (error) {
      const next = isStatus(error, 'Unauthorized') ? await currentToken(token) : token;
      if (next === token) throw error;
      return send(next);
    }
  }

  #headers(token: string | undefined): Record<string, string | string[]> {
    return {
      'user-agent': 'perdure',
      ...authorizationOf(this.#connection, token),
      ...impersonationHeaders(this.#connection),
    };
  }

  #open(call: Call, agent: Agent | PlainAgent, token: string | undefined): ClientRequest {
    const { server } = this.#connection;
    const headers: OutgoingHttpHeaders = { accept: 'application/json', ...this.#headers(token) };
    if (call.body !== undefined) headers['content-type'] = call.contentType ?? 'application/json';
    const options = { method: call.method, headers, agent };
    return this.#secure ? request(server + call.path, options) : plainRequest(server + call.path, options);
  }
}

/** Throws StatusError for any answer but a success. */
async function answerTo(outgoing: ClientRequest): Promise<IncomingMessage> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    outgoing.on('response', resolve).on('error', reject);
  });
  const code = response.statusCode ?? 0;
  if (code >= 200 && code <= 299) return response;
  const error = toError(code, await readText(response));
  const seconds = Number(response.headers['retry-after']);
  throw code === 429 && seconds >= 0 ? new Busy(error, seconds * 1000) : error;
}

/** One JSON document a line. */
function readEvents<T extends KubeObject>(
  response: IncomingMessage,
  deliver: (events: readonly WatchEvent<T>[]) => void,
  end: (error: Error | null) => void,
): void {
  let rest = '';
  response.setEncoding('utf8');
  response.on('data', (chunk: string) => {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop() ?? '';
    if (rest.length > MAX_WATCH_LINE) {
      end(new Error('watch: an event is too long'));
      response.destroy();
      return;
    }
    const events: WatchEvent<T>[] = [];
    for (const line of lines) {
      if (line.trim() === '') continue;
      const { type, object } = JSON.parse(line) as { type: string; object: T };
      if (type === 'ERROR') {
        if (events.length > 0) deliver(events);
        end(toError(500, JSON.stringify(object)));
        response.destroy();
        return;
      }
      if (type === 'BOOKMARK') events.push({ type, resourceVersion: object.metadata.resourceVersion ?? '0' });
      else events.push({ type: type as 'ADDED' | 'MODIFIED' | 'DELETED', object });
    }
    if (events.length > 0) deliver(events);
  });
  response.on('end', () => end(null));
  response.on('error', end);
  response.on('close', () => end(null));
}
