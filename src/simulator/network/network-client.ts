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
} from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import type { Program } from '../world/program.ts';
import { between, type Link } from './link.ts';
import { WatchStream } from './watch-stream.ts';

/** The network's view of the API server. */
export interface ServerAddress {
  /** A client for the running server that acts as `user`, or null while the server is down. */
  client(user: string): Client | null;
  /** Oldest revision that can still be listed or watched. */
  readonly oldest: number;
  readonly revision: number;
  /** Calls the callback when the running server dies. */
  onDown(callback: () => void): () => void;
}

/** One API request. */
export interface Call {
  readonly program: string;
  /** The controller within the program that made the request, or '' if the program has no separate controllers. */
  readonly part: string;
  readonly verb: 'get' | 'list' | 'create' | 'createSub' | 'update' | 'patch' | 'delete';
  readonly target: Target;
  readonly name: string;
  readonly subresource: string;
  readonly body: unknown;
  readonly options: DeleteOptions | undefined;
}

/** The server's response to a write, whether or not it reached the client. */
export interface Answer {
  /** 0 on success, otherwise the Status code. */
  readonly code: number;
  /** Name and revision of the returned object, or '' and 0 if there was none. */
  readonly name: string;
  readonly revision: number;
}

/** A network fault that hit a request. */
export type RequestFault =
  | 'request lost'
  | 'reply lost'
  | 'duplicate request'
  | 'refused'
  | 'conflict'
  | 'stale list'
  | 'watch broken'
  | 'watch expired'
  | 'events repeated';

interface NetworkOptions {
  readonly program: Program;
  /** See Call.part. */
  readonly part?: string;
  readonly user: string;
  readonly link: Link;
  readonly server: ServerAddress;
  /** Called when the client sends a request. Use it to capture the state on which the program based the request. */
  readonly onMade?: (call: Call) => void;
  /** Called when the server executes a call. */
  readonly onCall?: (call: Call) => void;
  /** Called when the server responds to a write. */
  readonly onAnswer?: (call: Call, answer: Answer) => void;
  readonly onRequestFault?: (what: RequestFault, detail: string) => void;
}

/** The client's timeout for a lost request. */
const TIMEOUT_MS = 10_000;
const REFUSALS: readonly (() => StatusError)[] = [
  () => new StatusError(429, 'TooManyRequests', 'too many requests, please try again later', { retryAfterSeconds: 1 }),
  () => new StatusError(500, 'InternalError', 'Internal error occurred: the simulated server failed', {}),
  () => new StatusError(503, 'ServiceUnavailable', 'the server is currently unable to handle the request', {}),
  () => new StatusError(504, 'Timeout', 'the server was unable to return a response in the time allotted', {}),
];
const refused = (): Error => new Error('connect ECONNREFUSED: the API server is down');
const timedOut = (): Error => new Error('net/http: request canceled (Client.Timeout exceeded while awaiting headers)');
const reset = (): Error => new Error('read ECONNRESET: connection reset by peer');

const isWrite = ({ verb }: Call): boolean => verb !== 'get' && verb !== 'list';
/**
 * The resource name to pass to `Link.isHitBy`. Reads use '', so that they do not consume a one-off fault that
 * `Link.injectOnce` armed for the next write.
 */
const faultTargetOf = (call: Call): string => (isWrite(call) ? call.target.resource : '');

/** A program's API client, with simulated latency and network faults. */
export class NetworkClient implements Client {
  readonly #o: NetworkOptions;

  constructor(options: NetworkOptions) {
    this.#o = options;
  }

  get<T extends KubeObject>(target: Target, name: string, subresource = ''): Promise<T> {
    return this.#call({ verb: 'get', target, name, subresource }, (client) => client.get<T>(target, name, subresource));
  }

  list<T extends KubeObject>(target: Target, options: ListOptions = {}): Promise<ObjectList<T>> {
    return this.#call({ verb: 'list', target }, (client) => client.list<T>(target, this.#maybeStale(target, options)));
  }

  create<T extends KubeObject>(target: Target, object: object, options?: WriteOptions): Promise<T> {
    const name = (object as KubeObject).metadata?.name ?? '';
    return this.#call({ verb: 'create', target, name, body: object }, (client) =>
      client.create<T>(target, object, options),
    );
  }

  createSub<T>(target: Target, name: string, subresource: string, object: object, options?: WriteOptions): Promise<T> {
    return this.#call({ verb: 'createSub', target, name, subresource, body: object }, (client) =>
      client.createSub<T>(target, name, subresource, object, options),
    );
  }

  update<T extends KubeObject>(
    target: Target,
    object: KubeObject,
    subresource = '',
    options?: WriteOptions,
  ): Promise<T> {
    const name = object.metadata.name ?? '';
    return this.#call({ verb: 'update', target, name, subresource, body: object }, (client) =>
      client.update<T>(target, object, subresource, options),
    );
  }

  patch<T extends KubeObject>(
    target: Target,
    name: string,
    type: PatchType,
    patch: unknown,
    subresource = '',
    options?: WriteOptions & { readonly force?: boolean },
  ): Promise<T> {
    return this.#call({ verb: 'patch', target, name, subresource, body: patch }, (client) =>
      client.patch<T>(target, name, type, patch, subresource, options),
    );
  }

  delete(target: Target, name: string, options?: DeleteOptions): Promise<KubeObject | null> {
    return this.#call({ verb: 'delete', target, name, options }, (client) => client.delete(target, name, options));
  }

  watch<T extends KubeObject>(
    target: Target,
    options: { readonly resourceVersion: string; readonly labelSelector?: string; readonly fieldSelector?: string },
    handlers: WatchHandlers<T>,
  ): () => void {
    const { program, user, link, server, onRequestFault } = this.#o;
    if (!program.alive) return () => {};
    const stream = new WatchStream<T>({ program, link, server, user, target, options, handlers, onRequestFault });
    return stream.start();
  }

  #maybeStale(target: Target, options: ListOptions): ListOptions {
    const { program, link, server, onRequestFault } = this.#o;
    if (options.resourceVersion === undefined || options.continue !== undefined) return options;
    if (!link.isHitBy('staleList', target.resource, program.random)) return options;
    const least = Math.max(Number(options.resourceVersion), server.oldest, 1);
    if (least >= server.revision) return options;
    const revision = program.random.int(least, server.revision);
    onRequestFault?.('stale list', `${target.resource} at ${revision} of ${server.revision}`);
    const exact: ListOptions & { resourceVersionMatch: string } = {
      ...options,
      resourceVersion: String(revision),
      resourceVersionMatch: 'Exact',
    };
    return exact;
  }

  #call<T>(call: Pick<Call, 'verb' | 'target'> & Partial<Call>, carryOut: (client: Client) => Promise<T>): Promise<T> {
    const { program } = this.#o;
    if (!program.alive) return new Promise(() => {});
    const whole: Call = {
      program: program.name,
      part: this.#o.part ?? '',
      verb: call.verb,
      target: call.target,
      name: call.name ?? '',
      subresource: call.subresource ?? '',
      body: call.body,
      options: call.options,
    };
    this.#o.onMade?.(whole);
    return new Promise((resolve, reject) => {
      this.#send(whole, carryOut, resolve, reject);
    });
  }

  /** Sends a request to the server over the simulated network, which may delay, lose, refuse or duplicate it. */
  #send<T>(
    call: Call,
    carryOut: (client: Client) => Promise<T>,
    resolve: (value: T) => void,
    reject: (error: Error) => void,
  ): void {
    const { program, link, server, user, onCall } = this.#o;
    const { conditions } = link;
    const { clock, random } = program;
    const faultTarget = faultTargetOf(call);
    const later = (delayMs: number, callback: () => void): void => void clock.setTimer(delayMs, callback);
    if (!link.reachesServer || link.isHitBy('loseRequest', faultTarget, random)) {
      this.#reportFault('request lost', call);
      later(TIMEOUT_MS, () => reject(timedOut()));
      return;
    }
    const refusal = this.#refusal(call);
    later(between(random.float(), conditions.requestMs) + link.lateness(faultTarget), () => {
      const client = server.client(user);
      if (client === null) {
        later(1, () => reject(refused()));
        return;
      }
      if (refusal !== null) {
        later(between(random.float(), conditions.replyMs), () => reject(refusal));
        return;
      }
      onCall?.(call);
      this.#answer(call, carryOut(client), resolve, reject);
      if (isWrite(call) && link.isHitBy('duplicateRequest', faultTarget, random)) {
        this.#reportFault('duplicate request', call);
        later(between(random.float(), conditions.requestMs), () => {
          const again = server.client(user);
          if (again === null) return;
          onCall?.(call);
          carryOut(again).catch(() => undefined);
        });
      }
    });
  }

  /** Sends the response back over the simulated network. The response is lost if the server dies first. */
  #answer<T>(call: Call, answer: Promise<T>, resolve: (value: T) => void, reject: (error: Error) => void): void {
    const { program, link, server } = this.#o;
    const { clock, random } = program;
    let open = true;
    const close = server.onDown(() => {
      if (!open) return;
      open = false;
      clock.setTimer(1, () => reject(reset()));
    });
    const back = (settle: () => void): void => {
      if (!open) return;
      open = false;
      close();
      if (!program.alive) return;
      if (!link.receivesReplies || link.isHitBy('loseReply', faultTargetOf(call), random)) {
        this.#reportFault('reply lost', call);
        clock.setTimer(TIMEOUT_MS, () => reject(timedOut()));
        return;
      }
      clock.setTimer(between(random.float(), link.conditions.replyMs), settle);
    };
    const { onAnswer } = this.#o;
    const reportsAnswer = onAnswer !== undefined && isWrite(call);
    answer.then(
      (value) => {
        if (reportsAnswer) onAnswer(call, answerOf(value));
        back(() => resolve(value));
      },
      (error: Error) => {
        if (reportsAnswer) onAnswer(call, { code: (error as Partial<StatusError>).code ?? 500, name: '', revision: 0 });
        back(() => reject(error));
      },
    );
  }

  #refusal(call: Call): Error | null {
    const { program, link } = this.#o;
    const { random } = program;
    const faultTarget = faultTargetOf(call);
    if (link.isHitBy('refuse', faultTarget, random)) {
      this.#reportFault('refused', call);
      return random.pick(REFUSALS)();
    }
    if ((call.verb === 'update' || call.verb === 'patch') && link.isHitBy('conflict', faultTarget, random)) {
      this.#reportFault('conflict', call);
      const { resource, group } = call.target;
      const what = group === '' ? resource : `${resource}.${group}`;
      return new StatusError(
        409,
        'Conflict',
        `Operation cannot be fulfilled on ${what} "${call.name}": the object has been modified; please apply your changes to the latest version and try again`,
        { name: call.name, group, kind: resource },
      );
    }
    return null;
  }

  #reportFault(what: RequestFault, call: Call): void {
    this.#o.onRequestFault?.(
      what,
      `${call.verb} ${call.target.resource} ${call.name}${call.subresource && `/${call.subresource}`}`,
    );
  }
}

function answerOf(value: unknown): Answer {
  const metadata = (value as KubeObject | null)?.metadata;
  return { code: 0, name: metadata?.name ?? '', revision: Number(metadata?.resourceVersion ?? 0) };
}

export type { WatchEvent };
