import type { Duplex } from 'node:stream';
import { type Clock, sleep, systemClock } from '../base/clock.ts';
import type { KubeObject } from '../schema/object.ts';
import type {
  Client,
  DeleteOptions,
  ListOptions,
  ObjectList,
  PatchType,
  Target,
  WatchHandlers,
  WriteOptions,
} from './client.ts';
import type { ExecRequest, ExecStreams, PodExec, PodLogs } from './exec.ts';
import { forwardedStream, PORT_FORWARD_PROTOCOLS } from './forwarded-stream.ts';
import { Deadline, timedOut } from './http-deadline.ts';
import { EXEC_PROTOCOLS, ExecSession } from './http-exec-session.ts';
import { deleteBody, execPath, listQuery, PATCH_TYPES, pathOf, queryOf, writeQuery } from './http-paths.ts';
import { readText } from './http-status.ts';
import { Busy, type HttpRequest, Transport } from './http-transport.ts';
import { HttpWatch } from './http-watch.ts';
import type { Connection } from './kubeconfig.ts';
import type { PortRequest } from './port-forward.ts';
import { PODS } from './resources.ts';

/**
 * How long to wait for a response. An API server sends a result or a timeout error within a minute, so this limit is
 * slightly longer. The limit also applies to requests that the server proxies to a pod, which might hang forever.
 */
const SILENCE_MS = 70_000;
const PROXIED = /\/(pods|services|nodes)\/[^/]+\/proxy\b/;
const EVICTION = /\/pods\/[^/]+\/eviction\b/;
/** The maximum number of retries after a 429 response. client-go has the same limit. */
const MAX_RETRIES = 10;
const MAX_LOG_BYTES = 1024 * 1024;

/** `Client` over HTTP, for any Kubernetes API server. Returned objects are not shared between calls. */
export class HttpClient implements Client, PodExec, PodLogs {
  readonly #transport: Transport;
  readonly #clock: Clock;

  /** `clock` times the deadlines, pings and retries. */
  constructor(connection: Connection, { clock = systemClock }: { readonly clock?: Clock } = {}) {
    this.#transport = new Transport(connection);
    this.#clock = clock;
  }

  /** Closes the connections. Stop watches first, or they end with an error. */
  close(): void {
    this.#transport.close();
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
      // Add `kind` and `apiVersion` to the items, because list responses omit these fields.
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
    options: Parameters<Client['watch']>[1],
    handlers: WatchHandlers<T>,
  ): () => void {
    const watch = new HttpWatch(this.#transport, this.#clock, target, options, handlers);
    return () => watch.stop();
  }

  async exec(request: ExecRequest, streams: ExecStreams = {}): Promise<void> {
    const { input, output, errors, signal } = streams;
    const all = [input, output, errors];
    // Add error listeners now. Otherwise a stream that fails before the session adds its own listeners would cause an
    // uncaught exception.
    const ignore = (): void => undefined;
    for (const stream of all) stream?.on('error', ignore);
    try {
      const open = await this.#transport.webSockets();
      await this.#transport.authenticated(async (identity) => {
        signal?.throwIfAborted();
        for (const stream of all) if (stream?.errored) throw stream.errored;
        const socket = open(execPath(request, input !== undefined), EXEC_PROTOCOLS, identity);
        await new ExecSession(socket, this.#clock, streams).done;
      });
    } finally {
      // Leave the listener on a failed stream, which may not have emitted its error event yet.
      for (const stream of all) if (!stream?.errored) stream?.off('error', ignore);
    }
  }

  async connect({ namespace, pod, port }: PortRequest): Promise<Duplex> {
    const open = await this.#transport.webSockets();
    const path = pathOf({ ...PODS, namespace }, pod, 'portforward') + queryOf({ ports: port });
    return this.#transport.authenticated(async (identity) =>
      forwardedStream(open(path, PORT_FORWARD_PROTOCOLS, identity)),
    );
  }

  logs({
    namespace,
    pod,
    container,
    tailLines,
    sinceSeconds,
    previous,
    timestamps,
  }: Parameters<PodLogs['logs']>[0]): Promise<string> {
    const query = queryOf({
      container,
      tailLines,
      sinceSeconds,
      previous: previous || undefined,
      timestamps: timestamps || undefined,
      limitBytes: MAX_LOG_BYTES,
    });
    return this.#text({ method: 'GET', path: pathOf({ ...PODS, namespace }, pod, 'log') + query });
  }

  /** Posts JSON to a non-resource URL. */
  post<T>(path: string, body: object): Promise<T> {
    return this.#call({ method: 'POST', path, body });
  }

  async #call<T>(call: HttpRequest): Promise<T> {
    return JSON.parse(await this.#text(call)) as T;
  }

  async #text(call: HttpRequest): Promise<string> {
    const isProxied = PROXIED.test(call.path);
    for (let retries = 0; ; retries++) {
      try {
        return await this.#send({ ...call, longRunning: isProxied });
      } catch (error) {
        // Do not retry a 429 that the caller needs to see: a response from a proxied pod, or an eviction that a
        // PodDisruptionBudget blocked.
        const isAnswer = isProxied || EVICTION.test(call.path);
        if (!(error instanceof Busy) || isAnswer || retries === MAX_RETRIES) throw error;
        // This no-op interval keeps the process from exiting during the wait. Neither the clock's timers nor idle
        // sockets keep Node.js running.
        const alive = setInterval(() => undefined, SILENCE_MS);
        await sleep(this.#clock, Math.min(error.waitMs, SILENCE_MS));
        clearInterval(alive);
      }
    }
  }

  /**
   * Sends one request and returns the response body. Fails after SILENCE_MS without progress, whether in the wait for a
   * connection, in the handshake or in the middle of the response.
   */
  #send(call: HttpRequest): Promise<string> {
    return this.#transport.authenticated(async (identity) => {
      const stop = new AbortController();
      const deadline = new Deadline(this.#clock, SILENCE_MS, () => {
        this.#transport.closeIdle();
        stop.abort(timedOut(`no response within ${SILENCE_MS / 1000} s`));
      });
      try {
        const response = await this.#transport.request(call, identity, stop.signal);
        return await readText(response, () => deadline.extend(SILENCE_MS));
      } finally {
        deadline.cancel();
      }
    });
  }
}
